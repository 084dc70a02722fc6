/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A multicast request is one datagram that says where to call back. Only what the kernel confirms
 * is believed (H6, H7 of the threat model). */

#include "address.h"
#include "base.h"
#include "names.h"
#include "wire.h"

typedef struct Datagram {
        uint8_t bytes[WIRE_PACKET_SIZE];
        size_t size; /* of the datagram, which may be larger than `bytes` */
        Address source, destination; /* as the kernel says */
        uint32_t ifindex; /* of the interface that received the datagram */
} Datagram;

/* Makes the socket tell destination and interface, receive only groups that it joined, and never send. */
int datagram_prepare(int fd);

/* 1: a datagram. 0: nothing to read. Else a negative errno. */
int datagram_receive(int fd, Datagram *ret);

/* Pure. 0, or why the datagram is refused. group: the socket's. served: is d->ifindex served? */
RefusalReason datagram_check(const Datagram *d, const Address *group, bool served);

/* Pure. 0, or why the source is not called. route_type: RTN_* of the source (rtnetlink(7)). */
RefusalReason datagram_check_route(unsigned route_type, bool allow_local);
