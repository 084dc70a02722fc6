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
        return resolve_is_off(owner) && !located->has_namesake;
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

/* What the result of an operation says about the domain on that backend. */
typedef enum Effect {
        EFFECT_OTHER = 0, /* any other failure, or the success of an on request */
        EFFECT_MOVED, /* it is not there any more */
        EFFECT_FOUND_OFF,
        EFFECT_TERMINATED,
        EFFECT_RESTARTED, /* terminated, and started again or about to be */
} Effect;

static Effect effect_of(const WorkerEvent *result) {
        switch ((WorkerResult) result->result) {
        case WORKER_NOT_FOUND:
                return EFFECT_MOVED;
        case WORKER_FAILED:
                return result->power == POWER_NOT_HERE ? EFFECT_MOVED : EFFECT_OTHER;
        case WORKER_ALREADY_OFF:
        case WORKER_ALREADY_FENCED:
                return EFFECT_FOUND_OFF;
        case WORKER_OFF_PROVEN:
                return result->power == POWER_ON ? EFFECT_RESTARTED : EFFECT_TERMINATED;
        case WORKER_OFF_START_FAILED:
                return EFFECT_TERMINATED;
        case WORKER_REBOOTED:
                return EFFECT_RESTARTED;
        default:
                return EFFECT_OTHER;
        }
}

/* True if the worker has found the domain stopped, and that says nothing about the other hosts:
 * 1. The lookup finds the domain running or in an unknown state, so no proof of its absence is planned.
 * 2. The domain stops, or only a leftover or unrelated QEMU was running. Another host starts the domain.
 * 3. The worker sees no process, and reports "already off". */
static bool is_off_only_there(const Decision *d, const WorkerEvent *result) {
        if (result->result != WORKER_ALREADY_OFF)
                return false;
        return d->was_unknown || (d->was_running && result->power == POWER_OFF);
}

/* Looks for a second instance, which a failed migration can leave. */
static Step enter_verification(Decision *d, const WorkerEvent *result) {
        d->killed = true;
        d->first_retry_usec = 0;
        d->action = ACTION_OFF;
        if (d->needs_proof)
                d->wait = WAIT_FOR_ALL;
        else if (result->act.migration == WORKER_MIGRATION_OLD)
                d->wait = WAIT_FOR_NONE;
        else
                d->wait = WAIT_IF_NEEDED;
        return enter_step(d, STEP_VERIFY);
}

/* With peers, for an off or reboot request that has not restarted the domain. */
static Step decide_after_kill(Decision *d, const WorkerEvent *result, Effect effect, uint64_t now_usec) {
        bool may_have_twin = result->act.migration != WORKER_MIGRATION_NONE;

        if (d->has_other_image)
                d->needs_proof = true;

        /* One instance has ended. That suffices unless another one, or an image, may exist. */
        if (effect == EFFECT_TERMINATED)
                return may_have_twin || d->needs_proof ? enter_verification(d, result)
                                                       : enter_step(d, STEP_REPLY_RESULT);
        /* There was nothing to kill on that host, and the proof needs a new lookup. */
        if (effect == EFFECT_FOUND_OFF && d->needs_proof)
                return decision_blocked(d, now_usec);
        /* A migration was involved, and no termination is proven. Only all hosts together can show "off". */
        if (may_have_twin) {
                d->needs_proof = true;
                return enter_verification(d, result);
        }
        return enter_step(d, STEP_REPLY_RESULT);
}

/* The worker may have waited long, so the search for a domain that has stopped or left gets all of
 * RETRY_TOTAL_USEC again. */
static Step decide_operated_with_peers(Decision *d, const WorkerEvent *result, uint64_t now_usec) {
        Effect effect = effect_of(result);

        if (is_off_only_there(d, result)) {
                d->first_retry_usec = 0;
                return decision_blocked(d, now_usec);
        }
        /* The domain has left since the lookup, and is followed while there is time. Or the executor of its host was restarted: the request
         * is then repeated as its agent would repeat it, and so fences only once. */
        if ((effect == EFFECT_MOVED && (d->was_running || d->was_unknown)) || result->act.was_cut_off) {
                d->first_retry_usec = 0;
                if (plan_retry(d, now_usec))
                        return enter_step(d, STEP_RETRY);
        }
        /* The domain is meant to run now. The start lock, where one was needed, has covered the other hosts. */
        if (d->action == ACTION_ON || effect == EFFECT_RESTARTED)
                return enter_step(d, STEP_REPLY_RESULT);
        return decide_after_kill(d, result, effect, now_usec);
}

Step decision_operated(Decision *d, const WorkerEvent *result, uint64_t now_usec) {
        if (d->has_peers)
                return decide_operated_with_peers(d, result, now_usec);
        /* The domain has left since the lookup, and another backend may have it now. */
        if (effect_of(result) == EFFECT_MOVED && d->was_running && plan_retry(d, now_usec))
                return enter_step(d, STEP_RETRY);
        return enter_step(d, STEP_REPLY_RESULT);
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

StartLock decision_restart_lock(bool is_shared, bool listed_elsewhere) {
        return is_shared || listed_elsewhere ? START_LOCK_LIVE_HOSTS : START_LOCK_NONE;
}
