/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/decision.h"

/* A migrating domain is looked up again at this interval, for this long. */
#define RETRY_USEC       (200 * USEC_PER_MSEC)
#define RETRY_TOTAL_USEC (10 * USEC_PER_SEC)
/* The same while a host is lost, until the deadline. */
#define EVIDENCE_RETRY_USEC (500 * USEC_PER_MSEC)

#define JITTER_USEC_MAX (256 * USEC_PER_MSEC)

static Step enter_step(Decision *d, Step step) {
        d->step = step;
        return step;
}

/* Separates two hosts that compete for the start lock. It changes with each retry, or two similar values would collide every time. */
static uint64_t next_jitter(Decision *d) {
        return TAKE(d->jitter_usec, (d->jitter_usec * 73 + USEC_PER_MSEC) % JITTER_USEC_MAX);
}

/* Returns false if the domain cannot move, or if there is no time for another lookup. */
static bool plan_retry(Decision *d, uint64_t now_usec) {
        d->retry_usec = now_usec + RETRY_USEC + (d->lock != START_LOCK_NONE ? next_jitter(d) : 0);
        if (d->first_retry_usec == 0)
                d->first_retry_usec = d->retry_usec;
        if (d->wait == WAIT_FOR_NONE)
                d->wait = WAIT_IF_NEEDED;
        return d->may_move && d->retry_usec < d->first_retry_usec + RETRY_TOTAL_USEC &&
               d->retry_usec < d->deadline_usec;
}

/* Returns the first backend without an answer whose `listed` is at least this, or their number. */
static size_t find_missing(const Located *located, Listed at_least) {
        for (size_t i = 0; i < located->n; i++)
                if (lookup_is_missing(&located->lookups[i]) && located->lookups[i].listed >= at_least)
                        return i;
        return located->n;
}

static bool has_missing(const Located *located, Listed at_least) {
        return find_missing(located, at_least) < located->n;
}

static size_t count_missing(const Located *located) {
        size_t n = 0;

        for (size_t i = 0; i < located->n; i++)
                n += lookup_is_missing(&located->lookups[i]);
        return n;
}

/* Local disks prove "off" only if no other host has a copy of the domain, under any name. */
static bool is_off_by_disks(const Located *located) {
        const Lookup *owner = &located->lookups[located->index];

        for (const Lookup *other = located->lookups; other < located->lookups + located->n; other++)
                if (other != owner && (other->other_host || owner->other_host) &&
                        (other->kind == LOOKUP_FOUND || other->listed != LISTED_NOT))
                        return false;
        /* A same-name domain that no host lists any more is still looked for, but not on an unrelated missing host. */
        return resolve_is_off(owner) &&
               (located->namesakes == NAMESAKES_NONE ||
                       (located->namesakes == NAMESAKES_GONE && has_missing(located, LISTED_NOT)));
}

/* Pacemaker gives up after ten failures, however fast they come. So a fence waits for a lost host to return or to be down. The last lookup
 * still has time to find the reason for the failure. */
static bool waits_for_evidence(const Decision *d, const Lookup *missing, uint64_t now_usec) {
        return action_kills(d->action) && d->may_move && missing->other_host && missing->unresponsive &&
               now_usec + 2 * EVIDENCE_RETRY_USEC < d->deadline_usec;
}

static Step decide_unreachable(Decision *d, const Located *located, uint64_t now_usec) {
        d->index = located->n;
        for (int listed = LISTED_RUNNING; listed >= LISTED_NOT && d->index == located->n; listed--)
                d->index = find_missing(located, (Listed) listed);
        if (!waits_for_evidence(d, &located->lookups[d->index], now_usec))
                return enter_step(d, STEP_FAIL_UNREACHABLE);
        if (count_missing(located) == 1)
                d->blocking_node = located->lookups[d->index].node;
        d->retry_usec = now_usec + EVIDENCE_RETRY_USEC;
        d->first_retry_usec = 0;
        return enter_step(d, STEP_RETRY);
}

