/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "backends/worker-queue.h"
#include "backends/worker.h"
#include "log.h"

#include <stdio.h>
#include <sys/queue.h>

/* Time allowed for a restart of the service that the workers connect to. */
#define RESTART_USEC (5 * USEC_PER_SEC)

enum { ATTEMPTS_MAX = 2, ATTEMPTS_TO_FINISH_MAX = 5 };

typedef struct Queue Queue;
typedef struct Slot Slot;

typedef struct Job {
        Task task;
        Slot *slot; /* NULL while the job waits for a worker */
        sd_event_source *deadline;
        WorkerJob message;
        uint64_t given_usec; /* when the worker got the job */
        bool late; /* overdue: the job and its worker no longer count against the limits */
        bool told_unresponsive, awaits_restart;
        unsigned attempts;
        TAILQ_ENTRY(Job) entry; /* of `waiting` or `active` */
} Job;

typedef TAILQ_HEAD(JobList, Job) JobList;

/* A worker and its job. */
struct Slot {
        Queue *queue;
        Worker *worker;
        Job *job; /* NULL: idle */
        uint64_t idle_since_usec;
        LIST_ENTRY(Slot) entry;
};

struct Queue {
        Backend backend;
        BackendType type;
        const QueueKind *kind;
        const char *path;
        unsigned workers_max;
        uint64_t connect_timeout_usec, ended_here_usec;
        bool only_host, has_peers;

        JobList waiting, active;
        size_t n_jobs;
        LIST_HEAD(, Slot) slots; /* most recently used first, so that surplus workers stay idle */
        unsigned n_slots, n_acting; /* excluding late jobs */
        uint64_t next_id;
        sd_event_source *dispatch; /* starts jobs, always from the event loop */
        sd_event_source *idle;

        uint64_t activity_usec;
        Job *ping;
        sd_event_source *watchdog;
        sd_event_source *slot_request; /* see QueueKind.free_slot */
};

static Queue *queue_of(const Job *j) {
        return (Queue *) j->task.backend;
}

static void wake(Queue *q) {
        (void) sd_event_source_set_enabled(q->dispatch, SD_EVENT_ONESHOT);
}

static void slot_free(Slot *s) {
        LIST_REMOVE(s, entry);
        if (!s->job || !s->job->late)
                s->queue->n_slots--;
        if (s->job)
                s->job->slot = NULL;
        worker_abandon(s->worker);
        free(s);
}

/* True if the job blocks its worker while it waits for a grant. */
static bool job_acts(const Job *j) {
        return j->message.kind == WORKER_JOB_ACT || j->message.kind == WORKER_JOB_ABSENCE;
}

/* Separates a job from its worker. The caller disposes of both. */
static void job_detach(Job *j) {
        Queue *q = queue_of(j);

        TAILQ_REMOVE(&q->active, j, entry);
        if (job_acts(j) && !j->late)
                q->n_acting--;
        if (j->slot)
                j->slot->job = NULL;
        j->slot = NULL;
        wake(q);
}

/* Removes a job from its list, and kills its worker if it has one. */
static void job_dequeue(Job *j) {
        if (j->slot) {
                slot_free(j->slot);
                job_detach(j);
        } else
                TAILQ_REMOVE(&queue_of(j)->waiting, j, entry);
}

/* The job must be in neither list. */
static void job_free(Job *j) {
        Queue *q = queue_of(j);

        if (q->ping == j)
                q->ping = NULL;
        q->n_jobs--;
        sd_event_source_disable_unref(j->deadline);
        free(j);
        backend_unref(&q->backend);
}

static void job_finish(Job *j, const WorkerEvent *event, const WorkerRecord *records) {
        const TaskHandler *handler = TAKE(j->task.handler, NULL);

        if (handler)
                handler->done(&j->task, event, records, j->task.userdata);
        job_free(j);
}

static void job_fail(Job *j, WorkerResult result, const char *why) {
        WorkerEvent e = { .kind = WORKER_EVENT_RESULT, .result = result, .id = j->message.id };

        (void) snprintf(e.message, sizeof(e.message), "%s", why);
        job_finish(j, &e, NULL);
}

