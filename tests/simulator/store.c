/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The executor's writes to /var/lib, one job at a time as in hosts-store.c. A job takes time, may fail for the declarations, and is lost
 * with the power. */

#include "peers/states/host-states.h"
#include "world.h"

#include <string.h>

typedef struct Job {
        Host *host;
        uint64_t boot;
} Job;

static void set_text(char **text, const char *value) {
        free(*text);
        *text = value ? strdup(value) : NULL;
        if (value && !*text)
                abort();
}

static void copy_states(HostStates *to, const HostStates *from) {
        memcpy(to, from, offsetof(HostStates, peers) + from->n * sizeof(*from->peers));
}

static uint64_t mix(uint64_t hash, uint64_t value) {
        return (hash ^ value ^ hash >> 29) * 0x9e3779b97f4a7c15U;
}

static uint64_t mix_record(uint64_t hash, const HostRecord *r) {
        return mix(mix(hash, r->epoch << 8 ^ r->node << 2 ^ r->gate),
                r->digest ^ r->serial << 32 ^ (uint64_t) r->version << 8 ^ r->evidence << 1 ^ r->lasting);
}

/* Changes with the text of host_states_format(), which is too slow for every event. */
static uint64_t fingerprint(const HostStates *s) {
        uint64_t hash = mix_record(s->n, &s->own);

        for (const HostState *h = s->peers; h < s->peers + s->n; h++)
                hash = mix(mix_record(hash, &h->record),
                        h->fenced_epoch << 16 ^ h->fenced.n << 3 ^
                                (unsigned) (h->seen << 2 | h->awaits_report << 1 | h->fenced_unknown));
        return hash;
}

static bool fails(const World *w) {
        return w->administered && random_percent(w->events, 10);
}

static void write_declaration(World *w, Host *h) {
        Store *s = &h->store;
        _cleanup_free_ char *text = TAKE(s->job.declaration, NULL);

        if (fails(w))
                return;
        declaration_done(&s->enforced);
        if (declaration_parse(text, &s->enforced) < 0)
                abort();
        h->declaration.stored_digest = declaration_digest(text);
        set_text(&s->disk.declaration, text);
}

static void finish_job(World *w, Host *h) {
        Store *s = &h->store;

        s->busy = false;
        copy_states(&s->disk.states, &s->job.states);
        if (s->job.declaration)
                write_declaration(w, h);
        if (s->job_has_copies && fails(w))
                s->copies_due = true;
        else if (s->job_has_copies)
                for (unsigned i = 0; i < w->n_hosts; i++)
                        set_text(&s->disk.copies[i], s->job.copies[i]);
}

static void on_written(void *userdata, void *data) {
        const Job *job = data;

        if (!job->host->powered || job->host->boot != job->boot)
                return;
        finish_job(userdata, job->host);
        peers_update(userdata, job->host);
}

bool store_save(World *w, Host *h) {
        OwnDeclaration *own = &h->declaration;
        Store *s = &h->store;

        if (s->busy)
                return false;
        uint64_t current = fingerprint(&h->states);
        bool changed = TAKE(s->fingerprint, current) != current;
        if (!changed && !s->copies_due && own->stored_digest == own->held_digest)
                return false;
        copy_states(&s->job.states, &h->states);
        set_text(&s->job.declaration, own->stored_digest != own->held_digest ? own->held_text : NULL);
        if (s->job.declaration)
                own->stored_digest = 0;
        s->job_has_copies = TAKE(s->copies_due, false) && w->administered;
        for (unsigned i = 0; s->job_has_copies && i < w->n_hosts; i++)
                set_text(&s->job.copies[i], h->links[i].copy.text);
        if (!w->administered) {
                finish_job(w, h);
                return changed;
        }
        Job *job = xzalloc(sizeof(*job));
        *job = (Job){ h, h->boot };
        s->busy = true;
        events_add(w->events,
                random_between(w->events, 0, random_percent(w->events, 90) ? 20 * MSEC : 2 * SEC),
                on_written, w, job);
        return changed;
}

static void load_states(World *w, Host *h) {
        _cleanup_free_ char *text = NULL;
        HostStates *s = &h->states;

        if (h->store.disk.states.own.epoch == 0) {
                *s = (HostStates){ .own.node = h->number + 1 };
                /* The clock of a new installation may be behind. */
                host_states_begin_generation(s, h->reinstalled && random_percent(w->events, 20)
                                                        ? UINT32_MAX - ++w->number
                                                        : UINT32_MAX + ++w->number);
        } else if (host_states_format(&h->store.disk.states, &text) < 0 || host_states_parse(text, s) < 0)
                abort();
        for (size_t i = 0; i < s->n; i++)
                s->peers[i].fence_used = false;
        host_states_begin_epoch(s, h->boot);
}

void store_load(World *w, Host *h) {
        Store *s = &h->store;

        s->busy = s->copies_due = false;
        load_states(w, h);
        own_declaration_done(&h->declaration);
        if (own_declaration_load(&h->declaration, &h->states, s->disk.declaration) < 0)
                abort();
        for (unsigned i = 0; i < w->n_hosts; i++) {
                HostState *peer = peer_of(h, &w->hosts[i]);
                PeerDeclaration *copy = &h->links[i].copy;

                if (!w->administered)
                        set_text(&s->disk.copies[i], copy->text);
                peer_declaration_drop(copy, peer);
                h->links[i] = (Link){};
                if (peer && s->disk.copies[i] && peer_declaration_load(copy, peer, s->disk.copies[i]) < 0)
                        abort();
        }
}

static void files_done(Files *files) {
        free(files->declaration);
        for (size_t i = 0; i < WORLD_HOSTS_MAX; i++)
                free(files->copies[i]);
}

void store_erase(Host *h) {
        files_done(&h->store.disk);
        files_done(&h->store.job);
        declaration_done(&h->store.enforced);
        h->store = (Store){};
        own_declaration_done(&h->declaration);
        for (size_t i = 0; i < WORLD_HOSTS_MAX; i++)
                peer_declaration_drop(&h->links[i].copy, NULL);
        inventory_done(&h->inventory);
}

bool own_epoch_is_stored(const Host *h) {
        return h->store.disk.states.own.epoch == h->states.own.epoch;
}

static bool has_peer(const HostStates *s, const HostState *peer, const char *uuid) {
        const HostState *h = host_states_find(s, peer->record.node);

        return h && h->record.epoch == peer->record.epoch && h->record.boot == peer->record.boot &&
               (!uuid || fence_records_have(h, uuid));
}

bool off_is_stored(const Host *h, const HostState *peer, const char *uuid) {
        return has_peer(&h->store.disk.states, peer, uuid) &&
               (!h->store.busy || has_peer(&h->store.job.states, peer, uuid));
}

bool epoch_is_stored(const Host *h, const HostState *peer) {
        return off_is_stored(h, peer, NULL);
}

uint64_t stored_serial(const Host *h, const HostState *peer) {
        return epoch_is_stored(h, peer)
                       ? host_states_find(&h->store.disk.states, peer->record.node)->record.serial
                       : 0;
}
