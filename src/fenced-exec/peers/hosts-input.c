/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Feeds the host states with the node list, and with what the transport, the peers and fenced-outage report. */

#include "basic/hash.h"
#include "basic/log.h"
#include "peers/hosts-private.h"
#include "peers/power/control.h"
#include "state/files.h"

/* In the gate's directory. Writing it makes fence-virt-nodes.path reload the executor. */
#define RELOAD_REQUEST_NAME "reload"

/* The configured node list. A node ID can pass to another machine, which inherits nothing. */

static void remove_host(Hosts *hosts, HostState *h) {
        hosts->has_ignored = hosts->has_ignored || h->connected;
        inventory_set_complete(&hosts->dispatcher->inventory, h->record.node, false);
        inventory_clear(&hosts->dispatcher->inventory, h->record.node, DOMAIN_RUNNING);
        host_states_remove(&hosts->states, h);
}

/* Adds a host that stands for the machine which had this node ID, with its domains. In place of a boot ID, its record identifies that
 * machine. */
static void keep_former_host(Hosts *hosts, const Peer *p) {
        Inventory *inventory = &hosts->dispatcher->inventory;
        const HostState *h = peer_state(p);
        HostState *former = hosts_add(hosts, node_number(h->name));

        if (!former || former->seen)
                return;
        former->seen = true;
        former->record.boot = declaration_digest(p->declaration.declaration.machine);
        memcpy(former->name, h->name, sizeof(former->name));
        for (size_t i = 0; i < inventory->n; i++) {
                KnownDomain domain = inventory->list[i];

                if (domain.node != h->record.node)
                        continue;
                domain.node = former->record.node;
                (void) inventory_put(inventory, &domain);
        }
        log_warning("Node %u is another host now. %s may still run guests, so it stays in the set of hosts.",
                h->record.node, h->name);
}

static void reassign_node_id(Hosts *hosts, HostState *h) {
        Inventory *inventory = &hosts->dispatcher->inventory;
        const Peer *p = hosts_find(hosts, h->record.node);
        bool has_guests = inventory_count(inventory, h->record.node, NULL, DOMAIN_PRESENT) > 0;

        if (p && p->declaration.text && has_guests &&
                !host_states_is_down(&hosts->states, h, now_boottime()))
                keep_former_host(hosts, p);
        host_states_doubt(h);
        inventory_set_complete(inventory, h->record.node, false);
}

/* corosync may only have been started with a wrong file. */
static void take_node_id(Hosts *hosts, HostState *h) {
        Peer *p = hosts_find(hosts, h->record.node);

        if (p)
                p->is_another_host = host_has_reported(h);
        if (p && host_has_reported(h) && !host_states_is_down(&hosts->states, h, now_boottime()))
                keep_former_host(hosts, p);
        remove_host(hosts, h);
}

static void add_node(Hosts *hosts, const Node *node) {
        HostState *h = hosts_add(hosts, node->id);

        if (!h)
                return;
        if (!h->connected && nodes_find(&hosts->cluster->nodes, h->name) != node->id)
                reassign_node_id(hosts, h);
        h->configured = true;
        memcpy(h->name, node->name, sizeof(h->name));
}

void hosts_apply_nodes(Hosts *hosts) {
        const Nodes *nodes = &hosts->cluster->nodes;
        HostStates *s = &hosts->states;

        hosts->overflow = false;
        for (size_t i = s->n; i-- > 0;) {
                HostState *h = &s->peers[i];
                uint32_t node = h->record.node, named = nodes_find(nodes, h->name);
                bool is_renumbered = named != 0 && named != node && named != s->own.node && !h->connected;

                h->configured = nodes->n == 0;
                h->voting_only = hosts_is_voting_only(hosts, node);
                if (node == s->own.node)
                        take_node_id(hosts, h);
                else if (is_renumbered || (h->voting_only && !host_has_reported(h)))
                        remove_host(hosts, h);
        }
        for (size_t i = 0; i < nodes->n; i++)
                add_node(hosts, &nodes->list[i]);
        hosts->outage.query.local_node = s->own.node;
        outage_client_refresh(&hosts->outage);
        hosts_rebuild(hosts);
}

