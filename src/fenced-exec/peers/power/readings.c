/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/power/readings.h"

/* Between readings: while something waits for them, and otherwise. */
#define URGENT_READ_USEC (2 * USEC_PER_SEC)
#define READ_USEC        (30 * USEC_PER_SEC)
/* After the kernel has answered. Firewalls often allow only six new ssh connections in 30 s, and each device has a probe. */
#define ANSWERED_READ_USEC (15 * USEC_PER_SEC)
/* An answer to the probe counts until the next reading has ended. */
#define ANSWER_USEC (READ_USEC + POWER_READ_USEC)
/* After a refused login, for each host that may use the same account. BMCs lock an account after three to five failures. */
#define LOGIN_PAUSE_USEC (600 * USEC_PER_SEC)
/* Instead, for a lost host's device that may only have been unreachable. */
#define DOUBTFUL_LOGIN_PAUSE_USEC (60 * USEC_PER_SEC)

/* A probe that fails this often in a row, while the peer is up, would not protect it. */
enum { UNANSWERED_CHECKS_MAX = 3 };

PowerTicket power_begin_reading(const HostState *h, uint64_t now_usec) {
        return (PowerTicket){ h->record.epoch, h->power.signs_of_life, now_usec };
}

bool power_device_is_trusted(const PowerDevice *device, uint64_t digest) {
        return digest != 0 && device->verified == digest && device->disabled != digest;
}

void power_enable_device(PowerDevice *device) {
        if (device->disabled != 0)
                device->verified = device->disabled = 0;
}

static uint64_t carrier_mark(const PowerReading *reading) {
        return (uint64_t) reading->carrier_changes + 1;
}

static void pause_after_failed_login(const HostStates *s, PowerDevice *d, const PowerReading *reading) {
        if (reading->failure == DEVICE_FAILURE_LOGIN)
                d->paused_usec = reading->ended_usec + s->n * LOGIN_PAUSE_USEC;
        else if (reading->failure == DEVICE_FAILURE_LOGIN_OR_SILENT)
                d->paused_usec = reading->ended_usec + DOUBTFUL_LOGIN_PAUSE_USEC;
}

void power_verify(const HostStates *s, HostState *h, size_t device, const PowerReading *reading) {
        PowerDevice *d = &h->power.devices[device];

        if (reading->power == DEVICE_OFF)
                d->disabled = reading->digest;
        pause_after_failed_login(s, d, reading);
        if (reading->carrier != CARRIER_UNKNOWN)
                d->carrier_mark = carrier_mark(reading);

        /* A device that does not answer now stays verified: its identity is checked at each use. */
        d->n_unanswered = reading->probe == PROBE_ANSWERED ? 0 : d->n_unanswered + 1;
        if (reading->digest == 0 || d->n_unanswered >= UNANSWERED_CHECKS_MAX)
                d->verified = 0;
        else if (reading->power == DEVICE_ON && reading->probe == PROBE_ANSWERED)
                d->verified = reading->digest;
}

static void record_off(HostState *h, PowerDevice *d) {
        const PowerReading *reading = &d->reading;

        /* The outlet was off before and after the BMC said "on", so the host has another supply. */
        if (d->contradicted_usec != 0 && reading->ticket.began_usec >= d->contradicted_usec) {
                d->disabled = reading->digest;
                d->found_off_usec = d->contradicted_usec = 0;
                return;
        }
        if (d->found_off_usec != 0)
                return;
        d->found_off_usec = reading->ended_usec;
        if (reading->is_outlet)
                power_end_pauses(h); /* the BMC must be asked now */
}

static void compare_with_outlets(HostState *h, const PowerReading *bmc) {
        FOR_EACH_POWER_DEVICE(outlet, h) {
                if (!outlet->reading.is_outlet || outlet->found_off_usec == 0 ||
                        bmc->ticket.began_usec < outlet->found_off_usec)
                        continue;
                if (bmc->power == DEVICE_OFF)
                        outlet->contradicted_usec = 0;
                else if (bmc->power == DEVICE_ON && outlet->contradicted_usec == 0)
                        outlet->contradicted_usec = bmc->ended_usec;
        }
}

void power_store_reading(const HostStates *s, HostState *h, size_t device, const PowerReading *reading) {
        PowerDevice *d = &h->power.devices[device];
        bool is_outlet = d->reading.is_outlet;

        d->reading = *reading;
        if (reading->digest == 0)
                d->reading.is_outlet = is_outlet;
        if (reading->probe == PROBE_ANSWERED)
                h->power.signs_of_life++;
        else if (reading->probe == PROBE_ECHOED)
                h->power.echoes++;
        if (reading->carrier != CARRIER_UNKNOWN && d->carrier_mark != carrier_mark(reading)) {
                d->carrier_mark = carrier_mark(reading);
                h->power.carrier_changed_usec = reading->ended_usec;
        }
        pause_after_failed_login(s, d, reading);

        if (reading->power == DEVICE_ON)
                d->found_off_usec = d->contradicted_usec = 0;
        else if (reading->power == DEVICE_OFF && power_device_is_trusted(d, reading->digest))
                record_off(h, d);
        if (!reading->is_outlet)
                compare_with_outlets(h, reading);
}

