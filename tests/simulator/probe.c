/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* A simulated backend for absence.c: each host can probe every host to confirm that a domain is not running there. */

#include "world.h"

#include <stdio.h>
#include <string.h>

enum { PROBES_MAX = 4096 };

#define REPLY_TIMEOUT_USEC (300 * MSEC) /* time to wait for a reply */

typedef struct Route {
        Backend backend;
        World *world;
        Host *from, *to;
} Route;

struct Probe {
        Task task;
        uint64_t number; /* 0: free */
        Domain *domain;
        char uuid[WORKER_UUID_SIZE];
        uint64_t deadline; /* true time */
        bool locks, needs_reply;
        Action fence;
        bool answered, off; /* outcome of the first phase; off: the host is known to be down */
        uint64_t boot, incarnation, n_starts; /* of the probed host in the first phase */
};

typedef struct ProbeMessage {
        Probe *probe;
        uint64_t number;
        bool second, absent;
} ProbeMessage;

Probe *probes_new(void) {
        return xzalloc(PROBES_MAX * sizeof(Probe));
}

static void end(Probe *l, WorkerResult result) {
        const WorkerEvent e = { .result = result };
        Backend *b = l->task.backend;

        l->number = 0;
        if (l->task.handler)
                l->task.handler->done(&l->task, &e, NULL, l->task.userdata);
        backend_unref(b);
}

static void on_reply(World *w, Host *from, Host *to, const void *message) {
        const ProbeMessage *a = message;
        Probe *l = a->probe;

        if (l->number != a->number || (l->answered && !a->second))
                return;
        if (!a->second && !peers_send_report(w, from, to, true)) /* READY carries a report */
                return;
        if (l->number != a->number) /* a fence record in that report has cancelled the start */
                return;
        l->answered = true;
        if (!a->absent)
                end(l, WORKER_FAILED);
        else if (a->second)
                end(l, WORKER_NOT_FOUND);
        else
                l->task.handler->ready(&l->task, l->task.userdata);
}

/* The host checks for the domain, then watches for starts. Restarting its executor loses the watch. */
static void on_probe(World *w, Host *from, Host *to, const void *message) {
        ProbeMessage a = *(const ProbeMessage *) message;
        Probe *l = a.probe;

        if (l->number != a.number ||
                (a.second && (l->boot != to->boot || l->incarnation != to->incarnation)))
                return;
        IntentRecord *b = &to->intents[l->domain->number];
        uint64_t n_starts = b->n;
        bool has_uuid = strcmp(l->domain->uuids[l->domain->definitions[to->number].uuid], l->uuid) == 0;
        if (a.second && has_uuid && l->fence == ACTION_OFF)
                cancel_restart(w, l->domain, to);
        a.absent = !b->starter &&
                   !(has_uuid && (find_instance(l->domain, to->number) ||
                                         to->stored[l->domain->number].has_departed)) &&
                   (!a.second || l->n_starts == n_starts);
        if (a.absent && l->locks)
                lock_take(&b->lock, events_now(w->events));
        if (!a.second) {
                l->boot = to->boot;
                l->incarnation = to->incarnation;
                l->n_starts = n_starts;
        }
        network_send(w, to, from, on_reply, &a, sizeof(a));
}

static void on_timeout(void *userdata, void *data);

static void set_timer(World *w, const ProbeMessage *a) {
        ProbeMessage *copy = xzalloc(sizeof(*copy));

        *copy = *a;
        events_add(w->events, REPLY_TIMEOUT_USEC, on_timeout, w, copy);
}

static void probe_host(Probe *l, bool second) {
        const Route *r = (const Route *) l->task.backend;
        const ProbeMessage a = { .probe = l, .number = l->number, .second = second };

        if (!l->off)
                network_send(r->world, r->from, r->to, on_probe, &a, sizeof(a));
        set_timer(r->world, &a);
}

static void answer_down(World *w, const ProbeMessage *a) {
        Probe *l = a->probe;
        const Route *r = (const Route *) l->task.backend;
        HostState *s = peer_of(r->from, r->to);

        if (!r->from->powered || (s && !down_covers(w, r->from, r->to, l->uuid))) {
                end(l, WORKER_UNREACHABLE);
                return;
        }
        if (l->domain->left_from == r->to)
                l->domain->source_missed_usec = events_now(w->events);
        if (s) {
                fence_records_add(s, l->uuid);
                (void) store_save(w, r->from);
        }
        if (!s || off_is_stored(r->from, s, l->uuid))
                end(l, WORKER_NOT_FOUND);
        else
                set_timer(w, a);
}

/* After a timeout, a host known to be down counts as absent. Any other host may still reply. */
static void on_timeout(void *userdata, void *data) {
        const ProbeMessage *a = data;
        World *w = userdata;
        Probe *l = a->probe;

        if (l->number != a->number || (l->answered && !a->second))
                return;
        const Route *r = (const Route *) l->task.backend;
        bool off = !l->needs_reply && is_down(w, r->from, r->to);
        if (events_now(w->events) > l->deadline || (a->second && l->off != off))
                end(l, WORKER_UNREACHABLE);
        else if (a->second && off)
                answer_down(w, a);
        else if (off) {
                l->answered = l->off = true;
                l->task.handler->ready(&l->task, l->task.userdata);
        } else
                set_timer(w, a);
}

static int probe_submit(Backend *b, const TaskRequest *request, Task **ret) {
        const Route *r = (const Route *) b;
        Probe *l = r->world->probes;

        while (l->number && l < r->world->probes + PROBES_MAX - 1)
                l++;
        if (l->number)
                return -EBUSY;
        *l = (Probe){ .task.backend = b,
                .locks = request->lock_start,
                .needs_reply = request->needs_reply,
                .fence = request->fence,
                .number = ++r->world->number,
                .domain = domain_of_uuid(r->world, request->target),
                .deadline = events_now(r->world->events) + request->deadline_usec };
        memcpy(l->uuid, request->target, sizeof(l->uuid));
        probe_host(l, false);
        *ret = &l->task;
        return 0;
}

static void probe_grant(Task *t) {
        probe_host((Probe *) t, true);
}

static void probe_cancel(Task *t) {
        ((Probe *) t)->number = 0;
        backend_unref(t->backend);
}

static void probe_free(Backend *b) {
        free(b);
}

void backends_open(World *w, Host *h) {
        static const BackendType type = { .name = "host",
                .supported_jobs = 1U << WORKER_JOB_ABSENCE,
                .is_peer = true,
                .submit = probe_submit,
                .grant = probe_grant,
                .cancel = probe_cancel,
                .free = probe_free };
        Backend *list[WORLD_HOSTS_MAX];

        for (unsigned i = 0; i < w->n_hosts; i++) {
                Route *r = xzalloc(sizeof(*r));
                char name[16];

                (void) snprintf(name, sizeof(name), "h%u", i);
                if (backend_init(&r->backend, &type, NULL, name) < 0)
                        abort();
                r->world = w;
                r->from = h;
                r->to = &w->hosts[i];
                list[i] = &r->backend;
        }
        backends_replace(&h->backends, list, w->n_hosts);
}

void backends_close(Host *h) {
        backends_replace(&h->backends, NULL, 0);
}
