/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The devices of the members on this host: their channels, and the TPMs that a fence would empty. */

#include "health/rules/key-sources.h"
#include "health/rules/requesters.h"
#include "health/rules/rules.h"

typedef struct ChannelFault {
        ProblemKey key; /* PROBLEM_UNKNOWN if there is none */
        const char *flaw;
        bool is_failure;
} ChannelFault;

/* True if only a channel can make its requests count in this group. */
static bool needs_channel(const HostFacts *f, const MemberFacts *member) {
        const HealthGroup *group = executor_find_group(&f->executor, member->group);

        if (!group || group->has_network_sources || group->has_guest_sources)
                return false;
        return !member_is_identified_without_channel(f, member);
}

static ChannelFault judge_disconnected(const HostFacts *f, const MemberFacts *member) {
        const HealthGroup *group = executor_find_group(&f->executor, member->group);
        const DomainFacts *domain = &member->domain;
        bool is_failure =
                group && group_needs_identity(f, group) && !member_is_identified_without_channel(f, member);

        if (domain->live.flaw)
                return (ChannelFault){ PROBLEM_CHANNEL_DISCONNECTED_INVALID, domain->live.flaw, is_failure };
        return (ChannelFault){ domain->can_reattach ? PROBLEM_CHANNEL_DISCONNECTED_STUCK
                                                    : PROBLEM_CHANNEL_DISCONNECTED,
                NULL, is_failure };
}

/* Even if two others can ask, a running member may be the one that survives. So the lack of its channel is a failure. */
static ChannelFault find_channel_fault(const HostFacts *f, const MemberFacts *member) {
        const DomainFacts *domain = &member->domain;
        const DefinitionFacts *live = &domain->live, *stored = &domain->stored,
                              *current = live->is_read ? live : stored;
        const char *flaw = current->unserved ?: current->flaw;
        bool is_served = facts_have_transport(f, UNIT_SERIAL), is_needed = needs_channel(f, member);
        bool is_needed_now = is_needed && live->is_read;

        if (!current->is_read)
                return (ChannelFault){};
        if (is_served && domain->link == LINK_DISCONNECTED)
                return judge_disconnected(f, member);
        /* An enabled socket is the concern of judge_listeners(). */
        if (!is_served && live->has_channel && !facts_unit(f, UNIT_SERIAL)->is_enabled)
                return (ChannelFault){ PROBLEM_CHANNEL_DISCONNECTED_NO_SOCKET, NULL,
                        is_needed_now && domain->link != LINK_CONNECTED };
        if (flaw)
                return (ChannelFault){ PROBLEM_CHANNEL_INVALID, flaw, is_needed_now && !live->has_channel };
        if (live->is_read && stored->has_channel && !live->has_channel)
                return (ChannelFault){ PROBLEM_CHANNEL_NOT_LIVE, NULL, is_needed_now };
        if (stored->is_read && live->has_channel && !stored->has_channel)
                return (ChannelFault){ PROBLEM_CHANNEL_NOT_PERSISTENT };
        if (is_needed && !current->has_channel)
                return (ChannelFault){ PROBLEM_CHANNEL_MISSING, NULL, is_needed_now };
        return (ChannelFault){};
}

/* The command names the member as the file does, so that the group stays the same. */
static void add_channel_problem(
        const HostFacts *f, const MemberFacts *member, const ChannelFault *fault, Problems *out) {
        Problem *p = problem_add(out, fault->key, member->name, "flaw", fault->flaw);
        const char *word = facts_member_word(f, member);

        if (!fault->is_failure)
                problem_set_warning(p, LIMIT_NONE);
        if (p->n_commands > 0 ||
                (fault->key == PROBLEM_CHANNEL_MISSING && key_source_offer(f, member->group, p)))
                return;
        if (fault->key == PROBLEM_CHANNEL_NOT_LIVE && member_channel_awaits_power_off(member))
                problem_amend(p, PROBLEM_ANY_CHANNEL_PENDING, "member", member->name);
        else if (word)
                problem_command_add(p, member->group, word);
        else if (p->kind != PROBLEM_CHANNEL_DISCONNECTED)
                problem_amend(p, PROBLEM_ANY_CHANNEL_BY_HAND);
}

static void add_channel_problems(const HostFacts *f, bool failures, Problems *out) {
        for (size_t i = 0; i < f->n_members; i++) {
                const MemberFacts *member = &f->members[i];
                const ChannelFault fault = find_channel_fault(f, member);

                if (fault.key == PROBLEM_UNKNOWN || fault.is_failure != failures ||
                        !facts_want_group(f, member->group))
                        continue;
                if (!problems_find(out, problem_key_kind(fault.key), member->name))
                        add_channel_problem(f, member, &fault, out);
        }
}

/* A domain is reported once, for the group that needs its channel most. */
void judge_channels(const HostFacts *f, const HealthMember *members, Problems *out) {
        if (!f->systemd.has_answered)
                return;
        add_channel_problems(f, true, out);
        add_channel_problems(f, false, out);
}

void judge_tpms(const HostFacts *f, const HealthMember *members, Problems *out) {
        for (size_t i = 0; i < f->n_members; i++) {
                const MemberFacts *member = &f->members[i];

                if (member->domain.is_transient && member->domain.live.has_volatile_tpm &&
                        facts_find_member(f, member->uuid) == member)
                        problem_add(out, PROBLEM_TPM_NOT_PERSISTENT, member->name);
        }
}
