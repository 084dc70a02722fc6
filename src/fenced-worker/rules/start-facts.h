/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What a worker has observed about a pending start of one domain. As in facts.h, a rule reads the facts through the functions below, which
 * note the first source that has not been asked yet. The caller then discards the result, asks that source, and evaluates the rule again.
 * It forgets all facts after each step. Times are CLOCK_BOOTTIME. */

#include "gate/start-lock.h"
#include "gate/start-rule.h"

typedef enum PendingSource {
        PENDING_SOURCE_NONE = 0,
        PENDING_SOURCE_RECORD,
        PENDING_SOURCE_CONTENT,
        PENDING_SOURCE_REPORT,
        PENDING_SOURCE_LEASE,
        PENDING_SOURCE_OTHER_STARTS,
        PENDING_SOURCE_HOOK,
        PENDING_SOURCE_INSTANCE,
        PENDING_SOURCE_QEMU,
        PENDING_SOURCE_GUEST,
        PENDING_SOURCE_REQUESTER,
        PENDING_SOURCE_LAST_KILL,
} PendingSource;

typedef enum Audience {
        AUDIENCE_WAITS = 0,
        AUDIENCE_HAS_LEFT, /* the last requester has given up */
        AUDIENCE_NO_EXECUTOR, /* it has exited, and the agent will ask the next one */
} Audience;

typedef struct PendingFacts {
        /* Set before each evaluation. */
        uint64_t now_usec;
        uint64_t left_usec; /* until the deadline of the job */

        uint32_t observed; /* a bit for each PendingSource */
        bool has_record;
        HeldStart record; /* as it is stored now */
        StartProgress report;
        StartLease lease;
        bool libvirt_is_starting; /* any domain, for fence-virt */
        bool hook_is_active;
        bool has_later_instance; /* since the record was accepted, or since the last kill */
        bool has_qemu;
        bool has_yet_to_boot; /* the domain has no process, or a QEMU that has yet to boot it */
        Audience audience;
        bool can_repeat_kill; /* see intent_was_killed() */
} PendingFacts;

typedef struct PendingEvaluation {
        const PendingFacts *facts;
        PendingSource missing; /* unless this stays PENDING_SOURCE_NONE, the result is void */
} PendingEvaluation;

static inline const PendingFacts *pending_from(PendingEvaluation *e, PendingSource source) {
        if (e->missing == PENDING_SOURCE_NONE && !(e->facts->observed & 1U << source))
                e->missing = source;
        return e->facts;
}

#define DEFINE_PENDING_FACT(type, field, source)                   \
        static inline type pending_##field(PendingEvaluation *e) { \
                return pending_from(e, source)->field;             \
        }

DEFINE_PENDING_FACT(bool, has_record, PENDING_SOURCE_RECORD)
DEFINE_PENDING_FACT(HeldStart, record, PENDING_SOURCE_CONTENT)
DEFINE_PENDING_FACT(StartProgress, report, PENDING_SOURCE_REPORT)
DEFINE_PENDING_FACT(StartLease, lease, PENDING_SOURCE_LEASE)
DEFINE_PENDING_FACT(bool, libvirt_is_starting, PENDING_SOURCE_OTHER_STARTS)
DEFINE_PENDING_FACT(bool, hook_is_active, PENDING_SOURCE_HOOK)
DEFINE_PENDING_FACT(bool, has_later_instance, PENDING_SOURCE_INSTANCE)
DEFINE_PENDING_FACT(bool, has_qemu, PENDING_SOURCE_QEMU)
DEFINE_PENDING_FACT(bool, has_yet_to_boot, PENDING_SOURCE_GUEST)
DEFINE_PENDING_FACT(Audience, audience, PENDING_SOURCE_REQUESTER)
DEFINE_PENDING_FACT(bool, can_repeat_kill, PENDING_SOURCE_LAST_KILL)

/* Each round reads several files, and many workers may wait at once. The guest does not wait for this. */
#define PENDING_POLL_USEC      (25 * USEC_PER_MSEC)
#define PENDING_SLOW_POLL_USEC (100 * USEC_PER_MSEC)

/* True while libvirt has been asked to start the domain, and has not answered. */
static inline bool pending_is_attempted(PendingEvaluation *e) {
        return pending_lease(e).is_held;
}
