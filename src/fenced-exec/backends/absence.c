/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "backends/absence.h"

#include <stdio.h>
#include <string.h>

typedef struct Probe {
        Absence *absence;
        Backend *backend;
        Task *task; /* NULL after the second check */
        bool ready; /* the first check is done */
} Probe;

struct Absence {
        Backends *all;
        Absence *next; /* in Backends.waiting */
        sd_event_source *late; /* expires while the proof is queued; NULL once it runs */
        uint64_t deadline_usec;
        bool needs_reply;
        bool lock_start; /* also take the start lock */
        const Backend *there; /* the backend that will start the domain */
        AbsenceReady ready;
        AbsenceDone done;
        void *userdata;
        size_t n, n_ready, n_done;
        bool continued;
        Probe probes[BACKENDS_MAX];
        size_t n_uuids; /* still to be checked */
        char uuids[][WORKER_UUID_SIZE];
};

static int start_probes(Absence *a);

static void cancel(Absence *a) {
        for (size_t i = 0; i < a->n; i++)
                a->probes[i].task = task_cancel(a->probes[i].task);
}

static bool is_busy(const Backends *all) {
        return all->n_absences > 0 && all->n_absences * all->n >= ABSENCES_MAX;
}

static void stop_waiting(Absence *a) {
        Absence **p = &a->all->waiting;

        while (*p != a)
                p = &(*p)->next;
        *p = a->next;
        a->late = sd_event_source_disable_unref(a->late);
}

/* A proof that cannot start stays queued until its deadline. */
static void begin_next(Backends *all) {
        Absence *a = all->waiting;

        if (!a || is_busy(all))
                return;
        if (start_probes(a) >= 0) {
                stop_waiting(a);
                all->n_absences++;
        } else
                cancel(a);
}

Absence *absence_free(Absence *a) {
        if (!a)
                return NULL;
        Backends *all = a->all;
        cancel(a);
        for (size_t i = 0; i < a->n; i++)
                backend_unref(a->probes[i].backend);
        if (a->late)
                stop_waiting(a);
        else
                all->n_absences--;
        free(a);
        begin_next(all);
        return NULL;
}

static void finish(Absence *a, const char *why) {
        a->done(why, a->userdata);
        absence_free(a);
}

void absence_continue(Absence *a) {
        if (a->n_ready < a->n || a->continued)
                return;
        a->continued = true;
        for (size_t i = 0; i < a->n; i++)
                task_grant(a->probes[i].task);
}

static void on_ready(Task *t, void *userdata) {
        Probe *l = userdata;
        Absence *a = l->absence;

        l->ready = true;
        if (++a->n_ready < a->n)
                return;
        if (a->ready)
                a->ready(a->userdata);
        else
                absence_continue(a);
}

static void on_done(Task *t, const WorkerEvent *event, const WorkerRecord *records, void *userdata);

/* Submits a probe for the last remaining UUID to every backend. */
static int start_probes(Absence *a) {
        static const TaskHandler handler = { .done = on_done, .ready = on_ready };
        const TaskRequest request = { .kind = WORKER_JOB_ABSENCE,
                .target = a->uuids[a->n_uuids - 1],
                .deadline_usec = a->deadline_usec,
                .lock_start = a->lock_start,
                .needs_reply = a->needs_reply };
        int r = 0;

        a->n_ready = a->n_done = 0;
        a->continued = false;
        for (size_t i = 0; i < a->n; i++)
                a->probes[i].ready = false;
        for (size_t i = 0; i < a->n && r >= 0; i++)
                r = task_new(a->probes[i].backend, &request, &handler, &a->probes[i], &a->probes[i].task);
        return r;
}

/* Returns the first probe that is not ready, which the others are waiting for. */
static const Probe *find_last(const Absence *a) {
        const Probe *l = a->probes;

        while (l->ready)
                l++;
        return l;
}

