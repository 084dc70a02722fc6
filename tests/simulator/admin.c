/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The operators. They also work on hosts that are down, cut off or in maintenance, but keep to
 * "Rules that keep the data safe" in docs/before-production.md. */

#include "basic/text-file.h"
#include "world.h"

/* --- groups --- */

static void write_words(FILE *f, const char *keyword, const Domain *d, unsigned words) {
        for (unsigned i = 0; i < VARIANTS; i++) {
                if (words & WORD_UUID << i)
                        (void) fprintf(f, "%s %s\n", keyword, d->uuids[i]);
                if (words & WORD_NAME << i)
                        (void) fprintf(f, "%s %s\n", keyword, d->names[i]);
        }
}

static Policy *policy_of(const World *w, const Groups *groups) {
        _cleanup_free_ char *text = NULL;
        Policy *policy;
        size_t size;
        FILE *f = open_memstream(&text, &size);

        if (!f)
                abort();
        if (groups->allows_all)
                (void) fputs("all\n", f);
        else if (groups->has_label)
                (void) fputs("member " LABEL_PREFIX LABEL "\n", f);
        for (const Domain *d = w->domains; d < w->domains + w->n_domains; d++)
                if (!w->administered)
                        write_words(f, "member", d, WORD_UUID);
                else if (d->unrelated)
                        write_words(f, "never", d, groups->allows_all ? WORD_NAME : 0);
                else {
                        write_words(f, "member", d, groups->allows_all ? 0 : groups->members[d->number]);
                        write_words(f, "never", d, groups->never[d->number]);
                }
        if (text_stream_close(f) < 0 || policy_parse_fenceable(text, &policy) < 0)
                abort();
        return policy;
}

static void set_groups(World *w, Host *h, const Groups *groups) {
        h->groups = *groups;
        policy_unref(h->policy);
        h->policy = policy_of(w, groups);
        h->declaration_is_outdated = true;
        if (h->powered)
                peers_update(w, h);
}

static uint8_t any_word(World *w) {
        return (uint8_t) (1U << random_below(w->events, 2 * (uint64_t) VARIANTS));
}

void set_up_groups(World *w) {
        Groups groups = { .has_label = true,
                .allows_all = w->administered && random_percent(w->events, 15) };

        for (size_t i = 0; i < ADMINISTERED_MAX; i++)
                groups.members[i] = random_percent(w->events, 50) ? WORD_NAME : WORD_UUID;
        if (w->administered && w->n_domains > 1)
                w->domains[0].unrelated = true;
        _cleanup_(policy_unrefp) Policy *policy = policy_of(w, &groups);
        for (Host *h = w->hosts; h < w->hosts + w->n_hosts; h++) {
                h->groups = groups;
                h->policy = policy_ref(policy);
                h->ignores_voter = w->voter && h != w->voter && random_percent(w->events, 50);
        }
}

static bool is_known_to_peers(const World *w, const Host *h) {
        for (const Host *peer = w->hosts; peer < w->hosts + w->n_hosts; peer++) {
                const HostState *s = host_states_find(&peer->store.disk.states, h->number + 1);

                if (s && (!h->powered || s->record.epoch != h->states.own.epoch))
                        return false;
        }
        return true;
}

/* Edits the groups of one host, and may copy them to all. */
static void change_groups(World *w, Host *h, const Domain *d) {
        bool everywhere = random_percent(w->events, 25);
        unsigned roll = (unsigned) random_below(w->events, 20);
        Groups groups = h->groups;

        if (roll == 0)
                groups.allows_all = !groups.allows_all && random_percent(w->events, 30);
        else if (roll < 3)
                groups.has_label = !groups.has_label;
        else if (roll < 8)
                groups.never[d->number] =
                        groups.never[d->number] || random_percent(w->events, 50) ? 0 : any_word(w);
        else if (random_percent(w->events, 40))
                groups.members[d->number] = 0;
        else {
                groups.members[d->number] = any_word(w);
                groups.members[d->number] |= any_word(w);
        }
        for (Host *at = w->hosts; at < w->hosts + w->n_hosts; at++) {
                if (at != h && !everywhere)
                        continue;
                at->reinstalled = at->reinstalled && !is_known_to_peers(w, at);
                if (at->reinstalled)
                        continue;
                trace_add(w, NULL, at, "gets other groups");
                set_groups(w, at, &groups);
        }
}

