/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* This host's place among its peers, including the faults that show only after the next restart. */

#include "agents/power-conf.h"
#include "conf/corosync-conf.h"
#include "health/rules/rules.h"

static void check_changed_file(const ChangedFile *file, bool is_conf, Problems *out) {
        if (!file->path)
                return;
        if (file->load == LOAD_MISSING)
                problem_add(out, PROBLEM_COROSYNC_NOT_LOADED, file->path);
        else if (file->load == LOAD_PARTIAL && is_conf)
                problem_add(out, PROBLEM_COROSYNC_NOT_LOADED_RESTART, file->path);
}

static void add_stopped_corosync(const HostFacts *f, Problems *out) {
        bool is_stopped = facts_unit(f, UNIT_COROSYNC)->activity == UNIT_INACTIVE;
        Problem *p = problem_add(out,
                is_stopped ? PROBLEM_COROSYNC_STOPPED : PROBLEM_COROSYNC_STOPPED_FAILED, COROSYNC_UNIT,
                "host", f->executor.host, "masked", facts_if_masked(f, UNIT_COROSYNC));

        if (executor_count_hosts_lost(&f->executor) == 0 && f->executor.gate != START_GATE_CLOSED)
                problem_set_warning(p, LIMIT_NONE);
}

void judge_maintenance(const HostFacts *f, const HealthMember *members, Problems *out) {
        const ExecutorFacts *e = &f->executor;
        const Maintenance *m = &e->maintenance;
        _cleanup_free_ char *details = NULL, *peers = NULL;

        if (!facts_are_in_maintenance(f))
                return;
        details = text_format("%s%s%s%s%s", e->maintenance_since_text ? " since " : "",
                e->maintenance_since_text ?: "", *m->user ? ", by " : "", m->user,
                m->stage == MAINTENANCE_ANNOUNCED ? ", but no other host has acknowledged that" : "");
        for (size_t i = 1; i < e->n_hosts; i++)
                text_append(&peers, " or ", e->hosts[i].name);
        problem_add(out, PROBLEM_COROSYNC_STOPPED_MAINTENANCE, COROSYNC_UNIT, "host", e->host, "details",
                details, "peers", peers ?: "another host", "masked", facts_if_masked(f, UNIT_COROSYNC));
}

/* The last one that has given a sign of life, or NULL. */
static const LostPeer *find_heard_peer(const ClusterFacts *cluster) {
        for (size_t i = cluster->n_lost; i > 0; i--)
                if (cluster->lost[i - 1].arrival == ARRIVAL_PASSED || cluster->lost[i - 1].evidence)
                        return &cluster->lost[i - 1];
        return NULL;
}

/* After the loss of any host, corosync delivers no message until it has noticed that. */
static bool is_forming_membership(const ExecutorFacts *e) {
        for (size_t i = 1; i < e->n_hosts; i++)
                if (e->hosts[i].silence == SILENCE_CONNECTED)
                        return true;
        return false;
}

static void check_isolation(const HostFacts *f, Problems *out) {
        const ExecutorFacts *e = &f->executor;
        const HealthHost *peer = &e->hosts[1];
        const LostPeer *heard = find_heard_peer(&f->cluster);

        if (f->cluster.dead_interface) {
                /* With two hosts, the cable may end in the peer, which may have lost its power. */
                bool may_be_peer = e->n_hosts == 2 &&
                                   (peer->silence == SILENCE_SILENT || peer->silence == SILENCE_UNLISTED);

                problem_add(out,
                        may_be_peer ? PROBLEM_HOST_ISOLATED_CARRIER_OF_PAIR : PROBLEM_HOST_ISOLATED_CARRIER,
                        e->host, "interface", f->cluster.dead_interface, "peer", peer->name);
                return;
        }
        /* The silence of a single host says nothing about this one. */
        if (executor_count_hosts_lost(e) < 2 || is_forming_membership(e))
                return;
        if (heard)
                problem_add(out, PROBLEM_HOST_ISOLATED_COROSYNC, e->host, "peer", heard->name);
        else
                problem_add(
                        out, PROBLEM_HOST_ISOLATED, e->host, "count", DECIMAL(executor_count_hosts_lost(e)));
}

/* If no other host answers, the cause may be here. */
static void check_own_transport(const HostFacts *f, Problems *out) {
        const UnitState *relay = facts_unit(f, UNIT_CLUSTER);

        if (relay->is_enabled && relay->activity == UNIT_INACTIVE)
                problem_add(out, PROBLEM_PEERS_NOT_CONNECTED_STOPPED, unit_names[UNIT_CLUSTER]);
        else if (f->cluster.corosync_hangs)
                problem_add(out, PROBLEM_COROSYNC_STOPPED_HUNG, COROSYNC_UNIT, "host", f->executor.host);
        else if (f->cluster.missing_address)
                problem_add(out, PROBLEM_OWN_ADDRESS_MISSING, f->executor.host, "address",
                        f->cluster.missing_address);
        else
                check_isolation(f, out);
}

static void check_firewall(const HostFacts *f, Problems *out) {
        for (size_t i = 0; i < f->cluster.n_lost; i++) {
                const LostPeer *peer = &f->cluster.lost[i];
                const char *iptables = peer->is_ipv6 ? "ip6tables" : "iptables";

                if (peer->arrival != ARRIVAL_DROPPED)
                        continue;
                problem_add(out, PROBLEM_FIREWALL_BLOCKS_COROSYNC, f->executor.host, "port",
                        DECIMAL(f->cluster.port), "peer", peer->name, "zone", peer->zone, "ufw",
                        peer->has_ufw ? "ufw" : NULL, "iptables",
                        peer->zone || peer->has_ufw ? NULL : iptables);
                return;
        }
}