/* A result without a grant proves nothing: that backend has not made its second check. */
static void on_done(Task *t, const WorkerEvent *event, const WorkerRecord *records, void *userdata) {
        Probe *l = userdata;
        Absence *a = l->absence;
        char why[WORKER_MESSAGE_SIZE + 128];

        l->task = NULL;
        if (l->ready && a->n_ready < a->n && event_now(l->backend->event) >= a->deadline_usec) {
                (void) snprintf(why, sizeof(why), "%.120s does not answer. %s",
                        find_last(a)->backend->address, find_last(a)->backend->remedy);
                finish(a, why);
        } else if (a->needs_reply && l->backend->off) {
                (void) snprintf(why, sizeof(why),
                        "%.120s is down, and may start the domain when it returns. To start it regardless, use virsh start",
                        l->backend->address);
                finish(a, why);
        } else if (event->result != WORKER_NOT_FOUND || !t->granted) {
                (void) snprintf(why, sizeof(why), "%.120s: %s", l->backend->address,
                        event->message[0] ? event->message : "no answer");
                finish(a, why);
        } else if (++a->n_done == a->n) {
                a->n_uuids--;
                if (a->n_uuids == 0)
                        finish(a, NULL);
                else if (start_probes(a) < 0)
                        finish(a, "the hosts are busy with other requests");
        }
}

static int on_late(sd_event_source *s, uint64_t usec, void *userdata) {
        finish(userdata, "too many concurrent domain lookups");
        return 0;
}

static void wait_for_others(Absence *a) {
        Absence **p = &a->all->waiting;

        while (*p)
                p = &(*p)->next;
        *p = a;
}

/* Allocates a proof from the template `like`. */
static int make(const Absence *like, const char (*uuids)[WORKER_UUID_SIZE], Absence **ret) {
        Absence *a = calloc(1, sizeof(*a) + like->n_uuids * sizeof(*uuids));
        Backends *all = like->all;
        int r;

        if (!a)
                return -ENOMEM;
        *a = *like;
        memcpy(a->uuids, uuids, a->n_uuids * sizeof(*uuids));
        for (size_t i = 0; i < all->n; i++)
                if (all->list[i] != a->there && all->list[i]->type->can & 1U << WORKER_JOB_ABSENCE)
                        a->probes[a->n++] = (Probe){ .absence = a, .backend = backend_ref(all->list[i]) };
        if (a->n > 0 && is_busy(all) && !a->ready) {
                r = sd_event_add_time(all->list[0]->event, &a->late, CLOCK_MONOTONIC, a->deadline_usec,
                        USEC_PER_MSEC, on_late, a);
                if (r >= 0)
                        wait_for_others(a);
        } else
                r = a->n > 0 ? start_probes(a) : -EOPNOTSUPP;
        if (!a->late)
                all->n_absences++;
        if (r < 0) {
                absence_free(a);
                return r;
        }
        *ret = a;
        return 0;
}

int absence_new(Backends *all, const char (*uuids)[WORKER_UUID_SIZE], size_t n, uint64_t deadline_usec,
        AbsenceReady ready, AbsenceDone done, void *userdata, Absence **ret) {
        const Absence like = { .all = all,
                .n_uuids = n,
                .deadline_usec = deadline_usec,
                .ready = ready,
                .done = done,
                .userdata = userdata };

        return make(&like, uuids, ret);
}

int absence_new_locked(Backends *all, const Backend *there, const char (*uuids)[WORKER_UUID_SIZE], size_t n,
        bool needs_reply, uint64_t deadline_usec, AbsenceReady ready, AbsenceDone done, void *userdata,
        Absence **ret) {
        const Absence like = { .all = all,
                .lock_start = true,
                .needs_reply = needs_reply,
                .there = there,
                .ready = ready,
                .n_uuids = n,
                .deadline_usec = deadline_usec,
                .done = done,
                .userdata = userdata };

        return make(&like, uuids, ret);
}
