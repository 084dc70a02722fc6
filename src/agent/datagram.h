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

/* Finds the local addresses that a host may be able to call, of all interfaces that are up. They
 * include 127.0.0.1, but not ::1, and no link-local IPv6 addresses, because the packet has no room
 * for their scope. Returns the number of addresses or negative errno. */
int datagram_sources(int family, Address ret[static SOURCES_MAX], unsigned ret_ifindex[static SOURCES_MAX]);

/* True if datagram_sources() may list this address for this family. */
bool datagram_source_is_usable(const Address *a, int family);

/* Sends a signed packet from `source`, through the interface of that address, and adds the packet
 * to *sent. Hosts call back to `source`. */
int datagram_send(const RequestSpec *spec, const Request *request, const Address *group,
        const Address *source, unsigned ifindex, Sent *sent);

/* Sends from all local addresses. 0 if at least one datagram was sent, otherwise the last error. */
int datagram_send_all(const RequestSpec *spec, const Request *request, const Address *group, Sent *sent);
