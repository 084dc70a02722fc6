/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Reads the history of each member, and the last rejections. */

#include "doctor/sources.h"

static bool last_record(History *history, const char *const matches[], HistoryRecord *ret) {
        return history_select(history, matches) >= 0 && history_previous(history, ret) > 0;
}

/* True if the same requester has been allowed the same since. */
static bool is_resolved(History *history, const HistoryRecord *record) {
        _cleanup_free_ char *source = text_format("FENCE_SOURCE=%s", record->source),
                            *target = text_format("FENCE_TARGET=%s", record->target);
        bool by_target = *record->target && streq(record->decision, "deny");
        const char *const matches[] = { "FENCE_DECISION=allow", source, by_target ? target : NULL, NULL };
        HistoryRecord later;

        return last_record(history, matches, &later) && later.usec > record->usec;
}

void gather_activity(Gathering *g, CostlyFacts *costly) {
        static const char *const matches[_REJECTION_KIND_MAX] = {
                [REJECTION_DENIED] = "FENCE_DECISION=deny",
                [REJECTION_REFUSED] = "FENCE_DECISION=refuse",
                [REJECTION_CANCELLED] = "FENCE_RESULT=cancelled",
        };
        History *history = gathering_history(g);
        const HostFacts *f = &g->facts;

        if (!history)
                return;
        for (RejectionKind kind = 0; kind < _REJECTION_KIND_MAX; kind++) {
                HistoryRecord *record = gathering_keep(g, must(calloc(1, sizeof(*record))));

                if (last_record(history, (const char *const[]){ matches[kind], NULL }, record) &&
                        !is_resolved(history, record))
                        costly->rejections[kind] = record;
        }
        MemberHistory *all = gathering_keep(g, must(calloc(f->n_members + 1, sizeof(*all))));
        for (size_t i = 0; i < f->n_members; i++)
                if (facts_want_group(f, f->members[i].group))
                        all[i] = history_of_member(history, f->members[i].uuid);
        costly->history = all;
}
