/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Power devices, probes, and the jobs of fenced-power as power-protocol.h describes them. */

#include "power.h"

/* Between two lost probes from one host to another. */
#define PROBE_LOSS_USEC (120 * SEC)
/* For FAULT_LATE and FAULT_SHARES_PORT. */
#define LATEST_USEC      (100 * SEC)
#define UNREACHABLE_USEC (45 * SEC)
/* How long a job waits for its "off" to take effect. */
#define AWAIT_USEC (12 * SEC)

typedef void (*JobStep)(Site *site, DeviceJob *job);

typedef struct PendingStep {
        DeviceJob job;
        JobStep run;
} PendingStep;

static void add_step(Site *site, const DeviceJob *job, uint64_t delay, EventHandler handler, JobStep run) {
        PendingStep *step = xzalloc(sizeof(*step));

        *step = (PendingStep){ *job, run };
        events_add(site->events, delay, handler, site, step);
}

/* A job outlives the executor, but stops with its host. */
static void on_step(void *userdata, void *data) {
        PendingStep *step = data;
        Site *site = userdata;
        const Machine *m = step->job.owner;

        if (m->boot != step->job.boot || m->state == MACHINE_OFF || m->state == MACHINE_HUNG)
                return;
        if (site_now(site) < m->frozen_until_usec)
                add_step(site, &step->job, m->frozen_until_usec - site_now(site), on_step, step->run);
        else
                step->run(site, &step->job);
}

static void reply(Site *site, DeviceJob *job) {
        if (job->owner->incarnation == job->incarnation)
                executor_call(site, job->owner, job->target, 0, job->reply, job, sizeof(*job));
}

static Device *device_of(const DeviceJob *job) {
        return &job->target->devices[job->device];
}

static Access *access_of(const DeviceJob *job) {
        return &relation(job->owner, job->target)->access[job->device];
}

static DeviceFault fault_of(const Site *site, const DeviceJob *job) {
        const Machine *target = job->target;
        DeviceFault fault = device_of(job)->fault;

        if (site->devices_share_network && !machine_is_online(site, job->owner))
                return FAULT_DEAD;
        if (job->device == BMC && !machine_has_supply(target))
                return FAULT_DEAD;
        if (fault == FAULT_SHARES_PORT)
                fault = target->state == MACHINE_OFF && site_now(site) < target->off_usec + UNREACHABLE_USEC
                                ? FAULT_DEAD
                                : FAULT_NONE;
        /* Nothing exposes a second supply while the BMC is silent. */
        if (job->device == BMC && target->has_second_supply &&
                (fault == FAULT_DEAD || fault == FAULT_SWAPPED))
                return FAULT_BUSY;
        return fault;
}

/* Half of one run of the agent. */
static uint64_t latency(Site *site, const DeviceJob *job) {
        DeviceFault fault = fault_of(site, job);

        return fault == FAULT_DEAD
                       ? 10 * SEC
                       : random_between(site->events, 100 * MSEC, fault == FAULT_SLOW ? 15 * SEC : SEC);
}

bool access_is_proven(const Access *access) {
        return access->said_on && !access->said_off;
}

/* Nothing exposes a device that passes its checks and then says "off" for a host that shows no sign of life, or before it executes "off". */
static bool may_lie(const Site *site, const DeviceJob *job) {
        if (access_of(job)->commanded_usec != 0)
                return false;
        if (site_now(site) < site->witnessed_until_usec && job->device == BMC && !job->is_check)
                return true;
        return device_of(job)->is_wrong &&
               (job->reading.probe == PROBE_ANSWERED || !access_is_proven(access_of(job)));
}

static bool is_off(const DeviceJob *job) {
        return job->device == BMC ? job->target->state == MACHINE_OFF : job->target->outlet_is_off;
}

