/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Replaces fence-virt-manager.socket: starts fake-worker.c with this URI for each connection. */

#include <systemd/sd-event.h>

/* Borrows the URI. Unreference the result to stop listening. */
sd_event_source *fake_manager_new(sd_event *event, const char *path, const char *uri);
