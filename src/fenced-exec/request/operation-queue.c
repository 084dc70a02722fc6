/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/operation-queue.h"
#include "ellipsize.h"
#include "intent-log.h"
#include "outcome.h"
#include "request/decision.h"
#include "request/restart-lock.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/queue.h>

#define INTENT_LOG_POLL_USEC (100 * USEC_PER_MSEC)

typedef struct Operation Operation;

struct Waiter {
        Operation *operation;
        OperationDone done;
        OperationReady ready; /* NULL: this waiter needs no grant */
        bool told; /* `ready` was called */
        uint64_t grant_expiry_usec; /* with `ready`: the operation may start until then (CLOCK_BOOTTIME) */
        void *userdata;
        LIST_ENTRY(Waiter) entry;
};

struct Operation {
        Operations *all;
        Backend *backend;
        FenceRequest request;
        bool labels;
        Task *task; /* NULL: waits for another operation on the same domain */
        bool asks; /* the task waits for its grant */
        bool revoked; /* no longer wanted, and the peer was sent a cancellation */
        bool starts; /* a reboot has killed the domain and may start it, or an "on" was granted */
        bool is_slow; /* that start has taken SLOW_START_USEC */
        WorkerEvent death; /* of a reboot: WORKER_EVENT_DEAD */
        sd_event_source *deadline, *poll, *slow_start;
        RestartLock restart;
        LIST_HEAD(, Waiter) waiters;
        TAILQ_ENTRY(Operation) entry;
};

struct Operations {
        Audit *audit;
        Backends *where;
        const Inventory *inventory;
        const char *intent_log;
        OperationWantedOff wanted_off;
        OperationDied died;
        void *userdata;
        OperationKilling killing;
        void *killing_userdata;
        TAILQ_HEAD(, Operation) list; /* in order of arrival, all domains */
        size_t n;
};

int operations_new(Audit *audit, Backends *where, const Inventory *inventory, const char *intent_log,
        OperationWantedOff wanted_off, OperationDied died, void *userdata, Operations **ret) {
        Operations *o = calloc(1, sizeof(*o));

        if (!o)
                return -ENOMEM;
        o->audit = audit;
        o->where = where;
        o->inventory = inventory;
        o->intent_log = intent_log;
        o->wanted_off = wanted_off;
        o->died = died;
        o->userdata = userdata;
        TAILQ_INIT(&o->list);
        *ret = o;
        return 0;
}

void operations_observe_kills(Operations *o, OperationKilling killing, void *userdata) {
        o->killing = killing;
        o->killing_userdata = userdata;
}

static void operation_free(Operation *op) {
        TAILQ_REMOVE(&op->all->list, op, entry);
        op->all->n--;
        task_cancel(op->task);
        restart_lock_cancel(&op->restart);
        sd_event_source_disable_unref(op->poll);
        sd_event_source_disable_unref(op->slow_start);
        sd_event_source_disable_unref(op->deadline);
        backend_unref(op->backend);
        free(op);
}

Operations *operations_free(Operations *o) {
        Operation *op;

        if (!o)
                return NULL;
        while ((op = TAILQ_FIRST(&o->list))) {
                Waiter *w;

                while ((w = LIST_FIRST(&op->waiters))) {
                        LIST_REMOVE(w, entry);
                        free(w);
                }
                operation_free(op);
        }
        free(o);
        return NULL;
}

static bool is_granted(const Operation *op) {
        return op->task && op->task->granted;
}

static bool is_for(const Operation *op, const char *uuid) {
        return strcasecmp(op->request.uuid, uuid) == 0;
}

/* A peer serializes its operations itself, and so do the workers after a slow start. */
static bool is_queued_for(const Operation *op, const char *uuid) {
        return is_for(op, uuid) && !op->backend->type->is_peer && !op->is_slow;
}

static bool is_from(const Operation *op, const char *uuid) {
        return strcasecmp(requester_uuid(&op->request.requester), uuid) == 0;
}

static bool kills(const Operation *op) {
        return action_kills((Action) op->request.action);
}

/* Tie-breaker for two domains on different hosts that fence each other when both requests are already granted: the
 * domain with the lower UUID survives. */
static bool goes_first(const Operation *op, const Operation *other) {
        return other->backend->type->is_peer && is_from(other, op->request.uuid) &&
               strcasecmp(requester_uuid(&op->request.requester),
                       requester_uuid(&other->request.requester)) < 0;
}

