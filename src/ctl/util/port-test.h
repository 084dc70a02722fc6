/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds out whether the UDP datagrams of other hosts reach a port of this one. It uses raw sockets, so it works beside the corosync
 * that has the port, and needs root. */

#include "basic/ip-address.h"
#include "conf/corosync-conf.h"

typedef enum Arrival {
        ARRIVAL_NONE = 0,
        ARRIVAL_DROPPED, /* they reach an interface, but do not pass the firewall */
        ARRIVAL_PASSED,
} Arrival;

typedef struct PortTest {
        unsigned port;
        Address own; /* if it is set, datagrams are also sent, from that address and the same port, for the same test on the peers */
        size_t n;
        Address peers[NODES_MAX]; /* of one family */
        Arrival arrivals[NODES_MAX]; /* the result */
} PortTest;

/* Ends early once those of all peers have passed and, if it sends, all peers have said the same. Returns 0 or a negative errno. */
int port_test_run(PortTest *t, uint64_t timeout_usec);
