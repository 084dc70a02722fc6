/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "fake-backend.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

typedef struct FakeBackend {
        Backend backend;
        FakeDomain *domains;
} FakeBackend;

typedef struct FakeTask {
        Task task;
        sd_event_source *later, *deadline; /* of ABSENCE */
        WorkerJobKind kind;
        char target[DOMAIN_NAME_SIZE];
        FenceRequest request;
        WorkerResult rebooted; /* once the executor has decided */
        unsigned n_starts; /* at the first check */
} FakeTask;

static FakeDomain *find(const Backend *b, const char *target) {
        FakeDomain *d = ((const FakeBackend *) b)->domains;

        while (d->name && strcmp(d->name, target) != 0 && strcmp(d->uuid, target) != 0)
                d++;
        return d->name ? d : NULL;
}

/* Models the worker's lock file for each domain. */
static bool hold(FakeTask *t) {
        FakeDomain *d = find(t->task.backend, t->target);

        if (!d || (d->holder && d->holder != &t->task))
                return !d;
        d->holder = &t->task;
        return true;
}

static void task_free(FakeTask *t) {
        Backend *b = t->task.backend;
        FakeDomain *d = find(b, t->target);

        if (d && d->holder == &t->task)
                d->holder = NULL;
        sd_event_source_disable_unref(t->later);
        sd_event_source_disable_unref(t->deadline);
        free(t);
        backend_unref(b);
}

static WorkerResult change(FakeTask *t, FakeDomain *d) {
        bool was_on = d->power == POWER_ON;

        if (t->rebooted)
                return t->rebooted;

        if (t->request.action == ACTION_ON && d->power == POWER_NOT_HERE && !t->request.exclusive)
                return WORKER_FAILED;
        if (t->request.action == ACTION_ON) {
                d->power = POWER_ON;
                d->n_starts += !was_on;
                return was_on ? WORKER_ALREADY_ON : WORKER_ON;
        }
        if (d->migrates_to) {
                d->power = POWER_NOT_HERE;
                TAKE(d->migrates_to, NULL)->power = POWER_ON;
                return WORKER_FAILED;
        }
        d->power = POWER_OFF;
        if (t->request.action == ACTION_OFF || !was_on)
                return was_on ? WORKER_OFF_PROVEN : WORKER_ALREADY_OFF;
        return WORKER_UNFINISHED; /* until fake_restart() */
}

/* Returns true if the task now waits for its grant. */
static bool probe(FakeTask *t, const FakeDomain *d, WorkerEvent *e) {
        unsigned n_starts = d ? d->n_starts : 0;
        bool runs = d && d->power == POWER_ON;

        e->result = runs || (t->task.granted && n_starts != t->n_starts) ? WORKER_FAILED : WORKER_NOT_FOUND;
        t->n_starts = n_starts;
        if (runs || t->task.granted)
                return false;
        t->task.handler->ready(&t->task, t->task.userdata);
        return true;
}

