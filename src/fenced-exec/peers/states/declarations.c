/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/states/declarations.h"

/* This host's */

void own_declaration_done(OwnDeclaration *own) {
        free(own->wanted_text);
        free(own->declared_text);
        free(own->held_text);
        declaration_done(&own->held);
        *own = (OwnDeclaration){};
}

/* Takes over the declaration on success. */
static int set_held(OwnDeclaration *own, Declaration *held) {
        char *text;
        int r = declaration_format(held, &text);

        if (r < 0)
                return r;
        free(TAKE(own->held_text, text));
        own->held_digest = declaration_digest(text);
        declaration_done(&own->held);
        own->held = TAKE(*held, (Declaration){});
        return 0;
}

int own_declaration_load(OwnDeclaration *own, HostStates *s, const char *text) {
        _cleanup_(declaration_done) Declaration held = {};
        int parsed = text ? declaration_parse(text, &held) : 0;

        if (parsed == -ENOMEM)
                return parsed;
        if (!text || parsed < 0)
                host_states_revoke_declaration(s);
        if (!text)
                return 0;
        int r = set_held(own, &held);
        if (r < 0)
                return r;
        own->stored_digest = declaration_digest(text);
        return parsed;
}

int own_declaration_hold(OwnDeclaration *own, const Declaration *d) {
        _cleanup_(declaration_done) Declaration held = {};
        int r = declaration_merge(&own->held, d, &held);

        return r < 0 ? r : set_held(own, &held);
}

int own_declaration_want(OwnDeclaration *own, const Declaration *wanted) {
        _cleanup_free_ char *text = NULL;
        int r = declaration_format(wanted, &text);

        if (r < 0)
                return r;
        if (own->wanted_text && streq(text, own->wanted_text))
                return 0;
        r = own_declaration_hold(own, wanted);
        if (r < 0)
                return r;
        if (strlen(text) > DECLARATION_SIZE_MAX)
                return -E2BIG;
        own->wanted_digest = declaration_digest(text);
        free(own->wanted_text);
        own->wanted_text = TAKE(text, NULL);
        return 0;
}

static bool is_local(const KnownDomain *known) {
        return known->node == INVENTORY_LOCAL && known->flags & DOMAIN_PRESENT;
}

int own_declaration_hold_uuids(OwnDeclaration *own, const Inventory *inventory) {
        _cleanup_(declaration_done) Declaration held = {};
        int r = declaration_merge(&own->held, &own->held, &held);

        for (size_t i = 0; r >= 0 && i < inventory->n; i++) {
                const KnownDomain *known = &inventory->list[i];

                if (is_local(known) && domain_is_target(known->flags))
                        r = declaration_add_uuid_of_name(&held, known->uuid, known->name);
        }
        return r < 0 ? r : set_held(own, &held);
}

bool own_declaration_is_declared(const OwnDeclaration *own, const HostStates *s) {
        return own->declared_text && s->own.digest == own->wanted_digest;
}

static int declare(OwnDeclaration *own, HostStates *s) {
        bool is_stored = own->stored_digest == own->held_digest;

        if (own_declaration_is_declared(own, s) || !is_stored || s->own.evidence == EVIDENCE_MAINTENANCE)
                return 0;
        char *text = strdup(own->wanted_text);
        if (!text)
                return -ENOMEM;
        free(TAKE(own->declared_text, text));
        host_states_set_declaration(s, own->wanted_digest);
        return 1;
}

/* In maintenance the peers count every domain of a declared name as off, also one that was defined since and has been renamed. */
static int shrink(OwnDeclaration *own, const HostStates *s) {
        _cleanup_(declaration_done) Declaration wanted = {};

        if (own->held_digest == own->wanted_digest || !own_declaration_is_declared(own, s) ||
                s->own.evidence == EVIDENCE_MAINTENANCE)
                return 0;
        for (size_t i = 0; i < s->n; i++)
                if (host_has_reported(&s->peers[i]) && !s->peers[i].has_our_declaration)
                        return 0;
        int r = declaration_parse(own->wanted_text, &wanted);
        return r < 0 ? r : set_held(own, &wanted);
}

int own_declaration_update(OwnDeclaration *own, HostStates *s) {
        int declared = own->wanted_text ? declare(own, s) : 0;
        int r = own->wanted_text && declared >= 0 ? shrink(own, s) : declared;
        const HostSet hosts = host_states_hosts(s);

        s->hosts_changed = own->held.hosts_changed || !host_set_equal(&own->held.hosts, &hosts);
        return r < 0 ? r : declared;
}

static PolicyDomain policy_domain_of(const KnownDomain *known) {
        return (PolicyDomain){ known->name, known->uuid, known->labels };
}

