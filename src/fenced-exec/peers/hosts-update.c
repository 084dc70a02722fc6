/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Derives everything else from the host states: backends, reports to the peers, and the start gate. */

#include "basic/log.h"
#include "peers/hosts-private.h"
#include "peers/power/control.h"
#include "peers/power/readings.h"

#include <stdarg.h>

/* Repairs lost reports and events. Its size does not depend on the number of domains. */
#define HEARTBEAT_USEC (15 * USEC_PER_SEC)
#define RETRY_USEC     USEC_PER_SEC

bool hosts_is_voting_only(const Hosts *hosts, uint32_t node) {
        for (char **name = hosts->dispatcher->rules.settings->voting_only.words; name && *name; name++)
                if (nodes_find(&hosts->cluster->nodes, *name) == node)
                        return true;
        return false;
}

HostState *hosts_add(Hosts *hosts, uint32_t node) {
        if (node == 0 || node == hosts->states.own.node || hosts_is_voting_only(hosts, node))
                return NULL;
        HostState *h = host_states_add(&hosts->states, node);
        hosts->overflow = hosts->overflow || !h;
        return h;
}

/* An epoch is announced or acknowledged, and a declaration acknowledged, only once it is on disk. The rest of a report does not wait. */
static bool make_report(HostReport *ret, void *userdata) {
        Peer *p = userdata;
        Hosts *hosts = p->hosts;
        const HostState *to = peer_state(p);

        hosts_save(hosts);
        if (!hosts_own_epoch_is_stored(hosts)) {
                hosts_report_when_stored(hosts);
                return false;
        }
        host_states_report(&hosts->states, to, p->host->offset_usec, ret);
        ret->generation = hosts->generation;
        HostRecord *acknowledgement = &ret->peers[to - hosts->states.peers];
        acknowledgement->serial = hosts_stored_serial(hosts, to);
        if (acknowledgement->serial != to->record.serial)
                hosts_report_when_stored(hosts);
        if (!hosts_epoch_is_stored(hosts, to)) {
                hosts_report_when_stored(hosts);
                *acknowledgement = ret->peers[--ret->n];
        }
        return true;
}

void hosts_send_report(Peer *p, bool wants_reply) {
        HostReport report;

        if (!p->host->connected || !make_report(&report, p))
                return;
        report.wants_reply = wants_reply;
        peer_write_report(p->host, MESSAGE_STATE, &(PeerCall){}, &report);
}

static bool is_down(void *userdata) {
        Peer *p = userdata;

        return host_states_is_down(&p->hosts->states, peer_state(p), now_boottime());
}

static void on_needed(void *userdata) {
        outage_client_poll(&((Peer *) userdata)->hosts->outage);
}

/* For every peer, since "virsh restore" needs no definition. */
void hosts_record_kill(const FenceRequest *request, void *userdata) {
        Hosts *hosts = userdata;
        const LockSet namesakes = inventory_lock_set(&hosts->dispatcher->inventory, request);

        /* It only sets an image aside, and an absence proof follows. A record would also cancel the restart that a reboot has left. */
        if (request->action == ACTION_OFF && request->exclusive)
                return;
        for (size_t i = 0; i < hosts->n; i++)
                for (size_t k = 0; k < namesakes.n; k++)
                        fence_records_add(peer_state(hosts->peers[i]), namesakes.uuids[k]);
        hosts_report_soon(hosts);
        hosts_save(hosts);
}

static bool down_covers(const char *target, void *userdata) {
        const Peer *p = userdata;
        const Dispatcher *dispatcher = p->hosts->dispatcher;

        return peer_declaration_covers_target(&p->declaration, peer_state(p), dispatcher->rules.policy,
                &dispatcher->inventory, target, now_boottime());
}

static void explain_uncovered(const char *target, char ret[static WORKER_MESSAGE_SIZE], void *userdata) {
        const Peer *p = userdata;
        FenceRequest request = {};

        COPY_STRING(request.name, target);
        COPY_STRING(request.uuid, target);
        bool is_saved = inventory_listed_on_silent(
                                &p->hosts->dispatcher->inventory, peer_node(p), &request) == LISTED_SAVED;
        (void) snprintf(ret, WORKER_MESSAGE_SIZE,
                "it has not declared that its start gate holds this domain%s. %.150s",
                is_saved ? ", and could resume it" : "",
                is_saved ? "Let it rejoin, or remove it from the cluster" : peer_backend(p)->remedy);
}

