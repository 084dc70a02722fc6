/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "backends/worker-queue.h"
#include "backends/worker.h"
#include "basic/log.h"
#include "qemu/daemon-uri.h"

#include <sys/queue.h>

/* Time allowed for a restart of the service that the workers connect to. */
#define RESTART_USEC (5 * USEC_PER_SEC)
/* A platform that is silent may be busy with a login. Its workers report a hung call before this time. */
#define PLATFORM_LOGIN_USEC (60 * USEC_PER_SEC)

/* The pause before each ping of a backend with an error doubles from the first to the second. */
#define RECHECK_MIN_USEC USEC_PER_SEC
#define RECHECK_MAX_USEC (16 * USEC_PER_SEC)

enum { ATTEMPTS_MAX = 2, ATTEMPTS_TO_FINISH_MAX = 5 };

typedef struct WorkerQueue WorkerQueue;
typedef struct WorkerSlot WorkerSlot;

/* waiting --> active --> finished. It returns to `waiting` if its worker is lost, and its deadline ends it unless it is granted. */
typedef struct QueuedJob {
        Task task;
        WorkerSlot *slot; /* NULL while the job waits for a worker */
        sd_event_source *deadline;
        WorkerJob message;
        uint64_t dispatched_usec; /* when the worker got the job */
        bool late; /* overdue: the job and its worker no longer count against the limits */
        bool is_hung_up; /* its requester has left, which each of its workers is told. They can get no other job */
        bool is_notified; /* its handler knows that the backend is unresponsive */
        bool awaits_restart;
        bool is_inquiry; /* for a platform, and no operation waits for it */
        bool was_passed_over; /* no worker was free when it was submitted */
        unsigned attempts;
        TAILQ_ENTRY(QueuedJob) entry; /* of `waiting` or `active` */
} QueuedJob;

typedef TAILQ_HEAD(JobList, QueuedJob) JobList;

/* A worker and its job. */
struct WorkerSlot {
        WorkerQueue *queue;
        Worker *worker;
        QueuedJob *job; /* NULL: idle */
        uint64_t idle_since_usec;
        bool is_dismissed; /* it has been told to exit, so sending it a job fails */
        LIST_ENTRY(WorkerSlot) entry;
};

struct WorkerQueue {
        Backend backend;
        BackendType type;
        const QueueKind *kind;
        const char *path;
        unsigned workers_max;
        uint64_t connect_timeout_usec, ended_here_usec;
        bool only_host, has_peers;
        Policy *policy; /* NULL unless AllowAbsent= applies */
        bool is_direct; /* its workers can do without the daemon */
        bool rechecks; /* it is pinged while it has an error */

        JobList waiting, active;
        size_t n_jobs;
        LIST_HEAD(, WorkerSlot) slots; /* most recently used first, so that surplus workers stay idle */
        unsigned n_slots, n_acting; /* excluding late jobs */
        uint64_t next_id;
        sd_event_source *dispatch; /* starts jobs, always from the event loop */
        sd_event_source *idle;

        uint64_t activity_usec;
        QueuedJob *ping;
        sd_event_source *watchdog;
        sd_event_source *recheck; /* armed only while the backend has an error */
        uint64_t recheck_pause_usec; /* the last one, or 0 */
        sd_event_source *client_slot_request; /* see QueueKind.free_slot */
};

static WorkerQueue *queue_of(const QueuedJob *job) {
        return (WorkerQueue *) job->task.backend;
}

static void schedule_dispatch(WorkerQueue *q) {
        (void) sd_event_source_set_enabled(q->dispatch, SD_EVENT_ONESHOT);
}

static void slot_free(WorkerSlot *slot) {
        LIST_REMOVE(slot, entry);
        if (!slot->job || !slot->job->late)
                slot->queue->n_slots--;
        if (slot->job)
                slot->job->slot = NULL;
        worker_abandon(slot->worker);
        free(slot);
}

/* True if the job blocks its worker while it waits for a grant. */
static bool job_needs_grant(const QueuedJob *job) {
        return job->message.kind == WORKER_JOB_ACT || job->message.kind == WORKER_JOB_ABSENCE;
}