uint64_t power_next_reading(const PowerDevice *device, bool is_urgent) {
        const PowerReading *last = &device->reading;
        uint64_t interval_usec = !is_urgent                      ? READ_USEC
                                 : last->probe == PROBE_ANSWERED ? ANSWERED_READ_USEC
                                                                 : URGENT_READ_USEC;
        uint64_t due_usec = last->ended_usec == 0 ? 0 : last->ended_usec + interval_usec;

        return due_usec > device->paused_usec ? due_usec : device->paused_usec;
}

void power_end_pauses(HostState *h) {
        FOR_EACH_POWER_DEVICE(d, h)
                d->paused_usec = 0;
}

static bool has_ended_within(const PowerReading *reading, uint64_t usec, uint64_t now_usec) {
        return reading->ended_usec > 0 && now_usec < reading->ended_usec + usec;
}

bool power_probe_was(const HostState *h, ProbeResult result, uint64_t now_usec) {
        FOR_EACH_POWER_DEVICE(d, h)
                if (d->reading.probe == result && has_ended_within(&d->reading, ANSWER_USEC, now_usec))
                        return true;
        return false;
}

bool power_bmc_reports_on(const HostState *h, uint64_t now_usec) {
        FOR_EACH_POWER_DEVICE(d, h)
                if (!d->reading.is_outlet && d->reading.power == DEVICE_ON &&
                        has_ended_within(&d->reading, ANSWER_USEC, now_usec))
                        return true;
        return false;
}

static bool reports(const HostState *h, const PowerDevice *d, DevicePower power, uint64_t now_usec) {
        const PowerReading *reading = &d->reading;
        bool is_void = reading->ticket.epoch != h->record.epoch ||
                       reading->ticket.signs_of_life != h->power.signs_of_life;

        return reading->power == power && !is_void &&
               has_ended_within(reading, POWER_READING_USEC, now_usec) &&
               power_device_is_trusted(d, reading->digest);
}

/* A BMC that answers at all has a supply, and so may its host. */
static bool allows_loss_of_supply(const PowerReading *bmc) {
        switch (bmc->failure) {
        case DEVICE_FAILURE_NONE:
                return bmc->power != DEVICE_ON;
        case DEVICE_FAILURE_SILENT:
        case DEVICE_FAILURE_LOGIN_OR_SILENT:
        case DEVICE_FAILURE_IDENTITY:
                return true;
        default:
                return false;
        }
}

/* The host may have got a second power supply since the outlet was tested. */
static bool is_confirmed_by_bmc(const HostState *h, const PowerDevice *outlet) {
        if (outlet->contradicted_usec != 0)
                return false;
        FOR_EACH_POWER_DEVICE(bmc, h) {
                if (bmc->reading.is_outlet || !power_device_is_trusted(bmc, bmc->verified))
                        continue;
                if (bmc->reading.ticket.began_usec < outlet->found_off_usec ||
                        !allows_loss_of_supply(&bmc->reading))
                        return false;
        }
        return true;
}

const PowerDevice *power_find_off(const HostState *h, uint64_t now_usec) {
        FOR_EACH_POWER_DEVICE(d, h)
                if (reports(h, d, DEVICE_OFF, now_usec) &&
                        (!d->reading.is_outlet || is_confirmed_by_bmc(h, d)))
                        return d;
        return NULL;
}

/* Only a BMC can tell that the host is off while its outlet is on. */
static bool awaits_bmc(const HostState *h, uint64_t now_usec) {
        FOR_EACH_POWER_DEVICE(bmc, h)
                if (!bmc->reading.is_outlet && power_device_is_trusted(bmc, bmc->verified) &&
                        bmc->reading.ticket.began_usec == 0 && now_usec >= bmc->paused_usec)
                        return true;
        return false;
}

/* After each failure, the next device is preferred. */
const PowerDevice *power_find_switch(const HostState *h, uint64_t now_usec) {
        for (size_t i = 0; i < POWER_DEVICES_MAX; i++) {
                const PowerDevice *d = &h->power.devices[(h->power.n_failed_offs + i) % POWER_DEVICES_MAX];

                if (d->reading.may_power_off && reports(h, d, DEVICE_ON, now_usec) &&
                        !(d->reading.is_outlet && awaits_bmc(h, now_usec)))
                        return d;
        }
        return NULL;
}

bool power_was_found_off(const HostState *h) {
        FOR_EACH_POWER_DEVICE(d, h)
                if (d->found_off_usec != 0)
                        return true;
        return false;
}
