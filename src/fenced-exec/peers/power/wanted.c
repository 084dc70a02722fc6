/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/power/wanted.h"
#include "peers/power/readings.h"

/* From the evidence to the power-on, so that the waiting requests are answered first. */
#define ANSWER_USEC (2 * USEC_PER_SEC)

bool power_has_commanded(const HostState *h) {
        FOR_EACH_POWER_DEVICE(d, h)
                if (d->commanded_usec != 0)
                        return true;
        return false;
}

static void set_wanted(HostState *h, WantedPower wanted) {
        PeerPower *p = &h->power;

        switch (wanted) {
        case WANT_NOTHING:
                FOR_EACH_POWER_DEVICE(d, h)
                        d->commanded_usec = 0;
                break;
        case WANT_OFF:
                assert(p->wanted != WANT_ON);
                break;
        case WANT_OFF_WITHDRAWN:
                assert(p->wanted == WANT_OFF);
                break;
        case WANT_ON:
                /* Only a host that this one may have powered off is switched on. */
                assert(p->wanted == WANT_OFF || p->wanted == WANT_OFF_WITHDRAWN);
                assert(power_has_commanded(h));
                break;
        }
        p->wanted = wanted;
        p->wanted_epoch = wanted == WANT_NOTHING ? 0 : h->record.epoch;
        p->on_usec = 0;
        p->has_tried_on = false;
}

static void confirm_off(HostState *h, PowerDevice *d, uint64_t now_usec) {
        set_wanted(h, WANT_ON);
        d->commanded_usec = POWER_EXECUTED;
        h->power.on_usec = now_usec + POWER_STAY_OFF_USEC;
        h->power.off_epoch = h->record.epoch;
        h->power.off_usec = now_usec;
}

/* Also after another device has cut the power, and the peer has been switched on again. */
static bool may_execute_after(const PowerDevice *d, uint64_t usec) {
        return d->commanded_usec > POWER_EXECUTED && usec < d->commanded_usec + POWER_LATE_USEC;
}

static bool wants_off(const HostState *h) {
        return h->power.wanted == WANT_OFF || h->power.wanted == WANT_OFF_WITHDRAWN;
}

/* Ends the states that exist only for the sake of a command. */
static void end_if_uncommanded(HostState *h) {
        bool needs_command = h->power.wanted == WANT_OFF_WITHDRAWN || h->power.wanted == WANT_ON;

        if (needs_command && !power_has_commanded(h))
                set_wanted(h, WANT_NOTHING);
}

void power_begin_off(HostState *h, size_t device, uint64_t now_usec) {
        PowerDevice *d = &h->power.devices[device];

        assert(!h->power.is_switching);
        set_wanted(h, WANT_OFF);
        h->power.is_switching = true;
        h->power.earlier_command_usec = TAKE(d->commanded_usec, now_usec);
        h->power.claim_usec = 0;
        d->reading.power = DEVICE_UNKNOWN; /* another attempt needs another reading */
}

void power_finish_off(HostState *h, size_t device, PowerOffResult result, uint64_t now_usec) {
        PowerDevice *d = &h->power.devices[device];

        assert(h->power.is_switching);
        h->power.is_switching = false;
        if (result == POWER_OFF_REFUSED)
                d->has_refused = true;
        else if (result == POWER_OFF_DONE)
                d->has_refused = false;
        if (result != POWER_OFF_DONE)
                h->power.n_failed_offs++;
        if (d->commanded_usec == 0) /* cancelled meanwhile */
                return;
        if (result == POWER_OFF_DONE && wants_off(h))
                confirm_off(h, d, now_usec);
        else if (result == POWER_OFF_UNCONFIRMED)
                d->commanded_usec = now_usec;
        else if (result != POWER_OFF_DONE)
                d->commanded_usec = h->power.earlier_command_usec;
        end_if_uncommanded(h);
}

