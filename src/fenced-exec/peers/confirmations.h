/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Where there is no fenced-outage, nobody knows which hosts are off. But an administrator can make sure that a host has no power for some minutes, and
 * say so. This answers the questions of host-state-protocol.h by such words, at a socket of the executor itself. */

#include <stdbool.h>
#include <stdint.h>
#include <systemd/sd-event.h>

typedef struct Confirmations Confirmations;

/* Can this host be reached? -ENOENT: there is no such host. */
typedef int (*HostIsUp)(uint32_t node, void *userdata);

int confirmations_new(
        sd_event *event, const char *path, HostIsUp is_here, void *userdata, Confirmations **ret);
Confirmations *confirmations_free(Confirmations *w);

/* The host has been heard, whatever was said of it. */
void confirmations_forget(Confirmations *w, uint32_t node);