static Step enter_operation(Decision *d, size_t index) {
        d->index = index;
        return enter_step(d, d->action == ACTION_STATUS ? STEP_REPLY_STATUS : STEP_OPERATE);
}

static void require_proof(Decision *d) {
        d->needs_proof = true;
        if (d->action == ACTION_REBOOT)
                d->action = ACTION_OFF;
}

/* No backend that answered runs the domain, and any host could. */
static Step decide_not_running(Decision *d, const Located *located, uint64_t now_usec) {
        if (has_missing(located, LISTED_NOT)) {
                if (d->wait == WAIT_FOR_ALL)
                        return decide_unreachable(d, located, now_usec);
                d->wait = WAIT_FOR_ALL;
                return enter_step(d, STEP_LOCATE);
        }
        if (d->action == ACTION_ON) {
                d->lock = resolve_is_off(&located->lookups[located->index]) ? START_LOCK_LIVE_HOSTS
                                                                            : START_LOCK_ALL_HOSTS;
                return enter_operation(d, located->index);
        }
        for (size_t i = 0; i < located->n && d->action != ACTION_STATUS; i++)
                if (located->lookups[i].saved &&
                        uuid_equal(located->lookups[i].uuid, located->lookups[located->index].uuid)) {
                        require_proof(d);
                        d->discards = true;
                        return enter_operation(d, i);
                }
        return enter_step(d, STEP_PROVE);
}

/* except: its host is left out, or NULL. */
static bool has_image(const Located *located, const Lookup *except) {
        for (const Lookup *other = located->lookups; other < located->lookups + located->n; other++)
                if ((!except || other->other_host != except->other_host || other->node != except->node) &&
                        (other->saved || other->listed == LISTED_SAVED))
                        return true;
        return false;
}

static Step decide_found(Decision *d, const Located *located, uint64_t now_usec) {
        PowerState power = located->lookups[located->index].power;

        if (!d->has_peers)
                return enter_operation(d, located->index);
        if (power == POWER_OFF || power == POWER_NOT_HERE)
                return is_off_by_disks(located) && !d->needs_proof
                               ? enter_operation(d, located->index)
                               : decide_not_running(d, located, now_usec);
        if (has_missing(located, LISTED_RUNNING))
                require_proof(d);
        d->has_other_image = has_image(located, &located->lookups[located->index]);
        /* It may stop, and be started on another host, before the operation begins. */
        if (d->action == ACTION_ON)
                d->lock = START_LOCK_LIVE_HOSTS;
        return enter_operation(d, located->index);
}

/* Two running instances are usually the two ends of a migration. */
static Step decide_duplicate(Decision *d, const Located *located, uint64_t now_usec) {
        d->needs_proof = true;
        if (plan_retry(d, now_usec))
                return enter_step(d, STEP_RETRY);
        require_proof(d);
        return d->action == ACTION_OFF ? enter_operation(d, located->index)
                                       : enter_step(d, STEP_FAIL_AMBIGUOUS);
}

/* A lookup that ends at the deadline does not suffice: Pacemaker is still fencing the missing host. */
static bool termination_suffices(const Decision *d, const Located *located, uint64_t now_usec) {
        return !d->needs_proof && has_missing(located, LISTED_NOT) &&
               !has_missing(located, LISTED_RUNNING) && !has_image(located, NULL) &&
               now_usec < d->deadline_usec;
}

