/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "backends/absence.h"

#include <stdio.h>

typedef struct AbsenceProbe {
        Absence *absence;
        Backend *backend;
        Task *task; /* NULL after the second check */
        bool ready; /* the first check is done */
} AbsenceProbe;

/* queued --> first check --> all probes ready --> second check --> first check of the next UUID, or done
 * Only a proof without a `ready` callback is queued. The first probe that fails ends the proof. */
struct Absence {
        Backends *backends;
        Trace trace;
        Absence *next; /* in Backends.queued_absences */
        sd_event_source *queue_timer; /* expires while the proof is queued; NULL once it runs */
        uint64_t deadline_usec;
        bool needs_reply;
        bool lock_start; /* also take the start lock */
        Action fence;
        AbsenceReady ready;
        AbsenceDone done;
        void *userdata;
        size_t n, n_ready, n_done;
        bool is_confirming; /* the second check is granted */
        AbsenceProbe probes[BACKENDS_MAX];
        size_t n_uuids; /* still to be checked */
        char uuids[][WORKER_UUID_SIZE];
};

static int start_probes(Absence *absence);

static void cancel_probes(Absence *absence) {
        for (size_t i = 0; i < absence->n; i++)
                absence->probes[i].task = task_cancel(absence->probes[i].task);
}

static bool is_at_limit(const Backends *backends) {
        return backends->n_absences > 0 && backends->n_absences * backends->n >= ABSENCES_MAX;
}

static void dequeue(Absence *absence) {
        Absence **link = &absence->backends->queued_absences;

        while (*link != absence)
                link = &(*link)->next;
        *link = absence->next;
        absence->queue_timer = sd_event_source_disable_unref(absence->queue_timer);
}

/* A proof that cannot start stays queued until its deadline. */
static void start_next_queued(Backends *backends) {
        Absence *absence = backends->queued_absences;

        if (!absence || is_at_limit(backends))
                return;
        if (start_probes(absence) < 0) {
                cancel_probes(absence);
                return;
        }
        dequeue(absence);
        backends->n_absences++;
}

Absence *absence_free(Absence *absence) {
        if (!absence)
                return NULL;
        Backends *backends = absence->backends;
        cancel_probes(absence);
        for (size_t i = 0; i < absence->n; i++)
                backend_unref(absence->probes[i].backend);
        if (absence->queue_timer)
                dequeue(absence);
        else
                backends->n_absences--;
        free(absence);
        start_next_queued(backends);
        return NULL;
}

static void absence_finish(Absence *absence, const char *why) {
        absence->done(why, absence->userdata);
        absence_free(absence);
}

void absence_continue(Absence *absence) {
        if (absence->n_ready < absence->n || absence->is_confirming)
                return;
        absence->is_confirming = true;
        for (size_t i = 0; i < absence->n; i++)
                task_grant(absence->probes[i].task);
}

static void on_probe_ready(Task *task, void *userdata) {
        AbsenceProbe *probe = userdata;
        Absence *absence = probe->absence;

        trace_log(absence->trace, "%s does not run it, and waits to check again.", probe->backend->address);
        probe->ready = true;
        if (++absence->n_ready < absence->n)
                return;
        if (absence->ready)
                absence->ready(absence->userdata);
        else
                absence_continue(absence);
}

static void on_probe_done(Task *task, const WorkerEvent *event, const WorkerRecord *records, void *userdata);

/* Submits a probe for the last remaining UUID to every backend. */
static int start_probes(Absence *absence) {
        static const TaskHandler handler = { .done = on_probe_done, .ready = on_probe_ready };
        const TaskRequest request = { .kind = WORKER_JOB_ABSENCE,
                .target = absence->uuids[absence->n_uuids - 1],
                .deadline_usec = absence->deadline_usec,
                .lock_start = absence->lock_start,
                .needs_reply = absence->needs_reply,
                .fence = absence->fence,
                .trace = absence->trace };

        absence->n_ready = absence->n_done = 0;
        absence->is_confirming = false;
        for (size_t i = 0; i < absence->n; i++)
                absence->probes[i].ready = false;
        for (AbsenceProbe *probe = absence->probes; probe < absence->probes + absence->n; probe++) {
                int r = task_new(probe->backend, &request, &handler, probe, &probe->task);
                if (r < 0)
                        return r;
        }
        return 0;
}

