/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Asks a neighbor by ARP or neighbor discovery, and any other host by ICMP echo. A firewall that drops TCP usually lets these pass. The
 * kernel's neighbor table would not do: it keeps an answer for most of a minute. */

#include "basic/ip-address.h"

typedef enum EchoKind { ECHO_ARP = 0, ECHO_ICMP, ECHO_ICMPV6, _ECHO_MAX } EchoKind;

typedef struct EchoSockets {
        int fds[_ECHO_MAX]; /* or a negative errno */
        uint16_t id; /* of our echo requests */
} EchoSockets;

typedef struct Echo {
        Address from;
        bool has_mac;
        struct ether_addr mac;
} Echo;

/* Opens the raw sockets, and then drops all capabilities. Fails only if it cannot do the latter. */
int echo_open(EchoSockets *ret);

/* Fails only if the socket is missing. Any other failure is like the loss of the packet. */
int echo_send(const EchoSockets *s, const Address *to, const Route *route);
/* Reads one packet. 1: it is an answer. 0: it is something else. -EAGAIN: there is none. */
int echo_receive(const EchoSockets *s, EchoKind kind, Echo *ret);

/* For a packet as its socket returns it. sender: for ICMP and ICMPv6. */
bool echo_parse(
        EchoKind kind, const uint8_t *packet, size_t size, const Address *sender, uint16_t id, Echo *ret);