int declaration_of_host(
        const HostStates *s, const Policy *policy, const Inventory *inventory, Declaration *ret) {
        _cleanup_free_ DeclaredDomain *domains = calloc(inventory->n + 1, sizeof(*domains));
        size_t n = 0;

        if (!domains)
                return -ENOMEM;
        for (size_t i = 0; i < inventory->n; i++) {
                const KnownDomain *known = &inventory->list[i];

                if (domain_is_target(known->flags))
                        domains[n++] = (DeclaredDomain){ policy_domain_of(known), is_local(known) };
        }
        int r = declaration_build(policy, domains, n, ret);
        if (r < 0)
                return r;
        ret->hosts = host_states_hosts(s);
        return 0;
}

/* A peer's */

void peer_declaration_drop(PeerDeclaration *copy, HostState *h) {
        declaration_done(&copy->declaration);
        free(TAKE(copy->text, NULL));
        if (h)
                h->copy_digest = 0;
}

int peer_declaration_load(PeerDeclaration *copy, HostState *h, const char *text) {
        _cleanup_(declaration_done) Declaration declaration = {};
        int r = declaration_parse(text, &declaration);

        if (r < 0)
                return r;
        char *kept = strdup(text);
        if (!kept)
                return -ENOMEM;
        peer_declaration_drop(copy, h);
        *copy = (PeerDeclaration){ TAKE(declaration, (Declaration){}), kept };
        h->copy_digest = declaration_digest(text);
        h->copy_hosts = copy->declaration.hosts;
        return 0;
}

int peer_declaration_receive(
        PeerDeclaration *copy, HostState *h, uint64_t epoch, uint64_t serial, const char *text) {
        if (epoch != h->record.epoch || serial < h->record.serial)
                return -ESTALE;
        int r = peer_declaration_load(copy, h, text);
        if (r < 0)
                return r;
        h->record.serial = serial;
        h->record.digest = h->copy_digest;
        h->copy_is_outdated = false;
        return 0;
}

/* The name that the domain has on the peer must be covered, and each name under which it is a member. Unless the UUID is listed, so must
 * every other name that it has had: the peer may define it under any of them. */
static bool covers_uuid(const Declaration *declaration, uint32_t node, const Policy *policy,
        const Inventory *inventory, const char *uuid) {
        bool lists_uuid = declaration_lists(declaration, uuid, ""), covered = lists_uuid;

        for (size_t i = 0; i < inventory->n; i++) {
                const KnownDomain *known = &inventory->list[i];
                const PolicyDomain domain = policy_domain_of(known);

                if (!uuid_equal(known->uuid, uuid))
                        continue;
                if (declaration_covers(declaration, policy, uuid, known->name))
                        covered = true;
                else if (!lists_uuid ||
                         (known->flags & DOMAIN_PRESENT &&
                                 (known->node == node || policy_is_fenceable(policy, &domain))))
                        return false;
        }
        return covered;
}

bool peer_declaration_covers(const PeerDeclaration *copy, const HostState *h, const Policy *policy,
        const Inventory *inventory, const char *uuid, uint64_t now_usec) {
        /* Once the host boots, nothing would keep it from restoring an undeclared domain. */
        if (now_usec < h->record.until_usec &&
                inventory_count(inventory, h->record.node, uuid, DOMAIN_SAVED) == 0)
                return true;
        return host_has_current_copy(h) &&
               covers_uuid(&copy->declaration, h->record.node, policy, inventory, uuid);
}

bool peer_declaration_covers_target(const PeerDeclaration *copy, const HostState *h, const Policy *policy,
        const Inventory *inventory, const char *target, uint64_t now_usec) {
        for (size_t i = 0; i < inventory->n; i++) {
                const KnownDomain *known = &inventory->list[i];
                bool is_target = streq(known->name, target) || uuid_equal(known->uuid, target);

                if (is_target && known->flags & DOMAIN_PRESENT &&
                        !peer_declaration_covers(copy, h, policy, inventory, known->uuid, now_usec))
                        return false;
        }
        return true;
}

void peer_declaration_stop_covered(const PeerDeclaration *copy, const HostState *h, const Policy *policy,
        Inventory *inventory, uint64_t now_usec) {
        for (size_t i = 0; i < inventory->n; i++) {
                KnownDomain *known = &inventory->list[i];

                if (known->node == h->record.node && known->flags & DOMAIN_RUNNING &&
                        peer_declaration_covers(copy, h, policy, inventory, known->uuid, now_usec))
                        inventory_set_flags(inventory, known, known->flags & ~DOMAIN_RUNNING);
        }
}

void distrust_absent_lists(const HostStates *s, Inventory *inventory) {
        for (const HostState *h = s->peers; h < s->peers + s->n; h++)
                if (!h->connected)
                        inventory_set_complete(inventory, h->record.node, false);
}
