/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds the addresses that this node's corosync uses, those of the other nodes, and its last change of membership, without a name server or another program. */

#include "isolation.h"

#include <ifaddrs.h>

bool cluster_is_running(void);

Membership cluster_membership(void);

/* In corosync.conf. 0 if that cannot be read. */
size_t cluster_count_nodes(void);

/* Fills in the links, with their faults except LINK_PEERS_BLOCKED. Their addresses are those of corosync's sockets, because
 * corosync.conf may have names. There are none if corosync does not run, or anything cannot be read. */
void cluster_links_read(NetworkFacts *facts, const struct ifaddrs *interfaces);

/* The addresses of the other nodes on that link, with its port. Returns their number, or 0 unless all are known: corosync.conf must
 * have numbers, or names from /etc/hosts. */
enum { PEERS_MAX = 32 };
size_t cluster_link_peers(const ClusterLink *link, Address ret[static PEERS_MAX]);

/* For a line of /proc/net/udp or udp6. False if it has no socket. */
bool udp_socket_parse(const char *line, Address *ret_address, unsigned long *ret_inode);

/* Finds the first address of that family for a name in the text of /etc/hosts. */
bool hosts_find(const char *text, const char *name, int family, Address *ret);
