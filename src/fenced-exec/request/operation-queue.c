/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/operation-queue.h"
#include "backends/absence.h"
#include "basic/ellipsize.h"
#include "basic/log.h"
#include "gate/start-rule.h"
#include "worker/intent-log.h"
#include "worker/outcome.h"

#include <stdio.h>
#include <sys/queue.h>

#define INTENT_LOG_POLL_USEC (100 * USEC_PER_MSEC)

/* For the start lock between the two halves of a reboot. Concurrent requests for the same domain make an attempt fail. */
#define RESTART_LOCK_RETRY_USEC   (200 * USEC_PER_MSEC)
#define RESTART_LOCK_TIMEOUT_USEC (3 * USEC_PER_SEC)

typedef struct Operation Operation;

struct Waiter {
        Operation *operation;
        OperationDone done;
        OperationReady ready; /* NULL: this waiter needs no grant */
        bool is_notified; /* `ready` was called */
        bool has_left; /* its requester has disconnected */
        uint64_t grant_expiry_usec; /* with `ready`: the operation may start until then (CLOCK_BOOTTIME) */
        void *userdata;
        LIST_ENTRY(Waiter) entry;
};

/* queued --> submitted (task) --> awaits_grant --> granted --> ended
 * A granted reboot goes on: domain dead --> start lock, if a peer could run it --> is_starting --> is_slow, if that takes long --> ended */
struct Operation {
        OperationQueue *queue;
        Backend *backend;
        FenceRequest request;
        bool labels;
        Task *task; /* NULL: waits for another operation on the same domain */
        bool awaits_grant;
        bool revoked; /* no longer wanted, and the peer was sent a cancellation */
        bool is_starting; /* a reboot has killed the domain and may start it, or an "on" was granted */
        bool is_slow; /* that start has taken SLOW_START_USEC */
        bool is_abandoned; /* on a platform: it was granted, and has lost its requester */
        uint64_t open_until_usec; /* a reboot: only its worker may report success before that */
        char why_waiting[WORKER_MESSAGE_SIZE]; /* of WORKER_EVENT_WAITING, or "" */
        WorkerEvent death; /* of a reboot: WORKER_EVENT_DEAD */
        sd_event_source *deadline_timer, *poll_timer, *slow_start_timer;
        Absence *restart_lock;
        sd_event_source *restart_lock_timer;
        uint64_t restart_lock_deadline_usec;
        LIST_HEAD(, Waiter) waiters;
        TAILQ_ENTRY(Operation) entry;
};

struct OperationQueue {
        Audit *audit;
        Backends *backends;
        const Inventory *inventory;
        OperationWantedOff wanted_off;
        OperationDied died;
        void *userdata;
        OperationKilling killing;
        OperationRebooted rebooted;
        void *observer;
        TAILQ_HEAD(, Operation) list; /* in order of arrival, all domains */
        size_t n;
};

int operations_new(Audit *audit, Backends *backends, const Inventory *inventory,
        OperationWantedOff wanted_off, OperationDied died, void *userdata, OperationQueue **ret) {
        OperationQueue *queue = calloc(1, sizeof(*queue));

        if (!queue)
                return -ENOMEM;
        queue->audit = audit;
        queue->backends = backends;
        queue->inventory = inventory;
        queue->wanted_off = wanted_off;
        queue->died = died;
        queue->userdata = userdata;
        TAILQ_INIT(&queue->list);
        *ret = queue;
        return 0;
}

void operations_observe(
        OperationQueue *queue, OperationKilling killing, OperationRebooted rebooted, void *userdata) {
        queue->killing = killing;
        queue->rebooted = rebooted;
        queue->observer = userdata;
}

static void cancel_restart_lock(Operation *op) {
        op->restart_lock = absence_free(op->restart_lock);
        op->restart_lock_timer = sd_event_source_disable_unref(op->restart_lock_timer);
}

static void operation_free(Operation *op) {
        TAILQ_REMOVE(&op->queue->list, op, entry);
        op->queue->n--;
        task_cancel(op->task);
        cancel_restart_lock(op);
        sd_event_source_disable_unref(op->poll_timer);
        sd_event_source_disable_unref(op->slow_start_timer);
        sd_event_source_disable_unref(op->deadline_timer);
        backend_unref(op->backend);
        free(op);
}
DEFINE_CLEANUP(Operation *, operation_free)

