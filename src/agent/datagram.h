/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Sends requests by multicast. */

#include "address.h"
#include "handshake.h"
#include "reply-parser.h"
#include "request.h"

enum {
        SOURCES_MAX = 64,
        MULTICAST_TTL = 2,
};

/* Lists the possible callback addresses of all interfaces that are up. Includes 127.0.0.1, but neither ::1 nor
 * link-local IPv6 addresses (the packet has no scope field). Returns their number or a negative errno. */
int datagram_sources(int family, Address ret[static SOURCES_MAX], unsigned ret_ifindex[static SOURCES_MAX]);

/* True if datagram_sources() may list this address for this family. */
bool datagram_source_is_usable(const Address *a, int family);

/* Sends a signed packet from the callback address `source` through its interface, and adds it to *sent. */
int datagram_send(const RequestSpec *spec, const Request *request, const Address *group,
        const Address *source, unsigned ifindex, Sent *sent);

typedef enum SourceRank {
        SOURCES_PRIMARY, /* the first address of each interface */
        SOURCES_SECONDARY, /* the others */
} SourceRank;

/* Sends from these local addresses. 0 if at least one datagram was sent, -EADDRNOTAVAIL if there is no such address, otherwise the
 * last error. */
int datagram_send_all(
        const RequestSpec *spec, const Request *request, const Address *group, SourceRank rank, Sent *sent);
