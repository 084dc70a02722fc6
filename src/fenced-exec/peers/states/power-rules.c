/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/states/power-rules.h"

/* Two hosts' clocks differ in rate by at most one part in this many. */
enum { DRIFT_DIVISOR = 5000 };
/* By how much a comparison of the clocks must be better than the stored one, because each change is written to disk. */
#define BETTER_CLOCKS_USEC ((int64_t) (100 * USEC_PER_MSEC))
/* In fifths of a turn: a power-off is ordered in the first, its command is sent by the third, and the rest is for the power to go. */
enum { TURN_PARTS = 5, BEGIN_PARTS = 1, SEND_PARTS = 3 };

bool power_peer_is_lost(const HostStates *s, const HostState *h, uint64_t now_usec) {
        return !host_is_running(h) && !(h->record.lasting && host_states_is_down(s, h, now_usec));
}

/* Readings */

PowerTicket power_begin_reading(const HostState *h, uint64_t now_usec) {
        return (PowerTicket){ h->record.epoch, h->power.signs_of_life, now_usec };
}

void power_verify(HostState *h, size_t device, const PowerReading *reading) {
        PowerDevice *d = &h->power.devices[device];

        /* A device changes its place when an earlier one is removed. */
        for (PowerDevice *other = h->power.devices; other < h->power.devices + POWER_DEVICES_MAX; other++)
                if (reading->digest != 0 && other->disabled == reading->digest)
                        d->disabled = TAKE(other->disabled, 0);
        if (reading->power == DEVICE_OFF)
                d->disabled = reading->digest;
        /* A device that does not answer now stays verified: its identity is checked at each use. */
        if (reading->digest == 0 || reading->probe != PROBE_ANSWERED)
                d->verified = 0;
        else if (reading->power == DEVICE_ON)
                d->verified = reading->digest;
}

void power_record(HostState *h, size_t device, const PowerReading *reading) {
        PowerDevice *d = &h->power.devices[device];

        d->reading = *reading;
        if (reading->probe == PROBE_ANSWERED)
                h->power.signs_of_life++;
        if (reading->power == DEVICE_ON)
                d->found_off = false;
        else if (reading->power == DEVICE_OFF && power_device_is_trusted(d, reading->digest))
                d->found_off = true;
}

bool power_device_is_trusted(const PowerDevice *device, uint64_t digest) {
        return digest != 0 && device->verified == digest && device->disabled != digest;
}

static bool is_recent(const PowerReading *reading, uint64_t now_usec) {
        return reading->ended_usec > 0 && now_usec < reading->ended_usec + POWER_READING_USEC;
}

static bool reports(const HostState *h, const PowerDevice *d, DevicePower power, uint64_t now_usec) {
        const PowerReading *reading = &d->reading;
        bool is_void = reading->ticket.epoch != h->record.epoch ||
                       reading->ticket.signs_of_life != h->power.signs_of_life;

        return reading->power == power && !is_void && is_recent(reading, now_usec) &&
               power_device_is_trusted(d, reading->digest);
}

static bool answers_probe(const HostState *h, uint64_t now_usec) {
        for (const PowerDevice *d = h->power.devices; d < h->power.devices + POWER_DEVICES_MAX; d++)
                if (d->reading.probe == PROBE_ANSWERED && is_recent(&d->reading, now_usec))
                        return true;
        return false;
}

static const PowerDevice *find_off(const HostState *h, uint64_t now_usec) {
        for (const PowerDevice *d = h->power.devices; d < h->power.devices + POWER_DEVICES_MAX; d++)
                if (reports(h, d, DEVICE_OFF, now_usec))
                        return d;
        return NULL;
}

/* Also by a reading that is no evidence. A PDU says "on" for a host that was shut down, and would switch it on after the power-off. */
static bool was_found_off(const HostState *h) {
        for (const PowerDevice *d = h->power.devices; d < h->power.devices + POWER_DEVICES_MAX; d++)
                if (d->found_off)
                        return true;
        return false;
}

/* After each failure, the next device is preferred. */
static const PowerDevice *find_switch(const HostState *h, uint64_t now_usec) {
        for (size_t i = 0; i < POWER_DEVICES_MAX; i++) {
                const PowerDevice *d = &h->power.devices[(h->power.n_revoked + i) % POWER_DEVICES_MAX];

                if (d->reading.may_power_off && reports(h, d, DEVICE_ON, now_usec))
                        return d;
        }
        return NULL;
}

/* Witnesses: the other hosts that this one is connected to */

static bool is_spent(const HostState *h, uint64_t now_usec) {
        return (h->power.off_epoch != 0 && h->power.off_epoch == h->record.epoch) ||
               (h->power.off_usec != 0 && now_usec < h->power.off_usec + POWER_OFF_INTERVAL_USEC);
}

