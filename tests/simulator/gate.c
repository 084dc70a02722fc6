/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The hook, fenced-gate, and the executor's part of the start gate (hosts-gate.c). */

#include "world.h"

bool gate_is_enforced(const Host *h) {
        return h->has_gate && !h->socket_disabled;
}

/* The rule of gate_match(). */
bool gate_holds(const Host *h, const Domain *d, const Definition *definition) {
        const PolicyDomain domain = describe(d, definition);

        return declaration_lists(&h->store.enforced, domain.uuid, domain.name) ||
               policy_is_fenceable(h->policy, &domain);
}

bool gate_admits(World *w, const Host *h, const Domain *d, const Definition *definition) {
        if (!h->powered || h == w->voter)
                return false;
        if (h->ready || !gate_is_enforced(h) || !gate_holds(h, d, definition))
                return true;
        if (d->unrelated)
                report_violation(w, d, events_now(w->events), "an unrelated guest was refused a start");
        return false;
}

/* The rule of fence_list_has(). */
static void set_aside_images(World *w, const Host *h, const FencedSet *fenced) {
        for (Domain *d = w->domains; d < w->domains + w->n_domains; d++) {
                const Definition *definition = &d->definitions[h->number];
                Instance *c = find_instance(d, h->number);

                if (!c || c->state != INSTANCE_SAVED ||
                        !fenced_set_has(fenced, d->uuids[definition->uuid]) ||
                        (fenced->n > FENCED_MAX && !gate_holds(h, d, definition)))
                        continue;
                trace_add(w, d, h, "loses its image");
                if (d->unrelated)
                        report_violation(
                                w, d, events_now(w->events), "an unrelated guest has lost its image");
                set_instance_state(w, d, c, INSTANCE_NONE);
        }
}

void set_aside_all_images(World *w, const Host *h) {
        FencedSet all = {};

        fenced_set_add_all(&all);
        set_aside_images(w, h, &all);
}

void gate_update(World *w, Host *h) {
        HostStates *s = &h->states;

        host_states_declare(s, gate_is_enforced(h) && h->store.disk.declaration && s->own.digest != 0
                                       ? GATE_HOOK
                                       : GATE_NONE);
        if (h->socket_disabled && h->lifted_epoch == 0)
                h->lifted_epoch = s->own.epoch;
        if (s->fenced.n > 0)
                set_aside_images(w, h, &s->fenced);
        if (fence_records_are_pending(s))
                fence_records_hand_over(s);
        if (h->ready || !own_epoch_is_stored(h) ||
                (h->has_gate && host_states_admission(s, local_clock(w, h)) == ADMISSION_NONE))
                return;
        if (!fence_records_are_complete(s))
                set_aside_all_images(w, h);
        open_gate(w, h);
}
