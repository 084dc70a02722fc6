/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "cluster-nodes.h"
#include "basic/child.h"
#include "basic/echo.h"
#include "basic/log.h"
#include "basic/subprocess.h"
#include "basic/wait.h"
#include "cluster-map.h"

#include <assert.h>
#include <poll.h>
#include <strings.h>

/* A neighbor answers within a millisecond, so only a node that is down or drops pings costs the whole time. */
#define RESEND_USEC (100 * USEC_PER_MSEC)
#define ANSWER_USEC (3 * RESEND_USEC)
#define MAP_USEC    (2 * USEC_PER_SEC)
#define REPORT_USEC (MAP_USEC + USEC_PER_SEC)

enum { PACKETS_MAX = 256 /* read at a time, so that a flood cannot hold the agent */ };

static_assert((int) NODES_MAX <= (int) NODE_REPORT_NODES_MAX && sizeof(NodeReport) <= CHILD_RESULT_MAX,
        "the largest cluster fits");

typedef struct Probe {
        const ClusterNode *node;
        Route route; /* is_neighbor: it is asked */
        bool has_mac, is_direct;
        struct ether_addr mac;
} Probe;

typedef struct Probes {
        Probe list[NODES_MAX];
        size_t n;
} Probes;

#define FOR_EACH_PROBE(p, probes) \
        for (Probe * (p) = (probes)->list; (p) < (probes)->list + (probes)->n; (p)++)

static bool is_awaited(const Probe *p) {
        return p->route.is_neighbor && !(p->has_mac && p->is_direct);
}

/* A router may answer ARP for a node behind it, even for one that is dead. It does not forward the ping. */
static void send_probes(Probes *probes, const EchoSockets *sockets) {
        FOR_EACH_PROBE(p, probes) {
                if (is_awaited(p) && !p->has_mac)
                        (void) echo_send(sockets, &p->node->address, &p->route);
                if (is_awaited(p) && !p->is_direct)
                        (void) echo_send(sockets, &p->node->address, &(Route){});
        }
}

static void take_echo(Probes *probes, const Echo *echo) {
        FOR_EACH_PROBE(p, probes) {
                if (!is_awaited(p) || !address_equal(&p->node->address, &echo->from))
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
        if (!p->node->is_self && p->node->address.any.sa_family != AF_UNSPEC)
                (void) address_find_route(&p->node->address, &p->route);
        if (echo_open(&sockets) < 0 || echo_stay_on_link(&sockets) < 0)
                return;
        while (!have_all_answered(probes) && now_monotonic() < end_usec) {
                send_probes(probes, &sockets);
                await_answers(probes, &sockets, now_monotonic() + RESEND_USEC);
        }
}

/* One machine is not two nodes: it is a proxy, or the host of containers. */
static bool shares_mac(const Probe *probe, Probes *probes) {
        FOR_EACH_PROBE(p, probes)
        if (p != probe && p->has_mac && mac_equal(&p->mac, &probe->mac))
                return true;
        return false;
}

/* That of the interface on which it reaches the other nodes. */
static void find_own_mac(Probes *probes) {
        FOR_EACH_PROBE(self, probes)
        FOR_EACH_PROBE(p, probes)
        if (self->node->is_self && p->route.is_neighbor && !TAKE(self->has_mac, true))
                self->mac = p->route.own_mac;
}

/* Any machine may have taken the address of a node that is down. */
static NodeSign sign_of(const Probe *p) {
        if (p->node->is_self)
                return NODE_SIGN_SELF;
        return p->is_direct && p->node->has_joined ? NODE_SIGN_DIRECT : NODE_SIGN_NEIGHBOR;
}

static void fill_report(Probes *probes, NodeReport *report) {
        FOR_EACH_PROBE(p, probes) {
                if (!node_report_takes_name(p->node->name) ||
                        !(p->node->is_self || (p->has_mac && !shares_mac(p, probes))))
                        continue;
                ReportedNode *node = &report->nodes[report->n++];
                *node = (ReportedNode){ sign_of(p), p->mac };
                COPY_STRING(node->name, p->node->name);
        }
}

/* corosync takes new names at a reload, but Pacemaker keeps the old ones until it restarts. */
static bool has_pacemaker_other_name(const ClusterMap *map, uint64_t deadline_usec) {
        _cleanup_(subprocess_done)
                Subprocess pacemaker = { "crm_node", (const char *const[]){ "crm_node", "--name", NULL },
                        .input = "", .deadline_usec = deadline_usec, .watch = -1 };

        if (subprocess_run(&pacemaker) != 0)
                return false;
        pacemaker.output[strcspn(pacemaker.output, "\n")] = '\0';
        for (const ClusterNode *node = map->nodes; node < map->nodes + map->n; node++)
                if (node->is_self && node->name[0])
                        return strcasecmp(node->name, pacemaker.output) != 0;
        return false;
}

/* Has no nodes on any failure. */
static ClusterMap read_map(uint64_t deadline_usec) {
        _cleanup_(subprocess_done) Subprocess cmap = { "corosync-cmapctl", .input = "",
                .deadline_usec = deadline_usec, .watch = -1 };

        return subprocess_run(&cmap) == 0 ? cluster_map_parse(cmap.output) : (ClusterMap){};
}

static void gather(const void *userdata, size_t index, void *result) {
        uint64_t deadline_usec = now_monotonic() + MAP_USEC;
        const ClusterMap map = read_map(deadline_usec);
        Probes probes = {};

        /* Debian's default configuration has one node, called node1. */
        if (map.n < 2 || has_pacemaker_other_name(&map, deadline_usec))
                return;
        for (; probes.n < map.n; probes.n++)
                probes.list[probes.n].node = &map.nodes[probes.n];
        ask_neighbors(&probes);
        find_own_mac(&probes);
        fill_report(&probes, result);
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

static void count_members(const void *userdata, size_t index, void *result) {
        const ClusterMap map = read_map(now_monotonic() + MAP_USEC);
        size_t n = 0;

        for (const ClusterNode *node = map.nodes; node < map.nodes + map.n; node++)
                n += node->has_joined;
        if (2 * n > map.n)
                *(Partition *) result = n == map.n ? PARTITION_ALL : PARTITION_MAJORITY;
}

Partition cluster_partition(void) {
        const ChildCall call = { count_members, .result_size = sizeof(Partition),
                .deadline_usec = now_monotonic() + REPORT_USEC };
        Partition partition = PARTITION_NO_MAJORITY;

        return child_call(&call, &partition) >= 0 ? partition : PARTITION_NO_MAJORITY;
}
