/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Says what would follow if a host were lost. It must promise only what rules.c would then do. */

#include "peers/power/private.h"

/* As has_majority() in host-states.c, once this peer is gone. lost: NULL for this host. */
static bool keeps_majority(const HostStates *s, const HostState *lost) {
        size_t n = lost ? 1 : 0;

        for (size_t i = 0; i < s->n; i++)
                n += &s->peers[i] != lost && s->peers[i].synced;
        return s->n == 1 ? n == 1 : 2 * n > s->n + 1;
}

/* Without the broker, the remaining hosts cannot tell the loss of a host from their own isolation. */
static bool has_broker(const Hosts *hosts, const Peer *p) {
        if (!p)
                return hosts->link && peer_link_has_broker(hosts->link);
        return power_view_flags(&peer_state(p)->power.view, hosts->states.own.node) & VIEW_HAS_BROKER;
}

/* What keeps any evidence about this host from lasting, or NULL. p: NULL for this host. */
static const char *find_obstacle(const Hosts *hosts, const Peer *p) {
        const HostState *h = p ? peer_state(p) : NULL;

        if ((h ? h->record.gate : hosts->states.own.gate) < GATE_QUORUM)
                return "it has no start gate";
        if (h && host_states_counts_others(&hosts->states, h))
                return "it counts other hosts than this one";
        if (h && h->awaits_report && !h->connected && h->record.digest != 0)
                return "it has not reported since it was last seen running, so it may have lost its start gate";
        if (has_broker(hosts, p))
                return "the broker runs on that host; move it to a machine that is not one of the hosts";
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

static const char *find_device_obstacle(const Peer *p) {
        FOR_EACH_PEER_DEVICE(device, p)
                if (device_is_usable(device) && device_obstacle(device)[0])
                        return device_obstacle(device);
        return NULL;
}

static bool pacemaker_may_fence(const Hosts *hosts, const Peer *p) {
        return (p ? p->pacemaker_method : hosts->own_pacemaker_method) == OUTAGE_METHOD_ANY;
}

static const char *why_only_read(const Hosts *hosts, const Peer *p) {
        if (pacemaker_may_fence(hosts, p))
                return "only Pacemaker may power it off";
        if (!p)
                return "not every other host may power it off";
        if (p->control->turn_usec != p->declaration.declaration.turn_usec)
                return "its TurnSec= differs from this host's";
        if (peer_state(p)->power.off_usec != 0)
                return "it was powered off in the last ten minutes";
        if (power_is_rate_limited(peer_state(p), now_boottime()))
                return "it has powered this host off in the last ten minutes";
        if (!(peer_own_abilities(p) & VIEW_SWITCHES) && find_device_obstacle(p))
                return find_device_obstacle(p);
        return "not every other host may power it off";
}

static LossOutlook find_outcome(const Hosts *hosts, const Peer *p) {
        const char *obstacle = find_obstacle(hosts, p), *rejection = p ? p->rejection : hosts->own_rejection;
        uint32_t abilities = abilities_for(hosts, p);

        if (obstacle)
                return (LossOutlook){ LOSS_NEEDS_PERSON, obstacle };
        if (!rejection[0] && pacemaker_may_fence(hosts, p))
                return (LossOutlook){ LOSS_PACEMAKER, "" };
        if (!(abilities & VIEW_READS) && p && find_device_obstacle(p))
                return (LossOutlook){ LOSS_NEEDS_PERSON, find_device_obstacle(p) };
        if (!(abilities & VIEW_READS))
                return (LossOutlook){ LOSS_NEEDS_PERSON,
                        rejection[0] ? rejection : "no other host has a working power device for it",
                        .needs_device = !rejection[0] };
        if (p && p->control->reason[0])
                return (LossOutlook){ p->control->verdict >= POWER_NO_QUORUM ? LOSS_POWER_OFF
                                                                             : LOSS_NEEDS_PERSON,
                        p->control->reason };
        if (has_older_witness(hosts, p))
                return (LossOutlook){ LOSS_NEEDS_PERSON, "another host runs an older release" };
        return abilities & VIEW_SWITCHES ? (LossOutlook){ LOSS_POWER_OFF, "" }
                                         : (LossOutlook){ LOSS_READ, why_only_read(hosts, p) };
}

LossOutlook hosts_loss_outlook(const Hosts *hosts, uint32_t node) {
        const Peer *p = hosts_find(hosts, node);
        LossOutlook outlook = find_outcome(hosts, p);

        outlook.switching = outlook.switch_error = "";
        if (!p)
                return outlook;
        WantedPower wanted = peer_state(p)->power.wanted;
        outlook.n_devices = peer_device_health(p, outlook.devices);
        if (wanted == WANT_OFF || wanted == WANT_ON) {
                outlook.switching = wanted == WANT_ON ? "on" : "off";
                outlook.switch_error = p->control->switch_error;
        }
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

const char *peer_power_sign_of_life(const Peer *p) {
        uint64_t now = now_boottime();

        if (p->host->connected)
                return NULL;
        if (power_bmc_reports_on(peer_state(p), now))
                return "its BMC says \"on\"";
        return power_probe_was(peer_state(p), PROBE_ANSWERED, now) ? "it answers the probe" : NULL;
}
