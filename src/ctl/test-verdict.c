/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "test-verdict.h"

#include <string.h>
#include <strings.h>

static bool is(const char *text, const char *what) {
        return strcmp(text, what) == 0;
}

/* A request that was not resolved has only the target as written. */
static bool asks_for(const HistoryRecord *r, const HealthMember *m) {
        return *r->target_uuid
                       ? is(r->target_uuid, m->uuid)
                       : *r->target && (is(r->target, m->name) || strcasecmp(r->target, m->uuid) == 0);
}

static TestVerdict verdict_for_target(const HistoryRecord *r, const HealthMember *target) {
        if (history_record_is_fence(r))
                return is(r->source_uuid, target->uuid) ? TEST_NO_PROOF : TEST_FENCED;
        if (is(r->result, "already-off"))
                return TEST_NO_PROOF;
        if (is(r->result, "already-fenced") || is(r->result, "repeated") || is(r->result, "unfinished") ||
                is(r->result, "cancelled"))
                return TEST_PENDING;
        return TEST_FAILED;
}

TestVerdict test_verdict(const HistoryRecord *r, const HealthMember *target, const HealthMember *members,
        size_t n, uint64_t started_usec) {
        bool involves_group = false;

        if ((!is(r->action, "off") && !is(r->action, "reboot")) || r->usec < started_usec + r->duration_usec)
                return TEST_UNRELATED;
        if (asks_for(r, target))
                return verdict_for_target(r, target);
        if (is(r->result, "repeated"))
                return TEST_UNRELATED;
        for (size_t i = 0; i < n; i++)
                involves_group |=
                        asks_for(r, &members[i]) || (*r->source_uuid && is(r->source_uuid, members[i].uuid));
        if (involves_group)
                return TEST_WRONG_TARGET;
        return !*r->source_uuid && (!is(r->decision, "allow") || is(r->result, "not-found"))
                       ? TEST_SUSPECT
                       : TEST_UNRELATED;
}
