/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The problems of this host's own units and of its place in the cluster, including those that show only after the next restart. */

#include "health/own-state.h"
#include "agents/power-conf.h"
#include "basic/file-io.h"
#include "basic/ip-address.h"
#include "conf/corosync-conf.h"
#include "gate/gate.h"
#include "health/bus.h"
#include "journal/corosync-log.h"
#include "util/host-probe.h"

#include <sys/stat.h>

#define PROBE_USEC (300 * USEC_PER_MSEC)

static size_t count_unresponsive(const Health *h) {
        size_t n = 0;

        for (const HealthHost *host = h->hosts; host < h->hosts + h->n_hosts; host++)
                n += !host->local && streq(host->state, "unresponsive");
        return n;
}

/* Returns whether the file may need a reload. */
static bool check_loaded(Health *h, const char *path, uint64_t started_usec) {
        struct stat st;

        if (stat(path, &st) < 0 || timespec_usec(&st.st_ctim) <= started_usec)
                return false;
        CorosyncLoad load = corosync_log_find_load(started_usec, timespec_usec(&st.st_ctim));
        if (load == LOAD_MISSING)
                problem_add(&h->problems, "corosync-not-loaded", path);
        else if (load == LOAD_PARTIAL && streq(path, COROSYNC_CONF))
                problem_add(&h->problems, "corosync-not-loaded/restart", path);
        return load == LOAD_MISSING || load == LOAD_UNKNOWN;
}

static void check_corosync_files(Health *h, uint64_t started_usec) {
        CorosyncKey key = {};

        (void) nodes_read(COROSYNC_CONF, &(Nodes){}, &key, &(ConfError){});
        h->may_need_reload = check_loaded(h, COROSYNC_CONF, started_usec);
        /* connect does not compare a keyfile:, so its reload could split the hosts. */
        if (*key.file && !streq(key.file, COROSYNC_KEY))
                (void) check_loaded(h, key.file, started_usec);
        else if (check_loaded(h, COROSYNC_KEY, started_usec))
                h->may_need_reload = true;
        explicit_bzero(&key, sizeof(key));
}

/* Stopping corosync closes the gate if no fenceable domain runs. */
static bool is_in_maintenance(const UnitState *corosync, bool gate_is_closed) {
        return gate_is_closed && corosync->inactive && corosync->active_since_usec > 0;
}

bool health_has_left_cluster(void) {
        _cleanup_(sd_bus_close_unrefp) sd_bus *bus = health_open_bus();
        const UnitState state = health_unit_state(&(Health){ .bus = bus }, COROSYNC_UNIT);

        return access(CLUSTER_ENABLED_PATH, F_OK) == 0 && is_in_maintenance(&state, !gate_is_open());
}

static void check_corosync(Health *h) {
        const UnitState state = health_unit_state(h, COROSYNC_UNIT);

        if (state.active && !state.enabled)
                problem_add(&h->problems, "corosync-not-enabled", COROSYNC_UNIT);
        if (state.active)
                check_corosync_files(h, state.active_since_usec);
        else if (state.exists) {
                Problem *p = problem_add(&h->problems,
                        is_in_maintenance(&state, streq(h->gate, "closed")) ? "corosync-stopped/maintenance"
                                                                            : "corosync-stopped",
                        COROSYNC_UNIT, "host", h->host, "masked", state.masked ? COROSYNC_UNIT : NULL);

                if (count_unresponsive(h) == 0 && !streq(h->gate, "closed"))
                        p->severity = SEVERITY_WARN;
        }
}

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

static void check_isolation(Health *h) {
        Route route;

        if (h->n_hosts < 2 || count_unresponsive(h) < h->n_hosts - 1)
                return;
        const HostProbe peer = probe_for(h, h->hosts[1].name);
        if (lacks_carrier(&peer, &route))
                problem_add(&h->problems, "host-isolated/carrier", h->host, "interface", route.interface);
        else if (h->n_hosts > 2)
                problem_add(&h->problems, "host-isolated", h->host, "count", DECIMAL(h->n_hosts - 1));
}