/* The peer has sent HELLO from this machine. */
static void hosts_identify(Peer *p, const HostId *id) {
        const MachineText machine = machine_text(id);
        Hosts *hosts = p->hosts;

        if (p->declaration.text && !streq(p->declaration.declaration.machine, machine.text)) {
                peer_declaration_drop(&p->declaration, peer_state(p));
                hosts_save_copies(hosts);
        }
        for (HostState *h = hosts->states.peers; h < hosts->states.peers + hosts->states.n; h++)
                if (!h->configured && !host_has_reported(h) &&
                        h->record.boot == declaration_digest(machine.text)) {
                        log_notice("%s is the machine that was called %s.", peer_state(p)->name, h->name);
                        remove_host(hosts, h);
                        hosts_rebuild(hosts);
                        return;
                }
}

/* The transport and the peers */

static void lose_peer(Peer *p) {
        host_states_disconnect(peer_state(p));
        peer_power_disconnect(p);
        inventory_sync_cancel(&p->inventory);
        peer_backend_disconnect(p->host);
        inbound_requests_drop(&p->hosts->inbound, p->host);
}

static void lose_all_peers(Hosts *hosts) {
        hosts->n_unlisted = 0;
        hosts_gate_note_departure(hosts);
        for (size_t i = 0; i < hosts->n; i++) {
                hosts->peers[i]->greeting = GREETING_NONE_DUE;
                if (hosts->peers[i]->host->connected)
                        lose_peer(hosts->peers[i]);
                peer_backend_set_error(hosts->peers[i]->host, peer_link_last_error(hosts->link));
        }
}

static void set_unlisted(Hosts *hosts, uint32_t node, bool present) {
        size_t i = 0;

        while (i < hosts->n_unlisted && hosts->unlisted_nodes[i] != node)
                i++;
        if (present && i == hosts->n_unlisted && i < NODES_MAX) {
                log_warning("Node %u is not in %s. For the cure, run: fence-virtctl status", node,
                        hosts->cluster->kind->nodes);
                hosts->unlisted_nodes[hosts->n_unlisted++] = node;
        } else if (!present && i < hosts->n_unlisted)
                hosts->unlisted_nodes[i] = hosts->unlisted_nodes[--hosts->n_unlisted];
        hosts_rebuild(hosts);
}

static void add_member(Hosts *hosts, uint32_t node) {
        if (hosts_find(hosts, node))
                return;
        HostState *h = hosts_add(hosts, node);
        if (h) {
                h->seen = true;
                log_warning(
                        "Node %u is a member of the cluster, but not in %s. Adding it to the set of hosts.",
                        node, hosts->cluster->kind->nodes);
        }
        if (h || hosts->overflow)
                hosts_rebuild(hosts);
}

static void send_hello(Hosts *hosts, uint32_t node) {
        PeerMessage m;

        peer_link_begin(hosts->link, &(MessageHeader){ .kind = MESSAGE_HELLO }, &m);
        negotiation_offer(&m);
        peer_link_send(hosts->link, node, &m);
}

static void on_membership(LinkKind what, uint32_t node, void *userdata) {
        Hosts *hosts = userdata;

        if (what == LINK_JOINED && hosts->paths->outage)
                add_member(hosts, node);
        Peer *p = hosts_find(hosts, node);
        if (p && what == LINK_LEAVING)
                p->left_usec = event_now(hosts->dispatcher->event);
        if (what == LINK_LEAVING)
                return;
        if (p)
                p->greeting = what == LINK_JOINED ? GREETING_AWAITED : GREETING_NONE_DUE;
        if (what == LINK_LEFT && node == 0)
                lose_all_peers(hosts);
        else if (what == LINK_SELF) {
                if (TAKE(hosts->states.own.node, node) != node)
                        hosts_apply_nodes(hosts);
        } else if (p && what == LINK_LEFT) {
                peer_backend_set_error(p->host, "");
                lose_peer(p);
        } else if (p)
                send_hello(hosts, node);
        else if (hosts_is_voting_only(hosts, node))
                hosts->has_ignored = true;
        else if (!hosts->paths->outage)
                set_unlisted(hosts, node, what == LINK_JOINED);
        outage_client_refresh(&hosts->outage);
        hosts_changed(hosts);
}

