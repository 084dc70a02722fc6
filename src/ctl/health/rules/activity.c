/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* What only the guests can get wrong, by the journal: they never ask, or ask for the wrong thing. */

#include "health/rules/rules.h"

#define RECENT_USEC (3600 * USEC_PER_SEC)

/* By FENCE_CAUSE=. PROBLEM_UNKNOWN if there is no special cure. */
static ProblemKey find_cure(const char *cause) {
        static const struct {
                const char *cause;
                ProblemKey key;
        } cures[] = {
                { "unknown-key", PROBLEM_ANY_UNKNOWN_KEY },
                { "different-key", PROBLEM_ANY_DIFFERENT_KEY },
                { "no-challenge", PROBLEM_ANY_NO_CHALLENGE },
                { "not-local", PROBLEM_ANY_NOT_LOCAL },
                { "weak-hash", PROBLEM_ANY_WEAK_HASH },
                { "no-group", PROBLEM_ANY_NO_GROUP },
        };

        for (size_t i = 0; i < ELEMENTSOF(cures); i++)
                if (streq(cause, cures[i].cause))
                        return cures[i].key;
        return PROBLEM_UNKNOWN;
}

static char *describe_request(const HistoryRecord *record) {
        char *text = must(strdup(*record->source ? record->source : "an unknown client"));

        if (*record->action)
                text_append(&text, " for ", record->action);
        if (*record->target)
                text_append(&text, " ", record->target);
        return text;
}

static void check_rejection(const HostFacts *f, RejectionKind kind, Problems *out) {
        static const ProblemKey keys[_REJECTION_KIND_MAX] = {
                [REJECTION_DENIED] = PROBLEM_REQUEST_DENIED,
                [REJECTION_REFUSED] = PROBLEM_REQUEST_REFUSED,
                [REJECTION_CANCELLED] = PROBLEM_REQUEST_REFUSED_CANCELLED,
        };
        const HistoryRecord *record = f->costly->rejections[kind];
        char ago[AGO_SIZE];

        if (!record || record->usec + RECENT_USEC < f->now_usec)
                return;
        if (f->group && !facts_find_member(f, record->source_uuid) && !facts_find_member(f, record->target))
                return;
        /* With multicast, each host but one cancels. */
        if (kind == REJECTION_CANCELLED && !*record->cause)
                return;

        _cleanup_free_ char *request = describe_request(record);
        history_format_age(record->usec, f->now_usec, ago);
        Problem *p = problem_add(
                out, keys[kind], record->source, "request", request, "ago", ago, "reason", record->reason);
        if (find_cure(record->cause) != PROBLEM_UNKNOWN)
                problem_amend(p, find_cure(record->cause));
}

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
        for (RejectionKind kind = 0; kind < _REJECTION_KIND_MAX; kind++)
                check_rejection(f, kind, out);
        for (size_t first = 0; first < f->n_members; first += facts_group_size(f, first))
                if (facts_want_group(f, f->members[first].group))
                        check_group(f, first, out);
}
