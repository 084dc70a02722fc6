/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/power/rules.h"

#include <assert.h>

/* How many turns longer an isolated host waits than one that is better connected. That one then has two of its own. */
enum { RANK_TURNS = 4 };
/* How often a lack of quorum is noted, because each change is written to disk. */
#define NOTE_QUORUM_USEC (10 * USEC_PER_SEC)

bool power_peer_is_lost(const HostStates *s, const HostState *h, uint64_t now_usec) {
        return !host_is_running(h) && !(h->record.lasting && host_states_is_down(s, h, now_usec));
}

void power_record(const HostStates *s, HostState *h, size_t device, const PowerReading *reading) {
        power_store_reading(s, h, device, reading);
        power_reconcile_reading(h, device);
}

/* The limits */

static bool is_within_interval(uint64_t usec, uint64_t now_usec) {
        return usec != 0 && now_usec < usec + POWER_OFF_INTERVAL_USEC;
}

static bool is_spent(const HostState *h, uint64_t now_usec) {
        return (h->power.off_epoch != 0 && h->power.off_epoch == h->record.epoch) ||
               is_within_interval(h->power.off_usec, now_usec);
}

bool power_is_rate_limited(const HostState *h, uint64_t now_usec) {
        return is_within_interval(h->power.off_usec, now_usec) ||
               is_within_interval(h->power.struck_usec, now_usec);
}

static void expire_limits(HostState *h, uint64_t now_usec) {
        PeerPower *p = &h->power;

        /* The peer has answered since. If its epoch is still the same, the power was not cut. */
        if (h->synced && p->view_asked_usec > p->off_usec)
                p->off_epoch = 0;
        /* An interval that has ended is forgotten. Otherwise:
         * 1. This host powers the peer off, and stores the time. The interval passes.
         * 2. This host boots. power_after_boot() cannot tell how old that time is, and begins the interval again.
         * 3. The peer hangs, and this host refuses a power-off that it may make. */
        if (!is_within_interval(p->off_usec, now_usec) && p->wanted != WANT_ON)
                p->off_usec = 0;
        if (!is_within_interval(p->struck_usec, now_usec) && !h->connected)
                p->struck_usec = 0;
}

/* Witnesses: the other hosts that this one is connected to */

static uint32_t view_of(const HostState *h, uint64_t now_usec) {
        uint32_t flags = 0;

        if (host_is_running(h) || power_probe_was(h, PROBE_ANSWERED, now_usec))
                flags |= VIEW_HEARS;
        if (power_probe_was(h, PROBE_ECHOED, now_usec))
                flags |= VIEW_ECHOES;
        if (h->power.claim_usec != 0)
                flags |= VIEW_CLAIMS;
        if (is_spent(h, now_usec) || power_has_commanded(h))
                flags |= VIEW_SPENT;
        return flags;
}

void power_make_view(const HostStates *s, uint64_t now_usec, PowerView *ret) {
        *ret = (PowerView){ .n = (uint32_t) s->n };
        for (size_t i = 0; i < s->n; i++) {
                ret->hosts[i].node = s->peers[i].record.node;
                ret->hosts[i].flags = view_of(&s->peers[i], now_usec);
        }
}

uint32_t power_view_flags(const PowerView *view, uint32_t node) {
        for (size_t i = 0; i < view->n; i++)
                if (view->hosts[i].node == node)
                        return view->hosts[i].flags;
        return 0;
}

void power_receive_view(
        HostStates *s, HostState *from, const PowerView *view, uint64_t asked_usec, uint64_t now_usec) {
        from->power.view = *view;
        if (asked_usec > from->power.view_asked_usec)
                from->power.view_asked_usec = asked_usec;
        if (!(power_view_flags(view, s->own.node) & VIEW_SPENT))
                from->power.struck_usec = 0;
        else if (from->power.struck_usec == 0)
                from->power.struck_usec = now_usec;
        for (HostState *h = s->peers; h < s->peers + s->n; h++) {
                uint32_t flags = h != from ? power_view_flags(view, h->record.node) : 0;

                if (flags & VIEW_HEARS)
                        h->power.signs_of_life++;
                if (flags & VIEW_ECHOES)
                        h->power.echoes++;
        }
}

/* True if every witness has said since this time, and recently, that it has none of these signs of the peer. A view counts from when it
 * was asked for, not from when it arrived. Otherwise:
 * 1. The peer reboots, and a witness answers that it does not hear the peer. That answer is delayed.
 * 2. The peer returns to the witness, but not to this host, which claims the power-off.
 * 3. The old answer arrives, and this host cuts the power of a peer that the witness can hear. */
static bool witnesses_agree(
        const HostStates *s, const HostState *h, uint32_t signs, uint64_t since_usec, uint64_t now_usec) {
        for (const HostState *witness = s->peers; witness < s->peers + s->n; witness++) {
                uint64_t asked_usec = witness->power.view_asked_usec;

                if (!witness->connected)
                        continue;
                if (asked_usec <= since_usec || now_usec >= asked_usec + POWER_VIEW_USEC ||
                        power_view_flags(&witness->power.view, h->record.node) & signs)
                        return false;
        }
        return true;
}