OperationQueue *operations_free(OperationQueue *queue) {
        Operation *op;

        if (!queue)
                return NULL;
        while ((op = TAILQ_FIRST(&queue->list))) {
                Waiter *waiter;

                while ((waiter = LIST_FIRST(&op->waiters))) {
                        LIST_REMOVE(waiter, entry);
                        free(waiter);
                }
                operation_free(op);
        }
        free(queue);
        return NULL;
}

static bool is_granted(const Operation *op) {
        return op->task && op->task->granted;
}

static bool has_target(const Operation *op, const char *uuid) {
        return uuid_equal(op->request.uuid, uuid);
}

/* The oldest operation on this domain that holds up the later ones. A peer serializes its operations itself, and so do the workers
 * after a slow start, and those of a platform. */
static Operation *find_first_queued(const OperationQueue *queue, const char *uuid) {
        Operation *op;

        TAILQ_FOREACH(op, &queue->list, entry)
                if (has_target(op, uuid) && !op->backend->type->is_peer && !op->is_slow && !op->is_abandoned)
                        break;
        return op;
}

static bool is_from(const Operation *op, const char *uuid) {
        return uuid_equal(requester_uuid(&op->request.requester), uuid);
}

static bool operation_kills(const Operation *op) {
        return action_kills((Action) op->request.action);
}

/* Tie-breaker for two domains on different hosts that fence each other when both requests are already granted: the
 * domain with the lower UUID survives. */
static bool wins_tie_break(const Operation *op, const Operation *other) {
        return other->backend->type->is_peer && is_from(other, op->request.uuid) &&
               strcasecmp(requester_uuid(&op->request.requester),
                       requester_uuid(&other->request.requester)) < 0;
}

static bool requester_is_being_fenced(const Operation *op) {
        const Operation *other;

        TAILQ_FOREACH(other, &op->queue->list, entry)
                if (other != op && is_granted(other) && operation_kills(other) &&
                        is_from(op, other->request.uuid) && !wins_tie_break(op, other))
                        return true;
        /* A worker of an earlier executor does not report to this one. */
        if (intent_log_requester_state(&op->request) == REQUESTER_ALIVE)
                return false;
        event_arm(op->poll_timer, event_now(op->backend->event) + INTENT_LOG_POLL_USEC);
        return true;
}

static void answer_waiters(Operation *op, const WorkerEvent *result) {
        Waiter *waiter;

        while ((waiter = LIST_FIRST(&op->waiters))) {
                LIST_REMOVE(waiter, entry);
                waiter->done(result, waiter->userdata);
                free(waiter);
        }
}

static bool is_permitted(const Operation *op) {
        const Waiter *waiter;

        LIST_FOREACH(waiter, &op->waiters, entry)
                if (!waiter->ready || now_boottime() < waiter->grant_expiry_usec)
                        return true;
        return false;
}

static void watch_start(Operation *op) {
        op->is_starting = true;
        event_arm(op->slow_start_timer, event_now(op->backend->event) + SLOW_START_USEC);
}

/* Grants the task, unless its requester is being fenced or no waiter permits it yet. */
static void try_to_grant(Operation *op) {
        Waiter *waiter;

        if (!op->awaits_grant)
                return;
        if (requester_is_being_fenced(op)) {
                trace_request(&op->request, "Waiting, because the requester is itself being fenced.");
                return;
        }
        if (op->revoked) {
                op->awaits_grant = false;
                task_let_wait(op->task);
                return;
        }
        if (is_permitted(op)) {
                op->awaits_grant = false;
                if (op->queue->killing && operation_kills(op) && !op->backend->type->is_peer)
                        op->queue->killing(&op->request, op->queue->observer);
                task_grant(op->task);
                if (op->request.action == ACTION_ON && !op->backend->type->is_peer)
                        watch_start(op);
                return;
        }
        LIST_FOREACH(waiter, &op->waiters, entry)
                if (op->awaits_grant && !waiter->is_notified) {
                        waiter->is_notified = true;
                        waiter->ready(waiter->userdata);
                }
}

static void on_task_ready(Task *task, void *userdata) {
        Operation *op = userdata;

        op->awaits_grant = true;
        try_to_grant(op);
}