/* Hosts that were cloned with their machine ID cannot be told apart. */
static bool is_clone(const Peer *p, const HostId *id) {
        const Hosts *hosts = p->hosts;
        bool of_peer = false;

        for (size_t i = 0; i < hosts->n; i++) {
                const PeerBackend *other = hosts->peers[i]->host;

                if (other != p->host && other->connected && memcmp(&other->id, id, sizeof(*id)) == 0)
                        of_peer = true;
        }
        if (!of_peer && memcmp(&hosts->cluster->me, id, sizeof(*id)) != 0)
                return false;
        log_error(
                "Node %u of the cluster has the machine id of %s. Remove /etc/machine-id there, run systemd-machine-id-setup, and reboot it.",
                peer_node(p), of_peer ? "another node" : "this host");
        return true;
}

/* corosync has admitted the peer, so this host may have missed a change of the key: no unit can watch an arbitrary keyfile:. */
static void reject_greeting(Peer *p) {
        const Hosts *hosts = p->hosts;

        p->greeting = GREETING_WRONG_KEY;
        if (hosts->cluster->kind == &cluster_corosync)
                (void) state_write(hosts->paths->gate_dir, RELOAD_REQUEST_NAME, "", 0);
}

/* The sender's node ID is not authenticated, so this never changes the state of a connected host. */
static void on_rejected(uint32_t node, int error, void *userdata) {
        Hosts *hosts = userdata;
        Peer *p = hosts_find(hosts, node);
        Logged *logged = p ? &p->logged : &hosts->unlisted_logged;
        const char *name = p ? peer_state(p)->name : "an unknown host";
        bool wrong_key = error == -EBADMSG;

        if (p && wrong_key && p->greeting == GREETING_AWAITED)
                reject_greeting(p);
        else if (p && p->greeting == GREETING_AWAITED)
                p->greeting = GREETING_INCOMPATIBLE;
        if (p && !p->host->connected) {
                peer_backend_set_error(p->host, wrong_key ? "its messages fail authentication"
                                                          : "incompatible peer protocol version");
                host_states_doubt(peer_state(p));
                hosts_changed(hosts);
        }
        if (wrong_key && !TAKE(logged->wrong_key, true))
                log_warning(
                        "Message from %s (node %u) failed authentication, ignoring. All hosts must have the same %s.",
                        name, node, hosts->cluster->kind->common);
        if (!wrong_key && !TAKE(logged->wrong_version, true))
                log_warning(
                        "Message from %s (node %u) has an incompatible peer protocol version, ignoring. " INCOMPATIBLE_PEER_REMEDY
                        ".",
                        name, node);
}

static void on_hello(Peer *p, const MessageHeader *head, PeerMessage *m) {
        HostState *h = peer_state(p);
        int version = negotiation_accept(m);

        if (is_clone(p, &head->from))
                return;
        if (version < 0) {
                on_rejected(h->record.node, version, p->hosts);
                return;
        }
        if (!peer_backend_receive_hello(p->host, head))
                return;
        if (version > p->logged.version) {
                log_info("Using peer protocol version %d with %s.", version, h->name);
                p->logged.version = version;
        }
        p->greeting = GREETING_NONE_DUE;
        p->left_usec = 0;
        host_states_connect(h);
        peer_power_connect(p);
        inventory_sync_cancel(&p->inventory);
        inventory_sync_request(&p->inventory, 0);
        outage_client_refresh(&p->hosts->outage);
        hosts_send_report(p, true);
        hosts_identify(p, &head->from);
        hosts_changed(p->hosts);
}

/* The transport could attribute a message to another node, so the report names its sender. */
static bool on_report(Peer *p, PeerMessage *m) {
        Hosts *hosts = p->hosts;
        HostReport report = {};

        if (!message_get_report(m, &report) || report.own.node != peer_node(p))
                return false;
        bool was_synced = peer_state(p)->synced, had_declaration = peer_state(p)->has_our_declaration;
        host_states_receive(&hosts->states, peer_state(p), &report, now_boottime());
        hosts_save(hosts);
        if (hosts->report_due || was_synced != peer_state(p)->synced) {
                outage_client_refresh(&hosts->outage);
                hosts_changed(hosts);
        }
        p->wants_declaration = p->wants_declaration || report.wants_declaration;
        if (p->wants_declaration || had_declaration != peer_state(p)->has_our_declaration ||
                fence_records_are_pending(&hosts->states) ||
                hosts->declaration.held_digest != hosts->declaration.wanted_digest)
                hosts_changed(hosts);
        if (TAKE(p->generation, report.generation) != report.generation)
                inventory_sync_request(&p->inventory, 0);
        if (report.wants_reply)
                hosts_send_report(p, false);
        return true;
}

