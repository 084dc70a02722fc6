/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Reads the devices of a lost peer, sends the commands for its wanted power, and says why it is not powered off. */

#include "audit/host-power.h"
#include "basic/log.h"
#include "peers/power/private.h"
#include "request/dispatcher.h"

#include <stdio.h>

#define TICK_USEC (250 * USEC_PER_MSEC)
/* For this long after the loss or the power-off, the devices are asked often even if nothing waits. */
#define URGENT_USEC (120 * USEC_PER_SEC)

/* Verdicts */

/* NULL while an "off" is on its way to become evidence. */
static const char *why_no_device(const Peer *p) {
        const HostStates *s = &p->hosts->states;

        if (power_was_found_off(peer_state(p)))
                return NULL;
        for (const HostState *witness = s->peers; witness < s->peers + s->n; witness++)
                if (witness->connected && power_view_flags(&witness->power.view, peer_node(p)) & VIEW_HEARS)
                        return "another host still hears it";
        FOR_EACH_PEER_DEVICE(device, p)
                if (device_is_usable(device) && device->reply.power == DEVICE_UNKNOWN &&
                        device->reply.message[0])
                        return device_error_in_loss(device);
        return peer_why_devices_only_read(p)
                       ?: "no power device that may cut its power, and is fast enough for TurnSec=, has reported it on";
}

/* For the verdicts that last a few seconds. */
static const char *verdict_to_wait(PowerVerdict verdict) {
        static const char *const waits[POWER_GO + 1] = {
                [POWER_NO_DEVICE] = "waiting for a reading of its power device",
                [POWER_TOO_EARLY] = "it has not been silent for long enough",
                [POWER_AWAITS_WITNESSES] = "waiting for the other hosts to confirm its silence",
                [POWER_AWAITS_TURN] = "waiting for the turn of this host",
        };

        return waits[verdict];
}

static const char *why_spent(const Peer *p) {
        const PeerPower *power = &peer_state(p)->power;
        uint64_t last_usec = power->off_usec > power->struck_usec ? power->off_usec : power->struck_usec,
                 now_usec = now_boottime();
        char end[sizeof("12:00:00")];

        if (!power_is_rate_limited(peer_state(p), now_usec))
                return "it has not connected since it was last powered off";
        time_t end_sec =
                (time_t) ((clock_usec(CLOCK_REALTIME) + last_usec + POWER_OFF_INTERVAL_USEC - now_usec) /
                          USEC_PER_SEC);
        (void) strftime(end, sizeof(end), "%T", localtime_r(&end_sec, &(struct tm){}));
        (void) snprintf(p->control->spent_reason, sizeof(p->control->spent_reason),
                "%s recently, and ten minutes must pass between two power-offs, until %s",
                last_usec == power->off_usec ? "it was powered off" : "it has powered this host off", end);
        return p->control->spent_reason;
}

const char *peer_verdict_reason(const Peer *p, PowerVerdict verdict) {
        static const char *const reasons[POWER_GO + 1] = {
                [POWER_LEFT_TO_PACEMAKER] = "Pacemaker fences the hosts, or did so when that one was lost",
                [POWER_GATE_CLOSED] = "the start gate of this host is closed",
                [POWER_TRANSPORT_DOWN] = "this host is not connected to corosync or the broker",
                [POWER_CANNOT_LAST] = "this host lacks a majority, or cannot rely on that host's start gate",
                [POWER_PROBE_NOT_SILENT] = "its kernel answers, or this host cannot send the probe",
                [POWER_TURNS_UNKNOWN] =
                        "the two hosts differ in TurnSec=, or have not compared their clocks lately",
                [POWER_PAUSED] = "the power-off is paused on this host, until fence-virtctl pause --end",
                [POWER_NO_QUORUM] =
                        "this host has no quorum, so the fault may be its own, and it waits longer than IsolationDelaySec=",
                [POWER_NO_CARRIER] =
                        "this host has no carrier, so the fault may be its own, and it waits for IsolationDelaySec=",
                [POWER_CARRIER_CHANGED] =
                        "the carrier or quorum of this host has changed, and it waits a minute for the switch to forward again",
                [POWER_AWAITS_DUMP] = "it may be writing a crash dump, and this host waits for KdumpSec=",
                [POWER_LEFT_TO_WITNESS] =
                        "another host is powering it off, or has done so in the last ten minutes",
        };
        const PeerDevice *first = &p->control->devices[0];
        bool has_read = first->reading.ticket.began_usec > p->control->up_usec && first->step == DEVICE_IDLE;

        if (verdict == POWER_SPENT)
                return why_spent(p);
        return verdict == POWER_NO_DEVICE && has_read ? why_no_device(p) : reasons[verdict];
}

static bool has_usable_device(const Peer *p) {
        FOR_EACH_PEER_DEVICE(device, p)
                if (device_is_usable(device))
                        return true;
        return false;
}

