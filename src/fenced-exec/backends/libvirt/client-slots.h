/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* libvirtd accepts a limited number of connections (max_clients), and unprivileged clients can hold all of them. New
 * workers then cannot connect until fenced-change frees a slot. */

#include "backends/backend.h"

/* Asks fenced-change for a slot. Success shows that libvirt responds, so it calls queue_on_activity(). *ret stays NULL
 * if the URI does not name a local daemon. */
void client_slots_request(Backend *b, sd_event_source **ret);
