/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds out whether a guest got the answer that a domain is off. A guest without the answer may ask
 * again and gets the same answer, wherever the disks are (fenced-worker/intent-file.h). Later questions
 * need a new answer, since another host may have started the domain. */

#include "base.h"

#include <systemd/sd-event.h>

/* The answer is on its way through fd. The guest closes the connection when it has read the answer.
 * Consumes fd. */
void reply_delivery_await(sd_event *e, const char *directory, const char *uuid, int fd);

/* The guest has the answer. */
void reply_delivery_record(const char *directory, const char *uuid);
