/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Follows a guest's interface to a network listener of this host. No request can be tried from there, so this is judged. */

#include "health/facts/facts.h"
#include "health/firewall/firewalld.h"
#include "health/firewall/nftables.h"

typedef enum Obstacle {
        OBSTACLE_NONE = 0, /* none is known */
        OBSTACLE_LOOPBACK,
        OBSTACLE_MACVTAP,
        OBSTACLE_NO_ADDRESS,
        OBSTACLE_NOT_JOINED,
        OBSTACLE_FIREWALLD,
        OBSTACLE_NFTABLES,
        OBSTACLE_IPTABLES,
} Obstacle;

typedef struct Path {
        Obstacle obstacle;
        bool is_certain; /* otherwise it is a guess, and no request has been served over the path lately */
        UnitId listener;
        const Link *link; /* of the host, on which the requests arrive or end. NULL if that is not known */
        GuestPacket packet; /* that a firewall stops */
        FirewalldVerdict firewalld;
        NftablesVerdict nftables;
} Path;

/* The guests on one bridge have the same paths. Zero-initialize it. */
typedef struct PathCache {
        struct KnownPath *list;
        size_t n;
} PathCache;

void path_cache_done(PathCache *cache);

/* listener: UNIT_TCP or UNIT_MULTICAST. */
Path path_follow(const HostFacts *f, PathCache *cache, const GuestInterface *interface, UnitId listener);

/* For a requester that is not a guest of this host. */
Path path_enter(const HostFacts *f, const Link *link, UnitId listener);

bool path_is_better(const Path *a, const Path *b);

/* True if other machines may reach the host on it. */
bool link_is_connected(const NetworkFacts *network, const Link *link);

/* The listener's first packet, on no interface yet. */
GuestPacket listener_packet(const HostFacts *f, UnitId listener);