static DeviceFailure ask(Site *site, const DeviceJob *job) {
        switch (fault_of(site, job)) {
        case FAULT_DEAD:
                return DEVICE_FAILURE_SILENT;
        case FAULT_SWAPPED:
                return DEVICE_FAILURE_IDENTITY;
        case FAULT_BUSY:
                return random_percent(site->events, 50) ? DEVICE_FAILURE_BUSY : DEVICE_FAILURE_NONE;
        case FAULT_LOGIN:
                access_of(job)->refused_usec = site_now(site);
                return job->device == BMC ? DEVICE_FAILURE_LOGIN : DEVICE_FAILURE_LOGIN_OR_SILENT;
        default:
                return DEVICE_FAILURE_NONE;
        }
}

static void read_carrier(const Site *site, DeviceJob *job) {
        const Machine *m = job->owner;

        job->reading.carrier = m->has_carrier ? CARRIER_ANY : CARRIER_NONE;
        job->reading.carrier_changes = m->carrier_changes;
        job->read_usec = site_now(site);
}

static void read_power(Site *site, DeviceJob *job) {
        job->reading.digest = 1 + job->device;
        job->reading.is_outlet = job->device == PDU;
        job->reading.may_power_off = relation(job->owner, job->target)->may_power_off;
        job->reading.failure = ask(site, job);
        job->reading.power = job->reading.failure != DEVICE_FAILURE_NONE ? DEVICE_UNKNOWN
                             : is_off(job)                               ? DEVICE_OFF
                                                                         : DEVICE_ON;
        if (job->reading.power == DEVICE_OFF && job->device == PDU && job->target->has_second_supply) {
                site->counts->seen[SEEN_SECOND_SUPPLY]++;
                access_of(job)->was_contradicted = true;
        }
        read_carrier(site, job);
}

static ProbeResult probe(Site *site, DeviceJob *job) {
        Relation *r = relation(job->owner, job->target);

        if (r->drops_probes || r->echoes_since_usec == 0)
                return PROBE_SILENT;
        if (site_now(site) > r->probe_lost_usec + PROBE_LOSS_USEC && job->target->state != MACHINE_OFF &&
                random_percent(site->events, 10)) {
                site_trace(site, job->owner, "loses a probe", job->target);
                site->counts->seen[SEEN_LOST_PROBES]++;
                r->probe_lost_usec = site_now(site);
                job->probe_was_lost = true;
                return PROBE_SILENT;
        }
        site->counts->seen[SEEN_ECHOES] += r->answers_since_usec == 0;
        return r->answers_since_usec != 0 ? PROBE_ANSWERED : PROBE_ECHOED;
}

static void end_reading(Site *site, DeviceJob *job) {
        read_carrier(site, job);
        reply(site, job);
}

static void probe_and_reply(Site *site, DeviceJob *job) {
        add_step(site, job, latency(site, job) + (job->reading.probe != PROBE_ANSWERED ? 2 * SEC : 0),
                on_step, end_reading);
}

static void read_status(Site *site, DeviceJob *job) {
        read_power(site, job);
        job->reading.probe = probe(site, job);
        /* Such a failure must not hide an echo, nor cost the better-connected host its few turns. */
        if (!job->is_check && job->reading.probe != PROBE_ECHOED && !site->better &&
                random_percent(site->events, 2))
                job->reading.probe = PROBE_FAILED;
        if (job->reading.power == DEVICE_ON && may_lie(site, job) &&
                random_percent(site->events, job->is_check ? 15 : 50)) {
                site->counts->seen[SEEN_LIES]++;
                job->reading.power = DEVICE_OFF;
        }
        probe_and_reply(site, job);
}

void job_read(Site *site, const DeviceJob *job) {
        add_step(site, job, latency(site, job), on_step, read_status);
}

/* --- POWER_JOB_OFF --- */

static bool has_caller(const DeviceJob *job) {
        return job->owner->state == MACHINE_UP && access_of(job)->job == job->number &&
               !access_of(job)->is_withdrawn;
}

static void end_off(Site *site, DeviceJob *job, PowerOffResult result) {
        job->result = result;
        if (result == POWER_OFF_NOT_SENT) {
                job->reading.power = DEVICE_UNKNOWN;
                reply(site, job);
                return;
        }
        job->reading.probe = result == POWER_OFF_UNCONFIRMED ? job->reading.probe : probe(site, job);
        probe_and_reply(site, job);
}

