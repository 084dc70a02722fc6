/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/facts/facts.h"
#include "qemu/daemon-uri.h"

#include <assert.h>

const char *facts_if_masked(const HostFacts *f, UnitId unit) {
        return facts_unit(f, unit)->load == UNIT_MASKED ? unit_names[unit] : NULL;
}

const TrialResult *facts_find_trial(const HostFacts *f, const char *service) {
        for (size_t i = 0; i < f->n_trials; i++)
                if (streq(f->trials[i].service, service))
                        return &f->trials[i];
        return NULL;
}

bool facts_have_transport(const HostFacts *f, UnitId transport) {
        assert(transport < _UNIT_TRANSPORT_MAX);
        if (transport == UNIT_SERIAL && f->systemd.has_own_channel)
                return true;
        return unit_is_active(facts_unit(f, transport));
}

size_t facts_count_transports(const HostFacts *f) {
        size_t n = 0;

        for (UnitId transport = 0; transport < _UNIT_TRANSPORT_MAX; transport++)
                n += facts_have_transport(f, transport);
        return n;
}

bool facts_have_ip_listener(const HostFacts *f) {
        return facts_have_transport(f, UNIT_TCP) || facts_have_transport(f, UNIT_MULTICAST);
}

bool facts_have_failed_port(const HostFacts *f) {
        for (UnitId transport = 0; transport < _UNIT_TRANSPORT_MAX; transport++)
                if (transport_has_port(transport) && facts_unit(f, transport)->activity == UNIT_FAILED)
                        return true;
        return false;
}

bool facts_have_stopped_corosync(const HostFacts *f) {
        const UnitState *corosync = facts_unit(f, UNIT_COROSYNC);

        return unit_exists(corosync) && !unit_is_active(corosync);
}

bool facts_are_not_set_up(const HostFacts *f) {
        if (facts_count_transports(f) > 0 || facts_unit(f, UNIT_EXECUTOR)->activity != UNIT_INACTIVE)
                return false;
        return f->configuration.are_groups_read && f->configuration.groups.n == 0;
}

bool facts_have_keys(const HostFacts *f) {
        return !executor_find_finding(&f->executor, PROBLEM_NO_KEYS, NULL);
}

bool facts_have_network(const HostFacts *f) {
        return facts_have_keys(f) && facts_have_ip_listener(f);
}

Presence facts_are_local_only(const HostFacts *f, UnitId listener) {
        const Settings *settings = f->configuration.settings;

        assert(listener == UNIT_TCP || listener == UNIT_MULTICAST);
        if (!settings)
                return PRESENCE_UNKNOWN;
        bool is_on = listener == UNIT_TCP ? settings->tcp_local_only : settings->multicast_local_only;
        return is_on ? PRESENCE_YES : PRESENCE_NO;
}

bool facts_backend_is_engine(const HostFacts *f) {
        return f->executor.backend == BACKEND_OVIRT || f->executor.backend == BACKEND_RHEVM;
}

UnitId facts_helper_socket(const HostFacts *f) {
        if (f->executor.backend == BACKEND_DELEGATE)
                return UNIT_DELEGATE_SOCKET;
        return facts_backend_is_engine(f) ? UNIT_MANAGER_SOCKET : UNIT_CHANGE_SOCKET;
}

bool facts_need_starter(const HostFacts *f) {
        const Settings *settings = f->configuration.settings;

        if (!facts_have_answer(f) || backend_kind_is_remote(f->executor.backend))
                return false;
        if (!settings)
                return true;
        for (char *const *uri = settings->uris; uri && *uri; uri++)
                if (uri_is_local_qemu(*uri))
                        return true;
        return false;
}

bool facts_want_group(const HostFacts *f, const char *group) {
        return !f->group || streq(f->group, group);
}

size_t facts_group_size(const HostFacts *f, size_t first) {
        size_t end = first;

        while (end < f->n_members && streq(f->members[end].group, f->members[first].group))
                end++;
        return end - first;
}

const MemberFacts *facts_find_member(const HostFacts *f, const char *word) {
        for (size_t i = 0; *word && i < f->n_members; i++) {
                const MemberFacts *member = &f->members[i];

                if (facts_want_group(f, member->group) &&
                        (streq(member->name, word) || streq(member->uuid, word)))
                        return member;
        }
        return NULL;
}

const char *facts_member_word(const HostFacts *f, const MemberFacts *member) {
        const GroupFile *file = group_files_find(&f->configuration.groups, member->group);

        if (!file)
                return NULL;
        const ConfWord *word =
                group_file_member(file, (Identity){ .name = member->name, .uuid = member->uuid });
        return word ? word->text : NULL;
}

bool facts_member_is_here(const HostFacts *f, const MemberFacts *member) {
        return f->executor.n_hosts <= 1 || streq(member->host, f->executor.host);
}

bool facts_member_needs_no_network(const HostFacts *f, const MemberFacts *member) {
        const DomainFacts *domain = &member->domain;

        if (domain->live.has_vsock && facts_have_transport(f, UNIT_VSOCK))
                return true;
        return domain->live.has_channel && domain->link != LINK_DISCONNECTED;
}

bool request_is_from(const SeenRequest *request, const MemberFacts *member) {
        if (*request->uuid)
                return uuid_equal(request->uuid, member->uuid);
        for (size_t i = 0; *request->mac && i < member->domain.n_interfaces; i++)
                if (strcasecmp(request->mac, member->domain.interfaces[i].mac) == 0)
                        return true;
        return false;
}

const char *facts_attempt_target(const HostFacts *f, const FenceAttempt *attempt) {
        const MemberFacts *member =
                facts_find_member(f, *attempt->target_uuid ? attempt->target_uuid : attempt->target);

        return member ? member->name : attempt->target;
}

bool facts_are_in_maintenance(const HostFacts *f) {
        const UnitState *corosync = facts_unit(f, UNIT_COROSYNC);
        uint64_t since_usec = f->executor.maintenance.since_usec;

        /* A start of corosync was meant to end it. One that keeps failing stays "activating", and one whose dependency fails "inactive". */
        bool has_not_started = corosync->activity == UNIT_FAILED || corosync->activity == UNIT_ACTIVATING ||
                               (corosync->activity == UNIT_INACTIVE && since_usec != 0);

        if (has_not_started && corosync->tried_usec > since_usec)
                return false;
        /* Only the executor ends the record, and with a broker it is that of a shutdown. */
        bool is_current = facts_have_answer(f) ? f->executor.backend == BACKEND_CLUSTER
                                               : facts_have_stopped_corosync(f);

        return f->executor.maintenance.stage != MAINTENANCE_NONE && is_current && !f->cluster.was_removed;
}
