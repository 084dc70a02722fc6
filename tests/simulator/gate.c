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

bool has_ungated_image(const World *w, const Host *asker, const Host *h) {
        for (Domain *d = w->domains; w->administered && d < w->domains + w->n_domains; d++) {
                const Definition *definition = &d->definitions[h->number];
                const Instance *c = find_instance(d, h->number);
                const PolicyDomain domain = describe(d, definition);

                if (c && c->state == INSTANCE_SAVED && policy_is_fenceable(asker->policy, &domain) &&
                        !gate_holds(h, d, definition))
                        return true;
        }
        return false;
}

ImageState image_state_of(const Host *h, const Domain *d, const Instance *image) {
        const Definition *definition = &d->definitions[h->number];
        uint64_t doubt_usec = h->doubt_usec > h->lost_usec ? h->doubt_usec : h->lost_usec;

        return image_judge(
                &(ImageTimes){ image->saved_usec, h->stored[d->number].fenced_usec[definition->uuid],
                        gate_holds(h, d, definition) ? doubt_usec : 0 });
}

void set_image_aside(World *w, Domain *d, Instance *image) {
        const Stored *stored = &w->hosts[image->host].stored[d->number];

        trace_add(w, d, &w->hosts[image->host], "loses its image");
        if (d->unrelated || d->is_left_alone ||
                image->saved_usec > stored->fenced_usec[d->definitions[image->host].uuid])
                report_violation(
                        w, d, events_now(w->events), "a guest has lost its saved memory without a fence");
        set_instance_state(w, d, image, INSTANCE_NONE);
}

/* Like consume_fenced(). The directory of the images may not be mounted yet. */
static void apply_records(World *w, Host *h, const FencedSet *fenced) {
        uint64_t usec =
                h->states.fenced_were_owed && h->doubt_usec != 0 ? h->doubt_usec : events_now(w->events);

        if (fenced->n > FENCED_MAX) {
                h->lost_usec = usec;
                return;
        }
        for (Domain *d = w->domains; d < w->domains + w->n_domains; d++) {
                Stored *stored = &h->stored[d->number];
                Instance *c = find_instance(d, h->number);

                for (unsigned i = 0; i < VARIANTS; i++)
                        if (fenced_set_has(fenced, d->uuids[i]) && stored->fenced_usec[i] < usec)
                                stored->fenced_usec[i] = usec;
                if (restart_is_held(d, h) && stored->held_usec <= usec &&
                        fenced_set_has(fenced, d->uuids[stored->uuid]))
                        drop_restart(d, h);
                if (c && c->state == INSTANCE_SAVED && image_state_of(h, d, c) == IMAGE_OUTDATED &&
                        random_percent(w->events, 80))
                        set_image_aside(w, d, c);
        }
}

void doubt_images(World *w, Host *h) {
        if (h->doubt_usec == 0)
                h->doubt_usec = events_now(w->events);
}

static void confirm_departures(const World *w, Host *h) {
        for (const Domain *d = w->domains; d < w->domains + w->n_domains; d++) {
                bool *has_departed = &h->stored[d->number].has_departed;

                /* The inventory notes stops by the real clock. */
                if (*has_departed && inventory_has_arrived(&h->inventory,
                                             d->uuids[d->definitions[h->number].uuid], UINT64_MAX))
                        *has_departed = false;
        }
}

void gate_update(World *w, Host *h) {
        HostStates *s = &h->states;

        host_states_declare(s, gate_is_enforced(h) && h->store.disk.declaration && s->own.digest != 0
                                       ? GATE_HOOK
                                       : GATE_NONE);
        if (h->socket_disabled && h->lifted_epoch == 0)
                h->lifted_epoch = s->own.epoch;
        confirm_departures(w, h);
        if (!h->ready)
                distrust_absent_lists(s, &h->inventory);
        for (unsigned i = 0; !h->ready && i < w->n_hosts; i++)
                h->links[i].has_listed = h->links[i].has_listed && peer_of(h, &w->hosts[i]) &&
                                         peer_of(h, &w->hosts[i])->connected;
        host_states_set_gate_open(s, h->ready);
        if (h->socket_disabled && h->doubt_usec != 0 && !fence_records_are_complete(s))
                fenced_set_add_all(&s->fenced);
        if (s->fenced.n > 0)
                apply_records(w, h, &s->fenced);
        if (fence_records_are_pending(s))
                fence_records_hand_over(s);
        if (fence_records_are_complete(s))
                h->doubt_usec = 0;
        else
                doubt_images(w, h);
        if (h->ready || !own_epoch_is_stored(h) ||
                (h->has_gate && host_states_admission(s, local_clock(w, h)) == ADMISSION_NONE))
                return;
        open_gate(w, h);
}
