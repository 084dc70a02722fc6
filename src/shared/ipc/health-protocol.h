/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What GetHealth says about a member. On the bus these are the words of org.fencevirt1(5), to which a later release may add. */

#include "basic/base.h"

typedef enum MemberState {
        MEMBER_UNKNOWN = 0,
        MEMBER_ON,
        MEMBER_OFF,
        MEMBER_ABSENT,
        _MEMBER_STATE_MAX,
} MemberState;

/* Why a member cannot be fenced. The status lists their problems in this order. */
typedef enum MemberCause {
        MEMBER_CAUSE_NONE = 0,
        MEMBER_CAUSE_ABSENT,
        MEMBER_CAUSE_AMBIGUOUS,
        MEMBER_CAUSE_DENIED,
        MEMBER_CAUSE_LABELS,
        MEMBER_CAUSE_DENIED_BY_PEER,
        MEMBER_CAUSE_STATE_UNKNOWN,
        MEMBER_CAUSE_OFF_UNTRUSTED,
        MEMBER_CAUSE_STRAY_PROCESS,
        MEMBER_CAUSE_PENDING_WRITE,
        MEMBER_CAUSE_RUNS_ELSEWHERE,
        MEMBER_CAUSE_MIGRATING,
        MEMBER_CAUSE_MIGRATED_AWAY, /* only the status finds it */
        MEMBER_CAUSE_UNGATED,
        MEMBER_CAUSE_UNREACHABLE,
        MEMBER_CAUSE_SHARED_STORAGE,
        MEMBER_CAUSE_MAY_HAVE_MIGRATED,
        MEMBER_CAUSE_OPEN_MIGRATION, /* likewise */
        MEMBER_CAUSE_TRANSIENT,
        MEMBER_CAUSE_ELSEWHERE,
        MEMBER_CAUSE_READ_ONLY,
        MEMBER_CAUSE_GROUP_DIFFERS,
        MEMBER_CAUSE_NO_REQUESTER, /* likewise */
        MEMBER_CAUSE_HOST_FAILURE,
        MEMBER_CAUSE_OTHER, /* of a later release */
        _MEMBER_CAUSE_MAX,
} MemberCause;

const char *member_state_to_string(MemberState state);
/* MEMBER_UNKNOWN for a word of a later release. */
MemberState member_state_from_string(const char *text);

const char *member_cause_to_string(MemberCause cause);
MemberCause member_cause_from_string(const char *text);
