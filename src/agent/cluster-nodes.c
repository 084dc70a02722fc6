/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "cluster-nodes.h"
#include "basic/child.h"
#include "basic/log.h"
#include "basic/netlink-dump.h"
#include "basic/subprocess.h"
#include "basic/wait.h"
#include "cluster-map.h"

#include <assert.h>

#define MAP_USEC    (2 * USEC_PER_SEC)
#define REPORT_USEC (MAP_USEC + USEC_PER_SEC)

static_assert((int) NODES_MAX <= (int) NODE_REPORT_NODES_MAX && sizeof(NodeReport) <= CHILD_RESULT_MAX,
        "the largest cluster fits");

/* How the kernel sends corosync's packets to each node. */
typedef struct Paths {
        const ClusterMap *map;
        Route routes[NODES_MAX];
        struct ether_addr macs[NODES_MAX], own_mac; /* zero if unknown */
} Paths;

static void take_neighbor(const void *fixed, RtnetlinkBytes attributes, void *userdata) {
        const struct ndmsg *neighbor = fixed;
        Paths *paths = userdata;
        Address address;

        if (!address_from_attribute(attributes, NDA_DST, neighbor->ndm_family, &address))
                return;
        for (size_t i = 0; i < paths->map->n; i++)
                if (paths->routes[i].is_neighbor &&
                        paths->routes[i].index == (unsigned) neighbor->ndm_ifindex &&
                        address_equal(&paths->map->nodes[i].address, &address))
                        (void) rtnetlink_read(attributes, NDA_LLADDR, &paths->macs[i], ETH_ALEN);
}

static Paths find_paths(const ClusterMap *map) {
        Paths paths = { map };

        for (size_t i = 0; i < map->n; i++) {
                const ClusterNode *node = &map->nodes[i];

                if (!node->is_self && node->address.any.sa_family != AF_UNSPEC)
                        (void) address_find_route(&node->address, &paths.routes[i]);
                if (paths.routes[i].is_neighbor && mac_is_zero(&paths.own_mac))
                        paths.own_mac = paths.routes[i].own_mac;
        }
        (void) netlink_dump(NETLINK_ROUTE, RTM_GETNEIGH, sizeof(struct ndmsg), take_neighbor, &paths);
        return paths;
}

/* One machine is not two members: it is a proxy, or the host of containers. */
static struct ether_addr mac_of(const Paths *paths, size_t index) {
        for (size_t i = 0; i < paths->map->n; i++)
                if (i != index && paths->map->nodes[i].has_joined &&
                        mac_equal(&paths->macs[i], &paths->macs[index]))
                        return (struct ether_addr){};
        return paths->macs[index];
}

static void fill_report(const ClusterMap *map, NodeReport *report) {
        const Paths paths = find_paths(map);

        report->end = map->lacks_fencing ? REPORT_END_NO_FENCING : REPORT_END_FENCING;
        for (size_t i = 0; i < map->n; i++) {
                const ClusterNode *node = &map->nodes[i];
                bool was_heard = node->has_joined && map->age_sec > 0 && map->age_sec <= NODE_REPORT_AGE_MAX;

                if (node->has_joined && !node->name[0]) /* Pacemaker has not answered */
                        report->end = REPORT_END_NONE;
                if (!node_report_takes_name(node->name))
                        continue;
                ReportedNode *reported = &report->nodes[report->n++];
                *reported = node->is_self ? (ReportedNode){ NODE_SIGN_SELF, paths.own_mac }
                            : was_heard ? (ReportedNode){ NODE_SIGN_MEMBER, mac_of(&paths, i), map->age_sec }
                                        : (ReportedNode){ NODE_SIGN_NONE };
                COPY_STRING(reported->name, node->name);
        }
}

/* NULL on any failure. The caller frees it. */
static char *output_of(const char *const *argv, uint64_t deadline_usec) {
        _cleanup_(subprocess_done) Subprocess program = { argv[0], argv, .input = "",
                .deadline_usec = deadline_usec, .watch = -1 };

        return subprocess_run(&program) == 0 ? TAKE(program.output, NULL) : NULL;
}

/* Has no nodes on any failure. */
static ClusterMap read_map(uint64_t deadline_usec) {
        _cleanup_free_ char *text =
                output_of((const char *const[]){ "corosync-cmapctl", NULL }, deadline_usec);

        return cluster_map_parse(text);
}

static void gather(const void *userdata, size_t index, void *result) {
        uint64_t deadline_usec = now_monotonic() + MAP_USEC;
        _cleanup_free_ char *statistics =
                output_of((const char *const[]){ "corosync-cmapctl", "-m", "stats", TOKEN_STATISTIC,
                                  STALL_STATISTIC, "stats.knet.node", NULL },
                        deadline_usec);
        uint64_t now_msec = clock_usec(CLOCK_REALTIME) / USEC_PER_MSEC;
        ClusterMap map = read_map(deadline_usec);

        /* Debian's default configuration has one node, called node1. */
        if (map.n < 2)
                return;
        /* corosync may have no names, or new ones since a reload. Pacemaker keeps its own until it restarts. */
        _cleanup_free_ char *cib = output_of(
                (const char *const[]){ "cibadmin", "--query", "--xpath", CIB_XPATH, NULL }, deadline_usec);
        if (cib)
                cluster_map_take_cib(&map, cib);
        cluster_map_take_statistics(&map, statistics, now_msec);
        fill_report(&map, result);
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
