/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Says what would follow if a host were lost, and why. forecast.c has the outcome for this host's devices, and the views for the others'. */

#include "peers/power/private.h"

static PowerForecast forecast_loss(const Peer *p) {
        ExpectedReading expected[POWER_DEVICES_MAX];
        bool has_device = false;

        FOR_EACH_PEER_DEVICE(device, p) {
                expected[device->index] = device_expected_reading(device);
                has_device = has_device || expected[device->index].digest != 0;
        }
        if (!has_device || !p->hosts->power->is_configured)
                return (PowerForecast){ .verdict = POWER_NO_DEVICE };
        return power_forecast(
                &p->hosts->states, peer_state(p), peer_power_conditions(p), expected, now_boottime());
}

static uint32_t abilities_of(PowerForecast forecast) {
        return (forecast.counts_off ? VIEW_READS : 0) | (forecast.powers_off ? VIEW_SWITCHES : 0);
}

uint32_t peer_own_abilities(const Peer *p) {
        return abilities_of(forecast_loss(p));
}

/* Without the broker, the remaining hosts cannot tell the loss of a host from their own isolation. */
static bool has_broker(const Hosts *hosts, const Peer *p) {
        if (!p)
                return hosts->link && peer_link_has_broker(hosts->link);
        return power_view_flags(&peer_state(p)->power.view, hosts->states.own.node) & VIEW_HAS_BROKER;
}

/* For a host about which no evidence would last. h: NULL for this host. */
static const char *why_nothing_lasts(const HostStates *s, const HostState *h) {
        if ((h ? h->record.gate : s->own.gate) != GATE_HOOK)
                return "it has no start gate";
        if (h && host_states_counts_others(s, h))
                return "it counts other hosts than this one";
        if (h && (h->awaits_report || !host_has_current_copy(h)))
                return "it has not reported since it was last seen running, so it may have lost its start gate";
        return s->n == 1 ? "the other host is not connected" : "the remaining hosts would not be a majority";
}