/* The verdicts that hold a waiting fence up for minutes, and then end by themselves. */
static bool is_delay(PowerVerdict verdict) {
        return verdict == POWER_SPENT || (verdict >= POWER_PAUSED && verdict <= POWER_AWAITS_DUMP);
}

/* Keeps the reason for the health model, and logs each once during a loss. */
static void record_verdict(Peer *p, PowerVerdict verdict) {
        const char *reason = peer_verdict_reason(p, verdict);
        PeerControl *c = p->control;

        if (verdict == POWER_NOT_LOST)
                c->logged_verdicts = 0;
        if (verdict == POWER_NOT_LOST || verdict == POWER_IN_PROGRESS || verdict >= POWER_TOO_EARLY)
                c->reason[0] = '\0';
        else if (reason && verdict != POWER_LEFT_TO_PACEMAKER) {
                COPY_STRING(c->reason, reason);
                c->verdict = verdict;
        }
        if (!reason || c->logged_verdicts & 1U << verdict || !has_usable_device(p))
                return;
        c->logged_verdicts |= 1U << verdict;
        log_notice("Not powering %s off: %s. %s", peer_state(p)->name, reason, peer_backend(p)->remedy);
        if (is_delay(verdict))
                peer_record_delay(p, reason);
}

static void trace_verdict(const Peer *p, PowerVerdict verdict, Trace trace) {
        const char *reason = peer_verdict_reason(p, verdict) ?: verdict_to_wait(verdict);

        if (reason && trace_has_request(trace))
                trace_log(trace, "Not powering %s off now: %s.", peer_state(p)->name, reason);
}

static void log_wanted(Peer *p) {
        const HostState *h = peer_state(p);
        WantedPower before = TAKE(p->control->logged_wanted, h->power.wanted);

        if (before == h->power.wanted)
                return;
        p->control->switch_error[0] = '\0';
        switch (h->power.wanted) {
        case WANT_OFF:
                log_info("%s is to be powered off.", h->name);
                break;
        case WANT_OFF_WITHDRAWN:
                log_notice(
                        "No longer powering %s off. If an earlier command still takes effect, it is switched on again.",
                        h->name);
                break;
        case WANT_ON:
                log_notice("%s was powered off, and is to be switched on again.", h->name);
                break;
        case WANT_NOTHING:
                log_info("No longer switching the power of %s.", h->name);
                break;
        }
}

/* Jobs */

static void record_reading(PeerDevice *device) {
        Peer *p = device->peer;
        HostState *h = peer_state(p);
        bool was_confirmed = h->power.wanted == WANT_ON;
        uint64_t disabled = device_state(device)->disabled;

        power_record(&p->hosts->states, h, device->index, &device->reading);
        if (!was_confirmed && h->power.wanted == WANT_ON)
                audit_host_power(p->hosts->dispatcher->audit, &p->control->cause, h->name,
                        device->reply.agent, HOST_POWER_OFF, "the device confirmed it late");
        device_doubt_if_disabled(device);
        if (device->reply.power == DEVICE_OFF && device_state(device)->disabled != disabled)
                log_warning(
                        "Warning: %s reports %s as off, but its BMC reports it as on. It may have a second power supply, so that device is disabled.",
                        device->reply.agent, h->name);
}

static void record_switch_error(PeerDevice *device, const char *action) {
        PeerControl *c = device->peer->control;

        log_wanted(device->peer);
        if (!streq(c->switch_error, device_error(device)))
                log_warning("Failed to power %s %s: %s.", peer_state(device->peer)->name, action,
                        device_error(device));
        COPY_STRING(c->switch_error, device_error(device));
}

static void finish_off(PeerDevice *device) {
        PowerOffResult result = (PowerOffResult) device->reply.off;

        power_finish_off(peer_state(device->peer), device->index, result, now_boottime());
        if (result != POWER_OFF_DONE && result != POWER_OFF_FOUND_OFF)
                record_switch_error(device, "off");
        if (result == POWER_OFF_DONE) {
                device->peer->tested_digest = device_state(device)->verified;
                hosts_save_copies(device->peer->hosts);
        }
        record_reading(device);
}

static void finish_on(PeerDevice *device) {
        power_finish_on(peer_state(device->peer));
        if (device->reply.power != DEVICE_ON)
                record_switch_error(device, "on");
        record_reading(device);
}

static void start_off(Peer *p, const PowerOrder *order, uint64_t now_usec) {
        PowerJob job = peer_power_job(p, POWER_JOB_OFF);
        HostState *h = peer_state(p);

        job.digest = order->digest;
        job.send_by_usec = p->control->send_by_usec = order->send_by_usec;
        job.request = p->control->cause;
        if (h->power.wanted != WANT_OFF)
                log_warning("Powering %s off: it shows no sign of life, and a request waits to fence %s.",
                        job.host, job.request.name);
        trace_request(&job.request, "Waiting for fenced-power to power %s off.", job.host);
        power_begin_off(h, order->device, now_usec);
        hosts_save(p->hosts);
        device_start_job(&p->control->devices[order->device], DEVICE_POWERING_OFF, job, finish_off);
}