/* True if the requester is being fenced itself. */
static bool is_being_fenced(const Operation *op) {
        const Operation *other;

        TAILQ_FOREACH(other, &op->all->list, entry)
                if (other != op && is_granted(other) && kills(other) && is_from(op, other->request.uuid) &&
                        !goes_first(op, other))
                        return true;
        /* A worker of an earlier executor does not report to this one. */
        if (intent_log_requester_state(op->all->intent_log, &op->request) == REQUESTER_ALIVE)
                return false;
        event_arm(op->poll, event_now(op->backend->event) + INTENT_LOG_POLL_USEC);
        return true;
}

static void answer(Operation *op, const WorkerEvent *result) {
        Waiter *w;

        while ((w = LIST_FIRST(&op->waiters))) {
                LIST_REMOVE(w, entry);
                w->done(result, w->userdata);
                free(w);
        }
}

static bool is_permitted(const Operation *op) {
        const Waiter *w;

        LIST_FOREACH(w, &op->waiters, entry)
                if (!w->ready || now_boottime() < w->grant_expiry_usec)
                        return true;
        return false;
}

static void begin_start(Operation *op) {
        op->starts = true;
        event_arm(op->slow_start, event_now(op->backend->event) + SLOW_START_USEC);
}

/* Grants the task, unless its requester is being fenced or no waiter permits it yet. */
static void try_to_grant(Operation *op) {
        Waiter *w;

        if (!op->asks || is_being_fenced(op))
                return;
        if (op->revoked) {
                op->asks = false;
                task_let_wait(op->task);
                return;
        }
        if (is_permitted(op)) {
                op->asks = false;
                if (op->all->killing && kills(op) && !op->backend->type->is_peer)
                        op->all->killing(&op->request, op->all->killing_userdata);
                task_grant(op->task);
                if (op->request.action == ACTION_ON && !op->backend->type->is_peer)
                        begin_start(op);
                return;
        }
        LIST_FOREACH(w, &op->waiters, entry)
                if (op->asks && !w->told) {
                        w->told = true;
                        w->ready(w->userdata);
                }
}

static void on_ready(Task *j, void *userdata) {
        Operation *op = userdata;

        op->asks = true;
        try_to_grant(op);
}

static bool is_wanted_off(const Operation *op) {
        const Operation *other;

        TAILQ_FOREACH(other, &op->all->list, entry)
                if (other != op && is_for(other, op->request.uuid) && other->request.action == ACTION_OFF)
                        return true;
        return op->all->wanted_off(&op->request, op->all->userdata);
}

static void restart(bool locked, void *userdata) {
        Operation *op = userdata;
        Restart decision = is_wanted_off(op) ? RESTART_UNWANTED : locked ? RESTART_YES : RESTART_UNLOCKED;

        if (decision == RESTART_YES && !op->starts)
                begin_start(op);
        task_restart(op->task, decision);
}

static void on_dead(Task *t, const WorkerEvent *event, void *userdata) {
        Operation *op = userdata;

        op->death = *event;
        restart_lock_cancel(&op->restart); /* of a worker that was lost */
        op->restart =
                (RestartLock){ op->all->where, op->backend, op->all->inventory, &op->request, restart, op };
        if (!backends_have_peers(op->all->where) ||
                decision_restart_lock((PowerState) event->power, op->request.exclusive) == START_LOCK_NONE ||
                is_wanted_off(op))
                restart(true, op);
        else if (restart_lock_start(&op->restart) < 0)
                restart(false, op);
}

static void operation_end(Operation *op, const WorkerEvent *result);

static void fail(Operation *op, WorkerResult result, const char *why) {
        WorkerEvent e = { .kind = WORKER_EVENT_RESULT, .result = result };

        ellipsize(e.message, sizeof(e.message), "%s", why);
        operation_end(op, &e);
}

static const char requester_fenced[] = "The requester was fenced before the operation started";

static int on_poll(sd_event_source *s, uint64_t usec, void *userdata) {
        Operation *op = userdata;

        if (!is_granted(op) &&
                intent_log_requester_state(op->all->intent_log, &op->request) == REQUESTER_FENCED)
                fail(op, WORKER_CANCELLED, requester_fenced);
        else
                try_to_grant(op);
        return 0;
}

static Operation *find_request_of(const Operations *o, const char *uuid) {
        Operation *op;

        TAILQ_FOREACH(op, &o->list, entry)
                if (is_from(op, uuid) && !is_granted(op))
                        return op;
        return NULL;
}