static int on_later(sd_event_source *s, void *userdata) {
        FakeTask *t = userdata;
        const Backend *b = t->task.backend;
        WorkerEvent e = { .kind = WORKER_EVENT_RESULT, .job = t->kind, .result = WORKER_OK };
        WorkerRecord records[16] = {};

        const FakeDomain *target = find(b, t->target);
        bool already_on = t->request.action == ACTION_ON && target && target->power == POWER_ON;
        if (t->kind == WORKER_JOB_ACT && !t->task.granted && !already_on) {
                if (!hold(t)) { /* retry after all other events */
                        cr_assert_geq(sd_event_source_set_priority(s, SD_EVENT_PRIORITY_IDLE), 0);
                        return sd_event_source_set_enabled(s, SD_EVENT_ONESHOT);
                }
                t->task.handler->ready(&t->task, t->task.userdata);
                return 0;
        }
        if (target && target->error) {
                e.result = WORKER_UNREACHABLE;
                (void) snprintf(e.message, sizeof(e.message), "%s", target->error);
        } else if (t->kind == WORKER_JOB_ABSENCE) {
                if (hold(t) && probe(t, find(b, t->target), &e))
                        return 0;
        } else if (t->kind == WORKER_JOB_LIST)
                for (const FakeDomain *d = ((const FakeBackend *) b)->domains; d->name; d++) {
                        WorkerRecord *r = &records[e.n_records++];

                        r->state = d->power == POWER_ON ? WORKER_STATE_RUNNING : WORKER_STATE_SHUTOFF;
                        r->transient = d->transient;
                        (void) snprintf(r->name, sizeof(r->name), "%s", d->name);
                        (void) snprintf(r->uuid, sizeof(r->uuid), "%s", d->uuid);
                        (void) snprintf(r->labels, sizeof(r->labels), "%s", d->labels ?: "");
                }
        else if (t->kind != WORKER_JOB_PING) {
                FakeDomain *d = find(b, t->target);

                e.result = !d ? WORKER_NOT_FOUND : t->kind == WORKER_JOB_ACT ? change(t, d) : WORKER_FOUND;
                if (e.result == WORKER_UNFINISHED && t->task.handler) {
                        t->task.handler->dead(&t->task,
                                &(WorkerEvent){ .kind = WORKER_EVENT_DEAD, .job = WORKER_JOB_ACT },
                                t->task.userdata);
                        return 0;
                }
                e.power = d ? d->power : POWER_UNKNOWN;
                if (t->kind == WORKER_JOB_ACT)
                        e.act.migration = d && d->arrived;
                else
                        e.resolve.may_have_twin = d && d->arrived && d->power == POWER_OFF;
                (void) snprintf(e.name, sizeof(e.name), "%s", d ? d->name : "");
                (void) snprintf(e.uuid, sizeof(e.uuid), "%s", d ? d->uuid : "");
                (void) snprintf(e.labels, sizeof(e.labels), "%s", d && d->labels ? d->labels : "");
        }
        if (t->task.handler)
                t->task.handler->done(&t->task, &e, records, t->task.userdata);
        task_free(t);
        return 0;
}

static int on_deadline(sd_event_source *s, uint64_t usec, void *userdata) {
        const WorkerEvent e = { .kind = WORKER_EVENT_RESULT, .message = "the deadline passed" };
        FakeTask *t = userdata;

        t->task.handler->done(&t->task, &e, NULL, t->task.userdata);
        task_free(t);
        return 0;
}

static int fake_submit(Backend *b, const TaskRequest *request, Task **ret) {
        FakeTask *t = calloc(1, sizeof(*t));

        t->kind = request->kind;
        if (request->request)
                t->request = *request->request;
        (void) snprintf(t->target, sizeof(t->target), "%s",
                request->request  ? request->request->uuid
                : request->target ? request->target
                                  : "");
        cr_assert_geq(sd_event_add_defer(b->event, &t->later, on_later, t), 0);
        if (t->kind == WORKER_JOB_ABSENCE)
                cr_assert_geq(sd_event_add_time(b->event, &t->deadline, CLOCK_MONOTONIC,
                                      request->deadline_usec, 1, on_deadline, t),
                        0);
        *ret = &t->task;
        return 0;
}

static void fake_grant(Task *t) {
        cr_assert_geq(sd_event_source_set_enabled(((FakeTask *) t)->later, SD_EVENT_ONESHOT), 0);
}

static void fake_restart(Task *task, Restart restart, uint32_t wait_msec) {
        FakeTask *t = (FakeTask *) task;

        t->rebooted = restart == RESTART_YES        ? WORKER_REBOOTED
                      : restart == RESTART_UNLOCKED ? WORKER_OFF_START_FAILED
                                                    : WORKER_OFF_PROVEN;
        if (restart == RESTART_YES)
                find(task->backend, t->target)->power = POWER_ON;
        fake_grant(task);
}

static void fake_let_wait(Task *t) {}

static void fake_cancel(Task *t) {
        if (!t->granted)
                task_free((FakeTask *) t);
}

static void fake_free(Backend *b) {
        free(b);
}

Backend *fake_backend_new(sd_event *event, FakeDomain *domains) {
        static const BackendType type = { .name = "fake",
                .supported_jobs = 1U << WORKER_JOB_PING | 1U << WORKER_JOB_LIST | 1U << WORKER_JOB_RESOLVE |
                                  1U << WORKER_JOB_ACT | 1U << WORKER_JOB_ABSENCE,
                .submit = fake_submit,
                .grant = fake_grant,
                .restart = fake_restart,
                .let_wait = fake_let_wait,
                .cancel = fake_cancel,
                .free = fake_free };
        FakeBackend *f = calloc(1, sizeof(*f));

        cr_assert_eq(backend_init(&f->backend, &type, event, "fake"), 0);
        f->domains = domains;
        return &f->backend;
}