static bool has_image(const char *uuid, void *userdata) {
        Peer *p = userdata;

        return inventory_count(&p->hosts->dispatcher->inventory, peer_state(p)->record.node, uuid,
                       DOMAIN_SAVED) > 0 &&
               !fence_records_have(peer_state(p), uuid);
}

static OffRecord record_off(const char *uuid, void *userdata) {
        Peer *p = userdata;

        if (!peer_down_covers(p, uuid))
                return OFF_NOT_COVERED;
        fence_records_add(peer_state(p), uuid);
        hosts_save(p->hosts);
        return hosts_off_is_stored(p->hosts, peer_state(p), uuid) ? OFF_STORED : OFF_PENDING;
}

static void put_keys(PeerMessage *m, void *userdata) {
        peer_put_keys(userdata, m);
}

static void peer_free(Peer *p) {
        peer_control_free(p->control);
        inventory_sync_done(&p->inventory);
        peer_declaration_drop(&p->declaration, NULL);
        free(p->incoming.text);
        if (p->host) {
                peer_backend_close(p->host);
                inbound_requests_drop(&p->hosts->inbound, p->host);
                backend_unref(peer_backend(p));
        }
        free(p);
}

DEFINE_CLEANUP(Peer *, peer_free)

static int add_peer(Hosts *hosts, HostState *h) {
        static const PeerOwner owner = { .is_down = is_down,
                .needed = on_needed,
                .down_covers = down_covers,
                .explain_uncovered = explain_uncovered,
                .has_image = has_image,
                .record_off = record_off,
                .make_report = make_report,
                .put_keys = put_keys };
        _cleanup_(peer_freep) Peer *p = calloc(1, sizeof(*p));

        if (!p)
                return -ENOMEM;
        p->hosts = hosts;
        int r = peer_control_new(p, &p->control);
        if (r < 0)
                return r;
        h->fenced_serial = now_boottime(); /* above those of earlier executors */
        r = peer_backend_new(
                hosts->dispatcher->event, hosts->link, &owner, p, h->record.node, h->name, &p->host);
        if (r < 0)
                return r;
        peer_power_load_turn(p);
        p->recorded = peer_load_recorded_state(p);
        p->inventory = (InventorySync){ hosts->dispatcher, peer_backend(p), hosts->update };
        r = inventory_sync_init(&p->inventory);
        if (r < 0)
                return r;
        hosts->peers[hosts->n++] = TAKE(p, NULL);
        return 0;
}

void hosts_remove_peers(Hosts *hosts) {
        /* Disown all of them first, because ending one peer's tasks can start tasks on the next. */
        for (size_t i = 0; i < hosts->n; i++)
                if (!peer_state(hosts->peers[i]))
                        peer_backend_disown(hosts->peers[i]->host);
        for (size_t i = hosts->n; i-- > 0;) {
                Peer *p = hosts->peers[i];

                if (peer_state(p))
                        continue;
                hosts->peers[i] = hosts->peers[--hosts->n];
                hosts_save_copies(hosts);
                if (peer_node(p) == hosts->states.own.node && !p->is_another_host)
                        peer_backend_set_local(p->host, true);
                peer_free(p);
        }
}

/* A broker does not report that a node has died, and a reload with the same list keeps what it has reported. */
static void set_unlisted_remedy(Hosts *hosts) {
        Backend *unlisted = &hosts->unlisted->backend;

        if (hosts->n_unlisted > 0)
                (void) snprintf(unlisted->remedy, sizeof(unlisted->remedy),
                        "Add the host with node ID %u to %s on all hosts, or switch it off. Then run on each: systemctl restart fence-virt-exec",
                        hosts->unlisted_nodes[0], hosts->cluster->kind->nodes);
        else
                (void) snprintf(unlisted->remedy, sizeof(unlisted->remedy),
                        "Correct %s, and run: systemctl reload fence-virt-exec",
                        hosts->cluster->kind->nodes);
}

void hosts_rebuild(Hosts *hosts) {
        Dispatcher *dispatcher = hosts->dispatcher;
        Backend *list[BACKENDS_MAX];
        size_t n = 0;

        hosts_remove_peers(hosts);
        for (size_t i = 0; i < hosts->states.n; i++)
                if (!hosts_find(hosts, hosts->states.peers[i].record.node) &&
                        add_peer(hosts, &hosts->states.peers[i]) < 0)
                        hosts->overflow = true;
        for (size_t i = 0; i < dispatcher->local.n; i++)
                list[n++] = backend_ref(dispatcher->local.list[i]);
        for (size_t i = 0; i < hosts->n; i++) {
                peer_backend_configure(hosts->peers[i]->host, peer_state(hosts->peers[i])->name,
                        dispatcher->rules.settings->connect_timeout_usec);
                list[n++] = backend_ref(peer_backend(hosts->peers[i]));
        }
        list[n++] = backend_ref(&hosts->unlisted->backend);
        backends_replace(&dispatcher->backends, list, n);
        bool knows_all_hosts =
                !hosts->overflow && hosts->n_unlisted == 0 && (hosts->n > 0 || hosts->cluster->nodes.n > 0);
        peer_backend_set_local(hosts->unlisted, knows_all_hosts);
        set_unlisted_remedy(hosts);
        hosts->declaration_is_outdated = true;
        hosts_changed(hosts);
}

