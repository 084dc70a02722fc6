/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Multicast transport: repeats the request from all local addresses until a host connects back and authenticates. */

#include "handshake.h"
#include "io.h"
#include "reply-parser.h"
#include "request.h"

/* Sends requests by multicast. */

enum {
        SOURCES_MAX = 64,
        MULTICAST_TTL = 2,
};

/* Lists the possible callback addresses of all interfaces that are up. Includes 127.0.0.1, but neither ::1 nor
 * link-local IPv6 addresses (the packet has no scope field). Returns their number or a negative errno. */
int datagram_sources(
        int family, SocketAddress ret[static SOURCES_MAX], unsigned ret_ifindex[static SOURCES_MAX]);

/* True if datagram_sources() may list this address for this family. */
bool datagram_source_is_usable(const SocketAddress *a, int family);

/* Sends a signed packet from the callback address `source` through its interface, and adds it to *sent. */
int datagram_send(const RequestSpec *spec, const Request *request, const SocketAddress *group,
        const SocketAddress *source, unsigned ifindex, SentPackets *sent);

typedef enum SourceRank {
        SOURCES_PRIMARY, /* the first address of each interface */
        SOURCES_SECONDARY, /* the others */
} SourceRank;

/* Handles the TCP callbacks to a multicast request concurrently, until one host has authenticated. */

enum { CALLBACKS_MAX = 16 };

typedef struct Callback {
        int fd; /* -1: free */
        GuestHandshake handshake;
        uint8_t proof[HANDSHAKE_PROOF_SIZE];
        size_t n;
} Callback;

typedef struct Callbacks {
        int listener; /* -1: not listening yet */
        Callback slots[CALLBACKS_MAX];
        unsigned next; /* the slot to use next; the oldest one if all are in use */
        unsigned n_refused;
        const char *reason; /* why the last connection was dropped; static storage */
} Callbacks;

void callbacks_init(Callbacks *callbacks);
void callbacks_done(Callbacks *callbacks);

/* Listens on every address of the family. 0, or negative errno. */
int callbacks_listen(Callbacks *callbacks, int family, uint16_t port);

/* Returns true if a host authenticates before `until` (in FX2, over one of the sent packets). *ret_fd and *ret_handshake
 * then belong to that host. All other connections are closed, so that no host keeps waiting. */
bool callbacks_wait(Callbacks *callbacks, const RequestSpec *spec, const SentPackets *sent, uint64_t until,
        int *ret_fd, GuestHandshake *ret_handshake);

/* --- the request --- */

void multicast_request(const RequestSpec *spec, ReplyParser *ret);
