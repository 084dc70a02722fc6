/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Looks for a sign that a host is running, by TCP connections. Silence proves nothing. */

#include "ipc/power-protocol.h"

typedef struct HostProbe {
        char names[POWER_ADDRESSES_MAX][POWER_NAME_SIZE]; /* names or addresses; "" for none */
        unsigned port;
        bool counts_refusal; /* only where it is known that no firewall answers for the host */
} HostProbe;

/* Returns a clause such as "192.0.2.2 answers on port 22", which the caller frees, or NULL by the deadline (CLOCK_MONOTONIC). */
char *host_probe(const HostProbe *probe, uint64_t deadline_usec);
