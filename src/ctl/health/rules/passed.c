/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The checks that have passed, which only doctor and test show. */

#include "health/rules/host-loss.h"
#include "health/rules/rules.h"

static void add_host(const HealthHost *host, Problems *out) {
        _cleanup_free_ char *outlook = health_host_outlook(host);

        for (size_t i = 0; i < host->n_devices; i++)
                if (host->devices[i].state == POWER_DEVICE_WORKING)
                        problem_add(out, PROBLEM_POWER_DEVICE, host->name, "agent", host->devices[i].agent);
        if (host->if_lost != IF_LOST_NEEDS_PERSON && host->if_lost != IF_LOST_READ_POWER)
                problem_add(out, PROBLEM_HOST_LOSS, host->name, "outlook", outlook);
}

static void add_hosts(const ExecutorFacts *e, Problems *out) {
        if (e->n_hosts > 1 && executor_count_hosts_up(e) == e->n_hosts)
                problem_add(out, PROBLEM_PEERS, "", "count", DECIMAL(e->n_hosts));
        for (const HealthHost *host = e->hosts; host < e->hosts + e->n_hosts; host++)
                if (host->if_lost != IF_LOST_NOT_SAID && health_host_is_up(host))
                        add_host(host, out);
}

static void add_channels(const HostFacts *f, Problems *out) {
        size_t n = 0;

        for (size_t i = 0; i < f->n_members; i++) {
                const MemberFacts *member = &f->members[i];

                if (member->domain.link == LINK_CONNECTED && facts_find_member(f, member->uuid) == member)
                        n++;
        }
        if (n > 0)
                problem_add(out, PROBLEM_CHANNELS, "", "count", DECIMAL(n), "members_have",
                        n == 1 ? "member has" : "members have");
}

static void add_group(const HealthMember *members, size_t n, Problems *out) {
        size_t n_fenceable = 0, n_elsewhere = 0;

        for (size_t i = 0; i < n; i++) {
                n_fenceable += members[i].verdict.fenceable == HEALTH_YES;
                n_elsewhere += health_member_is_elsewhere(&members[i]);
        }
        if (n_elsewhere > 0 && n_fenceable + n_elsewhere == n)
                problem_add(out, PROBLEM_FENCEABLE_HERE, members->group, "count", DECIMAL(n_fenceable));
        else if (n_fenceable == n)
                problem_add(out, *members->group ? PROBLEM_FENCEABLE_GROUP : PROBLEM_FENCEABLE_ALL,
                        members->group, "count", DECIMAL(n));
}

void judge_passed_checks(const HostFacts *f, const HealthMember *members, Problems *out) {
        const DomainProbe *libvirt = f->costly->libvirt;

        if (libvirt)
                problem_add(out, PROBLEM_LIBVIRT, "qemu:///system", "msec",
                        DECIMAL(libvirt->latency_usec / USEC_PER_MSEC), "count", DECIMAL(libvirt->n),
                        "domains", libvirt->n == 1 ? "domain" : "domains");
        for (UnitId transport = 0; transport < _UNIT_TRANSPORT_MAX; transport++)
                if (unit_is_active(facts_unit(f, transport)) && facts_unit(f, transport)->is_enabled)
                        problem_add(out, PROBLEM_SOCKET, unit_names[transport], "transport",
                                transport_names[transport]);
        add_hosts(&f->executor, out);
        add_channels(f, out);
        /* The test of a group names each member instead. */
        for (size_t first = 0; !f->group && first < f->n_members; first += facts_group_size(f, first))
                add_group(&members[first], facts_group_size(f, first), out);
}
