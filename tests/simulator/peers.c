/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Runs host-states.c and inventory.c for each host, and exchanges reports and declarations. */

#include "world.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

typedef struct Report {
        uint64_t number;
        HostReport report;
} Report;

typedef struct DeclarationMessage {
        uint64_t number, epoch, serial;
        char text[];
} DeclarationMessage;

HostState *peer_of(const Host *h, const Host *peer) {
        return host_states_find(&h->states, peer->number + 1);
}

bool is_down(const World *w, const Host *h, const Host *peer) {
        HostState *s = peer_of(h, peer);

        if (s)
                withdraw_if_lifted(s, peer);
        return h != peer && (!s || host_states_is_down(&h->states, s, local_clock(w, h)));
}

Host *find_relying_host(World *w, const Host *peer) {
        for (unsigned i = 0; w->administered && i < w->n_hosts; i++)
                if (w->hosts[i].powered && &w->hosts[i] != w->voter &&
                        w->hosts[i].links[peer->number].was_down && peer_of(&w->hosts[i], peer))
                        return &w->hosts[i];
        return NULL;
}

Host *interesting_host(World *w) {
        Host *h = &w->hosts[random_below(w->events, w->n_hosts)];

        for (unsigned i = 0; w->administered && i < w->n_hosts && !find_relying_host(w, h); i++)
                h = &w->hosts[random_below(w->events, w->n_hosts)];
        return h;
}

bool down_covers(const World *w, const Host *h, const Host *peer, const char *uuid) {
        return peer_declaration_covers(&h->links[peer->number].copy, peer_of(h, peer), h->policy,
                &h->inventory, uuid, local_clock(w, h));
}

bool down_covers_target(const World *w, const Host *h, const Host *peer, const char *target) {
        return !peer_of(h, peer) ||
               peer_declaration_covers_target(&h->links[peer->number].copy, peer_of(h, peer), h->policy,
                       &h->inventory, target, local_clock(w, h));
}

/* --- the inventory --- */

uint32_t inventory_node(const Host *h, const Host *peer) {
        return h == peer ? INVENTORY_LOCAL : peer->number + 1;
}

static WorkerRecord record_of(const Domain *d, const Host *h) {
        const Definition *definition = &d->definitions[h->number];
        const Instance *c = find_instance((Domain *) d, h->number);
        WorkerRecord r = { .state = c && c->state != INSTANCE_SAVED ? WORKER_STATE_RUNNING
                                                                    : WORKER_STATE_SHUTOFF,
                .saved = c && c->state == INSTANCE_SAVED };

        memcpy(r.uuid, d->uuids[definition->uuid], sizeof(*d->uuids));
        memcpy(r.name, d->names[definition->name], sizeof(*d->names));
        return r;
}

static bool hears(const World *w, const Host *h, const Host *peer) {
        return h == peer ? w->administered && h->powered : is_in_ring(h, peer);
}

void peers_send_event(World *w, const Domain *d, const Host *h) {
        const WorkerRecord record = record_of(d, h);

        for (Host *to = w->hosts; to < w->hosts + w->n_hosts; to++)
                if (hears(w, to, h))
                        inventory_event(&to->inventory, inventory_node(to, h), &record);
}

void peers_list(World *w, Host *h, const Host *peer) {
        _cleanup_free_ WorkerRecord *records = xzalloc((size_t) w->n_domains * sizeof(*records));
        size_t n = 0;

        for (Domain *d = w->domains; d < w->domains + w->n_domains; d++) {
                if (!is_defined(d, peer->number))
                        continue;
                records[n++] = record_of(d, peer);
                if (d->definitions[peer->number].labelled)
                        COPY_STRING(records[n - 1].labels, LABEL);
        }
        h->links[peer->number].has_listed = true;
        inventory_replace(&h->inventory, inventory_node(h, peer), records, n, h->inventory.serial);
}

void peers_send_lists(World *w, const Host *h) {
        for (Host *to = w->hosts; to < w->hosts + w->n_hosts; to++)
                if (hears(w, to, h))
                        peers_list(w, to, h);
}

/* Like hosts_record_kill(). */
void peers_record_kill(World *w, Host *h, const FenceRequest *request) {
        const LockSet namesakes = inventory_lock_set(&h->inventory, request);
        for (HostState *s = h->states.peers; s < h->states.peers + h->states.n; s++)
                for (size_t i = 0; i < namesakes.n; i++)
                        fence_records_add(s, namesakes.uuids[i]);
        (void) store_save(w, h);
        for (unsigned i = 0; w->administered && i < w->n_hosts; i++)
                peers_send_report(w, h, &w->hosts[i], false);
}