/* Separates a job from its worker. The caller disposes of both. */
static void job_detach(QueuedJob *job) {
        WorkerQueue *q = queue_of(job);

        TAILQ_REMOVE(&q->active, job, entry);
        if (job_needs_grant(job) && !job->late)
                q->n_acting--;
        if (job->slot)
                job->slot->job = NULL;
        job->slot = NULL;
        schedule_dispatch(q);
}

/* Removes a job from its list, and kills its worker if it has one. */
static void job_dequeue(QueuedJob *job) {
        if (job->slot) {
                slot_free(job->slot);
                job_detach(job);
        } else
                TAILQ_REMOVE(&queue_of(job)->waiting, job, entry);
}

/* The job must be in neither list. */
static void job_free(QueuedJob *job) {
        WorkerQueue *q = queue_of(job);

        if (q->ping == job)
                q->ping = NULL;
        q->n_jobs--;
        sd_event_source_disable_unref(job->deadline);
        free(job);
        backend_unref(&q->backend);
}

/* Only the result of a job clears the backend's last error, and an idle host has no jobs. */
static void update_recheck(WorkerQueue *q) {
        if (!q->rechecks || !q->backend.last_error[0]) {
                q->recheck_pause_usec = 0;
                (void) sd_event_source_set_enabled(q->recheck, SD_EVENT_OFF);
        } else if (sd_event_source_get_enabled(q->recheck, NULL) == 0) {
                if (q->recheck_pause_usec < RECHECK_MAX_USEC)
                        q->recheck_pause_usec = 2 * q->recheck_pause_usec ?: RECHECK_MIN_USEC;
                event_arm(q->recheck, event_now(q->backend.event) + q->recheck_pause_usec);
        }
}

static void job_finish(QueuedJob *job, const WorkerEvent *event, const WorkerRecord *records) {
        update_recheck(queue_of(job));
        task_report(&job->task, event, records);
        job_free(job);
}

static void job_fail(QueuedJob *job, WorkerResult result, const char *why) {
        WorkerEvent result_event = { .kind = WORKER_EVENT_RESULT,
                .job = job->message.kind,
                .id = job->message.id,
                .result = result };

        COPY_STRING(result_event.message, why);
        job_finish(job, &result_event, NULL);
}

/* Also sets the backend's last error for the status line, because other jobs will fail in the same way. */
static void job_fail_for_all(QueuedJob *job, const char *why) {
        Backend *b = job->task.backend;

        COPY_STRING(b->last_error, why);
        job_fail(job, WORKER_FAILED, why);
}

/* ABSENCE is not retried: a new worker cannot know whether the domain was started since the first check. */
static unsigned attempts_max(const QueuedJob *job) {
        return job->message.kind == WORKER_JOB_ABSENCE ? 1
               : job->task.granted                     ? ATTEMPTS_TO_FINISH_MAX
                                                       : ATTEMPTS_MAX;
}

/* Requeues the job of a lost worker. A granted job is completed even if it has no handler any more. */
static void job_worker_lost(QueuedJob *job, const char *why) {
        WorkerQueue *q = queue_of(job);

        trace_log(job->task.trace, "Lost the worker for %s: %s.", q->backend.address, why);
        job_detach(job);
        if (!job->task.handler && !job->task.granted)
                job_free(job);
        else if (job->attempts < attempts_max(job))
                TAILQ_INSERT_HEAD(&q->waiting, job, entry);
        else
                job_fail_for_all(job, why);
}

/* If sending fails, the worker is lost and on_worker_lost() follows. */
static void answer_worker(const QueuedJob *job, WorkerGrant grant) {
        grant.id = job->message.id;
        if (job->slot)
                (void) worker_send(job->slot->worker, IPC_WORKER_GRANT, &grant, sizeof(grant));
}

static void queue_grant(Task *t) {
        QueuedJob *job = (QueuedJob *) t;

        job->deadline = sd_event_source_disable_unref(job->deadline);
        answer_worker(job, (WorkerGrant){});
}

static void queue_let_wait(Task *t) {
        QueuedJob *job = (QueuedJob *) t;
        WorkerQueue *q = queue_of(job);

        if (!job->slot || job->late)
                return;
        job->late = true;
        q->n_slots--;
        if (job_needs_grant(job))
                q->n_acting--;
        schedule_dispatch(q);
}