/* Of several hosts that claim the power-off, the one with the lowest node ID proceeds. Its PING carries the claim, so each of the others
 * has either begun before it answers, or defers from then on. Otherwise:
 * 1. Two hosts lose the same peer, and each hears from the other that the peer is silent.
 * 2. The first powers the peer off, and on again.
 * 3. The command of the second arrives late, and cuts the power of the peer that has just returned. */
static bool witness_goes_first(const HostStates *s, const HostState *h) {
        for (const HostState *witness = s->peers; witness < s->peers + s->n; witness++) {
                uint32_t flags =
                        witness->connected ? power_view_flags(&witness->power.view, h->record.node) : 0;

                if (flags & VIEW_SPENT || (flags & VIEW_CLAIMS && witness->record.node < s->own.node))
                        return true;
        }
        return false;
}

bool power_needs_witnesses(const HostState *h, uint64_t now_usec) {
        return h->power.claim_usec != 0 || power_find_off(h, now_usec);
}

/* Isolation: the signs that the fault is this host's own. They only make it skip turns, and not for ever: a direct cable may have failed,
 * or the quorum device may have died with the peer. */

static bool lacks_carrier(const HostState *h) {
        const PowerReading *latest = NULL;

        FOR_EACH_POWER_DEVICE(d, h)
                if (d->reading.digest != 0 && (!latest || d->reading.ended_usec > latest->ended_usec))
                        latest = &d->reading;
        return latest && latest->carrier != CARRIER_ANY;
}

static bool carrier_has_just_changed(const HostState *h, uint64_t now_usec) {
        return h->power.carrier_changed_usec != 0 &&
               now_usec < h->power.carrier_changed_usec + POWER_CARRIER_USEC;
}

/* Quorum can return before the peer's switch port forwards, so its return counts as a change of the carrier. The time is noted while quorum
 * is still lacking, so that it survives a restart; but not once that would prolong the isolation delay. Otherwise:
 * 1. A switch reboots. This host loses its quorum and the peer.
 * 2. This host's port forwards again, and the quorum device gives it a vote. The peer's port still blocks.
 * 3. Nothing shows isolation any more, so this host powers off a peer that would have answered within seconds. */
static void note_lack_of_quorum(HostState *h, const PowerConditions *conditions, uint64_t now_usec) {
        PeerPower *p = &h->power;

        if (conditions->lacks_quorum && conditions->transport_is_up && p->isolated_usec != 0 &&
                now_usec + POWER_CARRIER_USEC < p->isolated_usec + conditions->isolation_usec &&
                now_usec >= p->carrier_changed_usec + NOTE_QUORUM_USEC)
                p->carrier_changed_usec = now_usec;
}

static void track_isolation(HostState *h, const PowerConditions *conditions, uint64_t now_usec) {
        bool is_isolated =
                conditions->lacks_quorum || lacks_carrier(h) || carrier_has_just_changed(h, now_usec);

        /* The delay begins after a pause, or the better-connected side would have lost its lead by then. */
        if (!is_isolated || host_is_running(h) || conditions->is_paused)
                h->power.isolated_usec = 0;
        else if (h->power.isolated_usec == 0 || h->power.isolated_usec < h->power.lost_usec)
                h->power.isolated_usec = now_usec;
        note_lack_of_quorum(h, conditions, now_usec);
}

/* POWER_TOO_EARLY if this host need not wait. */
static PowerVerdict check_isolation(
        const HostState *h, const PowerConditions *conditions, uint64_t now_usec) {
        uint64_t end_usec = h->power.isolated_usec + conditions->isolation_usec,
                 rank_usec = RANK_TURNS * conditions->own_turn_usec;

        if (conditions->lacks_quorum && now_usec < end_usec + (lacks_carrier(h) ? 2 : 1) * rank_usec)
                return POWER_NO_QUORUM;
        if (lacks_carrier(h) && now_usec < end_usec)
                return POWER_NO_CARRIER;
        /* A loose cable changes it again and again. */
        if (carrier_has_just_changed(h, now_usec) &&
                now_usec < end_usec + 2 * rank_usec + POWER_CARRIER_USEC)
                return POWER_CARRIER_CHANGED;
        return POWER_TOO_EARLY;
}

/* The decision */

/* Returns whether the peer is running, or has shown any life since the last call. */
static bool track_silence(HostState *h, uint64_t now_usec) {
        PeerPower *p = &h->power;
        uint64_t count = p->signs_of_life + p->echoes;
        bool has_changed = p->lost_count != count;

        p->lost_count = count;
        if (!host_is_running(h)) {
                if (p->lost_usec == 0 || has_changed)
                        p->lost_usec = now_usec;
                return has_changed;
        }
        p->lost_usec = p->n_failed_offs = 0;
        FOR_EACH_POWER_DEVICE(d, h) {
                d->reading = (PowerReading){ .is_outlet = d->reading.is_outlet,
                        .ended_usec = d->reading.ended_usec };
                d->found_off_usec = d->contradicted_usec = 0;
        }
        return true;
}

