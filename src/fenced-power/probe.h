/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Asks whether a host is alive, by TCP connections and by echo.h. The kernel collects the answers while the caller does something else. */

#include "basic/echo.h"
#include "learned.h"

/* Of one target, between probe_begin() and probe_end(). */
typedef struct ProbeAttempt {
        int fd;
        int error; /* why it could not be made, or what rejected it */
        bool was_sent, has_echo;
        Route route;
} ProbeAttempt;

typedef struct Probe {
        const EchoSockets *echo;
        Learned *learned; /* has the targets */
        bool is_learning; /* the host is up, so whoever answers is that host */
        unsigned port;
        char names[160]; /* for messages */
        char unusable[POWER_MESSAGE_SIZE / 2]; /* why an address is missing from the targets */
        bool has_too_many; /* addresses for the targets */

        ProbeAttempt attempts[PROBE_TARGETS_MAX];
        int echo_error; /* why no echo request could be sent, or 0 */
        uint64_t began_usec;
} Probe;

/* The caller has set the first four fields. Resolves the names within a few seconds, unless the targets were learned and the probe is not
 * learning. Empty names are skipped. */
void probe_init(Probe *p, const char (*names)[POWER_NAME_SIZE], size_t n_names);
void probe_begin(Probe *p);
/* Waits for the kernel's answer until the probe has lasted this long. Sets the message unless there is one. */
[[nodiscard]] ProbeResult probe_end(
        Probe *p, uint64_t duration_usec, char message[static POWER_MESSAGE_SIZE]);
/* Of this host's ports that have led to the targets. Sets these two fields of the reply. */
void probe_read_carrier(const Probe *p, PowerReply *reply);
