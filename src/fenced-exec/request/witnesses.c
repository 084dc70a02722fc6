/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/witnesses.h"
#include "basic/log.h"
#include "request/authorization.h"

#include <stdio.h>

static uint64_t later(uint64_t a, uint64_t b) {
        return a > b ? a : b;
}

/* The inventory has learned of every stop since then. */
static uint64_t find_watched_since(const Dispatcher *dispatcher) {
        uint64_t usec = dispatcher->rules.loaded_usec;

        for (size_t i = 0; i < dispatcher->backends.n; i++)
                usec = later(usec, dispatcher->backends.list[i]->joined_usec);
        return usec;
}

/* A host that does not answer may run the domain. */
static DomainStop find_stop_with_peers(const Dispatcher *dispatcher, const WitnessedLookup *lookup) {
        const Inventory *inventory = &dispatcher->inventory;
        uint64_t now = clock_usec(CLOCK_REALTIME);
        bool may_run = !resolve_is_certain(lookup->lookups, lookup->n_lookups);
        DomainStop stop = { .counts_as_off = true };

        for (const KnownDomain *d = inventory->list; d && d < inventory->list + inventory->n; d++)
                if (uuid_equal(d->uuid, lookup->domain->uuid) || streq(d->name, lookup->domain->name)) {
                        may_run = may_run || d->flags & DOMAIN_RUNNING;
                        stop.ran_usec = later(stop.ran_usec, d->stopped_usec);
                }
        for (const Lookup *l = lookup->lookups; l < lookup->lookups + lookup->n_lookups; l++)
                if (l->started_msec > 0)
                        stop.ran_usec = later(stop.ran_usec, now - l->started_msec * USEC_PER_MSEC);
        if (!may_run)
                stop.since_usec = later(stop.ran_usec, find_watched_since(dispatcher));
        return stop;
}

DomainStop witnesses_find_stop(const Dispatcher *dispatcher, const WitnessedLookup *lookup) {
        const Lookup *domain = lookup->domain;
        uint64_t stopped_usec = domain->stopped_sec * USEC_PER_SEC;

        if (domain->power == POWER_ON)
                return (DomainStop){ .ran_usec = UINT64_MAX };
        if (backends_have_peers(&dispatcher->backends))
                return find_stop_with_peers(dispatcher, lookup);
        return (DomainStop){ domain->power != POWER_NOT_HERE, stopped_usec, stopped_usec };
}

void witnesses_add(Dispatcher *dispatcher, const Requester *requester, const Sightings *found) {
        const Sighting *list = found->list;

        if (requester)
                sightings_review_report(&dispatcher->sightings, dispatcher->rules.policy, requester, found);
        for (size_t i = 0; i < found->n; i++) {
                int r = sightings_add(&dispatcher->sightings, dispatcher->rules.policy, requester, &list[i]);
                char text[SIGHTING_TEXT_SIZE];

                if (r == 0)
                        continue;
                sighting_describe(&list[i], text);
                if (r < 0)
                        log_warning_errno(r, "Cannot remember that %s: %m", text);
                else
                        log_warning("Fences of %s are refused, since %s. For the cure, run: fence-virtctl",
                                list[i].name, text);
        }
        sightings_store_save(&dispatcher->sightings_store);
}

/* Connected hosts ask each other instead, and their bridges see every guest that they run. One card is not enough, since its address may move
 * between the nodes with a service. */
static void ask_bridges(Dispatcher *dispatcher, const WitnessedLookup *lookup, const DomainStop *stop) {
        const PolicyDomain domain = policy_domain_of(lookup->domain);
        const BridgeWitness *bridges = &dispatcher->bridges;
        Sighting s = {};

        if (!bridges->find_age || backends_have_peers(&dispatcher->backends))
                return;
        for (size_t i = 0; i < lookup->n_interfaces; i++) {
                const WorkerRecord *interface = &lookup->interfaces[i];
                uint64_t now = clock_usec(CLOCK_REALTIME), age_usec = 0;

                if (!uuid_equal(interface->uuid, domain.uuid))
                        continue;
                if (!interface->port[0] || !bridges->find_age(interface->port, &interface->macs[0],
                                                   &age_usec, bridges->userdata))
                        return;
                s = sighting_of_life(&domain, "", stop, now - age_usec);
                if (s.kind == SIGHTING_NONE)
                        return;
        }
        if (s.kind != SIGHTING_NONE)
                witnesses_add(dispatcher, NULL, &(Sightings){ &s, 1 });
}

DomainStop witnesses_take_lookup(Dispatcher *dispatcher, const WitnessedLookup *lookup) {
        const PolicyDomain domain = policy_domain_of(lookup->domain);
        const DomainStop stop = witnesses_find_stop(dispatcher, lookup);

        sightings_review_stop(&dispatcher->sightings, &domain, &stop);
        ask_bridges(dispatcher, lookup, &stop);
        sightings_store_save(&dispatcher->sightings_store);
        return stop;
}

void witnesses_review_list(Dispatcher *dispatcher, const WorkerRecord *domains, size_t n, bool is_complete) {
        sightings_review_list(&dispatcher->sightings, dispatcher->rules.policy, domains, n, is_complete,
                clock_usec(CLOCK_REALTIME));
        sightings_store_save(&dispatcher->sightings_store);
}

void witnesses_review_policy(Dispatcher *dispatcher) {
        sightings_review_policy(&dispatcher->sightings, dispatcher->rules.policy);
        sightings_store_save(&dispatcher->sightings_store);
}

size_t witnesses_dismiss(Dispatcher *dispatcher, const char *name, bool is_dry_run) {
        size_t n = sightings_dismiss(&dispatcher->sightings, name, is_dry_run);

        if (n > 0 && !is_dry_run)
                log_notice("The operator has dismissed what the witnesses have seen of %s.", name);
        sightings_store_save(&dispatcher->sightings_store);
        return n;
}

Objection witnesses_explain(const Dispatcher *dispatcher, const Sighting *s) {
        Objection o = { FENCE_CAUSE_DISPUTED, .advice = "For the cure, run: fence-virtctl" };
        char text[SIGHTING_TEXT_SIZE];

        if (s->kind != SIGHTING_ELSEWHERE &&
                !sighting_contradicts(s, dispatcher->rules.policy, clock_usec(CLOCK_REALTIME)))
                o = (Objection){ FENCE_CAUSE_WRONG_NODE,
                        .advice = "Correct pcmk_host_map or plug= of the fence device" };
        sighting_describe(s, text);
        (void) snprintf(o.text, sizeof(o.text), "%s%s", text,
                s->kind == SIGHTING_ELSEWHERE ? ", so its guest runs elsewhere" : "");
        return o;
}
