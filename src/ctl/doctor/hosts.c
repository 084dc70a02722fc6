/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Asks the name server about the other hosts, and has their power devices checked. */

#include "agents/power-conf.h"
#include "conf/corosync-conf.h"
#include "doctor/sources.h"
#include "ipc/host-command.h"
#include "util/waiting.h"

enum { ADDRESSES_MAX = 16 };

#define RESOLVE_USEC (3 * USEC_PER_SEC)
/* For all hosts together. */
#define CHECK_TIMEOUT_USEC (POWER_READ_USEC + 5 * USEC_PER_SEC)

static bool is_loopback(const Address *a) {
        if (a->any.sa_family == AF_INET)
                return ntohl(a->ipv4.sin_addr.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
        return IN6_IS_ADDR_LOOPBACK(&a->ipv6.sin6_addr);
}

/* By the address that corosync would choose. */
static NameResolution resolve(const Nodes *nodes, const char *name) {
        Address all[ADDRESSES_MAX], found = {};
        int n = address_resolve(
                name, RESOLVE_OWN_FAMILIES, now_monotonic() + RESOLVE_USEC, all, ADDRESSES_MAX);

        for (int i = 0; i < n; i++)
                if (nodes_rank_family(nodes, all[i].any.sa_family) >
                        nodes_rank_family(nodes, found.any.sa_family))
                        found = all[i];
        if (found.any.sa_family == AF_UNSPEC)
                return NAME_UNRESOLVED;
        if (is_loopback(&found))
                return NAME_OF_LOOPBACK;
        return address_find_route(&found, &(Route){}) == -ELOOP ? NAME_OF_THIS_HOST : NAME_OF_ANOTHER_HOST;
}

void gather_link_names(Gathering *g, CostlyFacts *costly) {
        Nodes nodes = {};

        if (g->facts.executor.backend != BACKEND_CLUSTER ||
                nodes_read(COROSYNC_CONF, &nodes, NULL, &(ConfError){}) < 0)
                return;
        WAITING_FOR(0, "the name server");
        uint32_t own = nodes_find(&nodes, g->facts.executor.host);
        for (const Node *node = nodes.list; own != 0 && node < nodes.list + nodes.n; node++)
                for (size_t i = 0; i < NODE_LINKS_MAX; i++) {
                        const char *name = node->addresses[i];

                        if (!*name || address_parse(name, &(Address){}))
                                continue;
                        const LinkName found = { gathering_copy(g, node->name), gathering_copy(g, name),
                                node->id == own, resolve(&nodes, name) };
                        APPEND(costly->link_names, costly->n_link_names, found);
                }
        gathering_keep(g, costly->link_names);
}

/* EIO is a result, too: the executor then reports the device's problem. */
static bool request_check(
        const HealthHost *host, uint32_t flags, uint64_t deadline_usec, PowerChecks *checks) {
        HostCommand command = { .verb = HOST_CHECK_POWER, .flags = flags };
        uint64_t left_usec = deadline_usec - min_usec(now_monotonic(), deadline_usec);
        HostReply reply;

        COPY_STRING(command.name, host->name);
        int r = host_command(&command, 1 + (unsigned) (left_usec / USEC_PER_SEC), &reply);
        if (r >= 0 && (reply.error == 0 || reply.error == EIO))
                return true;

        const char *error = strerror(-r);
        if (r >= 0)
                error = reply.error == EAGAIN ? "the check did not end in time" : reply.text;
        APPEND(checks->failed, checks->n_failed,
                (FailedPowerCheck){ must(strdup(host->name)), must(strdup(error)) });
        return false;
}

bool power_checks_run(const ExecutorFacts *e, PowerChecks *ret) {
        uint64_t deadline_usec = now_monotonic() + CHECK_TIMEOUT_USEC;
        _cleanup_free_ bool *begun = must(calloc(e->n_hosts, sizeof(*begun)));
        PowerChecks checks = {};
        bool any = false;
        WAITING_FOR(CHECK_TIMEOUT_USEC, "the power devices");

        for (size_t i = 0; i < e->n_hosts; i++)
                if (e->hosts[i].n_devices > 0 && health_host_is_up(&e->hosts[i]))
                        begun[i] = request_check(&e->hosts[i], CHECK_POWER_BEGIN, deadline_usec, &checks);
        for (size_t i = 0; i < e->n_hosts; i++)
                if (begun[i] && request_check(&e->hosts[i], 0, deadline_usec, &checks))
                        any = true;
        *ret = checks;
        return any;
}

void power_checks_done(PowerChecks *checks) {
        for (size_t i = 0; i < checks->n_failed; i++) {
                free(checks->failed[i].host);
                free(checks->failed[i].error);
        }
        free(checks->failed);
        *checks = (PowerChecks){};
}