static void queue_hang_up(Task *t) {
        QueuedJob *job = (QueuedJob *) t;

        job->is_hung_up = true;
        if (!job->slot || !(queue_of(job)->is_direct || queue_of(job)->kind->is_platform))
                return;
        queue_let_wait(t);
        worker_hang_up(job->slot->worker);
}

static void queue_restart(Task *t, Restart restart, uint32_t wait_msec) {
        if (TAKE(((QueuedJob *) t)->awaits_restart, false))
                answer_worker((QueuedJob *) t, (WorkerGrant){ .restart = restart, .wait_msec = wait_msec });
}

static void on_grant_request(QueuedJob *job) {
        Task *t = &job->task;

        if (t->granted)
                answer_worker(job, (WorkerGrant){}); /* an earlier worker had the grant, and died */
        else
                t->handler->ready(t, t->userdata);
}

static void on_restart_request(QueuedJob *job, const WorkerEvent *event) {
        Task *t = &job->task;

        job->awaits_restart = true;
        if (t->handler)
                t->handler->dead(t, event, t->userdata);
        else
                queue_restart(t, queue_of(job)->has_peers ? RESTART_UNLOCKED : RESTART_YES, 0);
}

/* Storage that fails takes many guests with it, and their fences must leave workers for the others. */
static void on_long_wait(Task *t, const WorkerEvent *event) {
        queue_let_wait(t);
        if (t->handler && t->handler->waiting)
                t->handler->waiting(t, event->message, t->userdata);
}

/* For any event of a job but its result. */
static void on_progress(QueuedJob *job, const WorkerEvent *event) {
        Task *t = &job->task;

        if (event->kind == WORKER_EVENT_READY || event->kind == WORKER_EVENT_ABSENT)
                on_grant_request(job);
        else if (event->kind == WORKER_EVENT_DEAD)
                on_restart_request(job, event);
        else if (event->kind == WORKER_EVENT_PERMIT_ENDED && t->handler)
                t->handler->permit_ended(t, t->userdata);
        else if (event->kind == WORKER_EVENT_START_RECORDED && t->handler)
                t->handler->start_recorded(t, t->userdata);
        else if (event->kind == WORKER_EVENT_WAITING)
                on_long_wait(t, event);
}

void queue_on_activity(Backend *b) {
        ((WorkerQueue *) b)->activity_usec = event_now(b->event);
        b->unresponsive = false;
}

static uint32_t absence_flag(const WorkerQueue *q, const char *name, const char *uuid) {
        return q->policy && policy_may_be_absent(q->policy, name, uuid) ? WORKER_JOB_MAY_BE_ABSENT : 0;
}

/* Only a lookup tells both the name and the UUID. If AllowAbsent= has either, its "off" needs more evidence, so it is repeated. */
static bool job_repeats_lookup(QueuedJob *job, const WorkerEvent *event) {
        WorkerQueue *q = queue_of(job);

        if (job->message.kind != WORKER_JOB_RESOLVE || event->power != POWER_OFF || !job->task.handler ||
                job->message.flags & WORKER_JOB_MAY_BE_ABSENT || !absence_flag(q, event->name, event->uuid))
                return false;
        job->message.flags |= WORKER_JOB_MAY_BE_ABSENT;
        job->attempts = 0;
        job->late = false;
        TAILQ_INSERT_HEAD(&q->waiting, job, entry);
        return true;
}

