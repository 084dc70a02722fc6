/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Power devices, probes, and the jobs of fenced-power as power-protocol.h describes them. */

#include "power.h"

typedef void (*JobStep)(Site *site, DeviceJob *job);

typedef struct Step {
        DeviceJob job;
        JobStep run;
} Step;

static void add_step(Site *site, const DeviceJob *job, uint64_t delay, EventHandler handler, JobStep run) {
        Step *step = xzalloc(sizeof(*step));

        *step = (Step){ *job, run };
        events_add(site->events, delay, handler, site, step);
}

/* A job outlives the executor, but stops with its host. */
static void on_step(void *userdata, void *data) {
        Step *step = data;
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

/* A BMC loses power with its outlet. */
static DeviceFault fault_of(const DeviceJob *job) {
        return job->device == BMC && job->target->outlet_is_off ? FAULT_DEAD
                                                                : job->target->devices[job->device].fault;
}

/* Half of one run of the agent. */
static uint64_t latency(Site *site, const DeviceJob *job) {
        DeviceFault fault = fault_of(job);

        return fault == FAULT_DEAD
                       ? 10 * SEC
                       : random_between(site->events, 100 * MSEC, fault == FAULT_SLOW ? 15 * SEC : SEC);
}

bool access_is_proven(const Access *access) {
        return access->said_on && !access->said_off;
}

/* Nothing exposes a device that passes its checks and then says "off" for a host that shows no sign of life. */
static bool may_lie(const Site *site, const DeviceJob *job) {
        return job->reading.probe == PROBE_ANSWERED || site_now(site) < site->witnessed_until_usec ||
               !access_is_proven(&relation(job->owner, job->target)->access[job->device]);
}

static void observe(DeviceJob *job) {
        const Relation *r = relation(job->owner, job->target);
        DeviceFault fault = fault_of(job);
        bool is_off = job->device == BMC ? job->target->state == MACHINE_OFF : job->target->outlet_is_off;

        job->reading.digest = 1 + job->device;
        job->reading.may_power_off = r->may_power_off;
        job->reading.probe = r->answers_since_usec != 0 && !r->drops_probes ? PROBE_ANSWERED : PROBE_SILENT;
        job->reading.power = fault == FAULT_DEAD || fault == FAULT_SWAPPED ? DEVICE_UNKNOWN
                             : is_off                                      ? DEVICE_OFF
                                                                           : DEVICE_ON;
}

static void read_status(Site *site, DeviceJob *job) {
        observe(job);
        if (job->session == 0 && random_percent(site->events, 2))
                job->reading.probe = PROBE_FAILED;
        if (job->reading.power == DEVICE_ON && job->target->devices[job->device].is_wrong &&
                may_lie(site, job) && random_percent(site->events, job->session != 0 ? 15 : 50)) {
                site->counts->seen[SEEN_LIES]++;
                job->reading.power = DEVICE_OFF;
        }
        add_step(site, job, latency(site, job) + (job->reading.probe == PROBE_SILENT ? 2 * SEC : 0), on_step,
                reply);
}

void job_read(Site *site, const DeviceJob *job) {
        add_step(site, job, latency(site, job), on_step, read_status);
}

/* --- POWER_JOB_OFF --- */

static bool has_caller(const DeviceJob *job) {
        return job->owner->state == MACHINE_UP && relation(job->owner, job->target)->order == job->number;
}

static void end_off(Site *site, DeviceJob *job, PowerOffResult result) {
        job->result = result;
        reply(site, job);
}

/* An executor that gives up the order, or exits, is taken for IPC_POWER_ON: that only makes the return earlier. */
static void switch_on(Site *site, DeviceJob *job) {
        if (has_caller(job) && site_now(site) < job->switch_on_usec) {
                add_step(site, job, SEC, on_step, switch_on);
                return;
        }
        site->counts->seen[SEEN_SWITCHED_ON]++;
        machine_switch_on(site, job->target);
}

static void finish_off(Site *site, DeviceJob *job) {
        observe(job);
        if (job->result == POWER_OFF_STILL_ON) {
                end_off(site, job, job->reading.power == DEVICE_ON ? POWER_OFF_STILL_ON : POWER_OFF_UNKNOWN);
                return;
        }
        end_off(site, job, job->reading.power == DEVICE_OFF ? POWER_OFF_DONE : POWER_OFF_UNKNOWN);
        job->switch_on_usec = site_now(site) + POWER_STAY_OFF_USEC;
        if (job->result == POWER_OFF_DONE)
                add_step(site, job, SEC, on_step, switch_on);
}

/* The device acts whatever has become of the sender. */
static void on_cut(void *userdata, void *data) {
        DeviceJob *job = &((Step *) data)->job;
        Site *site = userdata;

        site_trace(site, job->owner, "cuts the power", job->target);
        check_cut(site, job);
        job->target->outlet_is_off = job->target->outlet_is_off || job->device == PDU;
        machine_set_state(site, job->target, MACHINE_OFF);
        add_step(site, job, latency(site, job), on_step, finish_off);
}

/* The rules assume that the power goes within two fifths of a turn. */
static void send_command(Site *site, DeviceJob *job) {
        uint64_t lag_usec = job->owner->turn_usec * 2 / 5 - 10 * MSEC;

        if (machine_clock(site, job->owner) < job->order.send_by_usec &&
                (fault_of(job) == FAULT_NONE || fault_of(job) == FAULT_SLOW)) {
                add_step(site, job,
                        random_percent(site->events, 30) ? lag_usec : random_below(site->events, lag_usec),
                        on_cut, NULL);
                return;
        }
        job->result = POWER_OFF_STILL_ON;
        add_step(site, job, 30 * SEC, on_step, finish_off);
}

static void begin_off(Site *site, DeviceJob *job) {
        observe(job);
        if (job->reading.power == DEVICE_UNKNOWN || job->reading.digest != job->order.digest ||
                job->reading.probe != PROBE_SILENT ||
                machine_clock(site, job->owner) >= job->order.send_by_usec || !has_caller(job))
                end_off(site, job, POWER_OFF_NOT_BEGUN);
        else if (job->reading.power == DEVICE_OFF)
                end_off(site, job, POWER_OFF_FOUND_OFF);
        else
                add_step(site, job, latency(site, job), on_step, send_command);
}

void job_off(Site *site, const DeviceJob *job) {
        add_step(site, job, random_below(site->events, latency(site, job)), on_step, begin_off);
}
