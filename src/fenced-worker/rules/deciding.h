/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What the files with the rules of a kill share. */

#include "rules/kill.h"

#include <assert.h>

/* How long to wait for the proof that a paused domain is not migrating, or for the process of one that is starting. */
#define PATIENCE_USEC (6 * USEC_PER_SEC)

/* One decision. */
typedef struct Deciding {
        Evaluation *e;
        const KillRequest *request;
        KillProgress progress;
        uint64_t now_usec;
} Deciding;

static inline KillStep step_because(const Deciding *d, StepKind kind, Cause cause) {
        return (KillStep){ .kind = kind, .cause = cause, .progress = d->progress };
}

static inline KillStep step_into(Deciding *d, StepKind kind, KillStage next) {
        assert(d->e->missing != SOURCE_NONE || !step_needs_grant(kind) || d->e->facts->is_granted);
        d->progress.stage = (uint8_t) next;
        if (kind != STEP_ABORT && kind != STEP_DESTROY)
                d->progress.settling_usec = 0;
        return step_because(d, kind, CAUSE_NONE);
}

static inline KillStep fail(const Deciding *d, Cause cause) {
        return step_because(d, cause_needs_libvirt(cause) ? STEP_NEED_LIBVIRT : STEP_FAIL, cause);
}

static inline KillStep fail_elsewhere(const Deciding *d, Cause cause) {
        return step_because(d, STEP_FAIL_ELSEWHERE, cause);
}

static inline ActionOutcome outcome(const Deciding *d) {
        return (ActionOutcome) d->e->facts->outcome;
}

static inline const Events *events(const Deciding *d) {
        return &d->e->facts->events;
}

static inline uint64_t settling_since(const Deciding *d) {
        return d->progress.settling_usec ?: d->now_usec;
}

static inline bool has_patience(const Deciding *d) {
        return d->now_usec < settling_since(d) + PATIENCE_USEC;
}

/* A granted kill may outlast its request, but must not end the domain whenever a stuck migration ends. A resumed one gets a short time
 * of its own. */
static inline uint64_t wait_deadline(const Deciding *d) {
        uint64_t requested_usec = d->request->requester_deadline_usec;

        if (!d->e->facts->is_granted)
                return d->request->deadline_usec;
        return requested_usec > settling_since(d) + KILL_REPLY_MARGIN_USEC
                       ? requested_usec
                       : settling_since(d) + 2 * PATIENCE_USEC;
}

static inline KillStep wait_because(Deciding *d, Cause cause) {
        d->progress.settling_usec = settling_since(d);
        return d->now_usec + KILL_REPLY_MARGIN_USEC >= wait_deadline(d) ? fail(d, cause)
                                                                        : step_because(d, STEP_WAIT, cause);
}

static inline Emulator emulator(Evaluation *e) {
        return is_local_qemu(e) ? (Emulator) fact_pid_file(e).emulator : EMULATOR_UNKNOWN;
}

static inline bool is_marked_as_split(Evaluation *e) {
        return is_local_qemu(e) && fact_markers(e).state == MIGRATION_SPLIT_BRAIN;
}

static inline KillStep begin(Deciding *d, KillStage next) {
        Evaluation *e = d->e;
        bool has_booted = !is_local_qemu(e) || emulator(e) == EMULATOR_BOOTED;
        bool is_split = d->progress.doubt == DOUBT_SPLIT_BRAIN || is_marked_as_split(e);

        d->progress = (KillProgress){ .doubt = is_split ? DOUBT_SPLIT_BRAIN : DOUBT_NONE,
                .origin = has_booted ? ORIGIN_BOOT : ORIGIN_INCOMING,
                .condition = (uint8_t) (has_booted ? fact_condition(e) : CONDITION_UNKNOWN) };
        return step_into(d, STEP_BEGIN, next);
}