static void remove_departed_hosts(Hosts *hosts) {
        Inventory *inventory = &hosts->dispatcher->inventory;
        size_t before = hosts->states.n;

        /* Without a valid node list, no host was removed from it. */
        for (size_t i = before; hosts->cluster->nodes.n > 0 && i-- > 0;) {
                HostState *h = &hosts->states.peers[i];
                uint32_t node = h->record.node;

                if (h->configured)
                        continue;
                bool has_guests = !inventory_is_complete(inventory, node) ||
                                  inventory_count(inventory, node, NULL, DOMAIN_PRESENT) > 0;
                if (!host_states_may_remove(&hosts->states, h, has_guests, now_boottime()))
                        continue;
                log_notice("Removed %s from the set of hosts; its guests count as off.", h->name);
                inventory_clear(inventory, node, DOMAIN_RUNNING);
                inventory_set_complete(inventory, node, false);
                host_states_remove(&hosts->states, h);
        }
        if (hosts->states.n != before)
                hosts_rebuild(hosts);
}

static _printf_(3, 4) void set_silence(Peer *p, const char *silence, const char *format, ...) {
        Backend *b = peer_backend(p);
        va_list ap;

        p->silence = silence;
        va_start(ap, format);
        (void) vsnprintf(b->remedy, sizeof(b->remedy), format, ap);
        va_end(ap);
}

static void set_remedy(Peer *p, const HostState *h) {
        const Hosts *hosts = p->hosts;
        uint64_t now = now_boottime();
        char word[NODE_NAME_SIZE];

        if (node_name_is_plain(h->name))
                memcpy(word, h->name, sizeof(word));
        else
                (void) snprintf(word, sizeof(word), "%u", h->record.node);
        if (p->greeting == GREETING_WRONG_KEY)
                set_silence(p, "wrong-key",
                        "Its messages fail authentication. Give all hosts the same %s, and run on each: systemctl reload fence-virt-exec",
                        hosts->cluster->kind->common);
        else if (p->greeting == GREETING_INCOMPATIBLE)
                set_silence(p, "incompatible",
                        "Its peer protocol version is incompatible. " INCOMPATIBLE_PEER_REMEDY);
        else if (hosts->paths->outage && hosts->link && !peer_link_is_up(hosts->link))
                set_silence(p, "own-transport",
                        "This host is not in the cluster itself; run here: fence-virtctl doctor");
        else if (host_is_in_maintenance(h) && !is_down(p))
                set_silence(p, "maintenance",
                        "It is in maintenance, but counts as down only for a majority. Boot it, or on %s, run: fence-virtctl maintenance --end",
                        word);
        else if (h->connected)
                set_silence(p, "connected",
                        "If it is up, fence-virtctl there shows the cause. If it is powered off, run: fence-virtctl host %s confirm-off",
                        word);
        else if (h->membership == MEMBERSHIP_PRESENT && !h->voting_only)
                set_silence(p, "no-executor", "%s %s, run: systemctl enable --now fence-virt-cluster.socket",
                        host_has_reported(h)
                                ? "Start fence-virt there. If that does not help, its own status has the cause. On"
                                : "If it only votes, add it to VotingOnly=. Otherwise, on",
                        word);
        else if (power_probe_was(h, PROBE_ANSWERED, now))
                set_silence(p, "answers",
                        "Its kernel answers the probe. If you cannot log in there, it hangs, so switch it off. Otherwise, on %s, run: fence-virtctl",
                        word);
        else if (power_bmc_reports_on(h, now))
                set_silence(p, "has-power",
                        "Its BMC says \"on\", so it is cut off or hangs. For how to switch it off if you cannot log in there, run on another host: fence-virtctl");
        else if (!h->configured)
                set_silence(p, "unlisted",
                        "If it will run no guests again, run: fence-virtctl host %s forget", word);
        else
                set_silence(
                        p, "silent", "If it is powered off, run: fence-virtctl host %s confirm-off", word);
}