/* --- definitions --- */

/* A guest with local disks keeps its identity: the product assumes that no host acquires one unseen. */
static void change_definition(World *w, Host *h, Domain *d) {
        Definition *definition = &d->definitions[h->number];
        unsigned roll = (unsigned) random_below(w->events, 6);

        if (d->unrelated || h == w->voter || h->intents[d->number].starter || d->left_from == h)
                return;
        if (roll == 0) {
                definition->labelled = !definition->labelled;
                trace_add(w, d, h, definition->labelled ? "is labelled" : "loses its label");
        } else if (d->disks || find_instance(d, h->number))
                return;
        else if (roll == 1) {
                definition->kept = !definition->kept;
                trace_add(w, d, h, definition->kept ? "is defined" : "is undefined");
        } else if (roll == 2) {
                definition->name = !definition->name;
                trace_add(w, d, h, definition->name ? "gets the name b" : "gets the name a");
        } else if (roll == 3) {
                definition->uuid = !definition->uuid;
                trace_add(w, d, h, definition->uuid ? "gets the UUID 1" : "gets the UUID 0");
        } else {
                *definition = d->definitions[any_host(w)->number];
                trace_add(w, d, h, "gets the definition of another host");
        }
        definition->since_usec = events_now(w->events);
        drop_restart(d, h);
        peers_send_lists(w, h);
}

/* --- gates --- */

void withdraw_if_lifted(HostState *s, const Host *peer) {
        bool is_later = s->record.epoch > peer->lifted_epoch &&
                        s->record.epoch >> GENERATION_SHIFT == peer->states.own.epoch >> GENERATION_SHIFT;

        if (peer->powered && peer->lifted_epoch > 0 && s->record.lasting && s->record.gate == GATE_HOOK &&
                !is_later) {
                host_states_withdraw(s);
                s->fence_used = true;
        }
}

static void lift_gate(World *w, Host *h, const char *how) {
        trace_add(w, NULL, h, how);
        h->lifted_epoch = h->states.own.epoch;
        w->admitted_usec = events_now(w->events);
        if (!h->ready)
                doubt_images(w, h);
}

static void change_gate(World *w, Host *h) {
        if (!h->powered || !h->has_gate || !h->configured)
                return;
        if (h->socket_disabled) {
                trace_add(w, NULL, h, "has its socket enabled");
                h->socket_disabled = false;
        } else if (random_percent(w->events, 10)) {
                lift_gate(w, h, "has its socket disabled");
                h->socket_disabled = true;
        } else if (!h->ready && random_percent(w->events, 20)) {
                lift_gate(w, h, "has its gate overridden");
                if (h->states.own.evidence == EVIDENCE_MAINTENANCE)
                        host_states_begin_epoch(&h->states, h->boot);
                open_gate(w, h);
        }
        peers_update(w, h);
}

/* --- hosts --- */

static void confirm(World *w, Host *at, Host *h) {
        HostState *s = peer_of(at, h);

        if (!at->powered || h->powered || !s)
                return;
        const HostState before = *s;
        /* A confirmation that expires keeps the host off for most of a run, so it is rare, except where it matters most. */
        unsigned odds = has_ungated_image(w, at, h) ? 2 : w->administered ? 1000 : 50;
        if (host_states_confirm(&at->states, s, local_clock(w, at)) < 0 ||
                (!s->record.lasting && random_below(w->events, odds) > 0)) {
                *s = before;
                return;
        }
        trace_add(w, NULL, h, "is confirmed down");
        if (!s->record.lasting)
                h->off_until = events_now(w->events) + CONFIRMATION_USEC;
        peers_update(w, at);
}

