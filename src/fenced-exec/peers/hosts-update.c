/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Derives everything else from the host states: backends, reports to the peers, and the start gate. */

#include "log.h"
#include "peers/hosts-private.h"
#include "peers/message-layout.h"
#include "peers/negotiation.h"

#include <stdio.h>
#include <string.h>

/* Repairs lost reports and events. Its size does not depend on the number of domains. */
#define HEARTBEAT_USEC (15 * USEC_PER_SEC)
#define RETRY_USEC     USEC_PER_SEC

Peer *hosts_find(const Hosts *all, uint32_t node) {
        for (size_t i = 0; i < all->n; i++)
                if (host_node(all->peers[i]->host) == node)
                        return all->peers[i];
        return NULL;
}

bool hosts_is_voting_only(const Hosts *all, uint32_t node) {
        for (char **name = all->dispatcher->rules.settings->voting_only.words; name && *name; name++)
                if (nodes_find(&all->cluster->nodes, *name) == node)
                        return true;
        return false;
}

HostState *hosts_add(Hosts *all, uint32_t node) {
        if (node == 0 || node == all->states.own.node || hosts_is_voting_only(all, node))
                return NULL;
        HostState *s = host_states_add(&all->states, node);
        all->overflow = all->overflow || !s;
        return s;
}

/* An epoch is announced or acknowledged, and a declaration acknowledged, only once it is on disk. The rest of a report does not wait. */
static bool make_report(HostReport *ret, void *userdata) {
        Peer *p = userdata;
        Hosts *all = p->all;
        const HostState *to = peer_state(p);

        hosts_save(all);
        if (!hosts_own_epoch_is_stored(all)) {
                all->report_withheld = true;
                return false;
        }
        host_states_report(&all->states, to, host_clock_offset(p->host), ret);
        ret->generation = all->generation;
        HostRecord *acknowledgement = &ret->peers[to - all->states.peers];
        acknowledgement->serial = hosts_stored_serial(all, to);
        if (acknowledgement->serial != to->record.serial)
                all->report_withheld = true;
        if (!hosts_epoch_is_stored(all, to)) {
                all->report_withheld = true;
                *acknowledgement = ret->peers[--ret->n];
        }
        return true;
}

void hosts_send_report(Peer *p, bool wants_reply) {
        HostReport report;

        if (!host_id(p->host) || host_version(p->host) < PEER_VERSION_STATES || !make_report(&report, p))
                return;
        report.wants_reply = wants_reply;
        host_write_report(p->host, MESSAGE_STATE, &(HostCall){}, &report);
}

static bool is_down(void *userdata) {
        Peer *p = userdata;

        return host_states_is_down(&p->all->states, peer_state(p), now_boottime());
}

static void on_needed(void *userdata) {
        outage_client_poll(&((Peer *) userdata)->all->outage);
}

/* A connected peer can have an image only of a domain in its list. An older release would keep the record until its next boot, and
 * then apply it to a newer image. */
static bool needs_record(const Peer *p, const char *uuid) {
        const Inventory *inventory = &p->all->dispatcher->inventory;
        uint32_t node = host_node(p->host);

        if (!host_id(p->host))
                return true;
        if (host_version(p->host) < PEER_VERSION_DECLARATIONS)
                return !peer_state(p)->synced;
        return !peer_state(p)->synced || p->inventory.stale || p->inventory.query ||
               host_backend(p->host)->unresponsive ||
               inventory_count(inventory, node, uuid, DOMAIN_PRESENT) > 0;
}

void hosts_record_kill(const FenceRequest *request, void *userdata) {
        Hosts *all = userdata;
        const LockSet namesakes = inventory_lock_set(&all->dispatcher->inventory, request);

        for (size_t i = 0; i < all->n; i++)
                for (size_t k = 0; k < namesakes.n; k++)
                        if (needs_record(all->peers[i], namesakes.uuids[k])) {
                                fence_records_add(peer_state(all->peers[i]), namesakes.uuids[k]);
                                all->report_due = true;
                                hosts_changed(all);
                        }
        hosts_save(all);
}

static OffRecord record_off(const char *uuid, void *userdata) {
        Peer *p = userdata;

        if (!peer_down_covers(p, uuid))
                return OFF_NOT_COVERED;
        fence_records_add(peer_state(p), uuid);
        hosts_save(p->all);
        return hosts_off_is_stored(p->all, peer_state(p), uuid) ? OFF_STORED : OFF_PENDING;
}

static void peer_free(Peer *p) {
        peer_power_done(p);
        inventory_sync_done(&p->inventory);
        peer_declaration_drop(&p->declaration, NULL);
        free(p->incoming.text);
        if (p->host) {
                host_disconnect_permanently(p->host);
                inbound_requests_drop(&p->all->inbound, p->host);
                backend_unref(host_backend(p->host));
        }
        free(p);
}