static void on_worker_event(const WorkerEvent *event, const WorkerRecord *records, void *userdata) {
        WorkerSlot *slot = userdata;
        WorkerQueue *q = slot->queue;
        QueuedJob *job = slot->job;

        if (!job || event->id != job->message.id || event->job != job->message.kind) {
                log_warning("A worker for %s replied to an unknown job, replacing it.", q->backend.address);
                slot_free(slot);
                if (job)
                        job_worker_lost(job, "the worker broke the protocol");
                return;
        }
        queue_on_activity(&q->backend);
        if (event->kind != WORKER_EVENT_RESULT) {
                on_progress(job, event);
                return;
        }
        slot->idle_since_usec = q->activity_usec;
        LIST_REMOVE(slot, entry);
        LIST_INSERT_HEAD(&q->slots, slot, entry);
        /* Every reboot that is answered before its start is late, and the next fence should not have to wait for a new worker. */
        if (job->late && (job->is_hung_up || q->n_slots >= q->workers_max))
                slot_free(slot);
        else if (job->late)
                q->n_slots++;
        job_detach(job);
        bool has_error = event->result == WORKER_UNREACHABLE ||
                         (job->message.kind == WORKER_JOB_PING && q->is_direct);
        COPY_STRING(q->backend.last_error, has_error ? event->message : "");
        if (!job_repeats_lookup(job, event))
                job_finish(job, event, records);
}

static void on_worker_lost(const char *why, void *userdata) {
        WorkerSlot *slot = userdata;
        WorkerQueue *q = slot->queue;
        QueuedJob *job = slot->job;

        slot_free(slot);
        if (!job)
                return;
        log_warning("A worker for %s was lost during a job: %s.", q->backend.address, why);
        job_worker_lost(job, why);
}

static const WorkerOwner worker_owner = { .event = on_worker_event, .lost = on_worker_lost };

static int slot_new(WorkerQueue *q, WorkerSlot **ret) {
        pid_t pid = 0;

        WorkerSlot *slot = calloc(1, sizeof(*slot));
        if (!slot)
                return -ENOMEM;
        slot->queue = q;
        int fd = q->kind->spawn(q->path, q->backend.address, &pid);
        int r = fd < 0 ? fd : worker_new(q->backend.event, fd, pid, &worker_owner, slot, &slot->worker);
        if (r < 0) {
                free(slot);
                return log_error_errno(r, "Failed to spawn a worker for %s: %m", q->backend.address);
        }
        LIST_INSERT_HEAD(&q->slots, slot, entry);
        q->n_slots++;
        *ret = slot;
        return 0;
}

/* Finds an idle worker or spawns one. Returns 0 and NULL if all are busy, except for a ping. A job whose worker was
 * lost replaces an idle worker with a new one, since the idle ones may also have stopped unnoticed. */
static int find_slot(WorkerQueue *q, const QueuedJob *job, WorkerSlot **ret) {
        LIST_FOREACH(*ret, &q->slots, entry)
                if (!(*ret)->job)
                        break;
        if (*ret && job->attempts == 0)
                return 0;
        if (*ret) {
                slot_free(TAKE(*ret, NULL));
                return slot_new(q, ret);
        }
        return q->n_slots >= q->workers_max && job != q->ping ? 0 : slot_new(q, ret);
}

/* Returns false when all workers are busy. */
static bool dispatch_one(WorkerQueue *q, QueuedJob *job, uint64_t now) {
        WorkerSlot *slot;

        int r = find_slot(q, job, &slot);
        if (r >= 0 && !slot)
                return false;
        TAILQ_REMOVE(&q->waiting, job, entry);
        if (r < 0) {
                job_fail_for_all(job, q->kind->spawn_error);
                return true;
        }
        TAILQ_INSERT_TAIL(&q->active, job, entry);
        job->slot = slot;
        slot->job = job;
        job->late = job->awaits_restart = false;
        job->dispatched_usec = now;
        job->attempts++;
        if (job_needs_grant(job))
                q->n_acting++;
        if (sd_event_source_get_enabled(q->watchdog, NULL) == 0) {
                q->activity_usec = now; /* the timeout counts from this job */
                event_arm(q->watchdog, now + q->connect_timeout_usec / 2);
        }
        fence_request_set_trace(&job->message.request, trace_pass_on(job->task.trace));
        if (worker_send(slot->worker, IPC_WORKER_JOB, &job->message, sizeof(job->message)) < 0) {
                if (slot->idle_since_usec > 0)
                        job->attempts--; /* the worker died before this job */
                slot_free(slot);
                job_worker_lost(job, "failed to send the job to the worker");
        } else if (job->is_hung_up)
                queue_hang_up(&job->task);
        return true;
}