/* --- declarations, as in hosts-declaration.c --- */

static void format_machine(const Host *h, char ret[static MACHINE_SIZE]) {
        (void) snprintf(ret, MACHINE_SIZE, "%032" PRIx64, h->machine);
}

static void update_declaration(World *w, Host *h) {
        if (TAKE(h->declaration_is_outdated, false)) {
                _cleanup_(declaration_done) Declaration wanted = {};

                if (declaration_of_host(&h->states, h->policy, &h->inventory, &wanted) < 0)
                        abort();
                format_machine(h, wanted.machine);
                if (own_declaration_want(&h->declaration, &wanted) < 0 ||
                        own_declaration_hold_uuids(&h->declaration, &h->inventory) < 0)
                        abort();
        }
        if (own_declaration_update(&h->declaration, &h->states) <= 0)
                return;
        trace_add(w, NULL, h, "has a new declaration");
        for (unsigned i = 0; i < w->n_hosts; i++)
                h->links[i].wants_declaration = true;
}

static void on_declaration(World *w, Host *from, Host *to, const void *message) {
        const DeclarationMessage *m = message;
        HostState *s = peer_of(to, from);
        Link *link = &to->links[from->number];

        if (!s || !s->connected || m->number <= link->last_declaration)
                return;
        link->last_declaration = m->number;
        if (peer_declaration_receive(&link->copy, s, m->epoch, m->serial, m->text) < 0)
                return;
        to->store.copies_due = true;
        peers_update(w, to);
}

static void send_declaration(World *w, Host *from, Host *to, const HostState *s) {
        const char *text = from->declaration.declared_text;
        Link *link = &from->links[to->number];

        if (!link->wants_declaration || !s->connected || !text || from->states.own.digest == 0 ||
                !host_has_reported(s) || !own_epoch_is_stored(from) || !epoch_is_stored(from, s))
                return;
        link->wants_declaration = false;
        if (!is_in_ring(from, to) || (w->administered && random_percent(w->events, 20)))
                return;
        size_t size = strlen(text) + 1;
        _cleanup_free_ DeclarationMessage *m = xzalloc(sizeof(*m) + size);
        *m = (DeclarationMessage){ ++w->number, from->states.own.epoch, from->states.own.serial };
        memcpy(m->text, text, size);
        network_send(w, from, to, on_declaration, m, sizeof(*m) + size);
}

/* --- host states, as in hosts-input.c and hosts-update.c --- */

static void remove_peer(World *w, Host *h, HostState *s) {
        Link *link = &h->links[s->record.node - 1];

        trace_add(w, NULL, h, "removes a host from its set");
        inventory_clear(&h->inventory, s->record.node, DOMAIN_RUNNING);
        inventory_set_complete(&h->inventory, s->record.node, false);
        peer_declaration_drop(&link->copy, s);
        host_states_remove(&h->states, s);
        h->declaration_is_outdated = h->store.copies_due = true;
}

static bool is_listed_running(const Host *h, const Host *peer, const Domain *d) {
        const WorkerRecord record = record_of(d, peer);
        const KnownDomain *known = inventory_get(&h->inventory, peer->number + 1, &record);

        return known && known->flags & DOMAIN_RUNNING;
}

/* Lists and lookups then show these domains as off. */
static void stop_covered(World *w, Host *h, const Host *peer) {
        unsigned n = w->administered && peer->powered ? w->n_domains : 0;
        bool was_running[ADMINISTERED_MAX];

        for (unsigned i = 0; i < n; i++)
                was_running[i] = has_process(&w->domains[i], peer->number) &&
                                 is_listed_running(h, peer, &w->domains[i]);
        peer_declaration_stop_covered(
                &h->links[peer->number].copy, peer_of(h, peer), h->policy, &h->inventory, local_clock(w, h));
        for (unsigned i = 0; i < n; i++)
                if (was_running[i] && !is_listed_running(h, peer, &w->domains[i]))
                        check_stopped(w, h, peer, &w->domains[i]);
}