static int add_peer(Hosts *all, HostState *s) {
        static const HostOwner owner = {
                .is_down = is_down, .needed = on_needed, .record_off = record_off, .make_report = make_report
        };
        Peer *p = calloc(1, sizeof(*p));

        if (!p)
                return -ENOMEM;
        p->all = all;
        peer_power_init(p);
        s->fenced_serial = now_boottime(); /* above those of earlier executors */
        int r = host_new(all->dispatcher->event, all->link, &owner, p, s->record.node, s->name, &p->host);
        if (r >= 0) {
                p->inventory = (InventorySync){ all->dispatcher, host_backend(p->host), all->update };
                r = inventory_sync_init(&p->inventory);
        }
        if (r < 0)
                peer_free(p);
        else
                all->peers[all->n++] = p;
        return r;
}

void hosts_remove_peers(Hosts *all) {
        /* Disown all of them first, because ending one peer's tasks can start tasks on the next. */
        for (size_t i = 0; i < all->n; i++)
                if (!peer_state(all->peers[i]))
                        host_disown(all->peers[i]->host);
        for (size_t i = all->n; i-- > 0;) {
                Peer *p = all->peers[i];

                if (peer_state(p))
                        continue;
                all->peers[i] = all->peers[--all->n];
                all->store.copies_due = true;
                if (host_node(p->host) == all->states.own.node)
                        host_set_this(p->host, true);
                peer_free(p);
        }
}

void hosts_rebuild(Hosts *all) {
        Dispatcher *d = all->dispatcher;
        Backend *list[BACKENDS_MAX];
        size_t n = 0;

        hosts_remove_peers(all);
        for (size_t i = 0; i < all->states.n; i++)
                if (!hosts_find(all, all->states.peers[i].record.node) &&
                        add_peer(all, &all->states.peers[i]) < 0)
                        all->overflow = true;
        for (size_t i = 0; i < d->here.n; i++)
                list[n++] = backend_ref(d->here.list[i]);
        for (size_t i = 0; i < all->n; i++) {
                host_configure(all->peers[i]->host, peer_state(all->peers[i])->name,
                        d->rules.settings->connect_timeout_usec);
                list[n++] = backend_ref(host_backend(all->peers[i]->host));
        }
        list[n++] = backend_ref(host_backend(all->unlisted));
        backends_replace(&d->backends, list, n);
        host_set_this(all->unlisted,
                !all->overflow && all->n_unlisted == 0 && (all->n > 0 || all->cluster->nodes.n > 0));
        all->declaration_is_outdated = true;
        hosts_changed(all);
}

static void prune(Hosts *all) {
        Inventory *c = &all->dispatcher->inventory;
        size_t before = all->states.n;

        /* Without a valid node list, no host was removed from it. */
        for (size_t i = before; all->cluster->nodes.n > 0 && i-- > 0;) {
                HostState *s = &all->states.peers[i];
                uint32_t node = s->record.node;

                if (s->configured)
                        continue;
                bool has_guests = !inventory_is_complete(c, node) ||
                                  inventory_count(c, node, NULL, DOMAIN_PRESENT) > 0;
                if (!host_states_may_remove(&all->states, s, has_guests, now_boottime()))
                        continue;
                log_notice("Removed %s from the set of hosts; its guests count as off.", s->name);
                inventory_clear(c, node, DOMAIN_RUNNING);
                inventory_set_complete(c, node, false);
                host_states_remove(&all->states, s);
        }
        if (all->states.n != before)
                hosts_rebuild(all);
}

static void set_remedy(const Peer *p, const HostState *s) {
        Backend *b = host_backend(p->host);
        char word[NODE_NAME_SIZE];

        if (node_name_is_plain(s->name))
                memcpy(word, s->name, sizeof(word));
        else
                (void) snprintf(word, sizeof(word), "%u", s->record.node);
        if (!s->connected && s->membership == MEMBERSHIP_PRESENT && !s->voting_only)
                (void) snprintf(b->remedy, sizeof(b->remedy),
                        "Run there: systemctl restart fence-virt-cluster.socket (or, if it only votes, add it to VotingOnly=)");
        else if (s->connected)
                (void) snprintf(b->remedy, sizeof(b->remedy),
                        "If it is up, fence-virtctl there shows the cause. If it is powered off, run: fence-virtctl host %s off",
                        word);
        else if (!s->configured)
                (void) snprintf(b->remedy, sizeof(b->remedy),
                        "If it will run no guests again, run: fence-virtctl host %s forget", word);
        else
                (void) snprintf(b->remedy, sizeof(b->remedy),
                        "If it is powered off, run: fence-virtctl host %s off", word);
}

