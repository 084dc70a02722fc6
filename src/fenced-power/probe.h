/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Asks whether a host's kernel is alive, by TCP connections that the kernel attempts while the caller does something else. */

#include "ipc/power-protocol.h"

#include <netinet/in.h>

enum { PROBE_TARGETS_MAX = 16 };

typedef union ProbeAddress {
        struct sockaddr any;
        struct sockaddr_in ipv4;
        struct sockaddr_in6 ipv6;
} ProbeAddress;

typedef struct Probe {
        size_t n;
        ProbeAddress targets[PROBE_TARGETS_MAX];
        unsigned port;
        char names[160]; /* for messages */
        char unusable[POWER_MESSAGE_SIZE / 2]; /* why an address is missing from the targets */

        /* between probe_begin() and probe_end() */
        int fds[PROBE_TARGETS_MAX];
        int errors[PROBE_TARGETS_MAX]; /* of connect() */
        uint64_t began_usec;
} Probe;

/* Resolves the names, within a few seconds. Empty ones are skipped. */
void probe_init(Probe *p, const char (*names)[POWER_NAME_SIZE], size_t n_names, unsigned port);
void probe_begin(Probe *p);
/* Waits for an answer until the probe has lasted this long. Sets the message unless there is one. */
ProbeResult probe_end(Probe *p, uint64_t duration_usec, char message[static POWER_MESSAGE_SIZE]);