/* Also a new machine with the old node ID, which may have left the node list meanwhile. */
static void reinstall(World *w, Host *h) {
        const Host *last = &w->hosts[w->n_hosts - 1];
        Groups groups = { .has_label = true };

        /* It would know nothing of a host that was removed with its guests running. */
        if (h->powered || !h->joined || (last->powered && !last->configured))
                return;
        trace_add(w, NULL, h, "is reinstalled");
        for (Domain *d = w->domains; d < w->domains + w->n_domains; d++) {
                Instance *image = find_instance(d, h->number);

                if (image)
                        set_instance_state(w, d, image, INSTANCE_NONE);
                groups.members[d->number] = WORDS_ALL;
                drop_restart(d, h);
        }
        store_erase(h);
        if (random_percent(w->events, 70))
                h->machine = ++w->number;
        h->reinstalled = true;
        h->joined = h->configured;
        set_groups(w, h, &groups);
}

static void change_voting_only(World *w, Host *h) {
        if (!w->voter || h == w->voter || !h->powered)
                return;
        HostState *s = peer_of(h, w->voter);
        if (s && h->ignores_voter && host_states_forget(s) >= 0)
                trace_add(w, NULL, h, "forgets the voting-only node");
        else {
                h->ignores_voter = !h->ignores_voter;
                trace_add(w, NULL, h, h->ignores_voter ? "sets VotingOnly=" : "clears VotingOnly=");
        }
        peers_update(w, h);
        if (!s)
                change_ring(w, NULL);
}

void administer(World *w) {
        if (!w->administered)
                return;
        Domain *d = &w->domains[random_below(w->events, w->n_domains)];
        unsigned roll = (unsigned) random_below(w->events, 100);
        Host *h = interesting_host(w);

        for (unsigned i = 0; i < w->n_hosts; i++)
                confirm(w, &w->hosts[i], any_host(w));
        if (roll < 35)
                change_groups(w, h, d);
        else if (roll < 80)
                change_definition(w, h, d);
        else if (roll < 85)
                change_gate(w, h);
        else if (roll < 92)
                change_voting_only(w, h);
        else
                reinstall(w, h);
}

/* The product assumes that every host knows the new node list. */
static bool is_whole(const World *w) {
        for (unsigned i = 0; i < w->n_hosts; i++)
                for (unsigned k = 0; k < w->n_hosts && w->hosts[i].joined; k++) {
                        const HostState *s = peer_of(&w->hosts[i], &w->hosts[k]);

                        if (i != k && w->hosts[k].joined &&
                                !(s && s->synced && is_in_ring(&w->hosts[i], &w->hosts[k]) &&
                                        w->hosts[k].states.own.evidence == EVIDENCE_NONE))
                                return false;
                }
        return true;
}

static void change_node_list(World *w, Host *h) {
        trace_add(w, NULL, h, h->joined ? "is removed from the node list" : "is added to the node list");
        h->configured = !h->joined;
        h->joined = true;
        for (unsigned i = 0; i < w->n_hosts; i++)
                if (w->hosts[i].powered)
                        peers_update(w, &w->hosts[i]);
        if (h->configured)
                host_boot(w, h);
        else
                leave_cluster(w, h, "leaves the cluster, with its guests running");
}

void operate_site(World *w) {
        Host *at = any_host(w), *h = any_host(w);
        HostState *s = peer_of(at, h);

        if (!w->voter && h->number >= 2 && h->number + 1 == w->n_hosts &&
                (!h->joined || random_percent(w->events, w->administered ? 3 : 10)) && is_whole(w))
                change_node_list(w, h);
        else if (at->powered && s && random_percent(w->events, 5))
                host_states_withdraw(s);
        else
                confirm(w, at, h);
}