/* Cancels a granted request on a peer, which drops it and replies if it has not started yet. */
static void revoke_on_peer(Operation *op) {
        if (!op->backend->type->is_peer || !is_granted(op))
                return;
        op->revoked = true;
        task_let_wait(op->task);
}

/* Cancels the requests that a terminated domain had made. */
static void drop_requests_of(Operations *o, const char *uuid) {
        Operation *op;

        TAILQ_FOREACH(op, &o->list, entry)
                if (is_from(op, uuid))
                        revoke_on_peer(op);
        while ((op = find_request_of(o, uuid)))
                fail(op, WORKER_CANCELLED, requester_fenced);
        o->died(uuid, o->userdata);
}

/* Resumes the operations that were blocked because their requester was being fenced, in case that failed. */
static void grant_others(Operations *o) {
        Operation *op;

        TAILQ_FOREACH(op, &o->list, entry)
                try_to_grant(op);
}

static void run_next(Operations *o, const char *uuid);

static void operation_end(Operation *op, const WorkerEvent *result) {
        Operations *o = op->all;
        bool died = kills(op) && outcome_is_termination((WorkerResult) result->result) && !op->is_slow;
        char uuid[DOMAIN_UUID_SIZE];

        memcpy(uuid, op->request.uuid, sizeof(uuid));
        if (LIST_EMPTY(&op->waiters) && !result->recorded)
                outcome_record(o->audit, &op->request, result);
        answer(op, result);
        operation_free(op);
        if (died)
                drop_requests_of(o, uuid);
        grant_others(o);
        run_next(o, uuid);
}

static void on_done(Task *t, const WorkerEvent *result, const WorkerRecord *records, void *userdata) {
        Operation *op = userdata;

        op->task = NULL;
        operation_end(op, result);
}

static int run(Operation *op) {
        static const TaskHandler handler = { .done = on_done, .ready = on_ready, .dead = on_dead };
        const TaskRequest request = { .kind = WORKER_JOB_ACT,
                .request = &op->request,
                .granted = op->backend->type->is_peer && is_permitted(op) && !is_being_fenced(op),
                .labels = op->labels,
                .deadline_usec = op->request.deadline_usec };

        return task_new(op->backend, &request, &handler, op, &op->task);
}

/* Starts the oldest operation on this domain, unless it is already running. */
static void run_next(Operations *o, const char *uuid) {
        Operation *op;

        TAILQ_FOREACH(op, &o->list, entry)
                if (is_queued_for(op, uuid))
                        break;
        if (op && !op->task && run(op) < 0)
                fail(op, WORKER_FAILED, "too many jobs are waiting");
}

/* A granted operation continues past the deadline. Whoever executes it writes the record when it ends. */
static void answer_late(Operation *op) {
        WorkerEvent late = { .kind = WORKER_EVENT_RESULT, .result = WORKER_UNFINISHED };
        bool elsewhere = op->backend->type->is_peer;

        (void) snprintf(late.message, sizeof(late.message),
                "%.100s did not %s in time. A later record will show the result",
                elsewhere ? op->backend->address : "The operation has started, but",
                elsewhere ? "answer" : "finish");
        task_let_wait(op->task);
        answer(op, &late);
}

static int on_slow_start(sd_event_source *s, uint64_t usec, void *userdata) {
        Operation *op = userdata;
        bool was_slow = TAKE(op->is_slow, true);
        WorkerEvent fenced = op->death;

        task_let_wait(op->task);
        if (kills(op)) {
                fenced.kind = WORKER_EVENT_RESULT;
                fenced.result = WORKER_OFF_PROVEN;
                fenced.power = POWER_ON;
                ellipsize(fenced.message, sizeof(fenced.message),
                        "The domain is still starting. A later record will show the result");
                answer(op, &fenced);
        }
        if (kills(op) && !was_slow)
                drop_requests_of(op->all, op->request.uuid);
        run_next(op->all, op->request.uuid);
        return 0;
}

static int on_deadline(sd_event_source *s, uint64_t usec, void *userdata) {
        Operation *op = userdata;

        if (!op->task)
                fail(op, WORKER_FAILED, "the deadline passed during another operation on this domain");
        else if (op->starts && kills(op))
                return on_slow_start(s, usec, op);
        else if (is_granted(op))
                answer_late(op);
        /* Otherwise the task expires at the same deadline, with a more specific error. */
        return 0;
}

static bool asks_the_same(const Operation *op, const FenceRequest *request) {
        return memcmp(op->request.idempotency_key, request->idempotency_key,
                       sizeof(request->idempotency_key)) == 0;
}

