/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Compares what a host claims about a domain with the true state. */

#include "world.h"

#include <string.h>

void report_violation(World *w, const Domain *d, uint64_t since, const char *violation) {
        if (w->violation)
                return;
        w->violation = violation;
        w->victim = d;
        w->since_usec = since;
}

/* A request by name is about the members of that name, and the UUIDs that are known under it. */
static bool is_about(const Claim *claim, const Definition *definition) {
        const PolicyDomain domain = describe(claim->domain, definition);

        return claim->uuids & 1U << definition->uuid ||
               (strcmp(domain.name, claim->target) == 0 && definition->since_usec <= claim->asked_usec &&
                       policy_is_fenceable(claim->host->policy, &domain));
}

void check_off(World *w, const Claim *claim) {
        const Domain *d = claim->domain;

        /* Only its source knows of a migration to a host outside the cluster. */
        if (d->left_from && claim->has_missed_source)
                return;
        if (d->lives && d->lives_since <= claim->asked_usec && is_about(claim, running_definition(d)))
                report_violation(w, d, claim->asked_usec,
                        "\"off\" was reported for a guest that ran throughout the request");
}

void check_stopped(World *w, const Host *h, const Host *peer, Domain *d) {
        const PolicyDomain there = describe(d, &d->definitions[peer->number]);
        const Instance *c = find_instance(d, peer->number);

        if (c && c->state == INSTANCE_RUNNING && policy_is_fenceable(h->policy, &there))
                report_violation(w, d, events_now(w->events),
                        "a running guest counts as stopped, because its host is down");
}

/* A confirmation that expires keeps the host off for longer than a run lasts, so this cannot wait for the restore. */
static void check_confirmed(World *w, const Host *h, const Host *peer, Domain *d, const char *uuid) {
        const Definition *definition = &d->definitions[peer->number];
        const Instance *c = find_instance(d, peer->number);
        const PolicyDomain there = describe(d, definition);

        if (c && c->state == INSTANCE_SAVED && strcmp(there.uuid, uuid) == 0 &&
                !gate_holds(peer, d, definition) && policy_is_fenceable(h->policy, &there) &&
                inventory_count(&h->inventory, peer->number + 1, uuid, DOMAIN_SAVED) > 0)
                report_violation(w, d, events_now(w->events),
                        "a guest counts as absent, but a host would resume it at its next boot");
}

static bool is_known_as(const Host *h, const char *uuid, const char *name) {
        for (size_t i = 0; i < h->inventory.n; i++)
                if (strcmp(h->inventory.list[i].uuid, uuid) == 0 &&
                        strcmp(h->inventory.list[i].name, name) == 0)
                        return true;
        return false;
}

/* The peer may rename the guest, but the product assumes that it uses a name that is known. */
static bool could_run(World *w, const Host *h, const Host *peer, Domain *d) {
        Definition definition = d->definitions[peer->number];
        bool may_rename = !d->disks && !find_instance(d, peer->number);

        if (d->disks && !(d->disks & 1U << peer->number))
                return false;
        for (definition.name = 0; definition.name < (uint8_t) VARIANTS; definition.name++)
                if ((may_rename || definition.name == d->definitions[peer->number].name) &&
                        is_known_as(h, d->uuids[definition.uuid], d->names[definition.name]) &&
                        (has_process(d, peer->number) || gate_admits(w, peer, d, &definition)))
                        return true;
        return false;
}

void check_coverage(World *w, const Host *h, const Host *peer) {
        const HostState *s = peer_of(h, peer);

        if (!s || !is_down(w, h, peer))
                return;
        for (Domain *d = w->domains; d < w->domains + w->n_domains; d++) {
                const char *uuid = d->uuids[d->definitions[peer->number].uuid];
                CachedLocation known;

                if (d->unrelated || !down_covers(w, h, peer, uuid))
                        continue;
                if (!peer->powered)
                        check_confirmed(w, h, peer, d, uuid);
                if (could_run(w, h, peer, d) && inventory_find(&h->inventory, uuid, &known) &&
                        policy_is_fenceable(
                                h->policy, &(PolicyDomain){ known.domain.name, uuid, known.domain.labels }))
                        report_violation(w, d, events_now(w->events),
                                "a host that is down covers a guest that it could run");
        }
}

static void set_fenced(const Claim *claim, unsigned uuid) {
        if (claim->domain->fenced_usec[uuid] < claim->asked_usec)
                claim->domain->fenced_usec[uuid] = claim->asked_usec;
}

/* "Unknown image" in fence-virt(7): it is about the request only by its name, under a UUID that its host has never reported. */
static bool is_unknown_image(const Claim *claim, const Instance *c) {
        unsigned uuid = claim->domain->definitions[c->host].uuid;

        return c->state == INSTANCE_SAVED && c->host != claim->host->number &&
               !(claim->uuids & 1U << uuid) &&
               inventory_count(&claim->host->inventory, c->host + 1, claim->domain->uuids[uuid], 0) == 0;
}

void check_fenced(World *w, const Claim *claim) {
        const Domain *d = claim->domain;

        check_off(w, claim);
        for (const Instance *c = d->instances; c < d->instances + INSTANCES_MAX; c++) {
                const Definition *definition = &d->definitions[c->host];

                if (!c->state || c->born_usec > claim->asked_usec || !is_about(claim, definition))
                        continue;
                if (c->state == INSTANCE_RUNNING ||
                        (c->state == INSTANCE_SAVED && gate_admits(w, &w->hosts[c->host], d, definition) &&
                                image_state_of(&w->hosts[c->host], d, c) == IMAGE_CURRENT))
                        report_violation(w, d, claim->asked_usec,
                                "\"fenced\" was reported, but the old instance or its saved image remains");
                if (!is_unknown_image(claim, c))
                        set_fenced(claim, definition->uuid);
        }
        for (unsigned i = 0; i < VARIANTS; i++)
                if (claim->uuids & 1U << i)
                        set_fenced(claim, i);
}

/* The lock does not bind a host whose gate opens meanwhile; see fenced-gate(8). */
void check_start(World *w, const Claim *claim) {
        const Domain *d = claim->domain;

        if (d->lives && !(d->left_from && claim->has_missed_source) &&
                w->admitted_usec < claim->asked_usec && is_about(claim, running_definition(d)))
                report_violation(w, d, claim->asked_usec, "a second instance was started");
}