static void start_on(PeerDevice *device) {
        const Peer *p = device->peer;
        PowerJob job =
                peer_power_job(p, peer_state(p)->power.has_tried_on ? POWER_JOB_ON_AGAIN : POWER_JOB_ON);

        job.request = p->control->cause;
        device_start_job(device, DEVICE_POWERING_ON, job, finish_on);
}

static void start_reading(PeerDevice *device, Trace trace) {
        PowerJob job = peer_power_job(device->peer, POWER_JOB_READ);

        fence_request_set_trace(&job.request, trace);
        device_start_job(device, DEVICE_READING, job, record_reading);
}

static bool is_urgent(const Peer *p, bool is_requested, uint64_t now_usec) {
        const PeerPower *power = &peer_state(p)->power;

        if (is_requested || !p->hosts->states.gate_open || power->wanted == WANT_OFF ||
                now_usec < p->control->operator_usec)
                return true;
        return now_usec < p->control->up_usec + URGENT_USEC ||
               (power->wanted == WANT_ON && now_usec < power->off_usec + URGENT_USEC);
}

/* trace: of the request that waits, if there is one. */
static void update_device(PeerDevice *device, bool urgent, Trace trace, uint64_t now_usec) {
        const Peer *p = device->peer;
        const HostState *h = peer_state(p);
        const PowerDevice *state = device_state(device);
        bool is_due = now_usec >= power_next_reading(state, urgent),
             is_read = power_awaits_effect(h, device->index) ||
                       (power_peer_is_lost(&p->hosts->states, h, now_usec) &&
                               power_device_is_trusted(state, state->verified));

        if (is_read || h->power.wanted == WANT_ON)
                power_wake_at(p->hosts, now_usec + TICK_USEC);
        if (device->step != DEVICE_IDLE)
                return;
        if (power_on_is_due(h, device->index, now_usec)) {
                if (is_due || (!h->power.has_tried_on && now_usec >= state->paused_usec))
                        start_on(device);
        } else if (is_read && is_due)
                start_reading(device, trace);
}

/* The job's own probe does not notice what the transport or another host hears. */
static void withdraw_needless_off(const Peer *p, uint64_t now_usec) {
        FOR_EACH_PEER_DEVICE(device, p)
                if (device->step == DEVICE_POWERING_OFF && peer_state(p)->power.wanted != WANT_OFF &&
                        now_usec < p->control->send_by_usec)
                        device_withdraw_job(device);
}

static bool is_covered(const char *uuid, void *userdata) {
        return peer_down_covers(userdata, uuid);
}

/* Pacemaker may be stopped on this host only. */
static bool is_fenced_by_other_pacemaker(const Peer *p) {
        for (size_t i = 0; p->pacemaker_method == OUTAGE_METHOD_UNKNOWN && i < p->hosts->n; i++) {
                const HostState *other = peer_state(p->hosts->peers[i]);

                if (other->connected && power_view_flags(&other->power.view, peer_node(p)) & VIEW_PACEMAKER)
                        return true;
        }
        return false;
}

PowerConditions peer_power_conditions(const Peer *p) {
        const Hosts *hosts = p->hosts;
        const Settings *settings = hosts->dispatcher->rules.settings;

        return (PowerConditions){
                .transport_is_up = hosts_transport_is_up(hosts),
                .is_paused = hosts->power->pause_end_usec != 0,
                .lacks_quorum = hosts->paths->outage && !hosts->states.quorate,
                .pacemaker_fences =
                        p->control->had_method || p->fencing_pending || is_fenced_by_other_pacemaker(p),
                .own_turn_usec = peer_state(p)->power.turn_usec,
                .peer_turn_usec = p->declaration.declaration.turn_usec,
                .isolation_usec = settings->isolation_usec,
                .kdump_usec = settings->kdump_usec,
        };
}

void peer_update_loss(Peer *p, uint64_t now_usec) {
        Hosts *hosts = p->hosts;
        HostState *h = peer_state(p);
        PowerConditions conditions = peer_power_conditions(p);
        FenceRequest request = {};
        PowerOrder order;

        conditions.is_requested =
                now_usec >= p->control->operator_usec && power_peer_is_lost(&hosts->states, h, now_usec) &&
                dispatcher_find_waiting(hosts->dispatcher, h->record.node, is_covered, p, &request);
        PowerVerdict verdict = power_decide(&hosts->states, h, &conditions, now_usec, &order);
        const Trace trace = fence_request_trace(&request);

        if (verdict == POWER_GO) {
                if (conditions.is_requested)
                        p->control->cause = request;
                start_off(p, &order, now_usec);
        }
        p->control->was_requested =
                verdict != POWER_NOT_LOST && (p->control->was_requested || conditions.is_requested);
        record_verdict(p, verdict);
        trace_verdict(p, verdict, trace);
        log_wanted(p);
        withdraw_needless_off(p, now_usec);
        FOR_EACH_PEER_DEVICE(device, p)
                update_device(device, is_urgent(p, conditions.is_requested, now_usec), trace, now_usec);
}
