/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/hosts-health.h"
#include "peers/hosts-private.h"

bool hosts_peer_health(const Hosts *all, uint32_t node, PeerHealth *ret) {
        const Peer *p = hosts_find(all, node);

        if (!p)
                return false;
        const HostState *s = peer_state(p);
        *ret = (PeerHealth){ s->name, peer_state_to_string(p),
                host_backend(p->host)->off ? evidence_to_string((Evidence) s->record.evidence) : "",
                p->warning, host_groups(p->host) };
        return true;
}

const char *hosts_own_name(const Hosts *all) {
        const Nodes *nodes = &all->cluster->nodes;

        for (size_t i = 0; i < nodes->n; i++)
                if (nodes->list[i].id == all->states.own.node)
                        return nodes->list[i].name;
        return NULL;
}

const char *hosts_gate_state(const Hosts *all) {
        return all->states.own.gate != GATE_HOOK ? "" : all->states.gate_open ? "open" : "closed";
}

bool hosts_save_failed(const Hosts *all) {
        return hosts_store_has_failed(all);
}

/* As has_majority() in host-states.c, once this peer is gone. lost: NULL for this host. */
static bool keeps_majority(const HostStates *s, const HostState *lost) {
        size_t n = lost ? 1 : 0;

        for (size_t i = 0; i < s->n; i++)
                n += &s->peers[i] != lost && s->peers[i].synced;
        return s->n == 1 ? n == 1 : 2 * n > s->n + 1;
}

static Answer answer(Answer a, const char *why, const char **ret_why) {
        *ret_why = why;
        return a;
}

Answer hosts_confirms_failure(const Hosts *all, uint32_t node, const char **ret_why) {
        const Peer *p = hosts_find(all, node);
        const HostState *s = p ? peer_state(p) : NULL;
        const char *rejection = p ? p->rejection : all->own_rejection;

        if (!all->paths->outage)
                return answer(ANSWER_NO, "the AMQP backend has no host fencing", ret_why);
        if ((s ? s->record.gate : all->states.own.gate) < GATE_QUORUM)
                return answer(ANSWER_NO, "it has no start gate", ret_why);
        if (s && host_states_counts_others(&all->states, s))
                return answer(ANSWER_NO, "it counts other hosts than this one", ret_why);
        if (rejection[0])
                return answer(ANSWER_NO, rejection, ret_why);
        if (!keeps_majority(&all->states, s))
                return answer(ANSWER_NO, "the remaining hosts would not be a majority", ret_why);
        if (!(p ? p->devices_checked : all->own_devices_checked))
                return answer(ANSWER_UNKNOWN, "Pacemaker reports no fence devices for the hosts", ret_why);
        return answer(ANSWER_YES, "", ret_why);
}

LossOutlook hosts_loss_outlook(const Hosts *all, uint32_t node) {
        const char *why;
        Answer confirms = hosts_confirms_failure(all, node, &why);

        return (LossOutlook){ confirms == ANSWER_YES ? LOSS_PACEMAKER : LOSS_NEEDS_PERSON, why,
                .needs_device = confirms == ANSWER_UNKNOWN || !all->paths->outage };
}

bool hosts_down_covers(const Hosts *all, uint32_t node, const char *uuid) {
        const Peer *p = hosts_find(all, node);

        return !p || peer_down_covers(p, uuid);
}