static void await_off(Site *site, DeviceJob *job) {
        read_power(site, job);
        if (job->reading.power == DEVICE_OFF)
                end_off(site, job, POWER_OFF_DONE);
        else if (site_now(site) >= job->end_usec)
                end_off(site, job, POWER_OFF_UNCONFIRMED);
        else
                add_step(site, job, SEC + latency(site, job), on_step, await_off);
}

/* The device acts whatever has become of the sender. */
static void on_cut(void *userdata, void *data) {
        DeviceJob *job = &((PendingStep *) data)->job;
        Machine *target = job->target;
        Site *site = userdata;

        if (job->n_resets != device_of(job)->n_resets)
                return;
        if (job->device == PDU)
                machine_cut_outlet(target);
        if (job->device == PDU && target->has_second_supply) {
                site_trace(site, job->owner, "cuts one of two supplies", target);
                return;
        }
        site_trace(site, job->owner, job->is_late ? "cuts the power late" : "cuts the power", target);
        check_cut(site, job);
        machine_set_state(site, target, MACHINE_OFF);
}

/* The turns assume that the power goes within two fifths of a turn. */
static void send_command(Site *site, DeviceJob *job) {
        uint64_t lag_usec = job->turn_usec * 2 / 5 - 10 * MSEC;
        DeviceFault fault = fault_of(site, job);

        job->is_effective = fault != FAULT_IGNORES_OFF;
        job->is_late = fault == FAULT_LATE;
        job->n_resets = device_of(job)->n_resets;
        if (job->is_late) {
                lag_usec = random_between(site->events, lag_usec, LATEST_USEC);
                site->late_until_usec = site_now(site) + LATEST_USEC;
        } else if (random_percent(site->events, 70))
                lag_usec = random_below(site->events, lag_usec);
        if (job->is_effective)
                add_step(site, job, lag_usec, on_cut, NULL);
        job->end_usec = site_now(site) + AWAIT_USEC;
        add_step(site, job, latency(site, job), on_step, await_off);
}

static void begin_off(Site *site, DeviceJob *job) {
        bool may_send = machine_clock(site, job->owner) < job->order.send_by_usec && has_caller(job);

        read_power(site, job);
        if (may_send && job->reading.failure == DEVICE_FAILURE_BUSY) {
                add_step(site, job, SEC, on_step, begin_off);
                return;
        }
        if (job->reading.power == DEVICE_OFF) {
                end_off(site, job, POWER_OFF_FOUND_OFF);
                return;
        }
        if (job->reading.power == DEVICE_ON)
                job->reading.probe = probe(site, job);
        if (!may_send || job->reading.digest != job->order.digest || job->reading.probe != PROBE_SILENT)
                end_off(site, job, POWER_OFF_NOT_SENT);
        else if (fault_of(site, job) == FAULT_REFUSES_OFF)
                end_off(site, job, POWER_OFF_REFUSED);
        else
                send_command(site, job);
}

void job_off(Site *site, const DeviceJob *job) {
        add_step(site, job, latency(site, job), on_step, begin_off);
}

/* --- POWER_JOB_ON --- */

/* A host starts when its only supply returns. */
static void switch_on(Site *site, DeviceJob *job) {
        Machine *target = job->target;

        read_power(site, job);
        if (job->reading.power == DEVICE_OFF) {
                job->reading.power = DEVICE_ON;
                if (job->device == PDU && target->has_second_supply)
                        target->outlet_is_off = false;
                else {
                        bool outlet_is_off = job->device == BMC && target->outlet_is_off;

                        check_switch_on(site, job);
                        machine_switch_on(site, target);
                        target->outlet_is_off = outlet_is_off;
                }
        }
        add_step(site, job, latency(site, job), on_step, reply);
}

void job_on(Site *site, const DeviceJob *job) {
        add_step(site, job, latency(site, job), on_step, switch_on);
}
