/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "cluster-nodes.h"
#include "basic/child.h"
#include "basic/echo.h"
#include "basic/log.h"
#include "basic/wait.h"
#include "cluster-links.h"
#include "conf/corosync-conf.h"

#include <assert.h>
#include <netpacket/packet.h>
#include <poll.h>

/* A neighbor answers within a millisecond, so only a node that is down or drops pings costs the whole time. */
#define RESOLVE_USEC (300 * USEC_PER_MSEC)
#define RESEND_USEC  (100 * USEC_PER_MSEC)
#define ANSWER_USEC  (3 * RESEND_USEC)
#define REPORT_USEC  (2 * USEC_PER_SEC)

enum { PACKETS_MAX = 256 /* read at a time, so that a flood cannot hold the agent */ };

static_assert((int) NODES_MAX <= (int) NODE_REPORT_NODES_MAX && sizeof(NodeReport) <= CHILD_RESULT_MAX,
        "the largest cluster fits");

typedef struct Probe {
        const Node *node;
        Address address;
        Route route; /* is_neighbor: it is asked */
        bool is_self, has_mac, is_direct;
        struct ether_addr mac;
} Probe;

typedef struct Probes {
        Probe list[NODES_MAX];
        size_t n;
} Probes;

#define FOR_EACH_PROBE(p, probes) \
        for (Probe * (p) = (probes)->list; (p) < (probes)->list + (probes)->n; (p)++)

/* The first link of corosync.conf that works here. NULL if there is none. */
static const ClusterLink *find_own_link(
        const NetworkFacts *f, const Nodes *nodes, const char *hosts, uint64_t deadline_usec, Probes *ret) {
        for (size_t number = 0; number < NODE_LINKS_MAX; number++)
                for (const ClusterLink *link = f->links; link < f->links + f->n_links; link++) {
                        bool has_self = false;

                        ret->n = 0;
                        for (size_t i = 0; i < nodes->n && link->fault == LINK_NO_FAULT; i++) {
                                Probe *p = &ret->list[ret->n];

                                *p = (Probe){ &nodes->list[i] };
                                if (!cluster_find_address(p->node->addresses[number], hosts,
                                            link->address.any.sa_family, deadline_usec, &p->address))
                                        continue;
                                p->is_self = address_equal(&p->address, &link->address);
                                has_self = has_self || p->is_self;
                                ret->n++;
                        }
                        if (has_self)
                                return link;
                }
        return NULL;
}

static struct ether_addr find_own_mac(const ClusterLink *link, const struct ifaddrs *all) {
        struct ether_addr mac = {};

        for (const struct ifaddrs *i = all; i; i = i->ifa_next) {
                const struct sockaddr_ll *card = (const void *) i->ifa_addr;

                if (card && card->sll_family == AF_PACKET && card->sll_halen == ETH_ALEN &&
                        streq(i->ifa_name, link->interface))
                        memcpy(&mac, card->sll_addr, sizeof(mac));
        }
        return mac;
}

static bool is_awaited(const Probe *p) {
        return p->route.is_neighbor && !(p->has_mac && p->is_direct);
}

/* A router may answer ARP for a node behind it, even for one that is dead. It does not forward the ping. */
static void send_probes(Probes *probes, const EchoSockets *sockets) {
        FOR_EACH_PROBE(p, probes) {
                if (is_awaited(p) && !p->has_mac)
                        (void) echo_send(sockets, &p->address, &p->route);
                if (is_awaited(p) && !p->is_direct)
                        (void) echo_send(sockets, &p->address, &(Route){});
        }
}

static void take_echo(Probes *probes, const Echo *echo) {
        FOR_EACH_PROBE(p, probes) {
                if (!is_awaited(p) || !address_equal(&p->address, &echo->from))
                        continue;
                p->is_direct = p->is_direct || !echo->has_mac;
                if (echo->has_mac && !TAKE(p->has_mac, true))
                        p->mac = echo->mac;
        }
}

static bool have_all_answered(Probes *probes) {
        FOR_EACH_PROBE(p, probes)
        if (is_awaited(p))
                return false;
        return true;
}