Step decision_located(Decision *d, const Located *located, uint64_t now_usec) {
        bool is_found = located->outcome == RESOLVE_FOUND || located->outcome == RESOLVE_TWICE;

        d->was_running = is_found && located->lookups[located->index].power == POWER_ON;
        d->was_unknown = is_found && located->lookups[located->index].power == POWER_UNKNOWN;
        d->lock = START_LOCK_NONE;
        d->discards = false;
        d->blocking_node = 0;
        if (d->step == STEP_VERIFY && !d->was_running && located->outcome != RESOLVE_TWICE)
                return termination_suffices(d, located, now_usec) ? enter_step(d, STEP_REPLY_OFF)
                                                                  : decide_not_running(d, located, now_usec);

        switch (located->outcome) {
        case RESOLVE_FOUND:
                return decide_found(d, located, now_usec);
        case RESOLVE_TWICE:
                return decide_duplicate(d, located, now_usec);
        case RESOLVE_NOT_FOUND:
                return enter_step(d, d->has_peers && located->known && d->action != ACTION_ON
                                             ? STEP_PROVE
                                             : STEP_FAIL_NOT_FOUND);
        case RESOLVE_UNREACHABLE:
                return decide_unreachable(d, located, now_usec);
        default:
                return enter_step(d, STEP_FAIL_AMBIGUOUS);
        }
}

Step decision_operated(Decision *d, const WorkerEvent *result, uint64_t now_usec) {
        WorkerResult code = (WorkerResult) result->result;
        bool moved = code == WORKER_NOT_FOUND || (code == WORKER_FAILED && result->power == POWER_NOT_HERE),
             terminated = code == WORKER_OFF_PROVEN || code == WORKER_OFF_START_FAILED,
             was_off = code == WORKER_ALREADY_OFF || code == WORKER_ALREADY_FENCED,
             restarted = code == WORKER_REBOOTED || (code == WORKER_OFF_PROVEN && result->power == POWER_ON);
        bool may_have_run = d->was_running || (d->was_unknown && d->has_peers),
             is_stopped = code == WORKER_ALREADY_OFF && (d->was_unknown || result->power == POWER_OFF);

        /* The worker may have waited long for a leftover or unrelated QEMU. What it says of a stopped domain does not cover the
         * other hosts. */
        if (may_have_run && d->has_peers && (moved || is_stopped)) {
                d->first_retry_usec = 0;
                if (is_stopped)
                        return decision_blocked(d, now_usec);
        }
        if (may_have_run && moved && plan_retry(d, now_usec))
                return enter_step(d, STEP_RETRY);
        if (!d->has_peers || d->action == ACTION_ON || restarted)
                return enter_step(d, STEP_REPLY_RESULT);
        /* After a restart, its start lock has shown that the image is gone. */
        if (d->has_other_image)
                d->needs_proof = true;
        if (was_off && d->needs_proof)
                return decision_blocked(d, now_usec);
        if (!result->migration && !(terminated && d->needs_proof))
                return enter_step(d, STEP_REPLY_RESULT);

        /* A failed migration can leave a second instance. */
        d->killed = true;
        d->first_retry_usec = 0;
        d->action = ACTION_OFF;
        d->needs_proof = d->needs_proof || !terminated;
        d->wait = d->needs_proof                              ? WAIT_FOR_ALL
                  : result->migration == WORKER_MIGRATION_OLD ? WAIT_FOR_NONE
                                                              : WAIT_IF_NEEDED;
        return enter_step(d, STEP_VERIFY);
}

Step decision_repeated(Decision *d, bool is_final) {
        if (!d->has_peers || is_final)
                return enter_step(d, STEP_REPLY_OFF);
        /* It is not known why the first attempt would have checked the other hosts, so they are asked in any case. */
        d->killed = true;
        d->action = ACTION_OFF;
        return enter_step(d, STEP_VERIFY);
}

Step decision_proven(Decision *d) {
        return enter_step(d, STEP_REPLY_OFF);
}

Step decision_blocked(Decision *d, uint64_t now_usec) {
        return enter_step(d, plan_retry(d, now_usec) ? STEP_RETRY : STEP_FAIL_BLOCKED);
}

StartLock decision_restart_lock(PowerState power, bool listed_elsewhere) {
        return power == POWER_OFF && !listed_elsewhere ? START_LOCK_NONE : START_LOCK_LIVE_HOSTS;
}