void power_reconcile_reading(HostState *h, size_t device) {
        PowerDevice *d = &h->power.devices[device];
        const PowerReading *reading = &d->reading;
        uint64_t began_usec = reading->ticket.began_usec;

        if (d->commanded_usec == 0)
                return;
        bool has_power = reading->power == DEVICE_ON && !may_execute_after(d, began_usec) &&
                         (wants_off(h) || began_usec >= h->power.off_usec);
        if (wants_off(h) && reading->power == DEVICE_OFF)
                confirm_off(h, d, reading->ended_usec);
        else if (has_power)
                d->commanded_usec = 0;
        end_if_uncommanded(h);
}

void power_withdraw_off(HostState *h) {
        if (h->power.wanted == WANT_OFF)
                set_wanted(h, WANT_OFF_WITHDRAWN);
        end_if_uncommanded(h);
}

/* Its owner has shut it down, or has promised that it is off. */
static bool is_meant_to_be_off(const HostStates *s, const HostState *h, uint64_t now_usec) {
        return host_states_is_down(s, h, now_usec) &&
               (h->record.evidence == EVIDENCE_MAINTENANCE || h->record.evidence == EVIDENCE_CONFIRMED);
}

static void forget_ineffective_commands(HostState *h) {
        FOR_EACH_POWER_DEVICE(d, h)
                if (h->connected && !may_execute_after(d, h->power.view_asked_usec))
                        d->commanded_usec = 0;
        end_if_uncommanded(h);
}

static void reconcile_on(const HostStates *s, HostState *h, uint64_t now_usec) {
        PeerPower *p = &h->power;
        bool has_returned = p->view_asked_usec > p->off_usec || h->record.epoch != p->wanted_epoch;

        /* One attempt is made in any case: an outlet may be off although the host runs. But not with a refused login, whose pause each check
         * of a connected peer begins again. */
        FOR_EACH_POWER_DEVICE(d, h) {
                bool needs_attempt = !p->has_tried_on && !(h->connected && now_usec < d->paused_usec);

                if (has_returned && !needs_attempt && !may_execute_after(d, p->view_asked_usec))
                        d->commanded_usec = 0;
        }
        end_if_uncommanded(h);
        if (p->wanted != WANT_ON)
                return;

        bool is_resolved = has_returned || (h->record.lasting && host_states_is_down(s, h, now_usec));
        if (is_resolved && p->on_usec > now_usec + ANSWER_USEC)
                p->on_usec = now_usec + ANSWER_USEC;
        /* The BMC has contradicted the outlet, so the host has kept its power, and may be powered off again. */
        FOR_EACH_POWER_DEVICE(d, h)
                if (d->commanded_usec == POWER_EXECUTED && d->disabled != 0 && d->disabled == d->verified) {
                        p->off_epoch = p->off_usec = 0;
                        p->on_usec = p->on_usec < now_usec ? p->on_usec : now_usec;
                }
}

void power_reconcile(const HostStates *s, HostState *h, bool is_alive, uint64_t now_usec) {
        if (is_meant_to_be_off(s, h, now_usec))
                power_cancel(h);
        end_if_uncommanded(h);
        switch (h->power.wanted) {
        case WANT_NOTHING:
                break;
        case WANT_OFF:
                if (is_alive || h->record.epoch != h->power.wanted_epoch ||
                        host_states_is_down(s, h, now_usec) || power_was_found_off(h))
                        power_withdraw_off(h);
                break;
        case WANT_OFF_WITHDRAWN:
                if (!h->power.is_switching)
                        forget_ineffective_commands(h);
                break;
        case WANT_ON:
                reconcile_on(s, h, now_usec);
                break;
        }
}

bool power_on_is_due(const HostState *h, size_t device, uint64_t now_usec) {
        return h->power.wanted == WANT_ON && now_usec >= h->power.on_usec && !h->power.is_switching &&
               h->power.devices[device].commanded_usec != 0;
}

bool power_awaits_effect(const HostState *h, size_t device) {
        return wants_off(h) && !host_is_running(h) && h->power.devices[device].commanded_usec != 0;
}

void power_finish_on(HostState *h) {
        h->power.has_tried_on = h->power.wanted == WANT_ON;
}

void power_cancel(HostState *h) {
        set_wanted(h, WANT_NOTHING);
}