static void set_warning(Peer *p, const HostState *s) {
        char text[sizeof(p->warning)] = "";

        if (s->voting_only)
                (void) snprintf(text, sizeof(text),
                        "%s is in VotingOnly=, but still counts because it has run fence-virt; run there: systemctl disable --now %s, then here: fence-virtctl host %u forget",
                        s->name, basename(p->all->paths->enabled), s->record.node);
        else if (s->record.gate == GATE_QUORUM ||
                 (s->connected && host_version(p->host) < PEER_VERSION_STATES))
                (void) snprintf(text, sizeof(text),
                        "%s runs an older release, which declares no start gate; upgrade it", s->name);
        else if (s->record.gate == GATE_NONE)
                (void) snprintf(text, sizeof(text),
                        "%s has no start gate, so only a manual confirmation can mark it down; enable %s there, and run fence-virtctl doctor",
                        s->name, basename(p->all->paths->enabled));
        else if (s->record.gate == GATE_HOOK && s->record.digest == 0)
                (void) snprintf(text, sizeof(text),
                        "%s runs an older release, which does not declare the domains that its start gate holds; upgrade it",
                        s->name);
        else if (host_states_counts_others(&p->all->states, s))
                (void) snprintf(text, sizeof(text),
                        "%s counts other hosts than this one, so only a manual confirmation can mark it down; compare %s, VotingOnly= and \"fence-virtctl host\" on both",
                        s->name, p->all->cluster->kind->nodes);
        else if (p->rejection[0])
                (void) snprintf(text, sizeof(text),
                        "fencing %s does not prove a power cut: %s; see fenced-outage(8)", s->name,
                        p->rejection);
        if (text[0] && strcmp(text, p->warning) != 0)
                log_warning("Warning: %s.", text);
        memcpy(p->warning, text, sizeof(text));
}

const char *evidence_to_string(Evidence evidence) {
        return evidence == EVIDENCE_FENCED        ? "fenced by Pacemaker"
               : evidence == EVIDENCE_POWERED_OFF ? "off according to its power device"
               : evidence == EVIDENCE_MAINTENANCE ? "left with no fenceable domain running"
                                                  : "confirmed by an operator";
}

const char *peer_state_to_string(const Peer *p) {
        const Backend *b = host_backend(p->host);

        return !b->unresponsive                                         ? "up"
               : !b->off                                                ? "unresponsive"
               : peer_state(p)->record.evidence == EVIDENCE_MAINTENANCE ? "maintenance"
                                                                        : "down";
}

static void update_peer(Peer *p) {
        Inventory *c = &p->all->dispatcher->inventory;
        const HostState *s = peer_state(p);
        const Backend *b = host_backend(p->host);
        bool down = is_down(p);

        if (down && !b->off) {
                log_notice("Host %s is down (%s); treating its guests as off.", s->name,
                        evidence_to_string((Evidence) s->record.evidence));
                inventory_clear(c, b->node, DOMAIN_RUNNING);
        } else if (!down && b->off)
                log_notice("Host %s no longer counts as down.", s->name);
        set_remedy(p, s);
        set_warning(p, s);
        host_set_state(
                p->host, down, p->fencing_pending && !p->rejection[0] && s->record.gate >= GATE_QUORUM);
}

/* The entries of release 0.1.0 name no host, so they depend on all peers. */
static void retire_old_inventory(const Hosts *all) {
        Inventory *c = &all->dispatcher->inventory;
        DomainFlags flags = DOMAIN_PRESENT | DOMAIN_RUNNING;

        for (size_t i = 0; i < all->n; i++)
                if (!inventory_is_complete(c, host_node(all->peers[i]->host)))
                        flags &= host_backend(all->peers[i]->host)->off ? DOMAIN_RUNNING : 0;
        inventory_clear(c, INVENTORY_ANY, flags);
}

void hosts_update(Hosts *all) {
        uint64_t now = event_now(all->dispatcher->event);
        bool waiting = false;

        /* An older release withdraws "down" when it sees this host, so any reply is an acknowledgement. */
        for (size_t i = 0; i < all->n; i++)
                if (all->peers[i]->has_replied && host_version(all->peers[i]->host) < PEER_VERSION_STATES)
                        peer_state(all->peers[i])->synced = peer_state(all->peers[i])->acked = true;
        hosts_power_update(all);
        for (size_t i = 0; i < all->n; i++)
                update_peer(all->peers[i]);
        retire_old_inventory(all);
        hosts_update_declaration(all);
        hosts_gate_update(all);
        if (now >= all->heartbeat_usec) {
                all->heartbeat_usec = now + HEARTBEAT_USEC;
                all->report_due = all->store.check_due = true;
                if (all->store.states_failed)
                        all->store.states_due = true;
                if (all->store.copies_failed)
                        all->store.copies_due = true;
        }
        hosts_save(all);

        bool report_due = TAKE(all->report_due, false);
        for (size_t i = 0; i < all->n; i++) {
                const HostState *s = peer_state(all->peers[i]);

                if (report_due)
                        hosts_send_report(all->peers[i], !s->synced);
                peer_send_declaration(all->peers[i]);
                waiting = waiting || (s->connected && !s->synced);
        }
        if (hosts_own_epoch_is_stored(all)) {
                inbound_requests_resume(&all->inbound);
                prune(all); /* after the reports, which propagate "forgotten" */
        }
        /* On a fixed grid, so that frequent updates cannot postpone the tick. */
        event_arm(all->tick, waiting || !all->states.gate_open ? (now / RETRY_USEC + 1) * RETRY_USEC
                                                               : all->heartbeat_usec);
}