static void set_warning(Peer *p, const HostState *h) {
        char text[sizeof(p->warning)] = "";

        if (h->voting_only)
                (void) snprintf(text, sizeof(text),
                        "%s is in VotingOnly=, but still counts because it has run fence-virt; run there: systemctl disable --now %s, then here: fence-virtctl host %u forget",
                        h->name, basename(p->hosts->paths->enabled), h->record.node);
        else if (h->record.gate == GATE_NONE)
                (void) snprintf(text, sizeof(text),
                        "%s has no start gate, so only a manual confirmation can mark it down; enable %s there, and run fence-virtctl doctor",
                        h->name, basename(p->hosts->paths->enabled));
        else if (host_states_counts_others(&p->hosts->states, h))
                (void) snprintf(text, sizeof(text),
                        "%s counts other hosts than this one, so only a manual confirmation can mark it down; compare %s, VotingOnly= and \"fence-virtctl host\" on both",
                        h->name, p->hosts->cluster->kind->nodes);
        else if (p->rejection[0])
                (void) snprintf(text, sizeof(text),
                        "Pacemaker's fencing of %s does not prove a power cut: %s; see fenced-outage(8)",
                        h->name, p->rejection);
        if (text[0] && !streq(text, p->warning))
                log_warning("Warning: %s.", text);
        memcpy(p->warning, text, sizeof(text));
}

static void update_peer(Peer *p) {
        Dispatcher *dispatcher = p->hosts->dispatcher;
        const HostState *h = peer_state(p);
        bool down = is_down(p);

        if (down) {
                peer_declaration_stop_covered(&p->declaration, h, dispatcher->rules.policy,
                        &dispatcher->inventory, now_boottime());
                granted_locks_revoke(p->hosts->inbound.locks, peer_node(p));
        }
        set_warning(p, h);
        bool fence_will_count = p->fencing_pending && !p->rejection[0] && h->record.gate == GATE_HOOK;
        peer_backend_set_state(p->host, down, fence_will_count);
        peer_record_state(p);
}

/* The entries from a census name no host, so they depend on all peers. */
static void retire_census(const Hosts *hosts) {
        Inventory *inventory = &hosts->dispatcher->inventory;
        DomainFlags flags = DOMAIN_PRESENT | DOMAIN_RUNNING;

        for (size_t i = 0; i < hosts->n; i++)
                if (!inventory_is_complete(inventory, peer_node(hosts->peers[i])))
                        flags &= peer_backend(hosts->peers[i])->off ? DOMAIN_RUNNING : 0;
        inventory_clear(inventory, INVENTORY_ANY, flags);
}

void hosts_update(Hosts *hosts) {
        uint64_t now = event_now(hosts->dispatcher->event);
        bool waiting = false;

        for (size_t i = 0; i < hosts->n; i++)
                set_remedy(hosts->peers[i], peer_state(hosts->peers[i]));
        hosts_power_update(hosts);
        hosts->transport_up_usec = hosts_transport_is_up(hosts) ? hosts->transport_up_usec ?: now : 0;
        hosts->dispatcher->is_detached = hosts->transport_up_usec == 0;
        for (size_t i = 0; i < hosts->n; i++)
                update_peer(hosts->peers[i]);
        retire_census(hosts);
        hosts_update_declaration(hosts);
        hosts_gate_update(hosts);
        if (now >= hosts->heartbeat_usec) {
                hosts->heartbeat_usec = now + HEARTBEAT_USEC;
                hosts->report_due = true;
                hosts_retry_files(hosts);
                start_locks_poll(hosts->start_locks);
                granted_locks_poll(hosts->inbound.locks);
        }
        hosts_save(hosts);

        bool report_due = TAKE(hosts->report_due, false);
        for (size_t i = 0; i < hosts->n; i++) {
                const HostState *h = peer_state(hosts->peers[i]);

                if (report_due)
                        hosts_send_report(hosts->peers[i], !h->synced);
                peer_send_declaration(hosts->peers[i]);
                waiting = waiting || (h->connected && !h->synced);
        }
        if (hosts_own_epoch_is_stored(hosts)) {
                inbound_requests_resume(&hosts->inbound);
                remove_departed_hosts(hosts); /* after the reports, which propagate "forgotten" */
        }
        /* On a fixed grid, so that frequent updates cannot postpone the tick. */
        event_arm(hosts->tick, waiting || !hosts->states.gate_open ? (now / RETRY_USEC + 1) * RETRY_USEC
                                                                   : hosts->heartbeat_usec);
}