static void check_corosync(const HostFacts *f, Problems *out) {
        const UnitState *corosync = facts_unit(f, UNIT_COROSYNC);

        if (facts_are_in_maintenance(f))
                return;
        if (facts_have_stopped_corosync(f)) {
                add_stopped_corosync(f, out);
                return;
        }
        if (unit_is_active(corosync) && !corosync->is_enabled)
                problem_add(out, PROBLEM_COROSYNC_NOT_ENABLED, COROSYNC_UNIT);
        check_changed_file(&f->cluster.conf, true, out);
        check_changed_file(&f->cluster.key, false, out);
        if (executor_has_lost_all_peers(&f->executor))
                check_own_transport(f, out);
        check_firewall(f, out);
}

/* systemd passes these files as credentials, which it reads when the service starts. */
static void check_credential(const HostFacts *f, const char *path, uint64_t changed_usec, Problems *out) {
        const UnitState *relay = facts_unit(f, UNIT_AMQP_SERVICE);

        if (unit_is_active(relay) && changed_usec > relay->active_since_usec)
                problem_add(out, PROBLEM_RESTART_NEEDED, path, "service", unit_names[UNIT_AMQP_SERVICE]);
}

void judge_cluster(const HostFacts *f, const HealthMember *members, Problems *out) {
        const ExecutorFacts *e = &f->executor;

        if (f->cluster.was_removed)
                problem_add(out, PROBLEM_HOST_REMOVED, e->host);
        else if (e->backend == BACKEND_CLUSTER)
                check_corosync(f, out);
        else if (e->backend == BACKEND_AMQP && executor_find_finding(e, PROBLEM_PEER_UNREACHABLE, NULL)) {
                check_credential(f, AMQP_CONF, f->cluster.amqp_conf_usec, out);
                check_credential(f, AMQP_CERTIFICATE, f->cluster.amqp_certificate_usec, out);
        }
}

/* An enabled socket is the concern of judge_listeners(). */
static void check_connected(const HostFacts *f, UnitId socket, bool is_failure, Problems *out) {
        const UnitState *unit = facts_unit(f, socket);

        if (!unit_exists(unit) || unit->is_enabled || unit->activity != UNIT_INACTIVE)
                return;
        Problem *p = problem_add(
                out, PROBLEM_PEERS_NOT_CONNECTED, unit_names[socket], "masked", facts_if_masked(f, socket));
        if (!is_failure)
                problem_set_warning(p, LIMIT_NONE);
}

/* On a host of a cluster, the cure for shared storage is not OnlyHost=yes. */
static void check_unconnected_cluster(const HostFacts *f, const HealthMember *members, Problems *out) {
        bool has_shared_storage = false;

        if (!unit_is_active(facts_unit(f, UNIT_COROSYNC)) || f->cluster.n_nodes < 2)
                return;
        for (size_t i = 0; i < f->n_members; i++)
                if (health_member_has_shared_storage(&members[i]) &&
                        members[i].verdict.fenceable_if_crashed == HEALTH_NO)
                        has_shared_storage = true;
        if (has_shared_storage)
                check_connected(f, UNIT_CLUSTER, false, out);
}

static void check_ignored(const HostFacts *f, UnitId socket, BackendKind backend, Problems *out) {
        const Settings *settings = f->configuration.settings;
        ProblemKey key = PROBLEM_PEERS_IGNORED;

        if (!facts_unit(f, socket)->is_enabled)
                return;
        if (settings && settings->only_host)
                key = PROBLEM_PEERS_IGNORED_ONLY_HOST;
        else if (settings && !settings->backend_why && settings->backend == BACKEND_LIBVIRT)
                key = PROBLEM_PEERS_IGNORED_BACKEND;
        problem_add(out, key, unit_names[socket], "backend", backend_kind_name(backend), "origin",
                settings ? settings->only_host_origin : NULL);
}

/* Compares the sockets for peers with the backend that the executor has loaded. */
void judge_peer_sockets(const HostFacts *f, const HealthMember *members, Problems *out) {
        bool has_lost_peer = executor_count_hosts_lost(&f->executor) > 0;

        if (f->executor.backend == BACKEND_CLUSTER)
                check_connected(f, UNIT_CLUSTER, has_lost_peer, out);
        else if (f->executor.backend == BACKEND_AMQP)
                check_connected(f, UNIT_AMQP, has_lost_peer, out);
        else if (f->executor.backend == BACKEND_LIBVIRT) {
                check_ignored(f, UNIT_CLUSTER, BACKEND_CLUSTER, out);
                check_ignored(f, UNIT_AMQP, BACKEND_AMQP, out);
                check_unconnected_cluster(f, members, out);
        }
}

/* Why corosync cannot use this name here, or NULL. */
static const char *find_name_flaw(const LinkName *name) {
        switch (name->resolution) {
        case NAME_OF_LOOPBACK:
                return "it resolves to a loopback address";
        case NAME_OF_THIS_HOST:
                return name->is_own ? NULL : "it resolves to an address of this host";
        case NAME_OF_ANOTHER_HOST:
                return name->is_own ? "it resolves to an address of another machine" : NULL;
        default:
                return "it does not resolve";
        }
}

void judge_link_names(const HostFacts *f, const HealthMember *members, Problems *out) {
        for (size_t i = 0; i < f->costly->n_link_names; i++) {
                const LinkName *name = &f->costly->link_names[i];
                const char *reason = find_name_flaw(name);

                if (reason)
                        problem_add(out, PROBLEM_COROSYNC_ADDRESS, name->node, "address", name->name,
                                "reason", reason);
        }
}