/* Also sets the backend's last error for the status line, because other jobs will fail in the same way. */
static void job_fail_for_all(Job *j, const char *why) {
        Backend *b = j->task.backend;

        (void) snprintf(b->last_error, sizeof(b->last_error), "%s", why);
        job_fail(j, WORKER_FAILED, why);
}

/* ABSENCE is not retried: a new worker cannot know whether the domain was started since the first check. */
static unsigned attempts_max(const Job *j) {
        return j->message.kind == WORKER_JOB_ABSENCE ? 1
               : j->task.granted                     ? ATTEMPTS_TO_FINISH_MAX
                                                     : ATTEMPTS_MAX;
}

/* Requeues the job of a lost worker. A granted job is completed even if it has no handler any more. */
static void job_worker_lost(Job *j, const char *why) {
        Queue *q = queue_of(j);

        job_detach(j);
        if (!j->task.handler && !j->task.granted)
                job_free(j);
        else if (j->attempts < attempts_max(j))
                TAILQ_INSERT_HEAD(&q->waiting, j, entry);
        else
                job_fail_for_all(j, why);
}

/* If sending fails, the worker is lost and on_worker_lost() follows. */
static void answer_worker(const Job *j, uint32_t granted) {
        const WorkerGrant grant = { .id = j->message.id, .granted = granted };

        if (j->slot)
                (void) worker_send(j->slot->worker, IPC_WORKER_GRANT, &grant, sizeof(grant));
}

static void queue_grant(Task *t) {
        Job *j = (Job *) t;

        j->deadline = sd_event_source_disable_unref(j->deadline);
        answer_worker(j, true);
}

static void queue_let_wait(Task *t) {
        Job *j = (Job *) t;
        Queue *q = queue_of(j);

        if (!j->slot || j->late)
                return;
        j->late = true;
        q->n_slots--;
        if (job_acts(j))
                q->n_acting--;
        wake(q);
}

static void queue_restart(Task *t, Restart restart) {
        if (TAKE(((Job *) t)->awaits_restart, false))
                answer_worker((Job *) t, restart);
}

static void on_grant_request(Job *j, const WorkerEvent *event) {
        Task *t = &j->task;

        j->awaits_restart = event->kind == WORKER_EVENT_DEAD;
        if (j->awaits_restart && t->handler)
                t->handler->dead(t, event, t->userdata);
        else if (j->awaits_restart)
                queue_restart(t, queue_of(j)->has_peers ? RESTART_UNLOCKED : RESTART_YES);
        else if (t->granted)
                answer_worker(j, true); /* an earlier worker had the grant, and died */
        else
                t->handler->ready(t, t->userdata);
}

void queue_on_activity(Backend *b) {
        ((Queue *) b)->activity_usec = event_now(b->event);
        b->unresponsive = false;
}

static void on_worker_event(
        Worker *w, const WorkerEvent *event, const WorkerRecord *records, void *userdata) {
        Slot *s = userdata;
        Queue *q = s->queue;
        Job *j = s->job;

        if (!j || event->id != j->message.id) {
                log_warning("A worker for %s replied to an unknown job, replacing it.", q->backend.address);
                slot_free(s);
                if (j)
                        job_worker_lost(j, "the worker broke the protocol");
                return;
        }
        queue_on_activity(&q->backend);
        if (event->kind != WORKER_EVENT_RESULT) {
                on_grant_request(j, event);
                return;
        }
        s->idle_since_usec = q->activity_usec;
        LIST_REMOVE(s, entry);
        LIST_INSERT_HEAD(&q->slots, s, entry);
        if (j->late)
                slot_free(s);
        job_detach(j);
        (void) snprintf(q->backend.last_error, sizeof(q->backend.last_error), "%s",
                event->result == WORKER_UNREACHABLE ? event->message : "");
        job_finish(j, event, records);
}

