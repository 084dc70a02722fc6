/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/power/forecast.h"

static void copy_states(const HostStates *s, HostStates *ret) {
        memcpy(ret, s, offsetof(HostStates, peers) + s->n * sizeof(*s->peers));
}

/* Returns the peer in the copy, without anything that has come of an earlier loss but its limits. */
static HostState *lose_peer(const HostStates *s, const HostState *h, HostStates *ret) {
        copy_states(s, ret);
        HostState *lost = &ret->peers[h - s->peers];

        host_states_disconnect(lost);
        host_states_set_membership(lost, MEMBERSHIP_ABSENT);
        host_states_withdraw(lost);
        lost->power.is_switching = false;
        lost->power.carrier_changed_usec = 0;
        power_cancel(lost);
        FOR_EACH_POWER_DEVICE(d, lost) {
                d->reading = (PowerReading){};
                d->found_off_usec = d->contradicted_usec = d->carrier_mark = 0;
        }
        return lost;
}

/* They have lost the peer too, and leave it to this host. */
static void ask_witnesses(HostStates *s, const HostState *lost, uint64_t now_usec) {
        for (HostState *witness = s->peers; witness < s->peers + s->n; witness++) {
                PowerView *view = &witness->power.view;

                for (size_t i = 0; i < view->n; i++)
                        if (view->hosts[i].node == lost->record.node)
                                view->hosts[i].flags &= VIEW_SPENT;
                witness->power.view_asked_usec = now_usec;
        }
}

static void read_devices(HostStates *s, HostState *lost, const ExpectedReading *expected, DevicePower power,
        uint64_t now_usec) {
        for (size_t i = 0; i < POWER_DEVICES_MAX; i++) {
                const ExpectedReading *e = &expected[i];
                /* Whatever is wrong with a BMC ends with its supply. */
                bool is_dead = power == DEVICE_OFF && !e->is_outlet && e->failure > DEVICE_FAILURE_NONE;

                if (e->digest == 0)
                        continue;
                lost->power.devices[i].carrier_mark = 1;
                power_record(s, lost, i,
                        &(PowerReading){ .digest = e->digest,
                                .power = e->failure == DEVICE_FAILURE_NONE ? power : DEVICE_UNKNOWN,
                                .probe = power == DEVICE_OFF ? PROBE_SILENT : e->probe,
                                .may_power_off = e->may_power_off,
                                .is_outlet = e->is_outlet,
                                .failure = is_dead ? DEVICE_FAILURE_SILENT : e->failure,
                                .carrier = CARRIER_ANY,
                                .ticket = power_begin_reading(lost, now_usec),
                                .ended_usec = now_usec });
        }
}

typedef struct Scenario {
        const HostStates *states;
        const HostState *peer;
        const PowerConditions *conditions;
        const ExpectedReading *expected;
        uint64_t now_usec;
} Scenario;

/* The first round notices the loss, the second comes after the waits, and the third has the witnesses' answers to a claim. */
static PowerVerdict run_scenario(const Scenario *scenario, DevicePower power, bool *ret_is_down) {
        const uint64_t waits_usec[] = { 0, POWER_SILENCE_USEC + scenario->conditions->kdump_usec, 0 };
        uint64_t now_usec = scenario->now_usec;
        PowerVerdict verdict = POWER_NOT_LOST;
        HostStates s;
        HostState *lost = lose_peer(scenario->states, scenario->peer, &s);

        for (size_t i = 0; i < ELEMENTSOF(waits_usec); i++) {
                now_usec += waits_usec[i] + 1;
                read_devices(&s, lost, scenario->expected, power, now_usec++);
                ask_witnesses(&s, lost, now_usec);
                verdict = power_decide(&s, lost, scenario->conditions, now_usec, &(PowerOrder){});
        }
        *ret_is_down = host_states_is_down(&s, lost, now_usec);
        return verdict;
}

PowerForecast power_forecast(const HostStates *s, const HostState *h, PowerConditions conditions,
        const ExpectedReading expected[static POWER_DEVICES_MAX], uint64_t now_usec) {
        const Scenario scenario = { s, h, &conditions, expected, now_usec };
        PowerForecast forecast = {};

        conditions.is_requested = true;
        conditions.lacks_quorum = false; /* that only delays */
        (void) run_scenario(&scenario, DEVICE_OFF, &forecast.counts_off);
        forecast.verdict = run_scenario(&scenario, DEVICE_ON, &(bool){ false });
        forecast.powers_off = forecast.counts_off && forecast.verdict >= POWER_AWAITS_TURN;
        return forecast;
}

/* Takes the place of a peer that is in contact with this host, and gives that peer's to this host. False if there is none. */
static bool exchange_with_peer(HostStates *s, HostState **ret_former_self) {
        const HostSet hosts = host_states_hosts(s);

        for (HostState *h = s->peers; h < s->peers + s->n; h++) {
                if (!h->synced)
                        continue;
                const HostRecord own = TAKE(s->own, h->record);
                *h = (HostState){ .record = own, .copy_digest = own.digest, .copy_hosts = hosts };
                *ret_former_self = h;
                return true;
        }
        return false;
}

bool power_evidence_would_last(const HostStates *s, const HostState *h) {
        HostState *lost = NULL;
        HostStates rest;

        if (h)
                lost = lose_peer(s, h, &rest);
        else {
                copy_states(s, &rest);
                if (!exchange_with_peer(&rest, &lost))
                        return false;
        }
        return host_states_can_last(&rest, lost);
}
