/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds a way to the host if no option names one. */

#include "options.h"

#define DISCOVER_PORT   "org.fencevirt.0"
#define DISCOVER_DEVICE "/dev/ttyS1"

typedef struct TransportProbe {
        const char *name;
        const char *missing; /* what this machine lacks if take() returns false, or NULL if that was said */
        /* Sets the options as a user would, or returns false if this machine lacks the way. */
        bool (*detect)(Options *o, uint64_t deadline);
} TransportProbe;

/* The documented order: virtio port, serial device, vsock, multicast. If there is none, a host may
 * still come back to the serial device. */
extern const TransportProbe discover_probes[];
extern const size_t discover_n_probes;

/* Takes the first way that this machine has. NULL if there is none; then *o is unchanged. */
const TransportProbe *discover(const TransportProbe *probes, size_t n, Options *o, uint64_t deadline);