static void on_worker_lost(Worker *w, const char *why, void *userdata) {
        Slot *s = userdata;
        Queue *q = s->queue;
        Job *j = s->job;

        slot_free(s);
        if (!j)
                return;
        log_warning("A worker for %s was lost during a job: %s.", q->backend.address, why);
        job_worker_lost(j, why);
}

static const WorkerOwner worker_owner = { .event = on_worker_event, .lost = on_worker_lost };

static int slot_new(Queue *q, Slot **ret) {
        pid_t pid = 0;

        Slot *s = calloc(1, sizeof(*s));
        if (!s)
                return -ENOMEM;
        s->queue = q;
        int fd = q->kind->spawn(q->path, q->backend.address, &pid);
        int r = fd < 0 ? fd : worker_new(q->backend.event, fd, pid, &worker_owner, s, &s->worker);
        if (r < 0) {
                free(s);
                return log_error_errno(r, "Failed to spawn a worker for %s: %m", q->backend.address);
        }
        LIST_INSERT_HEAD(&q->slots, s, entry);
        q->n_slots++;
        *ret = s;
        return 0;
}

/* Finds an idle worker or spawns one. Returns 0 and NULL if all are busy, except for a ping. A job whose worker was
 * lost replaces an idle worker with a new one, since the idle ones may also have stopped unnoticed. */
static int find_slot(Queue *q, const Job *j, Slot **ret) {
        LIST_FOREACH(*ret, &q->slots, entry)
                if (!(*ret)->job)
                        break;
        if (*ret && j->attempts == 0)
                return 0;
        if (*ret) {
                slot_free(TAKE(*ret, NULL));
                return slot_new(q, ret);
        }
        return q->n_slots >= q->workers_max && j != q->ping ? 0 : slot_new(q, ret);
}

/* Returns false when all workers are busy. */
static bool dispatch_one(Queue *q, Job *j, uint64_t now) {
        Slot *s;

        int r = find_slot(q, j, &s);
        if (r >= 0 && !s)
                return false;
        TAILQ_REMOVE(&q->waiting, j, entry);
        if (r < 0) {
                job_fail_for_all(j, q->kind->spawn_error);
                return true;
        }
        TAILQ_INSERT_TAIL(&q->active, j, entry);
        j->slot = s;
        s->job = j;
        j->late = j->awaits_restart = false;
        j->given_usec = now;
        j->attempts++;
        if (job_acts(j))
                q->n_acting++;
        if (sd_event_source_get_enabled(q->watchdog, NULL) == 0) {
                q->activity_usec = now; /* the timeout counts from this job */
                event_arm(q->watchdog, now + q->connect_timeout_usec / 2);
        }
        if (worker_send(s->worker, IPC_WORKER_JOB, &j->message, sizeof(j->message)) < 0) {
                if (s->idle_since_usec > 0)
                        j->attempts--; /* the worker died before this job */
                slot_free(s);
                job_worker_lost(j, "failed to send the job to the worker");
        }
        return true;
}

/* Reserves a quarter of the workers for read-only jobs. */
static int on_dispatch(sd_event_source *source, void *userdata) {
        Queue *q = userdata;
        unsigned acting_max = q->workers_max - (q->workers_max + 3) / 4;
        uint64_t now = event_now(q->backend.event);
        Job *j, *next;
        bool busy = false;

        backend_ref(&q->backend); /* a job that ends here may hold the last reference */
        for (j = TAILQ_FIRST(&q->waiting); j && !busy; j = next) {
                next = TAILQ_NEXT(j, entry);
                if (!job_acts(j) || q->n_acting < acting_max)
                        busy = !dispatch_one(q, j, now);
        }
        if (q->n_slots > 0 && sd_event_source_get_enabled(q->idle, NULL) == 0)
                event_arm(q->idle, now + WORKER_IDLE_USEC);
        backend_unref(&q->backend);
        return 0;
}

static int on_idle(sd_event_source *source, uint64_t usec, void *userdata) {
        Queue *q = userdata;
        uint64_t now = event_now(q->backend.event), next = 0;
        Slot *s, *tmp;

        for (s = LIST_FIRST(&q->slots); s; s = tmp) {
                tmp = LIST_NEXT(s, entry);
                uint64_t end = (s->job ? now : s->idle_since_usec) + WORKER_IDLE_USEC;
                if (end <= now)
                        slot_free(s);
                else if (next == 0 || end < next)
                        next = end;
        }
        if (next > 0)
                event_arm(q->idle, next);
        return 0;
}