static bool is_wanted_off(const Operation *op) {
        const Operation *other;

        TAILQ_FOREACH(other, &op->queue->list, entry)
                if (other != op && has_target(other, op->request.uuid) &&
                        fence_request_wish(&other->request) == ACTION_OFF)
                        return true;
        return op->queue->wanted_off(&op->request, op->queue->userdata);
}

static bool has_requester(const Operation *op) {
        const Waiter *waiter;

        LIST_FOREACH(waiter, &op->waiters, entry)
                if (!waiter->has_left)
                        return true;
        return false;
}

/* A guest that reboots itself does not give up: the kill has ended its connection. */
static bool restart_is_awaited(const Operation *op) {
        return has_requester(op) || is_from(op, op->request.uuid);
}

static void release_reply(Operation *op) {
        if (TAKE(op->open_until_usec, 0) != 0)
                event_arm(op->slow_start_timer, 0);
}

static void on_permit_ended(Task *task, void *userdata) {
        release_reply(userdata);
}

/* Returns WorkerGrant.wait_msec. */
static uint32_t keep_open(Operation *op) {
        uint64_t now = event_now(op->backend->event), deadline_usec = op->request.deadline_usec;

        if (backends_have_peers(op->queue->backends) || !op->death.act.is_shared) {
                release_reply(op);
                return 0;
        }
        if (op->open_until_usec == 0 && !restart_is_awaited(op))
                op->open_until_usec = now;
        else if (op->open_until_usec == 0)
                op->open_until_usec =
                        now + start_request_wait(now < deadline_usec ? deadline_usec - now : 0);
        return (op->open_until_usec > now ? (uint32_t) ((op->open_until_usec - now) / USEC_PER_MSEC) : 0)
                       ?: 1;
}

static bool stays_open(const Operation *op) {
        return event_now(op->backend->event) < op->open_until_usec;
}

static void decide_restart(Operation *op, bool locked) {
        Restart restart = is_wanted_off(op) ? RESTART_UNWANTED : locked ? RESTART_YES : RESTART_UNLOCKED;

        if (restart == RESTART_YES && !op->is_starting)
                watch_start(op);
        task_restart(op->task, restart, restart == RESTART_YES ? keep_open(op) : 0);
}

static void on_restart_lock_done(const char *why, void *userdata) {
        Operation *op = userdata;
        uint64_t next = event_now(op->backend->event) + RESTART_LOCK_RETRY_USEC;

        op->restart_lock = NULL;
        if (why && next < op->restart_lock_deadline_usec) {
                event_arm(op->restart_lock_timer, next);
                return;
        }
        if (why)
                log_warning("Failed to take the start lock of domain %s: %s", op->request.name, why);
        decide_restart(op, !why);
}

static int on_restart_lock_timer(sd_event_source *s, uint64_t usec, void *userdata) {
        Operation *op = userdata;
        const LockSet set = inventory_lock_set(op->queue->inventory, &op->request);

        trace_request(&op->request, "Taking the start lock on the other hosts.");
        Backends *backends = op->queue->backends;
        const AbsenceRequest lock = { .trace = fence_request_trace(&op->request),
                .uuids = set.uuids,
                .n_uuids = set.n,
                .deadline_usec = op->restart_lock_deadline_usec,
                .skipped = backends_bit(backends, op->backend) |
                           inventory_lock_exempt(op->queue->inventory, backends, &op->request),
                .lock_start = true,
                .done = on_restart_lock_done,
                .userdata = op };
        int r = absence_new(backends, &lock, &op->restart_lock);

        if (r < 0)
                on_restart_lock_done(r == -EOPNOTSUPP ? NULL : "too many requests", op);
        return 0;
}

/* Answers a reboot in the place of its worker, which records the result of the start later. */
static void answer_before_start(Operation *op) {
        WorkerEvent fenced = op->death;

        fenced.kind = WORKER_EVENT_RESULT;
        fenced.result = WORKER_OFF_PROVEN;
        fenced.power = POWER_ON;
        COPY_STRING(fenced.message, "The domain is still starting. A later record will show the result");
        answer_waiters(op, &fenced);
}

static void drop_requests_of(OperationQueue *queue, const char *uuid);

/* Only the reply comes earlier. The next operation on the domain still waits for an ordinary start, and the requests of the killed
 * instance are dropped once more after it, since some may be on their way. */
static void on_start_recorded(Task *task, void *userdata) {
        Operation *op = userdata;

        if (!op->is_starting || stays_open(op))
                return;
        task_let_wait(op->task);
        answer_before_start(op);
        drop_requests_of(op->queue, op->request.uuid);
}

