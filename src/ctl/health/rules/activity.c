/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The guests that have never asked, and the groups whose fencing was never proven. */

#include "health/rules/rules.h"

/* Over the network, a record may not identify the guest. */
static bool was_never_heard(const HostFacts *f, size_t index) {
        const MemberFacts *member = &f->members[index];

        return f->costly->history[index].asked_usec == 0 && facts_member_needs_no_network(f, member) &&
               facts_find_member(f, member->uuid) == member;
}

static void check_group(const HostFacts *f, size_t first, Problems *out) {
        size_t end = first + facts_group_size(f, first);
        const char *group = f->members[first].group;
        uint64_t proven = 0, fenced = 0;
        char ago[AGO_SIZE];

        for (size_t i = first; i < end; i++) {
                const MemberHistory *history = &f->costly->history[i];

                if (was_never_heard(f, i))
                        problem_add(out, PROBLEM_NEVER_HEARD, f->members[i].name);
                if (history->proven_usec > proven)
                        proven = history->proven_usec;
                if (history->fenced_usec > fenced)
                        fenced = history->fenced_usec;
        }
        if (!*group)
                return;
        if (proven == 0 && fenced == 0) {
                problem_add(out, PROBLEM_NEVER_PROVEN, group);
                return;
        }
        history_format_age(proven ?: fenced, f->now_usec, ago);
        problem_add(out, proven > 0 ? PROBLEM_PROVEN : PROBLEM_PROVEN_FENCED, group, "ago", ago);
}

void judge_activity(const HostFacts *f, const HealthMember *members, Problems *out) {
        if (!f->costly->history)
                return;
        for (size_t first = 0; first < f->n_members; first += facts_group_size(f, first))
                if (facts_want_group(f, f->members[first].group))
                        check_group(f, first, out);
}
