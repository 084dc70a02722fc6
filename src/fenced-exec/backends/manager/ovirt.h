/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The backend for an oVirt engine. Its workers are fenced-manager processes, one for each connection to its socket.
 * systemd starts them outside the executor's sandbox, with network access and the password. */

#include "backends/backends.h"
#include "policy/settings.h"

/* Borrows the socket path. */
int ovirt_new(sd_event *event, const char *socket_path, const Settings *s, Backend **ret);
