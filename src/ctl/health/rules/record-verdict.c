/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/rules/record-verdict.h"

/* A request that was not resolved has only the target as written. */
static bool asks_for(const HistoryRecord *record, const HealthMember *member) {
        return *record->target_uuid ? streq(record->target_uuid, member->uuid)
                                    : *record->target && (streq(record->target, member->name) ||
                                                                 uuid_equal(record->target, member->uuid));
}

static TestVerdict verdict_for_target(const HistoryRecord *record, const HealthMember *target) {
        if (history_record_is_fence(record))
                return streq(record->source_uuid, target->uuid) ? TEST_NO_PROOF : TEST_FENCED;
        if (streq(record->result, "already-off"))
                return TEST_NO_PROOF;
        if (streq(record->result, "already-fenced") || streq(record->result, "repeated") ||
                streq(record->result, "unfinished") || streq(record->result, "cancelled"))
                return TEST_PENDING;
        return TEST_FAILED;
}

TestVerdict record_verdict(const HistoryRecord *record, const HealthMember *target,
        const HealthMember *members, size_t n, uint64_t started_usec) {
        bool involves_group = false;

        if ((!streq(record->action, "off") && !streq(record->action, "reboot")) ||
                record->usec < started_usec + record->duration_usec)
                return TEST_UNRELATED;
        if (streq(record->result, "wrong-node")) /* the request's own record follows */
                return TEST_UNRELATED;
        if (asks_for(record, target))
                return verdict_for_target(record, target);
        if (streq(record->result, "repeated"))
                return TEST_UNRELATED;
        for (size_t i = 0; i < n; i++)
                involves_group |= asks_for(record, &members[i]) ||
                                  (*record->source_uuid && streq(record->source_uuid, members[i].uuid));
        if (involves_group)
                return TEST_WRONG_TARGET;
        return !*record->source_uuid &&
                               (!streq(record->decision, "allow") || streq(record->result, "not-found"))
                       ? TEST_SUSPECT
                       : TEST_UNRELATED;
}