/* New jobs are at the end of the list. */
static void trace_waiting_jobs(WorkerQueue *q) {
        QueuedJob *job;

        TAILQ_FOREACH_REVERSE(job, &q->waiting, JobList, entry) {
                if (TAKE(job->was_passed_over, true))
                        break;
                trace_log(job->task.trace, "Waiting for a free worker for %s; see WorkersMax=.",
                        q->backend.address);
        }
}

/* A fence usually comes after a quiet time, and a new worker would take ten times as long as a lookup. */
static bool keeps_a_worker(const WorkerQueue *q) {
        return q->is_direct && q->rechecks;
}

static unsigned count_inquiries(const WorkerQueue *q) {
        const QueuedJob *job;
        unsigned n = 0;

        TAILQ_FOREACH(job, &q->active, entry)
                n += job->is_inquiry && !job->late;
        return n;
}

/* Reserves a quarter of the workers for read-only jobs. Another quarter is kept from inquiries, which a platform that hangs would otherwise
 * let delay the fences on another. */
static bool has_used_share(const WorkerQueue *q, const QueuedJob *job) {
        unsigned share = q->workers_max - (q->workers_max + 3) / 4;

        if (job_needs_grant(job))
                return q->n_acting >= share;
        return job->is_inquiry && job != q->ping && count_inquiries(q) >= share;
}

static int on_dispatch(sd_event_source *source, void *userdata) {
        WorkerQueue *q = userdata;
        uint64_t now = event_now(q->backend.event);
        QueuedJob *job, *next;
        bool busy = false;

        backend_ref(&q->backend); /* a job that ends here may hold the last reference */
        for (job = TAILQ_FIRST(&q->waiting); job && !busy; job = next) {
                next = TAILQ_NEXT(job, entry);
                if (!has_used_share(q, job))
                        busy = !dispatch_one(q, job, now);
        }
        trace_waiting_jobs(q);
        if ((q->n_slots > 0 || keeps_a_worker(q)) && sd_event_source_get_enabled(q->idle, NULL) == 0)
                event_arm(q->idle, now + WORKER_IDLE_USEC);
        backend_unref(&q->backend);
        return 0;
}

static void send_ping(WorkerQueue *q, uint64_t now);

static int on_idle(sd_event_source *source, uint64_t usec, void *userdata) {
        WorkerQueue *q = userdata;
        uint64_t now = event_now(q->backend.event), next = 0;
        WorkerSlot *slot, *tmp;

        slot = LIST_FIRST(&q->slots);
        if (keeps_a_worker(q) && slot)
                slot = LIST_NEXT(slot, entry);
        else if (keeps_a_worker(q) && !q->ping)
                send_ping(q, now);
        for (; slot; slot = tmp) {
                tmp = LIST_NEXT(slot, entry);
                uint64_t end = (slot->job ? now : slot->idle_since_usec) + WORKER_IDLE_USEC;
                /* libvirt logs an error for a client that is killed. */
                if (end <= now && !TAKE(slot->is_dismissed, true)) {
                        worker_hang_up(slot->worker);
                        end = now + USEC_PER_SEC;
                }
                if (end <= now)
                        slot_free(slot);
                else if (next == 0 || end < next)
                        next = end;
        }
        if (next > 0)
                event_arm(q->idle, next);
        return 0;
}

static int on_deadline(sd_event_source *source, uint64_t usec, void *userdata) {
        QueuedJob *job = userdata;
        const WorkerQueue *q = queue_of(job);
        bool unresponsive = q->backend.unresponsive;

        job_dequeue(job);
        job_fail(job, unresponsive ? WORKER_UNREACHABLE : WORKER_FAILED,
                unresponsive ? q->kind->unresponsive_error : "the deadline passed");
        return 0;
}