static Operation *find(const Operations *o, const FenceRequest *request) {
        Operation *op;

        TAILQ_FOREACH(op, &o->list, entry)
                if (asks_the_same(op, request) && is_for(op, request->uuid))
                        return op;
        return NULL;
}

static bool domain_is_busy(const Operations *o, const char *uuid) {
        const Operation *op;

        TAILQ_FOREACH(op, &o->list, entry)
                if (is_queued_for(op, uuid))
                        return true;
        return false;
}

static void join(Operation *op, Waiter *w) {
        w->operation = op;
        op->revoked = false;
        LIST_INSERT_HEAD(&op->waiters, w, entry);
        if (op->is_slow)
                event_arm(op->slow_start, 0);
}

static int begin(Operations *o, const FenceRequest *request, Backend *b, bool labels, Waiter *w) {
        if (o->n >= OPERATIONS_MAX)
                return -EBUSY;
        Operation *op = calloc(1, sizeof(*op));
        if (!op)
                return -ENOMEM;
        op->all = o;
        op->backend = backend_ref(b);
        op->request = *request;
        op->labels = labels;
        LIST_INIT(&op->waiters);
        join(op, w);

        bool busy = domain_is_busy(o, request->uuid);
        TAILQ_INSERT_TAIL(&o->list, op, entry);
        o->n++;
        int r = sd_event_add_time(b->event, &op->deadline, CLOCK_MONOTONIC, request->deadline_usec,
                10 * USEC_PER_MSEC, on_deadline, op);
        if (r >= 0)
                r = sd_event_add_time(
                        b->event, &op->poll, CLOCK_MONOTONIC, UINT64_MAX, USEC_PER_MSEC, on_poll, op);
        if (r >= 0)
                r = sd_event_add_time(b->event, &op->slow_start, CLOCK_MONOTONIC, UINT64_MAX,
                        10 * USEC_PER_MSEC, on_slow_start, op);
        if (r >= 0 && (!busy || b->type->is_peer))
                r = run(op);
        if (r < 0)
                operation_free(op);
        return r;
}

int operation_join(Operations *o, const FenceRequest *request, Backend *b, bool labels, OperationReady ready,
        OperationDone done, void *userdata, Waiter **ret) {
        Waiter *w = calloc(1, sizeof(*w));
        if (!w)
                return -ENOMEM;
        *w = (Waiter){ .done = done, .ready = ready, .userdata = userdata };
        Operation *op = find(o, request);
        int r = op ? 0 : begin(o, request, b, labels, w);
        if (r < 0) {
                free(w);
                return r;
        }
        if (op)
                join(op, w);
        *ret = w;
        return 0;
}

bool operation_exists(const Operations *o, const FenceRequest *request) {
        return find(o, request);
}

bool operation_is_awaited(const Operations *o, const FenceRequest *request) {
        const Operation *op;

        TAILQ_FOREACH(op, &o->list, entry)
                if (asks_the_same(op, request) && !LIST_EMPTY(&op->waiters))
                        return true;
        return false;
}

bool operation_is_pending(const Operations *o, const FenceRequest *request) {
        const Operation *op;

        TAILQ_FOREACH(op, &o->list, entry)
                if (asks_the_same(op, request) && !op->is_slow)
                        return true;
        return false;
}

void waiter_settle(Waiter *w) {
        try_to_grant(w->operation);
}

void waiter_grant(Waiter *w, uint64_t expiry_usec) {
        w->grant_expiry_usec = expiry_usec;
        try_to_grant(w->operation);
}

const Backend *waiter_backend(const Waiter *w) {
        return w->operation->backend;
}

bool waiter_started(const Waiter *w) {
        return is_granted(w->operation);
}

void waiter_revoke(const Waiter *w) {
        if (!LIST_NEXT(w, entry) && LIST_FIRST(&w->operation->waiters) == w)
                revoke_on_peer(w->operation);
}

Waiter *waiter_free(Waiter *w) {
        if (!w)
                return NULL;
        Operation *op = w->operation;
        LIST_REMOVE(w, entry);
        free(w);

        /* Without a waiter, an operation that was not granted must never run. */
        if (LIST_EMPTY(&op->waiters) && !is_granted(op)) {
                Operations *o = op->all;
                char uuid[DOMAIN_UUID_SIZE];

                memcpy(uuid, op->request.uuid, sizeof(uuid));
                operation_free(op);
                run_next(o, uuid);
        } else
                try_to_grant(op);
        return NULL;
}
