/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Feeds the host states with what the transport, the peers and fenced-outage report. */

#include "log.h"
#include "peers/hosts-private.h"
#include "peers/message-layout.h"
#include "peers/negotiation.h"

#include <stdio.h>
#include <string.h>

static void lose(Peer *p) {
        host_states_disconnect(peer_state(p));
        p->has_replied = false;
        peer_check_devices(p);
        inventory_sync_cancel(&p->inventory);
        host_disconnect(p->host);
        inbound_requests_drop(&p->all->inbound, p->host);
}

static void lose_all(Hosts *all) {
        all->n_unlisted = 0;
        all->resume_usec = 0;
        for (size_t i = 0; i < all->n; i++) {
                if (host_id(all->peers[i]->host))
                        lose(all->peers[i]);
                host_explain(all->peers[i]->host, peer_link_last_error(all->link));
        }
}

static void set_unlisted(Hosts *all, uint32_t node, bool present) {
        size_t i = 0;

        while (i < all->n_unlisted && all->unlisted_nodes[i] != node)
                i++;
        if (present && i == all->n_unlisted && i < NODES_MAX) {
                log_warning("Node %u is not in %s. Add it, and run: systemctl reload fence-virt-exec", node,
                        all->cluster->kind->nodes);
                all->unlisted_nodes[all->n_unlisted++] = node;
        } else if (!present && i < all->n_unlisted)
                all->unlisted_nodes[i] = all->unlisted_nodes[--all->n_unlisted];
        hosts_rebuild(all);
}

static void add_member(Hosts *all, uint32_t node) {
        if (hosts_find(all, node))
                return;
        HostState *s = hosts_add(all, node);
        if (s) {
                s->seen = true;
                log_warning(
                        "Node %u is a member of the cluster, but not in %s. Adding it to the set of hosts.",
                        node, all->cluster->kind->nodes);
        }
        if (s || all->overflow)
                hosts_rebuild(all);
}

static void send_hello(Hosts *all, uint32_t node) {
        PeerMessage m;

        peer_link_begin(all->link, &(MessageHeader){ .kind = MESSAGE_HELLO }, &m);
        negotiation_offer(&m);
        peer_link_send(all->link, node, &m);
}

static void on_changed(LinkKind what, uint32_t node, void *userdata) {
        Hosts *all = userdata;

        if (what == LINK_JOINED && all->paths->outage)
                add_member(all, node);
        Peer *p = hosts_find(all, node);
        if (what == LINK_LEFT && node == 0)
                lose_all(all);
        else if (what == LINK_SELF) {
                if (TAKE(all->states.own.node, node) != node)
                        hosts_apply_nodes(all);
        } else if (p && what == LINK_LEFT) {
                host_explain(p->host, "");
                lose(p);
        } else if (p)
                send_hello(all, node);
        else if (hosts_is_voting_only(all, node))
                all->has_ignored = true;
        else if (!all->paths->outage)
                set_unlisted(all, node, what == LINK_JOINED);
        outage_client_refresh(&all->outage);
        hosts_changed(all);
}

/* Hosts that were cloned with their machine ID cannot be told apart. */
static bool is_clone(const Peer *p, const HostId *id) {
        const Hosts *all = p->all;
        bool of_peer = false;

        for (size_t i = 0; i < all->n; i++) {
                const HostId *known = host_id(all->peers[i]->host);

                of_peer = of_peer || (known && all->peers[i] != p && memcmp(known, id, sizeof(*id)) == 0);
        }
        if (!of_peer && memcmp(&all->cluster->me, id, sizeof(*id)) != 0)
                return false;
        log_error(
                "Node %u of the cluster has the machine id of %s. Remove /etc/machine-id there, run systemd-machine-id-setup, and reboot it.",
                host_node(p->host), of_peer ? "another node" : "this host");
        return true;
}

/* The sender's node ID is not authenticated, so this never changes the state of a connected host. */
static void on_rejected(uint32_t node, int error, void *userdata) {
        Hosts *all = userdata;
        Peer *p = hosts_find(all, node);
        Logged *logged = p ? &p->logged : &all->unlisted_logged;
        const char *name = p ? peer_state(p)->name : "an unknown host";
        bool wrong_key = error == -EBADMSG;

        if (p && !host_id(p->host)) {
                host_explain(p->host, wrong_key ? "its messages fail authentication"
                                                : "incompatible peer protocol version");
                host_states_doubt(peer_state(p));
                hosts_changed(all);
        }
        if (wrong_key && !TAKE(logged->wrong_key, true))
                log_warning(
                        "Message from %s (node %u) failed authentication, ignoring. All hosts must have the same %s.",
                        name, node, all->cluster->kind->common);
        if (!wrong_key && !TAKE(logged->wrong_version, true))
                log_warning("Message from %s (node %u) has an incompatible peer protocol version, ignoring. "
                            "This host supports versions %d to %d. Upgrade fence-virt on the older host.",
                        name, node, PEER_VERSION_MIN, PEER_VERSION_MAX);
}