static int queue_submit(Backend *b, const TaskRequest *request, Task **ret) {
        WorkerQueue *q = (WorkerQueue *) b;
        const char *target = request->target ? request->target : "";

        if (q->n_jobs >= QUEUE_MAX)
                return -EBUSY;
        if (strlen(target) >= WORKER_NAME_SIZE)
                return -ENAMETOOLONG;
        QueuedJob *job = calloc(1, sizeof(*job));
        if (!job)
                return -ENOMEM;
        job->message = (WorkerJob){
                .kind = request->kind,
                .id = ++q->next_id,
                .deadline_usec = request->deadline_usec,
                .subject = request->subject,
                .flags = (request->labels ? WORKER_JOB_LABELS : 0) | (request->macs ? WORKER_JOB_MACS : 0) |
                         (request->survey ? WORKER_JOB_CHECK_CHANGE : 0) |
                         (q->only_host ? WORKER_JOB_ONLY_HOST : 0) |
                         (q->has_peers ? WORKER_JOB_HAS_PEERS : 0) |
                         (request->lock_start ? WORKER_JOB_LOCK_START : 0) |
                         (action_kills(request->fence) ? WORKER_JOB_FENCES : 0) |
                         (request->fence == ACTION_OFF ? WORKER_JOB_CANCELS_START : 0),
                .ended_here_usec = q->ended_here_usec,
        };
        job->is_inquiry = q->kind->is_platform && !job_needs_grant(job) && !request->precedes_act;
        if (request->request)
                job->message.request = *request->request;
        if (request->kind == WORKER_JOB_ACT)
                job->message.flags |= absence_flag(q, job->message.request.name, job->message.request.uuid);
        COPY_STRING(job->message.target, target);
        if (request->domain)
                COPY_STRING(job->message.domain, request->domain);
        int r = sd_event_add_time(b->event, &job->deadline, CLOCK_MONOTONIC, request->deadline_usec,
                10 * USEC_PER_MSEC, on_deadline, job);
        if (r < 0) {
                free(job);
                return r;
        }
        q->n_jobs++;
        if (request->kind == WORKER_JOB_PING)
                TAILQ_INSERT_HEAD(&q->waiting, job, entry);
        else
                TAILQ_INSERT_TAIL(&q->waiting, job, entry);
        schedule_dispatch(q);
        *ret = &job->task;
        return 0;
}

static void queue_cancel(Task *t) {
        QueuedJob *job = (QueuedJob *) t;

        if (t->granted || (job->slot && !job_needs_grant(job)))
                return; /* the worker finishes the job, and the result is discarded */
        job_dequeue(job);
        job_free(job);
}

/* A handler may free any job, so the scan restarts after each call. */
static void notify_unresponsive(JobList *list) {
        QueuedJob *job;

        do {
                TAILQ_FOREACH(job, list, entry)
                        if (job->task.handler && job->task.handler->unresponsive && !job->is_notified)
                                break;
                if (job) {
                        job->is_notified = true;
                        job->task.handler->unresponsive(&job->task, job->task.userdata);
                }
        } while (job);
}

static void mark_unresponsive(WorkerQueue *q, uint64_t now) {
        q->backend.unresponsive = true;
        q->backend.recovery_usec = now + (q->kind->is_platform ? PLATFORM_LOGIN_USEC : RESTART_USEC);
        log_warning("%s: %s. Requests for its domains wait until their deadlines.", q->backend.address,
                q->kind->unresponsive_error);
        notify_unresponsive(&q->active);
        notify_unresponsive(&q->waiting);
}

static void on_pinged(Task *t, const WorkerEvent *result, const WorkerRecord *records, void *userdata) {}

/* Tests the backend itself, rather than the domain of one job. */
static void send_ping(WorkerQueue *q, uint64_t now) {
        static const TaskHandler handler = { .done = on_pinged };
        const TaskRequest request = { .kind = WORKER_JOB_PING,
                .deadline_usec = now + 10 * q->connect_timeout_usec };
        Task *t;

        if (task_new(&q->backend, &request, &handler, NULL, &t) >= 0)
                q->ping = (QueuedJob *) t;
}

static int on_recheck(sd_event_source *source, uint64_t usec, void *userdata) {
        WorkerQueue *q = userdata;

        if (!q->ping)
                send_ping(q, event_now(q->backend.event));
        if (!q->ping) /* otherwise its result decides */
                update_recheck(q);
        return 0;
}

/* Requests a connection slot while any worker has had its job since before_usec. */
static void request_client_slot(WorkerQueue *q, uint64_t before_usec) {
        const QueuedJob *job = TAILQ_FIRST(&q->active); /* the oldest */

        if (!job || job->dispatched_usec > before_usec)
                q->client_slot_request = sd_event_source_disable_unref(q->client_slot_request);
        else if (!q->client_slot_request && q->kind->free_slot)
                q->kind->free_slot(&q->backend, &q->client_slot_request);
}

