/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What the agent asks a host, and the packet for it. */

#include "auth.h"
#include "options.h"

typedef struct RequestSpec {
        const Options *options;
        const AuthKey *key; /* NULL: ask without a key */
        Action action;
        uint64_t deadline; /* CLOCK_MONOTONIC in microseconds */
        /* 4 bytes by which a host recognises the same question; NULL: new ones for each request */
        const uint8_t *seqno;
} RequestSpec;

/* Makes a packet with new random bytes and signs it. WIRE_UNSIGNED has neither. WIRE_MULTICAST also
 * names the call-back address and port in *r. */
int request_build_packet(
        const RequestSpec *spec, const Request *r, WireKind kind, uint8_t ret[static WIRE_PACKET_SIZE]);

/* Makes the request without the fields that a transport adds. With a key, the request says that we
 * speak FX2. A key for FX2 only overrides the hash of the options. */
int request_build(const RequestSpec *spec, Request *ret);
