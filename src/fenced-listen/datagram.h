/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Receives and validates multicast requests. To prevent reflection, the callback address must be the datagram's source,
 * and the kernel must confirm that it arrived for our group on a served interface.
 *
 * There is one exception. If bridged packets pass netfilter, libvirt's NAT network masquerades a datagram on its way from one port of the bridge
 * to the others. It then arrives from the host's own address on that bridge, and any callback address on the same link is accepted. */

#include "address.h"
#include "basic/names.h"
#include "basic/rtnetlink.h"
#include "protocol/wire.h"

enum { LOOPBACK_IFINDEX = 1 }; /* in every network namespace */

typedef struct Datagram {
        uint8_t bytes[WIRE_PACKET_SIZE];
        size_t size; /* of the datagram, which may be larger than `bytes` */
        Address source, destination; /* as reported by the kernel */
        uint32_t ifindex; /* of the interface that received the datagram */
        uint64_t arrival_usec; /* at the kernel (CLOCK_MONOTONIC) */
} Datagram;

/* Who is to be called back. */
typedef struct Sender {
        Address address;
        bool is_masqueraded; /* so only the packet names that address */
} Sender;

/* Makes the socket report destination, interface and time of arrival, receive only groups that it joined, and never send. */
int datagram_prepare(int fd);

/* 1: a datagram. 0: nothing to read. Else a negative errno. */
int datagram_receive(int fd, Datagram *ret);

/* See protocol/trial.h. */
bool datagram_is_trial(const Datagram *d);

/* Returns 0, or the reason for refusal. group: the socket's address. served: whether d->ifindex is served. */
[[nodiscard]] RefusalReason datagram_check(
        const Datagram *d, const Address *group, bool served, Sender *ret);

/* Returns 0, or the reason not to call back. The routes are those to the source and to the sender. */
[[nodiscard]] RefusalReason datagram_check_routes(const Datagram *d, const Sender *sender,
        const RouteReply *to_source, const RouteReply *to_sender, bool allow_local);
