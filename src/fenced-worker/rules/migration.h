/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What a migration is doing to an active domain, and what a kill must do about it. */

#include "rules/deciding.h"

typedef enum Course {
        COURSE_UNDECIDED = 0, /* libvirt does not tell its job */
        COURSE_STAYING,
        COURSE_PREPARING, /* it is being started for no migration, but has no QEMU yet */
        COURSE_STARTING, /* it is being started, perhaps for a migration */
        COURSE_ARRIVING,
        COURSE_LEAVING,
        COURSE_ENDED,
        COURSE_INTERRUPTED, /* all memory was sent, and then the migration's client died */
} Course;

Course migration_course(Evaluation *e);

/* What an active domain needs before it may be ended. */
typedef enum Settlement {
        SETTLEMENT_FAIL = 0,
        SETTLEMENT_WAIT,
        SETTLEMENT_ABORT,
        SETTLEMENT_IN_DOUBT, /* nothing more can be found out; see DOUBT_UNDECIDED */
        SETTLEMENT_SETTLED,
} Settlement;

/* How long the kill would wait anyway if its abort got no answer; 0: not at all. Only the answer can show that the abort was early. Without
 * it, the resume that a slow abort causes looks like a split brain. */
uint64_t migration_abort_deadline(const Deciding *d);

/* The log tells the aborted migration from a later one. */
[[nodiscard]] bool migration_was_aborted_early(const Deciding *d);

/* may_abort: false before the kill has begun. An outgoing migration then counts as settled, since it can still be aborted. */
Settlement migration_settle(const Deciding *d, bool may_abort, Cause *ret_cause);

/* Returns false with the step if the domain is not ready for a kill to begin. */
[[nodiscard]] bool migration_settles_without_abort(Deciding *d, KillStep *ret);

/* libvirt resumes the source in the same way if the destination has not confirmed, and may be running the guest too. */
[[nodiscard]] bool migration_may_be_split(const Deciding *d);
