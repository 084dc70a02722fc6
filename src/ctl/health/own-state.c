/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The problems of this host's own units and of its place in the cluster, including those that show only after the next restart. */

#include "health/own-state.h"
#include "basic/file-io.h"
#include "basic/ip-address.h"
#include "conf/corosync-conf.h"
#include "gate/gate.h"
#include "health/bus.h"
#include "health/lost-hosts.h"
#include "journal/corosync-log.h"
#include "util/command.h"

#include <sys/stat.h>
#include <sys/wait.h>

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

                if (health_count_unresponsive(h) == 0 && !streq(h->gate, "closed"))
                        p->severity = SEVERITY_WARN;
        }
}

static void check_own_address(Health *h) {
        Nodes nodes = {};
        Address address;

        (void) nodes_read(COROSYNC_CONF, &nodes, NULL, &(ConfError){});
        const Node *own = nodes_get(&nodes, nodes_find(&nodes, h->host));
        if (own && !own->addresses[1][0] && address_parse(own->addresses[0], &address) &&
                address_find_route(&address, &(Route){}) != -ELOOP)
                problem_add(&h->problems, "own-address-missing", h->host, "address", own->addresses[0]);
}

static bool corosync_hangs(void) {
        enum { TIMED_OUT = 124 };
        _cleanup_free_ char *output = NULL;
        int status = command_capture(
                COMMAND("timeout", "1.5", "corosync-cmapctl", "-g", "totem.cluster_name"), &output);

        return status >= 0 && WIFEXITED(status) && WEXITSTATUS(status) == TIMED_OUT;
}

/* If no other host answers, the cause may be here. */
static void check_own_transport(Health *h) {
        if (h->n_hosts < 2 || health_count_unresponsive(h) < h->n_hosts - 1)
                return;
        const UnitState relay = health_unit_state(h, "fence-virt-cluster.socket");
        size_t n_before = h->problems.n;
        if (relay.enabled && relay.inactive)
                problem_add(&h->problems, "peers-not-connected/stopped", "fence-virt-cluster.socket");
        else if (corosync_hangs())
                problem_add(&h->problems, "corosync-stopped/hung", COROSYNC_UNIT, "host", h->host);
        else
                check_own_address(h);
        if (h->problems.n == n_before)
                health_check_isolation(h);
}

/* By "connect --remove", and it has joined no cluster since. */
static bool host_was_removed(void) {
        return access(COROSYNC_CONF_REMOVED, F_OK) == 0 && !path_may_exist(COROSYNC_CONF);
}

/* No service creates these again, and the executor runs without them. */
static void check_prepared_directories(Health *h) {
        for (StateDir dir = DIR_NONE + 1; dir < _STATE_DIR_MAX; dir++)
                if (state_dir_rules(dir)->creator == MADE_ONLY_BY_TMPFILES &&
                        !path_may_exist(state_dir_path(dir)))
                        problem_add(&h->problems, "directory-unusable/prepared", state_dir_path(dir));
}

void health_add_own_state(Health *h) {
        if (h->executor_answered)
                check_prepared_directories(h);
        if (host_was_removed() && access(CLUSTER_ENABLED_PATH, F_OK) == 0)
                problem_add(&h->problems, "host-removed", h->host);
        else if (streq(h->backend, "cluster")) {
                check_corosync(h);
                if (!problems_find(&h->problems, "corosync-stopped", NULL))
                        check_own_transport(h);
        }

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