static void await_answers(Probes *probes, const EchoSockets *sockets, uint64_t deadline_usec) {
        struct pollfd events[_ECHO_MAX];
        Echo echo;
        int r;

        for (EchoKind kind = 0; kind < _ECHO_MAX; kind++)
                events[kind] = (struct pollfd){ sockets->fds[kind], POLLIN };
        while (!have_all_answered(probes) && now_monotonic() < deadline_usec) {
                (void) poll_until(events, ELEMENTSOF(events), deadline_usec);
                for (EchoKind kind = 0; kind < _ECHO_MAX; kind++)
                        for (unsigned n = 0;
                                n < PACKETS_MAX && (r = echo_receive(sockets, kind, &echo)) >= 0; n++)
                                if (r > 0)
                                        take_echo(probes, &echo);
        }
}

static void ask_neighbors(Probes *probes) {
        uint64_t end_usec = now_monotonic() + ANSWER_USEC;
        EchoSockets sockets;

        FOR_EACH_PROBE(p, probes)
        if (!p->is_self)
                (void) address_find_route(&p->address, &p->route);
        if (echo_open(&sockets) < 0 || echo_stay_on_link(&sockets) < 0)
                return;
        while (!have_all_answered(probes) && now_monotonic() < end_usec) {
                send_probes(probes, &sockets);
                await_answers(probes, &sockets, now_monotonic() + RESEND_USEC);
        }
}

/* Without name:, Pacemaker takes the first address if that is a name, and otherwise asks the node itself. */
static bool has_known_name(const Node *node) {
        return node_report_takes_name(node->name) && !address_parse(node->name, &(Address){});
}

/* One machine is not two nodes: it is a proxy, or the host of containers. */
static bool shares_mac(const Probe *probe, Probes *probes) {
        FOR_EACH_PROBE(p, probes)
        if (p != probe && p->has_mac && mac_equal(&p->mac, &probe->mac))
                return true;
        return false;
}

static void fill_report(Probes *probes, NodeReport *report) {
        FOR_EACH_PROBE(p, probes) {
                if (!p->has_mac || !has_known_name(p->node) || (!p->is_self && shares_mac(p, probes)))
                        continue;
                ReportedNode *node = &report->nodes[report->n++];
                *node = (ReportedNode){ p->is_self     ? NODE_SIGN_SELF
                                        : p->is_direct ? NODE_SIGN_DIRECT
                                                       : NODE_SIGN_NEIGHBOR,
                        p->mac };
                COPY_STRING(node->name, p->node->name);
        }
}

static void gather(const void *userdata, size_t index, void *result) {
        _cleanup_(freeifaddrsp) struct ifaddrs *interfaces = NULL;
        _cleanup_free_ char *hosts = cluster_read_hosts();
        NetworkFacts f = {};
        Probes probes = {};
        Nodes nodes = {};

        if (getifaddrs(&interfaces) < 0 || nodes_read(COROSYNC_CONF, &nodes, NULL, &(ConfError){}) < 0)
                return;
        cluster_links_read(&f, interfaces);
        const ClusterLink *link =
                find_own_link(&f, &nodes, hosts ?: "", now_monotonic() + RESOLVE_USEC, &probes);
        if (!link)
                return;
        FOR_EACH_PROBE(p, &probes)
        if (p->is_self) {
                p->mac = find_own_mac(link, interfaces);
                p->has_mac = true;
        }
        ask_neighbors(&probes);
        fill_report(&probes, result);
}

/* Debian's default configuration has one node, called node1. */
bool cluster_has_nodes(void) {
        Nodes nodes = {};

        return cluster_is_running() && nodes_read(COROSYNC_CONF, &nodes, NULL, &(ConfError){}) >= 0 &&
               nodes.n > 1;
}

/* In a child, so that no fault of this check can cost the monitor. */
NodeReport cluster_nodes_report(void) {
        const ChildCall call = { gather, .result_size = sizeof(NodeReport),
                .deadline_usec = now_monotonic() + REPORT_USEC };
        NodeReport report = {};
        int r = child_call(&call, &report);

        if (r < 0)
                log_full_errno(LOG_DEBUG, r, "Cannot examine the cluster's nodes, ignoring: %m");
        return report;
}
