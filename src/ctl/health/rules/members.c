/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/rules/members.h"
#include "health/rules/member-problems.h"
#include "health/rules/requesters.h"
#include "qemu/stop-rule.h"

/* A member that was deleted, or is left to another host, is no misspelling of another member. */
static const char *find_nearest(const HostFacts *f, const MemberFacts *member) {
        return *member->nearest && facts_find_member(f, member->nearest) ? "" : member->nearest;
}

static const char *find_node(const HostFacts *f, const MemberFacts *member) {
        const GroupFile *file = group_files_find(&f->configuration.groups, member->group);

        if (!file)
                return "";
        return group_file_node(file, (Identity){ .name = member->name, .uuid = member->uuid }) ?: "";
}

static bool is_uncreated(const HostFacts *f, const MemberFacts *member) {
        const GroupFile *file = group_files_find(&f->configuration.groups, member->group);

        return member->answer.cause == MEMBER_CAUSE_ELSEWHERE && file && group_file_is_local(file);
}

/* True if the worker would take a crash of the running member for a migration. A host with peers would ask them instead. */
static bool would_count_as_migrated(const HostFacts *f, const MemberFacts *member) {
        const DomainFacts *domain = &member->domain;
        const Settings *settings = f->configuration.settings;

        if (f->executor.n_hosts > 1 || !settings || !member_runs_without_job(member))
                return false;
        if (!stop_leaves_migration_open(&domain->files.log, domain->aborted_usec))
                return false;
        if (f->hook == HOOK_ACTIVE)
                return true;
        LogEnd end = log_end(&domain->files.log, domain->aborted_usec);
        return stop_find_departure(end, settings->only_host, false) != DEPARTURE_NONE;
}

static MemberAnswer derive_verdict(const HostFacts *f, const MemberFacts *member, bool lacks_requester) {
        const MemberAnswer *answer = &member->answer;
        HealthAnswer never_if_host_dies = f->executor.n_hosts > 1 ? HEALTH_NO : HEALTH_UNKNOWN;

        if (answer->fenceable != HEALTH_YES)
                return *answer;
        if (answer->state == MEMBER_OFF && member->domain.is_unaccounted && f->executor.n_hosts > 1)
                return (MemberAnswer){ MEMBER_UNKNOWN, HEALTH_NO, HEALTH_NO, HEALTH_NO,
                        MEMBER_CAUSE_MIGRATED_AWAY, "" };
        if (lacks_requester)
                return (MemberAnswer){ answer->state, HEALTH_NO, HEALTH_NO, never_if_host_dies,
                        MEMBER_CAUSE_NO_REQUESTER, "" };
        if (would_count_as_migrated(f, member))
                return (MemberAnswer){ answer->state, HEALTH_YES, HEALTH_NO, answer->fenceable_if_host_dies,
                        MEMBER_CAUSE_OPEN_MIGRATION, "" };
        return *answer;
}

static HealthMember judge_member(
        const HostFacts *f, const MemberFacts *facts, bool with_peers, bool lacks_requester) {
        HealthMember member = {
                .group = facts->group,
                .name = facts->name,
                .uuid = facts->uuid,
                .host = facts->host,
                .node = find_node(f, facts),
                .verdict = derive_verdict(f, facts, lacks_requester),
                .nearest = find_nearest(f, facts),
                .is_mute = member_is_mute(f, facts, with_peers),
                .is_uncreated = is_uncreated(f, facts),
                .facts = facts,
        };

        member.reason = member_describe_cause(&member);
        return member;
}

HealthMember *members_judge(const HostFacts *f, bool with_peers) {
        HealthMember *members = must(calloc(f->n_members + 1, sizeof(*members)));

        for (size_t first = 0, n; first < f->n_members; first += n) {
                const Requesters here = requesters_find(f, first, false);
                const Requesters site = with_peers ? requesters_find(f, first, true) : here;

                n = facts_group_size(f, first);
                for (size_t i = first; i < first + n; i++) {
                        const MemberFacts *facts = &f->members[i];
                        bool lacks_requester =
                                requesters_miss(&here, facts) || requesters_miss(&site, facts);

                        members[i] = judge_member(f, facts, with_peers, lacks_requester);
                }
        }
        return members;
}

void members_free(HealthMember *members, size_t n) {
        for (size_t i = 0; i < n; i++)
                free(members[i].reason);
        free(members);
}