void power_make_view(const HostStates *s, uint64_t now_usec, PowerView *ret) {
        *ret = (PowerView){ .n = (uint32_t) s->n };
        for (size_t i = 0; i < s->n; i++) {
                const HostState *h = &s->peers[i];

                ret->hosts[i].node = h->record.node;
                ret->hosts[i].flags = (host_is_running(h) || answers_probe(h, now_usec) ? VIEW_HEARS : 0) |
                                      (h->power.claim_usec != 0 ? VIEW_CLAIMS : 0) |
                                      (is_spent(h, now_usec) ? VIEW_SPENT : 0);
        }
}

uint32_t power_view_flags(const PowerView *view, uint32_t node) {
        for (size_t i = 0; i < view->n; i++)
                if (view->hosts[i].node == node)
                        return view->hosts[i].flags;
        return 0;
}

void power_receive_view(HostStates *s, HostState *from, const PowerView *view, uint64_t asked_usec) {
        from->power.view = *view;
        if (asked_usec > from->power.view_asked_usec)
                from->power.view_asked_usec = asked_usec;
        for (HostState *h = s->peers; h < s->peers + s->n; h++)
                if (h != from && power_view_flags(view, h->record.node) & VIEW_HEARS)
                        h->power.signs_of_life++;
}

/* True if every witness has said since this time, and recently, that it does not hear the peer. */
static bool witnesses_agree(
        const HostStates *s, const HostState *h, uint64_t since_usec, uint64_t now_usec) {
        for (const HostState *witness = s->peers; witness < s->peers + s->n; witness++) {
                uint64_t asked_usec = witness->power.view_asked_usec;

                if (!witness->connected)
                        continue;
                if (asked_usec <= since_usec || now_usec >= asked_usec + POWER_VIEW_USEC ||
                        power_view_flags(&witness->power.view, h->record.node) & VIEW_HEARS)
                        return false;
        }
        return true;
}

/* Of several hosts that claim the power-off, the one with the lowest node ID proceeds. Its PING carries the claim, so each of the others
 * has either begun before it answers, or defers from then on. */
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
        return h->power.claim_usec != 0 || find_off(h, now_usec);
}

/* Turns. Two hosts share the clock of the one with the lower node ID, which has the even turns. */

uint64_t power_time_to_send(uint64_t turn_usec) {
        return turn_usec * SEND_PARTS / TURN_PARTS;
}

static uint64_t drift_since(const Clocks *clocks, uint64_t now_usec) {
        return (now_usec - clocks->compared_usec) / DRIFT_DIVISOR;
}

static int64_t uncertainty(const Clocks *clocks, uint64_t now_usec) {
        return clocks->ahead_most - clocks->ahead_least + 2 * (int64_t) drift_since(clocks, now_usec);
}

/* Keeps the best measurement, however old: the last round trip before a hang may be slow. */
void power_compare_clocks(HostState *h, uint64_t boot, uint64_t sent_usec, uint64_t arrived_usec,
        uint64_t answered_usec, uint64_t now_usec) {
        Clocks measured = {};

        clocks_compare(&measured, sent_usec, arrived_usec, answered_usec, now_usec);
        measured.compared_usec = sent_usec; /* the clocks also drift during the round trip */
        if (h->power.clocks_boot != boot || h->power.clocks.compared_usec == 0 ||
                uncertainty(&measured, now_usec) + BETTER_CLOCKS_USEC <=
                        uncertainty(&h->power.clocks, now_usec))
                h->power.clocks = measured;
        h->power.clocks_boot = boot;
}

/* The bounds of the shared clock now. */
typedef struct SharedTime {
        uint64_t earliest_usec, latest_usec;
} SharedTime;

static bool has_even_turns(const HostStates *s, const HostState *h) {
        return s->own.node < h->record.node;
}

static SharedTime shared_time(const HostStates *s, const HostState *h, uint64_t now_usec) {
        const Clocks *clocks = &h->power.clocks;
        uint64_t drift_usec = drift_since(clocks, now_usec);

        if (has_even_turns(s, h))
                return (SharedTime){ now_usec, now_usec };
        return (SharedTime){ clocks_earliest(clocks, now_usec - drift_usec),
                clocks_latest(clocks, now_usec + drift_usec) };
}

/* The host that keeps the clock needs a round trip, too: without one in this boot, the peer may still count by its previous one. */
static bool knows_turns(
        const HostStates *s, const HostState *h, const PowerConditions *conditions, uint64_t now_usec) {
        uint64_t turn_usec = conditions->own_turn_usec;

        if (turn_usec == 0 || turn_usec != conditions->peer_turn_usec ||
                h->power.clocks.compared_usec == 0 || h->power.clocks_boot != h->record.boot)
                return false;
        const SharedTime time = shared_time(s, h, now_usec);
        return time.latest_usec - time.earliest_usec < turn_usec * BEGIN_PARTS / TURN_PARTS;
}

