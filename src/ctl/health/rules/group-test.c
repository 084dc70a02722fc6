/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/rules/group-test.h"
#include "util/host-map.h"

#include <assert.h>

void judge_group_test(const char *group, const HealthMember *members, size_t n, Problems *out) {
        if (n == 0)
                problem_add(out, PROBLEM_NOT_FENCEABLE_NO_MEMBERS, group);
        for (const HealthMember *member = members; member < members + n; member++)
                if (member->is_uncreated)
                        problem_add(out, PROBLEM_FENCEABLE_UNCREATED, member->name);
                else if (health_member_is_elsewhere(member))
                        problem_add(out, PROBLEM_FENCEABLE_ELSEWHERE, member->name);
                else if (member->verdict.fenceable == HEALTH_YES)
                        problem_add(
                                out, PROBLEM_FENCEABLE, member->name, "state", health_member_state(member));
                else
                        problem_add(out, PROBLEM_NOT_FENCEABLE, member->name, "reason", member->reason);
}

/* For a request that shows, or suggests, that the cluster's host map is wrong. */
static void add_host_map_problem(const RealTest *test, ProblemKey key, Problems *out) {
        _cleanup_free_ HostMapEntry *entries = must(calloc(test->n_members, sizeof(*entries)));
        const HistoryRecord *record = &test->record;
        bool has_nodes = false;
        char device[DEVICE_ID_SIZE];

        for (size_t i = 0; i < test->n_members; i++) {
                const HealthMember *member = &test->members[i];

                entries[i] = (HostMapEntry){ or_null(member->node), member->name, or_null(member->uuid) };
                has_nodes |= *member->node != '\0';
        }
        _cleanup_free_ char *map = must(host_map_format(entries, test->n_members));
        host_map_device_id(test->target->group, device);
        problem_add(out, key, test->target->name, "node", health_member_node(test->target), "requester",
                record_requester(record), "target", *record->target ? record->target : "an unknown domain",
                "reason", record->reason, "device", device, "map", map, "remark",
                has_nodes ? "" : ", with the node's name before each colon");
}

static void add_proof(const RealTest *test, Problems *out) {
        const HistoryRecord *record = &test->record;
        const char *name = test->target->name;

        if (test->error != 0)
                problem_add(out, PROBLEM_PROOF_NOT_SAVED, name, "error", strerror(test->error));
        if (!streq(record->result, "rebooted"))
                problem_add(out, PROBLEM_NOT_RETURNED_OFF, name, "reason",
                        streq(record->action, "off") ? "the cluster asked for a power-off, not for a reboot"
                                                     : record->reason);
        else if (test->has_not_returned)
                problem_add(out, PROBLEM_NOT_RETURNED, name, "node", health_member_node(test->target));
        problem_add(out, PROBLEM_FENCE_PROVEN, name, "requester", record_requester(record));
}

static void add_decision(const RealTest *test, Problems *out) {
        bool is_fence = history_record_is_fence(&test->record);

        switch (test->verdict) {
        case TEST_WRONG_TARGET:
                add_host_map_problem(
                        test, is_fence ? PROBLEM_WRONG_TARGET_FENCED : PROBLEM_WRONG_TARGET, out);
                break;
        case TEST_FAILED:
                problem_add(out, PROBLEM_FENCE_FAILED, test->target->name, "reason", test->record.reason);
                break;
        case TEST_NO_PROOF:
                problem_add(out, PROBLEM_FENCE_NOT_OBSERVED_NO_PROOF, test->target->name, "event",
                        is_fence ? "fenced itself" : "was already off");
                break;
        default:
                assert(test->verdict == TEST_FENCED);
                add_proof(test, out);
        }
}

void judge_real_test(const RealTest *test, Problems *out) {
        assert(test->n_members > 0);
        switch (test->end) {
        case REAL_TEST_NO_TARGET:
                problem_add(out, test->wanted ? PROBLEM_NO_TARGET_NAMED : PROBLEM_NO_TARGET,
                        test->members->group, "name", test->wanted);
                break;
        case REAL_TEST_NOT_CONFIRMED:
                problem_add(out, PROBLEM_NOT_CONFIRMED, test->target->name);
                break;
        case REAL_TEST_NO_JOURNAL:
                problem_add(
                        out, PROBLEM_FENCE_NOT_OBSERVED, test->target->name, "error", strerror(test->error));
                break;
        case REAL_TEST_TIMED_OUT:
                add_host_map_problem(
                        test, test->record.usec > 0 ? PROBLEM_NOT_ASKED_SUSPECT : PROBLEM_NOT_ASKED, out);
                break;
        case REAL_TEST_DECIDED:
                add_decision(test, out);
                break;
        }
}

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
