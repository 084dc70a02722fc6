/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Builds a request and its packet from the agent's options. */

#include "options.h"
#include "protocol/auth.h"
#include "protocol/extension.h"
#include "reply-parser.h"

typedef struct RequestSpec {
        const Options *options;
        const AuthKey *key; /* NULL: send the request unsigned */
        Action action;
        uint64_t deadline; /* CLOCK_MONOTONIC in microseconds */
        /* 4 bytes that let the host detect a retry; NULL: random for each request */
        const uint8_t *seqno;
        const Extension *extension; /* of a null request, or NULL */
} RequestSpec;

/* Encodes a packet and, unless WIRE_UNSIGNED, signs it with a new nonce. WIRE_MULTICAST includes the callback address
 * and port from *request. */
int request_build_packet(const RequestSpec *spec, const Request *request, WireKind kind,
        uint8_t ret[static WIRE_PACKET_SIZE]);

/* A random sequence number. */
int request_make_seqno(uint8_t ret[static 4]);

/* Fills in the transport-independent fields. With a key, offers FX2; an FX2-only key overrides the hash option. */
int request_build(const RequestSpec *spec, Request *ret);

/* Starts the parser for the reply to this request. */
void request_start_parser(const RequestSpec *spec, ReplyParser *ret);

/* The extension of a null request about this one, which must have a sequence number. An announcement has the node that
 * Pacemaker means, if the request fences a domain by name and the node's name fits. */
Extension request_refer(const RequestSpec *spec, ExtensionKind kind);