static void on_waiting(Task *task, const char *why, void *userdata) {
        Operation *op = userdata;

        COPY_STRING(op->why_waiting, why);
}

static void on_domain_dead(Task *task, const WorkerEvent *event, void *userdata) {
        Operation *op = userdata;
        bool needs_lock =
                backends_have_peers(op->queue->backends) &&
                decision_restart_lock(event->act.is_shared, op->request.exclusive) != START_LOCK_NONE;

        op->death = *event;
        op->why_waiting[0] = '\0';
        cancel_restart_lock(op); /* of a worker that was lost */
        op->restart_lock_deadline_usec = event_now(op->backend->event) + RESTART_LOCK_TIMEOUT_USEC;
        if (!needs_lock || is_wanted_off(op))
                decide_restart(op, true);
        else if (sd_event_add_time(op->backend->event, &op->restart_lock_timer, CLOCK_MONOTONIC, 0, 1,
                         on_restart_lock_timer, op) < 0)
                decide_restart(op, false);
}

static void operation_end(Operation *op, const WorkerEvent *result);

static void operation_fail(Operation *op, WorkerResult result, const char *why) {
        WorkerEvent event = { .kind = WORKER_EVENT_RESULT, .result = result };

        ellipsize(event.message, sizeof(event.message), "%s", why);
        operation_end(op, &event);
}

static const char requester_fenced[] = "The requester was fenced before the operation started";

static int on_poll(sd_event_source *s, uint64_t usec, void *userdata) {
        Operation *op = userdata;

        if (!is_granted(op) && intent_log_requester_state(&op->request) == REQUESTER_FENCED)
                operation_fail(op, WORKER_CANCELLED, requester_fenced);
        else
                try_to_grant(op);
        return 0;
}