/* By "connect --remove", and it has joined no cluster since. */
static bool host_was_removed(void) {
        return access(COROSYNC_CONF_REMOVED, F_OK) == 0 && !path_may_exist(COROSYNC_CONF);
}

void health_add_own_state(Health *h) {
        size_t n_before = h->problems.n;

        if (host_was_removed() && access(CLUSTER_ENABLED_PATH, F_OK) == 0)
                problem_add(&h->problems, "host-removed", h->host);
        else if (streq(h->backend, "cluster")) {
                check_corosync(h);
                if (!problems_find(&h->problems, "corosync-stopped", NULL))
                        check_isolation(h);
        }
        /* They are the cause of what the executor has found. */
        for (size_t i = n_before; i < h->problems.n; i++)
                for (size_t k = i; k > 0 && h->problems.list[k]->severity == SEVERITY_FAIL; k--)
                        h->problems.list[k] = TAKE(h->problems.list[k - 1], h->problems.list[k]);

        for (const Transport *t = health_transports; t < health_transports + HEALTH_TRANSPORTS_MAX; t++) {
                const UnitState state =
                        health_has_transport(h, t->name) ? health_unit_state(h, t->unit) : (UnitState){};

                if (state.active && !state.enabled)
                        problem_add(&h->problems, "socket-not-enabled", t->unit);
        }
}

void health_reduce_to_removal(Health *h) {
        const Problem *removal = problems_find(&h->problems, "host-removed", NULL);
        Problems only = {};

        if (!removal)
                return;
        (void) problem_add_copy(&only, removal);
        problems_done(&h->problems);
        h->problems = only;
}

/* The executor words the remedy, and has no network to look for itself. */
static bool offers_confirmation(const char *text, const char *host) {
        _cleanup_free_ char *command = text_format("fence-virtctl host %s off", host);

        return text && strstr(text, command);
}

static void withdraw_confirmation(Health *h, const char *host, const char *evidence) {
        for (size_t i = 0; i < h->problems.n; i++) {
                Problem *p = h->problems.list[i];

                if (streq(p->id, "peer-unreachable") && offers_confirmation(p->cure, host))
                        problem_amend(p, "any/peer-running", "host", host, "evidence", evidence);
                else if (streq(p->id, "gate-closed") && offers_confirmation(p->cause, host))
                        problem_amend(p, "gate-closed/peer-running", "host", host, "evidence", evidence);
        }
}

/* With two hosts, the cable may end in the peer, which may have lost its power. */
static void blame_own_carrier(Health *h, const char *host, const HostProbe *probe) {
        Route route;

        if (h->n_hosts <= 2 || !problems_find(&h->problems, "host-isolated", NULL) ||
                !lacks_carrier(probe, &route))
                return;
        for (size_t i = 0; i < h->problems.n; i++) {
                Problem *p = h->problems.list[i];

                if (streq(p->id, "peer-unreachable") && offers_confirmation(p->cure, host))
                        problem_amend(p, "any/own-carrier", "interface", route.interface);
        }
}

/* A host with a power device is probed by fenced-power, and a firewall's limit on connections must be left to that. */
void health_probe_lost_hosts(Health *h) {
        uint64_t deadline_usec = now_monotonic() + PROBE_USEC;

        for (const HealthHost *host = h->hosts; host < h->hosts + h->n_hosts; host++) {
                if (streq(host->state, "up"))
                        withdraw_confirmation(h, host->name, "it is connected");
                if (host->local || !streq(host->state, "unresponsive"))
                        continue;
                const HostProbe probe = probe_for(h, host->name);
                blame_own_carrier(h, host->name, &probe);
                _cleanup_free_ char *evidence =
                        host->n_devices > 0 ? NULL : host_probe(&probe, deadline_usec);
                if (evidence)
                        withdraw_confirmation(h, host->name, evidence);
        }
}