static bool take_turn(
        const HostStates *s, const HostState *h, uint64_t turn_usec, uint64_t now_usec, PowerOrder *order) {
        const SharedTime time = shared_time(s, h, now_usec);
        uint64_t turn = time.earliest_usec / turn_usec, elapsed_usec = time.latest_usec - turn * turn_usec,
                 begin_usec = turn_usec * BEGIN_PARTS / TURN_PARTS;

        if ((turn % 2 == 0) != has_even_turns(s, h) || elapsed_usec >= begin_usec)
                return false;
        order->send_by_usec = now_usec + turn_usec * SEND_PARTS / TURN_PARTS - elapsed_usec;
        return true;
}

/* The decision */

static void track_silence(HostState *h, uint64_t now_usec) {
        if (host_is_running(h)) {
                h->power.lost_usec = h->power.n_revoked = 0;
                for (size_t i = 0; i < POWER_DEVICES_MAX; i++)
                        h->power.devices[i].found_off = false;
        } else if (h->power.lost_usec == 0 || h->power.lost_signs != h->power.signs_of_life)
                h->power.lost_usec = now_usec;
        h->power.lost_signs = h->power.signs_of_life;
}

static void expire_power_off(HostState *h, uint64_t now_usec) {
        /* The peer has answered after the job must have ended. If its epoch is still the same, the power was not cut. */
        if (h->synced && h->power.view_asked_usec > h->power.off_usec + POWER_OFF_USEC)
                h->power.off_epoch = 0;
        /* Otherwise every later boot of this host would begin the interval again. */
        if (now_usec >= h->power.off_usec + POWER_OFF_INTERVAL_USEC)
                h->power.off_usec = 0;
}

static void apply_evidence(HostStates *s, HostState *h, uint64_t now_usec) {
        const PowerDevice *d = find_off(h, now_usec);

        if (d && witnesses_agree(s, h, d->reading.ticket.began_usec, now_usec))
                host_states_set_powered_off(s, h);
}

/* POWER_TOO_EARLY if nothing stands against a claim. */
static PowerVerdict check_claim(
        const HostStates *s, const HostState *h, const PowerConditions *conditions, uint64_t now_usec) {
        const PowerDevice *d = find_switch(h, now_usec);

        if (host_is_running(h) || host_states_is_down(s, h, now_usec))
                return POWER_NOT_LOST;
        if (!conditions->is_requested)
                return POWER_NOT_REQUESTED;
        if (conditions->pacemaker_fences)
                return POWER_LEFT_TO_PACEMAKER;
        if (!s->gate_open)
                return POWER_GATE_CLOSED;
        if (!conditions->transport_is_up)
                return POWER_TRANSPORT_DOWN;
        if (!host_states_can_last(s, h))
                return POWER_CANNOT_LAST;
        if (is_spent(h, now_usec))
                return POWER_SPENT;
        if (answers_probe(h, now_usec) || (d && d->reading.probe != PROBE_SILENT))
                return POWER_PROBE_NOT_SILENT;
        if (!d || was_found_off(h))
                return POWER_NO_DEVICE;
        return knows_turns(s, h, conditions, now_usec) ? POWER_TOO_EARLY : POWER_TURNS_UNKNOWN;
}

PowerVerdict power_decide(
        HostStates *s, HostState *h, const PowerConditions *conditions, uint64_t now_usec, PowerOrder *ret) {
        expire_power_off(h, now_usec);
        track_silence(h, now_usec);
        apply_evidence(s, h, now_usec);

        PowerVerdict verdict = check_claim(s, h, conditions, now_usec);
        if (verdict != POWER_TOO_EARLY) {
                h->power.claim_usec = 0;
                return verdict;
        }
        if (h->power.claim_usec == 0)
                h->power.claim_usec = now_usec;
        if (now_usec < h->power.lost_usec + POWER_SILENCE_USEC)
                return POWER_TOO_EARLY;
        if (!witnesses_agree(s, h, h->power.claim_usec, now_usec))
                return POWER_AWAITS_WITNESSES;
        if (witness_goes_first(s, h))
                return POWER_LEFT_TO_WITNESS;

        const PowerDevice *d = find_switch(h, now_usec);
        PowerOrder order = { .device = (size_t) (d - h->power.devices), .digest = d->reading.digest };
        if (!take_turn(s, h, conditions->own_turn_usec, now_usec, &order))
                return POWER_AWAITS_TURN;
        *ret = order;
        return POWER_GO;
}

void power_begin_off(HostState *h, uint64_t now_usec) {
        h->power.off_epoch = h->record.epoch;
        h->power.off_usec = now_usec;
        h->power.claim_usec = 0;
}

/* The previous power-off was in another epoch and over ten minutes ago, so it need not be remembered. */
void power_revoke_off(HostState *h) {
        h->power.off_epoch = h->power.off_usec = 0;
        h->power.n_revoked++;
}

void power_after_boot(HostState *h, uint64_t now_usec) {
        h->power.clocks = (Clocks){};
        if (h->power.off_usec != 0)
                h->power.off_usec = now_usec;
}
