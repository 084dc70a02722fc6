/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/hosts-private.h"

bool hosts_peer_health(const Hosts *hosts, uint32_t node, PeerHealth *ret) {
        const Peer *p = hosts_find(hosts, node);

        if (!p)
                return false;
        const HostState *h = peer_state(p);
        *ret = (PeerHealth){ h->name, peer_state_to_string(p),
                peer_backend(p)->off ? evidence_to_string((Evidence) h->record.evidence) : "", p->warning,
                &p->host->groups };
        return true;
}

const char *hosts_own_name(const Hosts *hosts) {
        const Nodes *nodes = &hosts->cluster->nodes;

        for (size_t i = 0; i < nodes->n; i++)
                if (nodes->list[i].id == hosts->states.own.node)
                        return nodes->list[i].name;
        return NULL;
}

const char *hosts_gate_state(const Hosts *hosts) {
        return hosts->states.own.gate != GATE_HOOK ? "" : hosts->states.gate_open ? "open" : "closed";
}

const char *hosts_objection(const Hosts *hosts) {
        if (hosts->cluster->nodes.objection || !hosts->lacks_quorum_provider)
                return hosts->cluster->nodes.objection;
        return "corosync was started without a quorum provider, so the loss of a host cannot be detected; restart it on every host";
}

/* As has_majority() in host-states.c, once this peer is gone. lost: NULL for this host. */
static bool keeps_majority(const HostStates *s, const HostState *lost) {
        size_t n = lost ? 1 : 0;

        for (size_t i = 0; i < s->n; i++)
                n += &s->peers[i] != lost && s->peers[i].synced;
        return s->n == 1 ? n == 1 : 2 * n > s->n + 1;
}

/* What keeps any evidence about this host from lasting, or NULL. p: NULL for this host. */
static const char *find_obstacle(const Hosts *hosts, const Peer *p) {
        const HostState *h = p ? peer_state(p) : NULL;

        if ((h ? h->record.gate : hosts->states.own.gate) < GATE_QUORUM)
                return "it has no start gate";
        if (h && host_states_counts_others(&hosts->states, h))
                return "it counts other hosts than this one";
        return keeps_majority(&hosts->states, h) ? NULL : "the remaining hosts would not be a majority";
}

/* Evidence from any host's device reaches the others. But only the host that gets a request powers off for it. */
static uint32_t abilities_for(const Hosts *hosts, const Peer *lost) {
        uint32_t node = lost ? peer_node(lost) : hosts->states.own.node;
        uint32_t any = lost ? peer_own_abilities(lost) : 0, every = lost ? any : VIEW_SWITCHES;

        for (size_t i = 0; i < hosts->n; i++) {
                const HostState *other = peer_state(hosts->peers[i]);
                uint32_t flags = power_view_flags(&other->power.view, node);

                if (hosts->peers[i] == lost || !other->connected)
                        continue;
                any |= flags;
                every &= flags;
        }
        return (any & VIEW_READS) | (every & VIEW_SWITCHES);
}

/* It cannot say whether it still hears a lost host. */
static bool has_older_witness(const Hosts *hosts, const Peer *lost) {
        for (size_t i = 0; i < hosts->n; i++) {
                const PeerBackend *h = hosts->peers[i]->host;

                if (hosts->peers[i] != lost && h->connected && h->version < PEER_VERSION_DECLARATIONS)
                        return true;
        }
        return false;
}

static const char *why_only_read(const Hosts *hosts, const Peer *p) {
        if (p ? p->devices_checked : hosts->own_devices_checked)
                return "only Pacemaker may power it off";
        if (p && p->turn_usec != p->declaration.declaration.turn_usec)
                return "its TurnSec= differs from this host's";
        if (p && peer_state(p)->power.off_usec != 0)
                return "it was powered off in the last ten minutes";
        for (size_t i = 0; p && !(peer_own_abilities(p) & VIEW_SWITCHES) && i < POWER_DEVICES_MAX; i++)
                if (peer_device_is_too_slow(&p->devices[i]))
                        return "its power device is too slow for TurnSec=; with IPMI, name the cipher suite with cipher=";
        return "not every other host may power it off";
}

static LossOutlook find_outcome(const Hosts *hosts, const Peer *p) {
        const char *obstacle = find_obstacle(hosts, p), *rejection = p ? p->rejection : hosts->own_rejection;
        uint32_t abilities = abilities_for(hosts, p);

        if (obstacle)
                return (LossOutlook){ LOSS_NEEDS_PERSON, obstacle };
        if (!rejection[0] && (p ? p->devices_checked : hosts->own_devices_checked))
                return (LossOutlook){ LOSS_PACEMAKER, "" };
        if (!(abilities & VIEW_READS))
                return (LossOutlook){ LOSS_NEEDS_PERSON,
                        rejection[0] ? rejection : "no other host has a working power device for it",
                        .needs_device = !rejection[0] };
        if (p && p->why_unresolved[0])
                return (LossOutlook){ LOSS_NEEDS_PERSON, p->why_unresolved };
        if (has_older_witness(hosts, p))
                return (LossOutlook){ LOSS_NEEDS_PERSON, "another host runs an older release" };
        return abilities & VIEW_SWITCHES ? (LossOutlook){ LOSS_POWER_OFF, "" }
                                         : (LossOutlook){ LOSS_READ, why_only_read(hosts, p) };
}

LossOutlook hosts_loss_outlook(const Hosts *hosts, uint32_t node) {
        const Peer *p = hosts_find(hosts, node);
        LossOutlook outlook = find_outcome(hosts, p);

        outlook.n_devices = p ? peer_device_health(p, outlook.devices) : 0;
        return outlook;
}

Answer hosts_confirms_failure(const Hosts *hosts, uint32_t node, const char **ret_why) {
        const LossOutlook outlook = find_outcome(hosts, hosts_find(hosts, node));

        *ret_why = outlook.outcome == LOSS_NEEDS_PERSON ? outlook.why : "";
        if (outlook.outcome != LOSS_NEEDS_PERSON)
                return ANSWER_YES;
        /* Pacemaker may only be stopped. */
        return outlook.needs_device && hosts->paths->outage ? ANSWER_UNKNOWN : ANSWER_NO;
}

bool hosts_down_covers(const Hosts *hosts, uint32_t node, const char *uuid) {
        const Peer *p = hosts_find(hosts, node);

        return !p || peer_down_covers(p, uuid);
}
