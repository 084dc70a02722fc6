/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Looks in the journal for what only the guests can get wrong: they never ask, or ask for the wrong thing. */

#include "doctor/doctor.h"

#define RECENT_USEC (3600 * USEC_PER_SEC)

static bool last_record(const Doctor *d, const char *const matches[], HistoryRecord *ret) {
        return history_select(d->history, matches) >= 0 && history_previous(d->history, ret) > 0;
}

/* True if the same requester has been allowed the same since. */
static bool is_resolved(const Doctor *d, const HistoryRecord *record) {
        _cleanup_free_ char *source = text_format("FENCE_SOURCE=%s", record->source),
                            *target = text_format("FENCE_TARGET=%s", record->target);
        bool by_target = *record->target && streq(record->decision, "deny");
        HistoryRecord later;

        return last_record(d,
                       (const char *const[]){
                               "FENCE_DECISION=allow", source, by_target ? target : NULL, NULL },
                       &later) &&
               later.usec > record->usec;
}

static void check_rejection(Doctor *d, const char *match, const char *key) {
        char ago[AGO_SIZE];
        HistoryRecord record;

        if (!last_record(d, (const char *const[]){ match, NULL }, &record))
                return;
        bool is_recent = record.usec + RECENT_USEC >= clock_usec(CLOCK_REALTIME);
        bool is_of_interest = !d->group || doctor_find_member(d, record.source_uuid) ||
                              doctor_find_member(d, record.target);
        if (!is_recent || !is_of_interest || is_resolved(d, &record))
                return;
        if (!record.cause[0] &&
                streq(record.result, "cancelled")) /* with multicast, each host but one cancels */
                return;

        _cleanup_free_ char *request = text_format("%s%s%s%s%s",
                *record.source ? record.source : "an unknown client", *record.action ? " for " : "",
                record.action, *record.target ? " " : "", record.target);
        history_format_ago(record.usec, ago);
        Problem *p = problem_add(
                &d->checks, key, record.source, "request", request, "ago", ago, "reason", record.reason);
        _cleanup_free_ char *cause = text_format("any/%s", record.cause);
        problem_amend(p, cause);
}

static void check_heard(Doctor *d, const HealthMember *member, const MemberHistory *history) {
        const ProbedDomain *domain = domain_probe_find(d->domains, member->uuid);

        /* Over other transports, a record may not identify the guest. */
        if (history->asked_usec > 0 || !domain || !domain->running ||
                !(domain->live || (domain->has_vsock && health_has_transport(&d->health, "vsock"))) ||
                doctor_find_member(d, member->uuid) != member)
                return;
        problem_add(&d->checks, "never-heard", member->name);
}

static void check_group(Doctor *d, const HealthMember *members, size_t n) {
        uint64_t proven = 0, fenced = 0;
        const char *group = members->group;
        char ago[AGO_SIZE];

        for (size_t i = 0; i < n; i++) {
                MemberHistory history = history_of_member(d->history, members[i].uuid);

                check_heard(d, &members[i], &history);
                proven = history.proven_usec > proven ? history.proven_usec : proven;
                fenced = history.fenced_usec > fenced ? history.fenced_usec : fenced;
        }
        if (!*group)
                return;
        if (proven == 0 && fenced == 0) {
                problem_add(&d->checks, "never-proven", group);
                return;
        }
        history_format_ago(proven > 0 ? proven : fenced, ago);
        problem_add(&d->checks, proven > 0 ? "proven" : "proven/fenced", group, "ago", ago);
}

void doctor_check_activity(Doctor *d) {
        if (!d->history)
                return;
        check_rejection(d, "FENCE_DECISION=deny", "request-denied");
        check_rejection(d, "FENCE_DECISION=refuse", "request-refused");
        check_rejection(d, "FENCE_RESULT=cancelled", "request-refused/cancelled");
        for (size_t i = 0, n; i < d->health.n_members; i += n) {
                n = health_group_size(&d->health, i);
                if (doctor_wants_group(d, d->health.members[i].group))
                        check_group(d, &d->health.members[i], n);
        }
}
