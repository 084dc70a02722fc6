/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/lost-hosts.h"
#include "agents/power-conf.h"
#include "basic/file-io.h"
#include "health/bus.h"
#include "util/command.h"
#include "util/host-probe.h"
#include "util/port-test.h"

#define PROBE_USEC (300 * USEC_PER_MSEC)
/* corosync pings each node four times within its token timeout, by default of three seconds and a little for each node. */
#define LISTEN_USEC (1200 * USEC_PER_MSEC)

/* The addresses of corosync's links; with AMQP, the name. */
static HostProbe probe_for(const Health *h, const char *name) {
        HostProbe probe = { .port = POWER_PROBE_PORT };
        Nodes nodes = {};

        COPY_STRING(probe.names[0], name);
        if (streq(h->backend, "cluster") && nodes_read(COROSYNC_CONF, &nodes, NULL, &(ConfError){}) >= 0)
                for (const Node *node = nodes.list; node < nodes.list + nodes.n; node++)
                        if (streq(node->name, name))
                                memcpy(probe.names, node->addresses, sizeof(probe.names));
        return probe;
}

/* True if every address of the peer is behind an interface without a carrier. */
static bool lacks_carrier(const HostProbe *peer, Route *ret) {
        size_t n = 0;

        for (; n < POWER_ADDRESSES_MAX && peer->names[n][0]; n++) {
                Address address;
                char carrier[8];

                if (!address_parse(peer->names[n], &address) || address_find_route(&address, ret) < 0)
                        return false;
                _cleanup_free_ char *path = text_format("/sys/class/net/%s/carrier", ret->interface);
                if (read_file_string(AT_FDCWD, path, 0, carrier, sizeof(carrier)) <= 0 || carrier[0] != '0')
                        return false;
        }
        return n > 0;
}

/* False where the executor has found a cause, or a sign of life. */
static bool is_silent(const HealthHost *host) {
        return streq(host->silence, "silent") || streq(host->silence, "unlisted");
}

void health_check_isolation(Health *h) {
        Route route;

        if (h->n_hosts < 2 || health_count_unresponsive(h) < h->n_hosts - 1)
                return;
        const HostProbe peer = probe_for(h, h->hosts[1].name);
        /* With two hosts, the cable may end in the peer, which may have lost its power. */
        if (lacks_carrier(&peer, &route))
                problem_add(&h->problems,
                        h->n_hosts == 2 && is_silent(&h->hosts[1]) ? "host-isolated/carrier-of-pair"
                                                                   : "host-isolated/carrier",
                        h->host, "interface", route.interface, "peer", h->hosts[1].name);
        else if (h->n_hosts > 2)
                problem_add(&h->problems, "host-isolated", h->host, "count", DECIMAL(h->n_hosts - 1));
}

static Problem *find_by_key(const Health *h, const char *key, const char *subject) {
        for (size_t i = 0; i < h->problems.n; i++)
                if (streq(h->problems.list[i]->key, key) && streq(h->problems.list[i]->subject, subject))
                        return h->problems.list[i];
        return NULL;
}

/* The problem of a host that is not in corosync's membership, or not at the broker; else NULL. */
static Problem *find_unexplained(const Health *h, const HealthHost *host) {
        if (!health_host_is_lost(host) || streq(host->silence, "wrong-key") ||
                streq(host->silence, "own-transport"))
                return NULL;
        return find_by_key(h, "peer-unreachable", host->name);
}

