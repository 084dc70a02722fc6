/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The declarations at a site with power devices, as in peers/hosts-declaration.c. */

#include "power.h"

#include <stdio.h>

#define STEADY_UUID   "00000000-0000-4000-8000-000000000001"
#define CHANGING_UUID "00000000-0000-4000-8000-000000000002"

enum { STRANGER_NODE = MACHINES_MAX + 1 };

static const char *const uuids[] = { [DOMAIN_STEADY] = STEADY_UUID, [DOMAIN_CHANGING] = CHANGING_UUID };

void declarations_load(Site *site, Machine *m) {
        _cleanup_free_ char *stored = TAKE(m->declaration.held_text, NULL);

        own_declaration_done(&m->declaration);
        if (own_declaration_load(&m->declaration, &m->states, stored) < 0)
                abort();
        FOR_EACH_MACHINE(peer, site) {
                PeerDeclaration *copy = &relation(m, peer)->copy;

                if (copy->text && peer_declaration_load(copy, state_of(m, peer), copy->text) < 0)
                        abort();
        }
}

void declarations_configure(Machine *m) {
        _cleanup_(declaration_done) Declaration wanted = {};
        _cleanup_(policy_unrefp) Policy *policy = NULL;
        HostState *stranger = host_states_find(&m->states, STRANGER_NODE);
        const char *groups = m->has_changing_member ? "member " STEADY_UUID "\nmember " CHANGING_UUID "\n"
                                                    : "member " STEADY_UUID "\n";

        if (m->lists_stranger)
                (void) host_states_add(&m->states, STRANGER_NODE);
        else if (stranger)
                host_states_remove(&m->states, stranger);
        if (policy_parse_fenceable(groups, &policy) < 0 ||
                declaration_of_host(&m->states, policy, &(Inventory){}, &wanted) < 0)
                abort();
        (void) snprintf(wanted.machine, sizeof(wanted.machine), "%032x", m->number + 1);
        wanted.turn_usec = m->turn_usec;
        if (own_declaration_want(&m->declaration, &wanted) < 0)
                abort();
}

void declarations_update(Site *site, Machine *m) {
        m->declaration.stored_digest = m->declaration.held_digest;
        if (own_declaration_update(&m->declaration, &m->states) <= 0)
                return;
        site_trace(site, m, "has a new declaration", NULL);
        host_states_declare(&m->states, GATE_HOOK);
        FOR_EACH_MACHINE(peer, site)
                relation(m, peer)->wants_declaration = true;
}

void declarations_done(Machine *m) {
        own_declaration_done(&m->declaration);
        for (Relation *r = m->relations; r < m->relations + MACHINES_MAX; r++)
                peer_declaration_drop(&r->copy, NULL);
}

/* Without an inventory, only the UUID counts, and not the groups of the asking host. */
bool declaration_covers_request(const Site *site, const Machine *m, const Machine *peer) {
        const Relation *r = relation(m, peer);

        return peer_declaration_covers(&r->copy, state_of(m, peer), NULL, &(Inventory){},
                uuids[r->asked_domain], machine_clock(site, m));
}

bool gate_holds_domain(const Machine *m, SiteDomain domain) {
        return declaration_lists(&m->declaration.held, uuids[domain], "");
}