static void update_peer(World *w, Host *h, const Host *peer) {
        bool voting_only = peer == w->voter && h->ignores_voter,
             configured = peer->configured && !voting_only;
        HostState *s = peer_of(h, peer);

        if (!s && configured) {
                s = host_states_add(&h->states, peer->number + 1);
                h->declaration_is_outdated = true;
        }
        if (!s)
                return;
        s->configured = configured;
        s->voting_only = voting_only;
        host_states_set_fenced(&h->states, s, history_is_off(&h->history, peer->number + 1));
        withdraw_if_lifted(s, peer);

        bool down = host_states_is_down(&h->states, s, local_clock(w, h));
        if (!TAKE(h->links[peer->number].was_down, down) && down)
                trace_add(w, NULL, h, "counts another host as down");
        if (down)
                stop_covered(w, h, peer);
        if ((voting_only && !host_has_reported(s)) ||
                host_states_may_remove(&h->states, s, true, local_clock(w, h)))
                remove_peer(w, h, s);
}

void peers_update(World *w, Host *h) {
        for (const Host *peer = w->hosts; peer < w->hosts + w->n_hosts; peer++)
                if (peer != h)
                        update_peer(w, h, peer);
        update_declaration(w, h);
        bool report_due = store_save(w, h);
        update_declaration(w, h);
        gate_update(w, h);
        report_due = store_save(w, h) || report_due;
        for (const HostState *s = h->states.peers; s < h->states.peers + h->states.n; s++) {
                Host *peer = &w->hosts[s->record.node - 1];

                /* In larger worlds, these reports would crowd out all other events. */
                if (w->administered &&
                        (report_due || (!h->store.busy && h->links[peer->number].report_withheld)))
                        peers_send_report(w, h, peer, false);
                send_declaration(w, h, peer, s);
        }
}

void peers_start(World *w, Host *h) {
        store_load(w, h);
        distrust_absent_lists(&h->states, &h->inventory);
        if (w->administered)
                peers_list(w, h, h);
        h->declaration_is_outdated = true;
        peers_update(w, h);
}

void peers_connect(World *w, Host *h, Host *peer) {
        HostState *s = peer_of(h, peer);
        Link *link = &h->links[peer->number];
        char machine[MACHINE_SIZE];

        host_states_connect(s);
        link->last_report = link->last_declaration = w->number;
        peers_list(w, h, peer);
        peers_send_report(w, h, peer, false);
        format_machine(peer, machine);
        if (link->copy.text && strcmp(link->copy.declaration.machine, machine) != 0) {
                peer_declaration_drop(&link->copy, s);
                h->store.copies_due = true;
        }
}

static void on_report(World *w, Host *from, Host *to, const void *message) {
        const Report *r = message;
        HostState *s = peer_of(to, from);
        Link *link = &to->links[from->number];

        /* As host_accept_message() does. */
        if (!s || !s->connected || r->number <= link->last_report)
                return;
        link->last_report = r->number;
        host_states_receive(&to->states, s, &r->report, local_clock(w, to));
        link->wants_declaration = link->wants_declaration || r->report.wants_declaration;
        peers_update(w, to);
        if (r->report.wants_reply)
                peers_send_report(w, to, from, false);
}

/* Like make_report(). */
static bool make_report(Host *from, const Host *to, const HostState *s, HostReport *ret) {
        Link *link = &from->links[to->number];

        link->report_withheld = true;
        if (!own_epoch_is_stored(from))
                return false;
        host_states_report(&from->states, s, to->offset - from->offset, ret);
        ret->wants_reply = !s->synced;
        HostRecord *acknowledgement = &ret->peers[s - from->states.peers];
        acknowledgement->serial = stored_serial(from, s);
        if (epoch_is_stored(from, s))
                link->report_withheld = acknowledgement->serial != s->record.serial;
        else {
                *acknowledgement = ret->peers[--ret->n];
                ret->wants_reply = false; /* or two slow disks would fill the run with reports */
        }
        return true;
}

bool peers_send_report(World *w, Host *from, Host *to, bool at_once) {
        const HostState *s = peer_of(from, to);
        Report r;

        if (!s || !s->connected || !is_in_ring(from, to))
                return true;
        if (!make_report(from, to, s, &r.report))
                return false;
        r.number = ++w->number;
        if (at_once)
                on_report(w, from, to, &r);
        else
                network_send(w, from, to, on_report, &r, sizeof(r));
        return true;
}

void peers_heartbeat(World *w) {
        Host *h = &w->hosts[random_below(w->events, w->n_hosts)];

        if (w->administered && h->powered && random_percent(w->events, 30)) {
                peers_send_lists(w, h);
                h->declaration_is_outdated = true;
                peers_update(w, h);
        }
        for (unsigned i = 0; i < w->n_hosts; i++)
                peers_send_report(w, h, &w->hosts[i], false);
}