static Operation *find_ungranted_from(const OperationQueue *queue, const char *uuid) {
        Operation *op;

        TAILQ_FOREACH(op, &queue->list, entry)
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
static void drop_requests_of(OperationQueue *queue, const char *uuid) {
        Operation *op;

        TAILQ_FOREACH(op, &queue->list, entry)
                if (is_from(op, uuid))
                        revoke_on_peer(op);
        while ((op = find_ungranted_from(queue, uuid)))
                operation_fail(op, WORKER_CANCELLED, requester_fenced);
        queue->died(uuid, queue->userdata);
}

static void run_next(OperationQueue *queue, const char *uuid);

static void operation_end(Operation *op, const WorkerEvent *result) {
        OperationQueue *queue = op->queue;
        bool died =
                operation_kills(op) && outcome_is_termination((WorkerResult) result->result) && !op->is_slow;
        char uuid[DOMAIN_UUID_SIZE];

        memcpy(uuid, op->request.uuid, sizeof(uuid));
        if (LIST_EMPTY(&op->waiters) && !result->act.recorded)
                outcome_record(queue->audit, &op->request, result);
        if (queue->rebooted && op->request.action == ACTION_REBOOT &&
                (op->backend->type->is_peer || LIST_EMPTY(&op->waiters)))
                queue->rebooted(&op->request, op->backend, result, queue->observer);
        answer_waiters(op, result);
        operation_free(op);
        if (died)
                drop_requests_of(queue, uuid);
        /* Resume the operations that were blocked because their requester was being fenced, in case that failed. */
        TAILQ_FOREACH(op, &queue->list, entry)
                try_to_grant(op);
        run_next(queue, uuid);
}

static void on_task_done(
        Task *task, const WorkerEvent *result, const WorkerRecord *records, void *userdata) {
        Operation *op = userdata;
        WorkerEvent explained = *result;

        /* The deadline of a task without a grant says only that it has passed. */
        if (op->why_waiting[0] && !task->granted &&
                (result->result == WORKER_FAILED || result->result == WORKER_UNREACHABLE) &&
                event_now(op->backend->event) >= op->request.deadline_usec) {
                explained.result = WORKER_FAILED;
                COPY_STRING(explained.message, op->why_waiting);
        }
        op->task = NULL;
        operation_end(op, &explained);
}

static int submit_task(Operation *op) {
        static const TaskHandler handler = {
                .done = on_task_done,
                .ready = on_task_ready,
                .dead = on_domain_dead,
                .permit_ended = on_permit_ended,
                .start_recorded = on_start_recorded,
                .waiting = on_waiting,
        };
        const TaskRequest request = { .kind = WORKER_JOB_ACT,
                .request = &op->request,
                .granted = op->backend->type->is_peer && is_permitted(op) && !requester_is_being_fenced(op),
                .labels = op->labels,
                .deadline_usec = op->request.deadline_usec,
                .trace = fence_request_trace(&op->request) };

        return task_new(op->backend, &request, &handler, op, &op->task);
}

/* Starts the oldest operation on this domain, unless it is already running. */
static void run_next(OperationQueue *queue, const char *uuid) {
        Operation *op = find_first_queued(queue, uuid);

        if (op && !op->task && submit_task(op) < 0)
                operation_fail(op, WORKER_FAILED, "too many jobs are waiting");
}

/* Its worker may now wait for the requester's next attempt, so that must not be queued behind it. */
static void abandon_on_platform(Operation *op) {
        if (!op->backend->type->is_platform || !is_granted(op) || restart_is_awaited(op) ||
                TAKE(op->is_abandoned, true))
                return;
        task_hang_up(op->task);
        run_next(op->queue, op->request.uuid);
}

/* A granted operation continues past the deadline. Whoever executes it writes the record when it ends. */
static void answer_late(Operation *op) {
        WorkerEvent late = { .kind = WORKER_EVENT_RESULT, .result = WORKER_UNFINISHED };
        bool elsewhere = op->backend->type->is_peer;

        (void) snprintf(late.message, sizeof(late.message),
                "%.100s did not %s in time. A later record will show the result",
                elsewhere ? op->backend->address : "The operation has started, but",
                elsewhere ? "answer" : "finish");
        late.act.is_explained = op->why_waiting[0] != '\0';
        if (late.act.is_explained)
                COPY_STRING(late.message, op->why_waiting);
        task_let_wait(op->task);
        answer_waiters(op, &late);
        abandon_on_platform(op);
}

static int on_slow_start(sd_event_source *s, uint64_t usec, void *userdata) {
        Operation *op = userdata;
        bool was_slow = TAKE(op->is_slow, true);

        task_let_wait(op->task);
        if (stays_open(op))
                event_arm(op->slow_start_timer, op->open_until_usec);
        else if (operation_kills(op))
                answer_before_start(op);
        if (operation_kills(op) && !was_slow)
                drop_requests_of(op->queue, op->request.uuid);
        run_next(op->queue, op->request.uuid);
        return 0;
}

static void fail_behind_other(Operation *op) {
        const Operation *first = find_first_queued(op->queue, op->request.uuid);

        operation_fail(op, WORKER_FAILED,
                first && first->why_waiting[0]
                        ? first->why_waiting
                        : "the deadline passed during another operation on this domain");
}

static int on_deadline(sd_event_source *s, uint64_t usec, void *userdata) {
        Operation *op = userdata;

        if (!op->task)
                fail_behind_other(op);
        else if (op->is_starting && operation_kills(op) && !stays_open(op))
                return on_slow_start(s, usec, op);
        else if (is_granted(op))
                answer_late(op);
        /* Otherwise the task expires at the same deadline, with a more specific error. */
        return 0;
}

static bool has_same_key(const Operation *op, const FenceRequest *request) {
        return memcmp(op->request.idempotency_key, request->idempotency_key,
                       sizeof(request->idempotency_key)) == 0;
}

static Operation *find_operation(const OperationQueue *queue, const FenceRequest *request) {
        Operation *op;

        TAILQ_FOREACH(op, &queue->list, entry)
                if (has_same_key(op, request) && has_target(op, request->uuid))
                        return op;
        return NULL;
}

static void add_waiter(Operation *op, Waiter *waiter) {
        waiter->operation = op;
        op->revoked = false;
        LIST_INSERT_HEAD(&op->waiters, waiter, entry);
        if (op->is_slow)
                event_arm(op->slow_start_timer, 0);
}

static void trace_other_operation(const FenceRequest *request, const char *what, const Operation *other) {
        char id[AUDIT_ID_SIZE];

        audit_id_text(other->request.id, id);
        trace_request(request, "%s the operation of request %s.", what, id);
}

static int operation_new(
        OperationQueue *queue, const FenceRequest *request, Backend *backend, bool labels, Waiter *waiter) {
        const Operation *earlier = backend->type->is_peer ? NULL : find_first_queued(queue, request->uuid);
        sd_event *event = backend->event;

        if (queue->n >= OPERATIONS_MAX)
                return -EBUSY;
        _cleanup_(operation_freep) Operation *op = malloc(sizeof(*op));
        if (!op)
                return -ENOMEM;
        *op = (Operation){
                .queue = queue, .backend = backend_ref(backend), .request = *request, .labels = labels
        };
        add_waiter(op, waiter);
        TAILQ_INSERT_TAIL(&queue->list, op, entry);
        queue->n++;

        int r = sd_event_add_time(event, &op->deadline_timer, CLOCK_MONOTONIC, request->deadline_usec,
                10 * USEC_PER_MSEC, on_deadline, op);
        if (r < 0)
                return r;
        r = event_add_timer(event, &op->poll_timer, USEC_PER_MSEC, on_poll, op);
        if (r < 0)
                return r;
        r = event_add_timer(event, &op->slow_start_timer, 10 * USEC_PER_MSEC, on_slow_start, op);
        if (r < 0)
                return r;
        if (earlier)
                trace_other_operation(request, "Waiting for", earlier);
        r = earlier ? 0 : submit_task(op);
        if (r < 0)
                return r;
        TAKE(op, NULL);
        return 0;
}

int operation_join(OperationQueue *queue, const FenceRequest *request, Backend *backend, bool labels,
        OperationReady ready, OperationDone done, void *userdata, Waiter **ret) {
        _cleanup_free_ Waiter *waiter = calloc(1, sizeof(*waiter));
        if (!waiter)
                return -ENOMEM;
        *waiter = (Waiter){ .done = done, .ready = ready, .userdata = userdata };
        Operation *op = find_operation(queue, request);
        int r = op ? 0 : operation_new(queue, request, backend, labels, waiter);
        if (r < 0)
                return r;
        if (op) {
                trace_other_operation(request, "Joining", op);
                add_waiter(op, waiter);
        }
        *ret = TAKE(waiter, NULL);
        return 0;
}

bool operation_exists(const OperationQueue *queue, const FenceRequest *request) {
        return find_operation(queue, request);
}

bool operation_is_awaited(const OperationQueue *queue, const FenceRequest *request) {
        const Operation *op;

        TAILQ_FOREACH(op, &queue->list, entry)
                if (has_same_key(op, request) && !LIST_EMPTY(&op->waiters))
                        return true;
        return false;
}

bool operation_is_pending(const OperationQueue *queue, const FenceRequest *request) {
        const Operation *op;

        TAILQ_FOREACH(op, &queue->list, entry)
                if (has_same_key(op, request) && !op->is_slow)
                        return true;
        return false;
}

void waiter_settle(Waiter *waiter) {
        try_to_grant(waiter->operation);
}

void waiter_grant(Waiter *waiter, uint64_t expiry_usec) {
        waiter->grant_expiry_usec = expiry_usec;
        try_to_grant(waiter->operation);
}

const Backend *waiter_backend(const Waiter *waiter) {
        return waiter->operation->backend;
}

bool waiter_started(const Waiter *waiter) {
        return is_granted(waiter->operation);
}

void waiter_revoke(Waiter *waiter) {
        Operation *op = waiter->operation;
        bool is_only_waiter = LIST_FIRST(&op->waiters) == waiter && !LIST_NEXT(waiter, entry);

        waiter->has_left = true;
        if (is_only_waiter)
                revoke_on_peer(op);
        if (is_granted(op) && (op->request.action == ACTION_ON ? !has_requester(op)
                                                               : stays_open(op) && !restart_is_awaited(op)))
                task_hang_up(op->task);
        abandon_on_platform(op);
}

Waiter *waiter_free(Waiter *waiter) {
        if (!waiter)
                return NULL;
        Operation *op = waiter->operation;
        LIST_REMOVE(waiter, entry);
        free(waiter);

        /* Without a waiter, an operation that was not granted must never run. */
        if (LIST_EMPTY(&op->waiters) && !is_granted(op)) {
                OperationQueue *queue = op->queue;
                char uuid[DOMAIN_UUID_SIZE];

                memcpy(uuid, op->request.uuid, sizeof(uuid));
                operation_free(op);
                run_next(queue, uuid);
        } else
                try_to_grant(op);
        return NULL;
}