/* Pings the backend after half the connect timeout without activity, and marks it unresponsive after all of it. */
static int on_watchdog(sd_event_source *source, uint64_t usec, void *userdata) {
        WorkerQueue *q = userdata;
        uint64_t now = event_now(q->backend.event), half = q->connect_timeout_usec / 2;
        uint64_t quiet = now - q->activity_usec;

        request_client_slot(q, now - half);
        if (TAILQ_EMPTY(&q->active)) {
                q->backend.unresponsive = false; /* unknown until the next job */
                return 0;
        }
        event_arm(q->watchdog, (quiet < half ? q->activity_usec : now) + half);
        backend_ref(&q->backend);
        if (quiet >= half && !q->ping)
                send_ping(q, now);
        else if (quiet >= q->connect_timeout_usec + (q->is_direct ? 2 * CALL_LIMIT_USEC : 0) &&
                 !q->backend.unresponsive && q->ping->slot)
                mark_unresponsive(q, now);
        backend_unref(&q->backend);
        return 0;
}

/* Each job holds a reference, so no job is left here. */
static void queue_free(Backend *b) {
        WorkerQueue *q = (WorkerQueue *) b;

        while (!LIST_EMPTY(&q->slots))
                slot_free(LIST_FIRST(&q->slots));
        sd_event_source_disable_unref(q->dispatch);
        sd_event_source_disable_unref(q->watchdog);
        sd_event_source_disable_unref(q->recheck);
        sd_event_source_disable_unref(q->idle);
        sd_event_source_disable_unref(q->client_slot_request);
        policy_unref(q->policy);
        free(q);
}

int queue_new(sd_event *event, const QueueKind *kind, const char *path, const char *address, Backend **ret) {
        WorkerQueue *q = calloc(1, sizeof(*q));
        if (!q)
                return -ENOMEM;
        q->kind = kind;
        q->path = path;
        q->is_direct = uri_is_local_qemu(address);
        q->type = (BackendType){ .name = kind->name,
                .supported_jobs = kind->supported_jobs,
                .is_platform = kind->is_platform,
                .submit = queue_submit,
                .grant = queue_grant,
                .restart = queue_restart,
                .let_wait = queue_let_wait,
                .hang_up = queue_hang_up,
                .cancel = queue_cancel,
                .free = queue_free };
        TAILQ_INIT(&q->waiting);
        TAILQ_INIT(&q->active);

        _cleanup_(backend_unrefp) Backend *b = &q->backend;
        int r = backend_init(b, &q->type, event, address);
        if (r < 0)
                return r;
        r = sd_event_add_defer(event, &q->dispatch, on_dispatch, q);
        if (r < 0)
                return r;
        (void) sd_event_source_set_enabled(q->dispatch, SD_EVENT_OFF);
        r = event_add_timer(event, &q->watchdog, 10 * USEC_PER_MSEC, on_watchdog, q);
        if (r < 0)
                return r;
        r = event_add_timer(event, &q->recheck, 250 * USEC_PER_MSEC, on_recheck, q);
        if (r < 0)
                return r;
        r = event_add_timer(event, &q->idle, 5 * USEC_PER_SEC, on_idle, q);
        if (r < 0)
                return r;
        *ret = TAKE(b, NULL);
        return 0;
}

void queue_configure(Backend *b, const Settings *settings) {
        WorkerQueue *q = (WorkerQueue *) b;

        q->workers_max = settings->workers_max;
        q->connect_timeout_usec = settings->connect_timeout_usec;
        q->only_host = settings->only_host;
        q->has_peers = backend_kind_has_peers(settings->backend);
        q->ended_here_usec = settings->ended_here_usec;
        q->rechecks = q->kind->may_recheck && backend_kind_needs_libvirt(settings->backend);
        update_recheck(q);
}

void queue_set_policy(Backend *b, Policy *policy) {
        WorkerQueue *q = (WorkerQueue *) b;

        policy_unref(TAKE(q->policy, policy ? policy_ref(policy) : NULL));
}