static void on_domain(Peer *p, const MessageHeader *head, PeerMessage *m) {
        WorkerRecord record;

        if (message_get_record(m, &record) && wire_is_uuid(record.uuid))
                inventory_event(&p->hosts->dispatcher->inventory, peer_node(p), &record);
        p->generation = head->number;
        inventory_sync_request(&p->inventory, INVENTORY_DELAY_USEC);
}

static void on_call(Peer *p, const MessageHeader *head, PeerMessage *m) {
        LockRelease release;

        if (head->kind == MESSAGE_READY && !on_report(p, m))
                return;
        if (head->kind == MESSAGE_CANCEL && head->number == 0)
                peer_receive_notice(p, m);
        if (head->kind == MESSAGE_CANCEL && message_get_release(m, &release))
                granted_locks_release(p->hosts->inbound.locks, &release);
        else if (!peer_backend_receive(p->host, head, m))
                inbound_requests_receive(&p->hosts->inbound, p->host, head, m);
}

static void on_message(uint32_t node, const MessageHeader *head, PeerMessage *m, void *userdata) {
        Peer *p = hosts_find(userdata, node);

        if (!p || (head->kind != MESSAGE_HELLO && !peer_backend_accept_message(p->host, head)))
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
        case MESSAGE_STATE:
                (void) on_report(p, m);
                break;
        case MESSAGE_DOMAIN:
                on_domain(p, head, m);
                break;
        case MESSAGE_DECLARATION:
                peer_receive_declaration(p, m);
                break;
        case MESSAGE_CHECK:
                peer_receive_check(p, head, m);
                break;
        case MESSAGE_VERDICT:
                peer_receive_verdict(p, head, m);
                break;
        default:
                on_call(p, head, m);
        }
}

const PeerLinkHandler hosts_link_handler = {
        .changed = on_membership, .message = on_message, .rejected = on_rejected
};

/* fenced-outage */

static OutageNode find_outage(const OutageReply *reply, uint32_t id) {
        OutageNode node = {};

        for (size_t i = 0; reply && i < reply->n; i++)
                if (reply->nodes[i].node == id)
                        node = reply->nodes[i];
        node.rejection[REJECTION_SIZE - 1] = '\0';
        return node;
}

static void apply_outage(Peer *p, const OutageReply *reply) {
        HostState *h = peer_state(p);
        const OutageNode node = find_outage(reply, h->record.node);
        Membership membership = !reply                       ? MEMBERSHIP_UNKNOWN
                                : node.kind == OUTAGE_MEMBER ? MEMBERSHIP_PRESENT
                                                             : MEMBERSHIP_ABSENT;
        if (membership == MEMBERSHIP_PRESENT && h->membership == MEMBERSHIP_UNKNOWN &&
                hosts_ring_is_saved(p->hosts))
                host_states_resume_membership(h);
        else
                host_states_set_membership(h, membership);
        p->fencing_pending = node.kind == OUTAGE_PENDING && node.method != OUTAGE_METHOD_NONE;
        memcpy(p->rejection, node.rejection, sizeof(p->rejection));
        p->pacemaker_method = node.method;
        if (reply)
                host_states_set_fenced(&p->hosts->states, h, node.kind == OUTAGE_FENCED);
}

void hosts_on_outage(const OutageReply *reply, void *userdata) {
        Hosts *hosts = userdata;

        /* With a provider, this host is a member. */
        hosts->lacks_quorum_provider = reply && reply->n == 0;
        if (hosts->lacks_quorum_provider)
                reply = NULL;
        const OutageNode own = find_outage(reply, hosts->states.own.node);
        memcpy(hosts->own_rejection, own.rejection, sizeof(hosts->own_rejection));
        hosts->own_pacemaker_method = own.method;
        hosts->ring = reply ? reply->ring : 0;
        hosts->states.quorate = reply && reply->quorate;
        for (size_t i = 0; reply && i < reply->n; i++)
                if (reply->nodes[i].kind == OUTAGE_MEMBER)
                        add_member(hosts, reply->nodes[i].node);
        for (size_t i = 0; i < hosts->n; i++)
                apply_outage(hosts->peers[i], reply);
        hosts_save_ring(hosts);
        hosts_changed(hosts);
}
