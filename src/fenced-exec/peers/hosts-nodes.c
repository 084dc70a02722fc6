/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Applies the configured node list to the set of hosts. A node ID can pass to another machine, which inherits nothing. */

#include "log.h"
#include "node-number.h"
#include "peers/hosts-private.h"

#include <string.h>

static void remove_host(Hosts *all, HostState *h) {
        all->has_ignored = all->has_ignored || h->connected;
        inventory_set_complete(&all->dispatcher->inventory, h->record.node, false);
        inventory_clear(&all->dispatcher->inventory, h->record.node, DOMAIN_RUNNING);
        host_states_remove(&all->states, h);
}

/* Adds a host that stands for the machine which had this node ID, with its domains. In place of a boot ID, its record identifies that
 * machine. */
static void keep_former_host(Hosts *all, const Peer *p) {
        Inventory *inventory = &all->dispatcher->inventory;
        const HostState *h = peer_state(p);
        HostState *former = hosts_add(all, node_number(h->name));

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
        log_warning(
                "Node %u has another name now. %s may still run guests, so it stays in the set of hosts.",
                h->record.node, h->name);
}

static void reassign(Hosts *all, HostState *h) {
        Inventory *inventory = &all->dispatcher->inventory;
        const Peer *p = hosts_find(all, h->record.node);
        bool has_guests = inventory_count(inventory, h->record.node, NULL, DOMAIN_PRESENT) > 0;

        if (p && p->declaration.text && has_guests && !host_states_is_down(&all->states, h, now_boottime()))
                keep_former_host(all, p);
        host_states_doubt(h);
        inventory_set_complete(inventory, h->record.node, false);
}

static void add_node(Hosts *all, const Node *node) {
        HostState *h = hosts_add(all, node->id);

        if (!h)
                return;
        if (!h->connected && nodes_find(&all->cluster->nodes, h->name) != node->id)
                reassign(all, h);
        h->configured = true;
        memcpy(h->name, node->name, sizeof(h->name));
        h->seen = h->seen || all->upgraded;
        if (all->upgraded && all->paths->outage && h->record.gate == GATE_UNKNOWN)
                h->record.gate = GATE_QUORUM;
}

void hosts_apply_nodes(Hosts *all) {
        const Nodes *nodes = &all->cluster->nodes;
        HostStates *s = &all->states;

        all->overflow = false;
        for (size_t i = s->n; i-- > 0;) {
                HostState *h = &s->peers[i];
                uint32_t node = h->record.node, named = nodes_find(nodes, h->name);
                bool is_renumbered = named != 0 && named != node && !h->connected;

                h->configured = nodes->n == 0;
                h->voting_only = hosts_is_voting_only(all, node);
                if (node == s->own.node || is_renumbered || (h->voting_only && !host_has_reported(h)))
                        remove_host(all, h);
        }
        for (size_t i = 0; i < nodes->n; i++)
                add_node(all, &nodes->list[i]);
        all->upgraded = false;
        all->outage.query.local_node = s->own.node;
        outage_client_refresh(&all->outage);
        hosts_rebuild(all);
}

void hosts_identify(Peer *p, const HostId *id) {
        const MachineText machine = machine_text(id);
        Hosts *all = p->all;

        if (p->declaration.text && strcmp(p->declaration.declaration.machine, machine.text) != 0) {
                peer_declaration_drop(&p->declaration, peer_state(p));
                all->store.copies_due = true;
        }
        for (HostState *h = all->states.peers; h < all->states.peers + all->states.n; h++)
                if (!h->configured && !host_has_reported(h) &&
                        h->record.boot == declaration_digest(machine.text)) {
                        log_notice("%s is the machine that was called %s.", peer_state(p)->name, h->name);
                        remove_host(all, h);
                        hosts_rebuild(all);
                        return;
                }
}