/* Listens to the corosync of the lost hosts. The port is 0 if that is impossible. */
static PortTest listen_to_corosync(const Health *h, const HealthHost *ret_hosts[static NODES_MAX]) {
        PortTest test = {};
        Nodes nodes = {};

        if (!streq(h->backend, "cluster") || problems_find(&h->problems, "corosync-stopped", NULL) ||
                problems_find(&h->problems, "own-address-missing", NULL) ||
                nodes_read(COROSYNC_CONF, &nodes, NULL, &(ConfError){}) < 0)
                return test;
        for (const Node *node = nodes.list; node < nodes.list + nodes.n; node++)
                for (const HealthHost *host = h->hosts; host < h->hosts + h->n_hosts && test.n < NODES_MAX;
                        host++)
                        if (streq(host->name, node->name) && find_unexplained(h, host) &&
                                !streq(host->silence, "connected") &&
                                address_parse(node->addresses[0], &test.peers[test.n]))
                                ret_hosts[test.n++] = host;
        test.port = nodes.port;
        return test.n > 0 && test.port != 0 && port_test_run(&test, LISTEN_USEC) >= 0 ? test : (PortTest){};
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

static void add_firewall_problem(Health *h, const Address *peer, const char *name, unsigned port) {
        _cleanup_free_ char *zone = health_unit_state(h, "firewalld.service").active ? firewalld_zone(peer)
                                                                                     : NULL,
                            *ufw = NULL;
        bool has_ufw = !zone && command_run(COMMAND("iptables", "--wait", "2", "-S", "INPUT"), &ufw) &&
                       strstr(ufw, "-j ufw-");
        const char *iptables = peer->any.sa_family == AF_INET6 ? "ip6tables" : "iptables";

        problem_add(&h->problems, "firewall-blocks/corosync", h->host, "port", DECIMAL(port), "peer", name,
                "zone", zone, "ufw", has_ufw ? "ufw" : NULL, "iptables", zone || has_ufw ? NULL : iptables);
}

/* The host has given a sign of life, so this one is not cut off. */
static void narrow_isolation(Health *h, const HealthHost *host) {
        Problem *isolation = find_by_key(h, "host-isolated", h->host);

        if (isolation && streq(h->backend, "cluster"))
                problem_amend(isolation, "host-isolated/corosync", "peer", host->name);
}

static void explain(
        Health *h, const HealthHost *host, const PortTest *test, size_t index, uint64_t deadline_usec) {
        const HostProbe probe = probe_for(h, host->name);
        Arrival arrival = index < test->n ? test->arrivals[index] : ARRIVAL_NONE;
        Problem *p = find_unexplained(h, host);

        if (arrival == ARRIVAL_DROPPED && !problems_find(&h->problems, "firewall-blocks", NULL))
                add_firewall_problem(h, &test->peers[index], host->name, test->port);
        if (arrival == ARRIVAL_PASSED)
                narrow_isolation(h, host);
        if (arrival != ARRIVAL_NONE) {
                problem_amend(p,
                        arrival == ARRIVAL_DROPPED ? "peer-unreachable/blocked" : "peer-unreachable/one-way",
                        "port", DECIMAL(test->port), "host", h->host);
                return;
        }
        /* A host with a power device is probed by fenced-power, and a firewall's limit on connections must be left to that. */
        _cleanup_free_ char *evidence = streq(host->silence, "answers") ? text_format("it answers the probe")
                                        : host->n_devices == 0          ? host_probe(&probe, deadline_usec)
                                                                        : NULL;
        if (evidence)
                narrow_isolation(h, host);
        if (evidence)
                problem_amend(p,
                        index < test->n ? "peer-unreachable/no-corosync" : "peer-unreachable/running",
                        "evidence", evidence, "port", DECIMAL(test->port));
}

void health_probe_lost_hosts(Health *h) {
        const HealthHost *listened[NODES_MAX] = {};
        const PortTest test = listen_to_corosync(h, listened);
        uint64_t deadline_usec = now_monotonic() + PROBE_USEC;

        for (const HealthHost *host = h->hosts; host < h->hosts + h->n_hosts; host++) {
                size_t index = 0;

                while (index < test.n && listened[index] != host)
                        index++;
                if (find_unexplained(h, host))
                        explain(h, host, &test, index, deadline_usec);
        }
}