/* Evidence from any host's device reaches the others. But only the host that gets a request powers off for it. */
static uint32_t abilities_for(const Hosts *hosts, const Peer *lost, PowerForecast forecast) {
        uint32_t node = lost ? peer_node(lost) : hosts->states.own.node;
        uint32_t any = abilities_of(forecast), every = lost ? any : VIEW_SWITCHES;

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

static const char *find_device_obstacle(const Peer *p) {
        FOR_EACH_PEER_DEVICE(device, p)
                if (device_is_usable(device) && device_obstacle(device)[0])
                        return device_obstacle(device);
        return NULL;
}

static bool pacemaker_may_fence(const Hosts *hosts, const Peer *p) {
        return (p ? p->pacemaker_method : hosts->own_pacemaker_method) == OUTAGE_METHOD_ANY;
}

static bool is_rate_limited_with_any_peer(const Hosts *hosts) {
        for (size_t i = 0; i < hosts->n; i++)
                if (power_is_rate_limited(peer_state(hosts->peers[i]), now_boottime()))
                        return true;
        return false;
}

static const char *why_only_read(const Hosts *hosts, const Peer *p, PowerForecast forecast) {
        static const char others[] =
                "not every other host may power it off, so that depends on which host is asked";

        if (pacemaker_may_fence(hosts, p))
                return "only Pacemaker may power it off";
        if (!p)
                return is_rate_limited_with_any_peer(hosts)
                               ? "it was powered off, or has powered another host off, in the last ten minutes"
                               : others;
        switch (forecast.verdict) {
        case POWER_NO_DEVICE:
                return find_device_obstacle(p) ?: others;
        case POWER_TURNS_UNKNOWN:
                return peer_turn_length(p) != p->declaration.declaration.turn_usec
                               ? "its TurnSec= differs from this host's"
                               : peer_verdict_reason(p, forecast.verdict);
        default:
                return peer_verdict_reason(p, forecast.verdict) ?: others;
        }
}

/* The device of a lost host works as far as its checks go, but may have failed since. */
static const char *find_failure_since_loss(const Peer *p) {
        FOR_EACH_PEER_DEVICE(device, p)
                if (device_is_usable(device) &&
                        device_expected_reading(device).failure != DEVICE_FAILURE_NONE)
                        return device_error_in_loss(device);
        return NULL;
}

static LossOutlook explain_lack_of_evidence(const Hosts *hosts, const Peer *p, const char *rejection) {
        const char *why = p ? find_failure_since_loss(p) ?: find_device_obstacle(p) : NULL;

        if (!why && p && p->control->reason[0] && p->control->verdict != POWER_NO_DEVICE)
                why = p->control->reason;
        if (why || rejection[0])
                return (LossOutlook){ LOSS_NEEDS_PERSON, why ?: rejection };
        return (LossOutlook){ LOSS_NEEDS_PERSON, "no other host has a working power device for it",
                .needs_device = true };
}

static bool seems_to_run(const Peer *p) {
        uint64_t now = now_boottime();

        return !p->host->connected && (power_bmc_reports_on(peer_state(p), now) ||
                                              power_probe_was(peer_state(p), PROBE_ANSWERED, now));
}

static LossOutlook find_outcome(const Hosts *hosts, const Peer *p) {
        const char *rejection = p ? p->rejection : hosts->own_rejection;
        const HostState *h = p ? peer_state(p) : NULL;

        if (!power_evidence_would_last(&hosts->states, h))
                return (LossOutlook){ LOSS_NEEDS_PERSON, why_nothing_lasts(&hosts->states, h) };
        if (has_broker(hosts, p))
                return (LossOutlook){ LOSS_NEEDS_PERSON,
                        "the broker runs on that host; move it to a machine that is not one of the hosts" };
        if (!rejection[0] && pacemaker_may_fence(hosts, p))
                return (LossOutlook){ LOSS_PACEMAKER, "" };
        /* The devices of this host do nothing about its own loss. */
        const PowerForecast forecast = p ? forecast_loss(p) : (PowerForecast){};
        uint32_t abilities = abilities_for(hosts, p, forecast);
        if (!(abilities & VIEW_READS))
                return explain_lack_of_evidence(hosts, p, rejection);
        /* A request waits for it now. */
        if (p && p->control->reason[0])
                return (LossOutlook){ p->control->verdict >= POWER_NO_QUORUM ? LOSS_POWER_OFF
                                                                             : LOSS_NEEDS_PERSON,
                        p->control->reason };
        /* This is the host that is asked, so what the others could do does not matter. */
        if (p && p->control->was_requested && forecast.powers_off)
                return (LossOutlook){ LOSS_POWER_OFF, "" };
        if (p && !peer_backend(p)->off && seems_to_run(p) && !forecast.powers_off)
                return (LossOutlook){ LOSS_NEEDS_PERSON,
                        peer_why_devices_only_read(p) ?: why_only_read(hosts, p, forecast) };
        return abilities & VIEW_SWITCHES ? (LossOutlook){ LOSS_POWER_OFF, "" }
                                         : (LossOutlook){ LOSS_READ, why_only_read(hosts, p, forecast) };
}

LossOutlook hosts_loss_outlook(const Hosts *hosts, uint32_t node) {
        const Peer *p = hosts_find(hosts, node);
        LossOutlook outlook = find_outcome(hosts, p);

        outlook.switching = outlook.switch_error = "";
        if (!p)
                return outlook;
        WantedPower wanted = peer_state(p)->power.wanted;
        outlook.n_devices = peer_device_health(p, outlook.devices);
        outlook.has_device_failed = find_failure_since_loss(p);
        FOR_EACH_PEER_DEVICE(device, p)
                outlook.has_device_failed |= device_state(device)->has_refused;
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
