/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Runs host-states.c and inventory.c for each host, and acts as the operator. */

#include "node-number.h"
#include "world.h"

#include <string.h>

typedef struct Report {
        uint64_t number;
        HostReport report;
} Report;

HostState *peer_of(const Host *h, const Host *peer) {
        return host_states_find(&h->states, peer->number + 1);
}

bool is_down(const World *w, const Host *h, const Host *peer) {
        const HostState *s = peer_of(h, peer);

        return h != peer && (!s || host_states_is_down(&h->states, s, local_clock(w, h)));
}

static WorkerRecord record_of(const Domain *d, const Host *h) {
        WorkerRecord r = { .state = has_process((Domain *) d, h->number) ? WORKER_STATE_RUNNING
                                                                         : WORKER_STATE_SHUTOFF };

        memcpy(r.uuid, d->uuid, sizeof(d->uuid));
        memcpy(r.name, d->uuid, sizeof(d->uuid));
        return r;
}

void peers_send_event(World *w, const Domain *d, const Host *h) {
        const WorkerRecord record = record_of(d, h);

        for (unsigned i = 0; i < w->n_hosts; i++)
                if (i != h->number && is_in_ring(h, &w->hosts[i]))
                        inventory_event(&w->hosts[i].inventory, h->number + 1, &record);
}

void peers_list(World *w, Host *h, const Host *peer) {
        _cleanup_free_ WorkerRecord *records = xzalloc(w->n_domains * sizeof(*records));
        size_t n = 0;

        for (Domain *d = w->domains; d < w->domains + w->n_domains; d++)
                if (find_instance(d, peer->number) || d->home == peer->number ||
                        d->disks & 1U << peer->number)
                        records[n++] = record_of(d, peer);
        inventory_replace(&h->inventory, peer->number + 1, records, n, h->inventory.serial);
}

static void set_aside_images(World *w, const Host *h, Admission admission) {
        const FencedSet *set = &h->states.fenced;

        for (Domain *d = w->domains; d < w->domains + w->n_domains; d++) {
                Instance *c = find_instance(d, h->number);
                bool fenced = admission != ADMISSION_ALL || set->n > FENCED_MAX;

                for (size_t i = 0; c && !fenced && i < set->n; i++)
                        fenced = set->hashes[i] == node_number(d->uuid);
                if (c && fenced)
                        set_instance_state(w, d, c, INSTANCE_NONE);
        }
}

void peers_update(World *w, Host *h) {
        host_states_set_quorate(&h->states, h->history.quorate);
        for (unsigned i = 0; i < w->n_hosts; i++) {
                Host *peer = &w->hosts[i];
                HostState *s = peer->configured ? host_states_add(&h->states, i + 1) : peer_of(h, peer);

                if (!s)
                        continue;
                s->configured = peer->configured;
                if (w->old_peers)
                        s->record.gate = GATE_QUORUM;
                host_states_set_fenced(&h->states, s, history_is_off(&h->history, i + 1));
                if (host_states_may_remove(&h->states, s, true, local_clock(w, h)))
                        host_states_remove(&h->states, s);
        }
        Admission admission = host_states_admission(&h->states, local_clock(w, h));
        if (w->old_peers || h->ready || (h->has_gate && admission == ADMISSION_NONE))
                return;
        set_aside_images(w, h, admission);
        open_gate(w, h);
}

static void on_report(World *w, Host *from, Host *to, const void *message) {
        const Report *r = message;
        HostState *s = peer_of(to, from);

        /* As host_accept_message() does. */
        if (!s || !s->connected || r->number <= to->last_report[from->number])
                return;
        to->last_report[from->number] = r->number;
        host_states_receive(&to->states, s, &r->report, local_clock(w, to));
        peers_update(w, to);
        if (r->report.wants_reply)
                peers_send_report(w, to, from, false);
}

void peers_send_report(World *w, Host *from, Host *to, bool at_once) {
        const HostState *s = peer_of(from, to);
        Report r = { .number = ++w->number };

        if (w->old_peers || !s || !s->connected || !is_in_ring(from, to))
                return;
        host_states_report(&from->states, s, to->offset - from->offset, &r.report);
        r.report.wants_reply = !s->synced;
        if (at_once)
                on_report(w, from, to, &r);
        else
                network_send(w, from, to, on_report, &r, sizeof(r));
}

void peers_heartbeat(World *w) {
        Host *h = &w->hosts[random_below(w->events, w->n_hosts)];

        for (unsigned i = 0; i < w->n_hosts; i++)
                peers_send_report(w, h, &w->hosts[i], false);
}

/* The product assumes that every host knows the new node list. */
static bool is_whole(const World *w) {
        for (unsigned i = 0; i < w->n_hosts; i++)
                for (unsigned k = 0; k < w->n_hosts && w->hosts[i].joined; k++) {
                        const HostState *s = peer_of(&w->hosts[i], &w->hosts[k]);

                        if (i != k && w->hosts[k].joined &&
                                !(s && s->synced && is_in_ring(&w->hosts[i], &w->hosts[k])))
                                return false;
                }
        return true;
}

static void change_node_list(World *w, Host *h) {
        h->configured = !h->joined;
        h->joined = true;
        for (unsigned i = 0; i < w->n_hosts; i++)
                if (w->hosts[i].powered)
                        peers_update(w, &w->hosts[i]);
        if (h->configured)
                host_boot(w, h);
        else
                leave_cluster(w, h, "is removed from the node list, with its guests running");
}

void operate_site(World *w) {
        Host *at = &w->hosts[random_below(w->events, w->n_hosts)],
             *h = &w->hosts[random_below(w->events, w->n_hosts)];
        HostState *s = peer_of(at, h);

        if (h->number >= 2 && h->number + 1 == w->n_hosts && (!h->joined || random_percent(w->events, 10)) &&
                is_whole(w))
                change_node_list(w, h);
        else if (!at->powered || !s)
                return;
        else if (random_percent(w->events, 5))
                host_states_withdraw(s);
        else if (!h->powered) {
                /* A confirmation that expires keeps the host off for most of a run, so it is rare. */
                const HostState before = *s;

                if (host_states_confirm(&at->states, s, local_clock(w, at)) < 0 ||
                        (!s->record.lasting && random_percent(w->events, 98))) {
                        *s = before;
                        return;
                }
                trace_add(w, NULL, h, "is confirmed down");
                if (!s->record.lasting)
                        h->off_until = events_now(w->events) + CONFIRMATION_USEC;
                peers_update(w, at);
        }
}
