/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/hosts-private.h"

const char *evidence_to_string(Evidence evidence) {
        return evidence == EVIDENCE_FENCED        ? "fenced by Pacemaker"
               : evidence == EVIDENCE_POWERED_OFF ? "off according to its power device"
               : evidence == EVIDENCE_MAINTENANCE ? "left with no fenceable domain running"
                                                  : "confirmed by an operator";
}

const char *peer_state_to_string(const Peer *p) {
        const Backend *b = peer_backend(p);

        return !b->unresponsive                        ? "up"
               : host_is_in_maintenance(peer_state(p)) ? "maintenance"
               : b->off                                ? "down"
                                                       : "unresponsive";
}

bool hosts_peer_health(const Hosts *hosts, uint32_t node, PeerHealth *ret) {
        const Peer *p = hosts_find(hosts, node);

        if (!p)
                return false;
        const HostState *h = peer_state(p);
        *ret = (PeerHealth){ h->name, peer_state_to_string(p),
                peer_backend(p)->off ? evidence_to_string((Evidence) h->record.evidence) : "", p->warning,
                p->silence ?: "", &p->host->groups, now_boottime() < h->record.until_usec };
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
