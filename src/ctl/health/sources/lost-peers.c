/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Looks for the reason why other hosts do not answer, with the network that the executor lacks. Takes up to two seconds. */

#include "health/rules/lost-peers.h"
#include "agents/power-conf.h"
#include "health/sources/sources.h"
#include "util/command.h"
#include "util/host-probe.h"

#define PROBE_USEC (300 * USEC_PER_MSEC)
/* corosync pings each node four times within its token timeout, by default of three seconds and a little for each node. */
#define LISTEN_USEC (1200 * USEC_PER_MSEC)

static const Node *find_node(const Nodes *nodes, const char *name) {
        for (size_t i = 0; i < nodes->n; i++)
                if (streq(nodes->list[i].name, name))
                        return &nodes->list[i];
        return NULL;
}

/* Listens to the corosync of the lost hosts. It has no peers if that is impossible. */
static PortTest listen_to_corosync(
        const HostFacts *f, const Nodes *nodes, const HealthHost *ret_hosts[static NODES_MAX]) {
        PortTest test = { .port = nodes->port };

        if (facts_have_stopped_corosync(f) || f->cluster.corosync_hangs || f->cluster.missing_address)
                return (PortTest){};
        for (size_t i = 0; i < f->executor.n_hosts && test.n < NODES_MAX; i++) {
                const HealthHost *host = &f->executor.hosts[i];
                const Node *node = find_node(nodes, host->name);

                if (!node || !lost_peer_is_unexplained(f, host) || host->silence == SILENCE_CONNECTED)
                        continue;
                if (address_parse(node->addresses[0], &test.peers[test.n]))
                        ret_hosts[test.n++] = host;
        }
        if (test.n == 0 || test.port == 0 || port_test_run(&test, LISTEN_USEC) < 0)
                return (PortTest){};
        return test;
}

static char *firewalld_zone(const Address *peer) {
        Route route = {};
        char *zone = NULL;

        (void) address_find_route(peer, &route);
        if (command_run(COMMAND("firewall-cmd", "--get-zone-of-interface", route.interface), &zone))
                return zone;
        free(zone);
        if (!command_run(COMMAND("firewall-cmd", "--get-default-zone"), &zone))
                free(TAKE(zone, NULL));
        return zone;
}

static void identify_firewall(Gathering *g, const Address *address, LostPeer *peer) {
        _cleanup_free_ char *rules = NULL;

        peer->is_ipv6 = address->any.sa_family == AF_INET6;
        if (unit_is_active(facts_unit(&g->facts, UNIT_FIREWALLD)))
                peer->zone = gathering_keep(g, firewalld_zone(address));
        if (!peer->zone && command_run(COMMAND("iptables", "--wait", "2", "-S", "INPUT"), &rules))
                peer->has_ufw = strstr(rules, "-j ufw-");
}

/* At the addresses of corosync's links; with AMQP, by the name. NULL if there is no sign of life. */
static const char *probe(Gathering *g, const HealthHost *host, const Node *node, uint64_t deadline_usec) {
        HostProbe probe = { .port = POWER_PROBE_PORT };

        if (host->silence == SILENCE_ANSWERS)
                return "it answers the probe";
        /* A host with a power device is probed by fenced-power, and a firewall's limit on connections must be left to that. */
        if (host->n_devices > 0)
                return NULL;
        if (node)
                memcpy(probe.names, node->addresses, sizeof(probe.names));
        else
                COPY_STRING(probe.names[0], host->name);
        return gathering_keep(g, host_probe(&probe, deadline_usec));
}

void gather_lost_peers(Gathering *g) {
        const HealthHost *listened[NODES_MAX] = {};
        const HostFacts *f = &g->facts;
        ClusterFacts *cluster = &g->facts.cluster;
        Nodes nodes = {};

        if (executor_count_hosts_lost(&f->executor) == 0 || cluster->was_removed)
                return;
        if (f->executor.backend == BACKEND_CLUSTER)
                (void) nodes_read(COROSYNC_CONF, &nodes, NULL, &(ConfError){});
        const PortTest test = listen_to_corosync(f, &nodes, listened);
        uint64_t deadline_usec = now_monotonic() + PROBE_USEC;
        for (const HealthHost *host = f->executor.hosts; host < f->executor.hosts + f->executor.n_hosts;
                host++) {
                LostPeer peer = { .name = host->name };
                size_t index = 0;

                if (!lost_peer_is_unexplained(f, host))
                        continue;
                while (index < test.n && listened[index] != host)
                        index++;
                peer.was_listened_to = index < test.n;
                if (peer.was_listened_to)
                        peer.arrival = test.arrivals[index];
                if (peer.arrival == ARRIVAL_DROPPED)
                        identify_firewall(g, &test.peers[index], &peer);
                if (peer.arrival == ARRIVAL_NONE)
                        peer.evidence = probe(g, host, find_node(&nodes, host->name), deadline_usec);
                APPEND(cluster->lost, cluster->n_lost, peer);
        }
        gathering_keep(g, cluster->lost);
}
