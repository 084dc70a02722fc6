/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Tracks whether a guest received the reply that a domain is off. A guest that did not may retry and gets the same
 * reply, wherever the disks are (fenced-worker/intent-file.h). Later requests need a new proof, since another host may
 * have started the domain. */

#include <systemd/sd-event.h>

/* The reply is being sent through fd; the guest closes the connection after reading it. Consumes fd. */
void reply_delivery_await(sd_event *event, const char *uuid, int fd);

/* Records that the reply was delivered. */
void reply_delivery_record(const char *uuid);
