/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "ipc/health-protocol.h"

static const char *const states[_MEMBER_STATE_MAX] = {
        [MEMBER_UNKNOWN] = "unknown",
        [MEMBER_ON] = "on",
        [MEMBER_OFF] = "off",
        [MEMBER_ABSENT] = "absent",
};

static const char *const causes[_MEMBER_CAUSE_MAX] = {
        [MEMBER_CAUSE_NONE] = "",
        [MEMBER_CAUSE_ABSENT] = "absent",
        [MEMBER_CAUSE_AMBIGUOUS] = "ambiguous",
        [MEMBER_CAUSE_DENIED] = "denied",
        [MEMBER_CAUSE_LABELS] = "labels",
        [MEMBER_CAUSE_DENIED_BY_PEER] = "denied-by-peer",
        [MEMBER_CAUSE_STATE_UNKNOWN] = "state-unknown",
        [MEMBER_CAUSE_OFF_UNTRUSTED] = "off-untrusted",
        [MEMBER_CAUSE_STRAY_PROCESS] = "stray-process",
        [MEMBER_CAUSE_PENDING_WRITE] = "pending-write",
        [MEMBER_CAUSE_RUNS_ELSEWHERE] = "runs-elsewhere",
        [MEMBER_CAUSE_MIGRATING] = "migrating",
        [MEMBER_CAUSE_MIGRATED_AWAY] = "migrated-away",
        [MEMBER_CAUSE_UNGATED] = "ungated",
        [MEMBER_CAUSE_UNREACHABLE] = "unreachable",
        [MEMBER_CAUSE_SHARED_STORAGE] = "shared-storage",
        [MEMBER_CAUSE_MAY_HAVE_MIGRATED] = "may-have-migrated",
        [MEMBER_CAUSE_OPEN_MIGRATION] = "open-migration",
        [MEMBER_CAUSE_TRANSIENT] = "transient",
        [MEMBER_CAUSE_ELSEWHERE] = "elsewhere",
        [MEMBER_CAUSE_READ_ONLY] = "read-only",
        [MEMBER_CAUSE_GROUP_DIFFERS] = "group-differs",
        [MEMBER_CAUSE_NO_REQUESTER] = "no-requester",
        [MEMBER_CAUSE_HOST_FAILURE] = "host-failure",
        [MEMBER_CAUSE_OTHER] = "other",
};

const char *member_state_to_string(MemberState state) {
        return states[state];
}

MemberState member_state_from_string(const char *text) {
        return (MemberState) find_word(states, ELEMENTSOF(states), text, MEMBER_UNKNOWN);
}

const char *member_cause_to_string(MemberCause cause) {
        return causes[cause];
}

MemberCause member_cause_from_string(const char *text) {
        return (MemberCause) find_word(causes, ELEMENTSOF(causes), text, MEMBER_CAUSE_OTHER);
}