/* The witnesses must have answered after the reading began. Otherwise:
 * 1. The witnesses do not hear the peer, and the device reads "off".
 * 2. In between, the peer has joined a witness: the device belongs to another machine.
 * 3. The older answers confirm the reading, and the running guests of the peer count as off. */
static void apply_evidence(HostStates *s, HostState *h, uint64_t now_usec) {
        const PowerDevice *d = power_find_off(h, now_usec);

        if (d && witnesses_agree(s, h, VIEW_HEARS, d->reading.ticket.began_usec, now_usec))
                host_states_set_powered_off(s, h);
}

/* POWER_TOO_EARLY if nothing stands against a claim. */
static PowerVerdict check_claim(
        const HostStates *s, const HostState *h, const PowerConditions *conditions, uint64_t now_usec) {
        const PowerDevice *d = power_find_switch(h, now_usec);

        if (host_is_running(h) || host_states_is_down(s, h, now_usec))
                return POWER_NOT_LOST;
        if (h->power.is_switching || h->power.wanted == WANT_ON)
                return POWER_IN_PROGRESS;
        if (!conditions->is_requested && h->power.wanted != WANT_OFF)
                return POWER_NOT_REQUESTED;
        if (conditions->pacemaker_fences)
                return POWER_LEFT_TO_PACEMAKER;
        if (!s->gate_open)
                return POWER_GATE_CLOSED;
        if (!conditions->transport_is_up)
                return POWER_TRANSPORT_DOWN;
        if (!host_states_can_last(s, h))
                return POWER_CANNOT_LAST;
        if (is_spent(h, now_usec) || power_is_rate_limited(h, now_usec))
                return POWER_SPENT;
        if (power_probe_was(h, PROBE_ANSWERED, now_usec) || power_probe_was(h, PROBE_ECHOED, now_usec))
                return POWER_PROBE_NOT_SILENT;
        if (d && d->reading.probe != PROBE_SILENT)
                return POWER_PROBE_NOT_SILENT;
        /* A PDU says "on" for a host that was shut down, and would switch it on after the power-off. */
        if (!d || power_was_found_off(h))
                return POWER_NO_DEVICE;
        if (conditions->own_turn_usec != conditions->peer_turn_usec ||
                !power_knows_turns(s, h, conditions->own_turn_usec, now_usec))
                return POWER_TURNS_UNKNOWN;
        if (conditions->is_paused)
                return POWER_PAUSED;
        if (now_usec < h->power.lost_usec + conditions->kdump_usec)
                return POWER_AWAITS_DUMP;
        return check_isolation(h, conditions, now_usec);
}

PowerVerdict power_decide(
        HostStates *s, HostState *h, const PowerConditions *conditions, uint64_t now_usec, PowerOrder *ret) {
        expire_limits(h, now_usec);
        bool is_alive = track_silence(h, now_usec);
        track_isolation(h, conditions, now_usec);
        apply_evidence(s, h, now_usec);
        power_reconcile(s, h, is_alive, now_usec);
        if (conditions->is_paused)
                power_withdraw_off(h);

        PowerVerdict verdict = check_claim(s, h, conditions, now_usec);
        if (verdict != POWER_TOO_EARLY) {
                h->power.claim_usec = 0;
                return verdict;
        }
        if (h->power.claim_usec == 0)
                h->power.claim_usec = now_usec;
        if (now_usec < h->power.lost_usec + POWER_SILENCE_USEC)
                return POWER_TOO_EARLY;
        if (!witnesses_agree(s, h, VIEW_HEARS | VIEW_ECHOES, h->power.claim_usec, now_usec))
                return POWER_AWAITS_WITNESSES;
        if (witness_goes_first(s, h))
                return POWER_LEFT_TO_WITNESS;

        const PowerDevice *d = power_find_switch(h, now_usec);
        assert(d && d->reading.probe == PROBE_SILENT);
        assert(!host_is_running(h) && !h->power.is_switching && !power_is_rate_limited(h, now_usec));
        assert(h->power.claim_usec != 0 && h->power.lost_usec != 0 && s->gate_open);
        PowerOrder order = { .device = (size_t) (d - h->power.devices), .digest = d->reading.digest };
        if (!power_take_turn(s, h, conditions->own_turn_usec, now_usec, &order.send_by_usec))
                return POWER_AWAITS_TURN;
        *ret = order;
        return POWER_GO;
}

static void restart_time(uint64_t *usec, uint64_t now_usec) {
        if (*usec != 0)
                *usec = now_usec;
}

void power_after_boot(HostState *h, uint64_t now_usec) {
        PeerPower *p = &h->power;

        p->clocks = (Clocks){};
        p->carrier_changed_usec = 0;
        restart_time(&p->off_usec, now_usec);
        restart_time(&p->struck_usec, now_usec);
        restart_time(&p->on_usec, now_usec + POWER_STAY_OFF_USEC);
        FOR_EACH_POWER_DEVICE(d, h) {
                d->carrier_mark = 0;
                if (d->commanded_usec != POWER_EXECUTED)
                        restart_time(&d->commanded_usec, now_usec);
        }
        /* The request has ended with this host's guests. */
        power_withdraw_off(h);
}
