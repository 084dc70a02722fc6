/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* libvirtd accepts a limited number of connections, and strangers can hold all of them. Then new
 * workers cannot connect, and fenced-change has to make room. */

#include "backends/backend.h"

/* Asks fenced-change for room. When there is room, libvirt itself answers: queue_on_activity(). *ret stays NULL when the URI
 * means no daemon of this host. */
void client_slots_request(Backend *b, sd_event_source **ret);