/* Returns the first probe that is not ready, which the others are waiting for. */
static const AbsenceProbe *find_unready(const Absence *absence) {
        const AbsenceProbe *probe = absence->probes;

        while (probe->ready)
                probe++;
        return probe;
}

/* A result without a grant proves nothing: that backend has not made its second check. */
static void on_probe_done(
        Task *task, const WorkerEvent *event, const WorkerRecord *records, void *userdata) {
        AbsenceProbe *probe = userdata;
        Absence *absence = probe->absence;
        bool waited_for_others = probe->ready && absence->n_ready < absence->n;
        char why[WORKER_MESSAGE_SIZE + 128];

        probe->task = NULL;
        if (waited_for_others && event_now(probe->backend->event) >= absence->deadline_usec) {
                const Backend *late = find_unready(absence)->backend;

                (void) snprintf(why, sizeof(why), "%.120s does not answer. %s", late->address, late->remedy);
                absence_finish(absence, why);
        } else if (absence->needs_reply && probe->backend->off) {
                (void) snprintf(why, sizeof(why),
                        "%.120s is down, and may start the domain when it returns. To start it regardless, use virsh start",
                        probe->backend->address);
                absence_finish(absence, why);
        } else if (event->result != WORKER_NOT_FOUND || !task->granted) {
                (void) snprintf(why, sizeof(why), "%.120s: %s", probe->backend->address,
                        event->message[0] ? event->message : "no answer");
                absence_finish(absence, why);
        } else if (++absence->n_done == absence->n) {
                absence->n_uuids--;
                if (absence->n_uuids == 0)
                        absence_finish(absence, NULL);
                else if (start_probes(absence) < 0)
                        absence_finish(absence, "the hosts are busy with other requests");
        }
}

static int on_queue_timeout(sd_event_source *s, uint64_t usec, void *userdata) {
        absence_finish(userdata, "too many concurrent domain lookups");
        return 0;
}

static void enqueue(Absence *absence) {
        Absence **link = &absence->backends->queued_absences;

        trace_log(absence->trace, "Waiting for the proofs of other requests to end.");
        while (*link)
                link = &(*link)->next;
        *link = absence;
}

int absence_new(Backends *backends, const AbsenceRequest *request, Absence **ret) {
        Absence *absence = calloc(1, sizeof(*absence) + request->n_uuids * sizeof(*request->uuids));
        int r;

        if (!absence)
                return -ENOMEM;
        *absence = (Absence){ .backends = backends,
                .trace = request->trace,
                .deadline_usec = request->deadline_usec,
                .needs_reply = request->needs_reply,
                .lock_start = request->lock_start,
                .fence = request->fence,
                .ready = request->ready,
                .done = request->done,
                .userdata = request->userdata,
                .n_uuids = request->n_uuids };
        memcpy(absence->uuids, request->uuids, absence->n_uuids * sizeof(*request->uuids));
        for (size_t i = 0; i < backends->n; i++)
                if (!(request->skipped >> i & 1) && backend_supports(backends->list[i], WORKER_JOB_ABSENCE))
                        absence->probes[absence->n++] = (AbsenceProbe){ .absence = absence,
                                .backend = backend_ref(backends->list[i]) };
        if (absence->n > 0 && is_at_limit(backends) && !absence->ready) {
                r = sd_event_add_time(backends->list[0]->event, &absence->queue_timer, CLOCK_MONOTONIC,
                        absence->deadline_usec, USEC_PER_MSEC, on_queue_timeout, absence);
                if (r >= 0)
                        enqueue(absence);
        } else
                r = absence->n > 0 ? start_probes(absence) : -EOPNOTSUPP;
        if (!absence->queue_timer)
                backends->n_absences++;
        if (r < 0) {
                absence_free(absence);
                return r;
        }
        *ret = absence;
        return 0;
}