static void on_hello(Peer *p, const MessageHeader *head, PeerMessage *m) {
        HostState *s = peer_state(p);
        int version = negotiation_accept(m);

        if (is_clone(p, &head->from))
                return;
        if (version < 0) {
                on_rejected(s->record.node, version, p->all);
                return;
        }
        if (!host_receive_hello(p->host, head, version))
                return;
        if (version > p->logged.version) {
                log_info("Using peer protocol version %d with %s.", version, s->name);
                p->logged.version = version;
        }
        host_states_connect(s);
        peer_power_connect(p);
        p->has_replied = false;
        p->inventory.polls = version < PEER_VERSION_STATES;
        if (version < PEER_VERSION_STATES)
                s->record.gate = p->all->paths->outage ? GATE_QUORUM : GATE_NONE;
        inventory_sync_cancel(&p->inventory);
        inventory_sync_request(&p->inventory, 0);
        outage_client_refresh(&p->all->outage);
        hosts_send_report(p, true);
        hosts_identify(p, &head->from);
        hosts_changed(p->all);
}

/* The transport could attribute a message to another node, so the report names its sender. */
static bool on_report(Peer *p, PeerMessage *m) {
        Hosts *all = p->all;
        HostReport report = {};

        if (!message_get_report(m, host_version(p->host), &report) || report.own.node != host_node(p->host))
                return false;
        bool was_synced = peer_state(p)->synced;
        host_states_receive(&all->states, peer_state(p), &report, now_boottime());
        hosts_save(all);
        if (all->report_due || was_synced != peer_state(p)->synced) {
                outage_client_refresh(&all->outage);
                hosts_changed(all);
        }
        p->wants_declaration = p->wants_declaration || report.wants_declaration;
        if (p->wants_declaration || fence_records_are_pending(&all->states) ||
                all->declaration.held_digest != all->declaration.wanted_digest)
                hosts_changed(all);
        if (TAKE(p->generation, report.generation) != report.generation)
                inventory_sync_request(&p->inventory, 0);
        if (report.wants_reply)
                hosts_send_report(p, false);
        return true;
}

static void on_domain(Peer *p, const MessageHeader *head, PeerMessage *m) {
        WorkerRecord record = {};

        if (message_get(m, record_layout(host_version(p->host)), &record) && wire_is_uuid(record.uuid))
                inventory_event(&p->all->dispatcher->inventory, host_node(p->host), &record);
        p->generation = head->number;
        inventory_sync_request(&p->inventory, INVENTORY_DELAY_USEC);
}

static void on_call(Peer *p, const MessageHeader *head, PeerMessage *m) {
        if (head->kind == MESSAGE_READY && host_version(p->host) >= PEER_VERSION_STATES && !on_report(p, m))
                return;
        if (!host_receive(p->host, head, m))
                inbound_requests_receive(&p->all->inbound, p->host, head, m);
        else if (!TAKE(p->has_replied, true))
                hosts_changed(p->all);
}

static void on_message(uint32_t node, const MessageHeader *head, PeerMessage *m, void *userdata) {
        Peer *p = hosts_find(userdata, node);
        ShutdownNotice notice;

        if (!p || (head->kind != MESSAGE_HELLO && !host_accept_message(p->host, head)))
                return;
        switch (head->kind) {
        case MESSAGE_HELLO:
                on_hello(p, head, m);
                break;
        case MESSAGE_PING:
                peer_receive_ping(p, head, m);
                break;
        case MESSAGE_PONG:
                peer_receive_pong(p, head, m);
                break;
        case MESSAGE_SHUTDOWN:
                if (message_get(m, &shutdown_layout, &notice) && notice.node == node)
                        outage_client_report_shutdown(&p->all->outage, node, notice.ring);
                break;
        case MESSAGE_STATE:
                (void) on_report(p, m);
                break;
        case MESSAGE_DOMAIN:
                on_domain(p, head, m);
                break;
        case MESSAGE_DECLARATION:
                peer_receive_declaration(p, m);
                break;
        default:
                on_call(p, head, m);
        }
}

const PeerLinkHandler hosts_link_handler = {
        .changed = on_changed, .message = on_message, .rejected = on_rejected
};

static OutageNode find_outage(const OutageReply *reply, uint32_t id) {
        OutageNode node = {};

        for (size_t i = 0; reply && i < reply->n; i++)
                if (reply->nodes[i].node == id)
                        node = reply->nodes[i];
        node.rejection[REJECTION_SIZE - 1] = '\0';
        return node;
}

static void apply_outage(Peer *p, const OutageReply *reply) {
        HostState *s = peer_state(p);
        const OutageNode node = find_outage(reply, s->record.node);
        Membership membership = !reply                       ? MEMBERSHIP_UNKNOWN
                                : node.kind == OUTAGE_MEMBER ? MEMBERSHIP_PRESENT
                                                             : MEMBERSHIP_ABSENT;
        host_states_set_membership(s, membership);
        p->fencing_pending = node.kind == OUTAGE_PENDING;
        memcpy(p->rejection, node.rejection, sizeof(p->rejection));
        p->devices_checked = node.devices_checked;
        if (reply)
                host_states_set_fenced(&p->all->states, s, node.kind == OUTAGE_FENCED);
}

void hosts_on_outage(const OutageReply *reply, void *userdata) {
        Hosts *all = userdata;
        const OutageNode own = find_outage(reply, all->states.own.node);

        memcpy(all->own_rejection, own.rejection, sizeof(all->own_rejection));
        all->own_devices_checked = own.devices_checked;
        all->ring = reply ? reply->ring : 0;
        if (reply)
                host_states_set_quorate(&all->states, reply->quorate);
        else
                all->states.quorate = false;
        for (size_t i = 0; reply && i < reply->n; i++)
                if (reply->nodes[i].kind == OUTAGE_MEMBER)
                        add_member(all, reply->nodes[i].node);
        for (size_t i = 0; i < all->n; i++)
                apply_outage(all->peers[i], reply);
        hosts_changed(all);
}