static int on_deadline(sd_event_source *source, uint64_t usec, void *userdata) {
        Job *j = userdata;
        const Queue *q = queue_of(j);
        bool unresponsive = q->backend.unresponsive;

        job_dequeue(j);
        job_fail(j, unresponsive ? WORKER_UNREACHABLE : WORKER_FAILED,
                unresponsive ? q->kind->unresponsive_error : "the deadline passed");
        return 0;
}

static int queue_submit(Backend *b, const TaskRequest *request, Task **ret) {
        Queue *q = (Queue *) b;
        const char *target = request->target ? request->target : "";

        if (q->n_jobs >= QUEUE_MAX)
                return -EBUSY;
        if (strlen(target) >= WORKER_NAME_SIZE)
                return -ENAMETOOLONG;
        Job *j = calloc(1, sizeof(*j));
        if (!j)
                return -ENOMEM;
        j->message = (WorkerJob){
                .kind = request->kind,
                .id = ++q->next_id,
                .deadline_usec = request->deadline_usec,
                .subject = request->subject,
                .flags = (request->labels ? WORKER_JOB_LABELS : 0) |
                         (request->survey ? WORKER_JOB_CHECK_CHANGE : 0) |
                         (q->only_host ? WORKER_JOB_ONLY_HOST : 0) |
                         (q->has_peers ? WORKER_JOB_HAS_PEERS : 0) |
                         (request->lock_start ? WORKER_JOB_LOCK_START : 0),
                .ended_here_usec = q->ended_here_usec,
        };
        if (request->request)
                j->message.request = *request->request;
        (void) snprintf(j->message.target, sizeof(j->message.target), "%s", target);
        if (request->domain)
                (void) snprintf(j->message.domain, sizeof(j->message.domain), "%s", request->domain);
        int r = sd_event_add_time(b->event, &j->deadline, CLOCK_MONOTONIC, request->deadline_usec,
                10 * USEC_PER_MSEC, on_deadline, j);
        if (r < 0) {
                free(j);
                return r;
        }
        q->n_jobs++;
        if (request->kind == WORKER_JOB_PING)
                TAILQ_INSERT_HEAD(&q->waiting, j, entry);
        else
                TAILQ_INSERT_TAIL(&q->waiting, j, entry);
        wake(q);
        *ret = &j->task;
        return 0;
}

static void queue_cancel(Task *t) {
        Job *j = (Job *) t;

        if (t->granted || (j->slot && !job_acts(j)))
                return; /* the worker finishes the job, and the result is discarded */
        job_dequeue(j);
        job_free(j);
}

/* A handler may free any job, so the scan restarts after each call. */
static void notify_unresponsive(JobList *list) {
        Job *j;

        do {
                TAILQ_FOREACH(j, list, entry)
                        if (j->task.handler && j->task.handler->unresponsive && !j->told_unresponsive)
                                break;
                if (j) {
                        j->told_unresponsive = true;
                        j->task.handler->unresponsive(&j->task, j->task.userdata);
                }
        } while (j);
}

static void mark_unresponsive(Queue *q, uint64_t now) {
        q->backend.unresponsive = true;
        q->backend.recovery_usec = now + RESTART_USEC;
        log_warning("%s: %s. Requests for its domains wait until their deadlines.", q->backend.address,
                q->kind->unresponsive_error);
        notify_unresponsive(&q->active);
        notify_unresponsive(&q->waiting);
}

static void on_pinged(Task *t, const WorkerEvent *result, const WorkerRecord *records, void *userdata) {}

/* Tests whether the backend hangs, or only the domain of one job. */
static void ping(Queue *q, uint64_t now) {
        static const TaskHandler handler = { .done = on_pinged };
        const TaskRequest request = { .kind = WORKER_JOB_PING,
                .deadline_usec = now + 10 * q->connect_timeout_usec };
        Task *t;

        if (task_new(&q->backend, &request, &handler, NULL, &t) >= 0)
                q->ping = (Job *) t;
}

