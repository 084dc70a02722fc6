/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Receives and validates multicast requests. To prevent reflection, the callback address must be the datagram's source,
 * and the kernel must confirm that it arrived for our group on a served interface. */

#include "address.h"
#include "basic/names.h"
#include "protocol/wire.h"

typedef struct Datagram {
        uint8_t bytes[WIRE_PACKET_SIZE];
        size_t size; /* of the datagram, which may be larger than `bytes` */
        Address source, destination; /* as reported by the kernel */
        uint32_t ifindex; /* of the interface that received the datagram */
} Datagram;

/* Makes the socket report destination and interface, receive only groups that it joined, and never send. */
int datagram_prepare(int fd);

/* 1: a datagram. 0: nothing to read. Else a negative errno. */
int datagram_receive(int fd, Datagram *ret);

/* Returns 0, or the reason for refusal. group: the socket's address. served: whether d->ifindex is served. */
RefusalReason datagram_check(const Datagram *d, const Address *group, bool served);

/* Returns 0, or the reason not to call back. route_type: RTN_* of the source (rtnetlink(7)). */
RefusalReason datagram_check_route(unsigned route_type, bool allow_local);