/* Requests a connection slot while any worker has had its job since before_usec. */
static void request_slot(Queue *q, uint64_t before_usec) {
        const Job *j = TAILQ_FIRST(&q->active); /* the oldest */

        if (!j || j->given_usec > before_usec)
                q->slot_request = sd_event_source_disable_unref(q->slot_request);
        else if (!q->slot_request && q->kind->free_slot)
                q->kind->free_slot(&q->backend, &q->slot_request);
}

/* Pings the backend after half the connect timeout without activity, and marks it unresponsive after all of it. */
static int on_watchdog(sd_event_source *source, uint64_t usec, void *userdata) {
        Queue *q = userdata;
        uint64_t now = event_now(q->backend.event), half = q->connect_timeout_usec / 2;
        uint64_t quiet = now - q->activity_usec;

        request_slot(q, now - half);
        if (TAILQ_EMPTY(&q->active)) {
                q->backend.unresponsive = false; /* unknown until the next job */
                return 0;
        }
        event_arm(q->watchdog, (quiet < half ? q->activity_usec : now) + half);
        backend_ref(&q->backend);
        if (quiet >= half && !q->ping)
                ping(q, now);
        else if (quiet >= q->connect_timeout_usec && !q->backend.unresponsive && q->ping->slot)
                mark_unresponsive(q, now);
        backend_unref(&q->backend);
        return 0;
}

/* Each job holds a reference, so no job is left here. */
static void queue_free(Backend *b) {
        Queue *q = (Queue *) b;

        while (!LIST_EMPTY(&q->slots))
                slot_free(LIST_FIRST(&q->slots));
        sd_event_source_disable_unref(q->dispatch);
        sd_event_source_disable_unref(q->watchdog);
        sd_event_source_disable_unref(q->idle);
        sd_event_source_disable_unref(q->slot_request);
        free(q);
}

int queue_new(sd_event *event, const QueueKind *kind, const char *path, const char *address, Backend **ret) {
        Queue *q = calloc(1, sizeof(*q));
        if (!q)
                return -ENOMEM;
        q->kind = kind;
        q->path = path;
        q->type = (BackendType){ .name = kind->name,
                .can = kind->can,
                .submit = queue_submit,
                .grant = queue_grant,
                .restart = queue_restart,
                .let_wait = queue_let_wait,
                .cancel = queue_cancel,
                .free = queue_free };
        int r = backend_init(&q->backend, &q->type, event, address);
        _cleanup_(backend_unrefp) Backend *b = &q->backend;

        TAILQ_INIT(&q->waiting);
        TAILQ_INIT(&q->active);
        if (r >= 0)
                r = sd_event_add_defer(event, &q->dispatch, on_dispatch, q);
        if (r >= 0)
                r = sd_event_add_time(event, &q->watchdog, CLOCK_MONOTONIC, UINT64_MAX, 10 * USEC_PER_MSEC,
                        on_watchdog, q);
        if (r >= 0)
                r = sd_event_add_time(
                        event, &q->idle, CLOCK_MONOTONIC, UINT64_MAX, 5 * USEC_PER_SEC, on_idle, q);
        if (r < 0)
                return r;
        (void) sd_event_source_set_enabled(q->dispatch, SD_EVENT_OFF);
        (void) sd_event_source_set_enabled(q->watchdog, SD_EVENT_OFF);
        (void) sd_event_source_set_enabled(q->idle, SD_EVENT_OFF);
        *ret = TAKE(b, NULL);
        return 0;
}

void queue_configure(Backend *b, const Settings *s) {
        Queue *q = (Queue *) b;

        q->workers_max = s->workers_max;
        q->connect_timeout_usec = s->connect_timeout_usec;
        q->only_host = s->only_host;
        q->has_peers = backend_kind_has_peers(s->backend);
        q->ended_here_usec = s->ended_here_usec;
}
