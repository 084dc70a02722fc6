/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "power-job.h"
#include "basic/utf8.h"
#include "device.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>

/* Of a job's time, for killing an agent and replying. */
#define RESERVE_USEC (8 * USEC_PER_SEC)
/* The caller has probed at length. This probe only catches a host that has just returned, and must not use up the turn. */
#define LAST_PROBE_USEC (200 * USEC_PER_MSEC)
#define AWAIT_OFF_USEC  (30 * USEC_PER_SEC)
#define SWITCH_ON_USEC  (30 * USEC_PER_SEC)
enum { SWITCH_ON_ATTEMPTS = 3, PAUSE_MSEC = 1000 };

typedef struct Operation {
        int fd;
        Audit *audit;
        uint64_t end_usec; /* of the time until the reply; CLOCK_MONOTONIC */
        Device device;
} Operation;

static uint64_t earlier(uint64_t a, uint64_t b) {
        return a < b ? a : b;
}

/* Converts a time of the job, and limits it to the job's own. */
static uint64_t deadline_of(const Operation *o, uint64_t boottime_usec) {
        uint64_t now = now_boottime(), left = boottime_usec > now ? boottime_usec - now : 0;

        return earlier(now_monotonic() + earlier(left, POWER_OFF_USEC), o->end_usec);
}

static bool is_test(const Operation *o) {
        return o->device.job->kind == POWER_JOB_TEST;
}

static int send_reply(Operation *o) {
        PowerReply *reply = &o->device.reply;

        utf8_make_printable(reply->message, strlen(reply->message));
        return ipc_send(o->fd, IPC_FRAMED, IPC_POWER_REPLY, reply, sizeof(*reply), MSG_DONTWAIT);
}

/* what: the words before the host's name. */
static void record(Operation *o, const char *action, const char *result, const char *what, const char *why) {
        const FenceRequest *request = &o->device.job->request;
        const HostDevice *s = o->device.settings;
        char reason[2 * POWER_MESSAGE_SIZE];
        AuditRecord r = { .kind = AUDIT_HOST_POWER,
                .source = request->requester.source,
                .source_uuid = requester_uuid(&request->requester),
                .key = request->requester.key,
                .action = action,
                .target = request->name[0] ? request->name : request->target,
                .target_uuid = request->uuid,
                .reason = reason,
                .result = result,
                .host = s->host,
                .agent = s->agent };

        memcpy(r.request_id, request->id, sizeof(r.request_id));
        (void) snprintf(reason, sizeof(reason), "%s %s with %s%s%s%s", what, s->host, s->agent,
                *why ? " (" : "", why, *why ? ")" : "");
        audit_write(o->audit, &r, now_monotonic());
}

static const char *find_objection(Operation *o) {
        const Device *d = &o->device;

        if (!is_test(o) && !d->settings->may_power_off)
                return "The device lacks MayPowerOff=yes";
        if (d->job->digest != d->reply.digest)
                return "The device's settings have changed since it was checked";
        if (now_boottime() >= d->job->send_by_usec)
                return "The turn ended before the device was verified. If this recurs, raise TurnSec= on all hosts";
        if (poll(&(struct pollfd){ .fd = o->fd, .events = POLLIN }, 1, 0) != 0)
                return "The power-off was withdrawn";
        return NULL;
}

static bool may_begin(Operation *o) {
        Device *d = &o->device;

        probe_begin(&d->probe);
        bool is_verified = device_verify(d, deadline_of(o, d->job->send_by_usec));
        d->reply.probe = probe_end(&d->probe, LAST_PROBE_USEC, d->reply.message);
        const char *objection = find_objection(o);
        if (!objection && !is_test(o) && d->reply.probe == PROBE_ANSWERED)
                objection = "The host answers the probe";
        if (objection)
                device_set_message(d, "%s", objection);
        return is_verified && !objection && (is_test(o) || d->reply.probe == PROBE_SILENT);
}

/* Reads until the power is off. Returns whether the device has reported "on" every time. */
static bool await_off(Operation *o) {
        uint64_t end_usec = earlier(now_monotonic() + AWAIT_OFF_USEC, o->end_usec);
        Device *d = &o->device;
        bool stayed_on = true, was_off = false;

        do {
                device_read(d, o->end_usec);
                stayed_on = stayed_on && d->reply.power == DEVICE_ON;
                /* The host may have answered just before the power went, so that takes a second reading. */
                if (d->reply.power == DEVICE_OFF && (was_off || d->reply.probe != PROBE_ANSWERED))
                        break;
                was_off = d->reply.power == DEVICE_OFF;
                if (!was_off && d->reply.probe != PROBE_SILENT)
                        (void) poll(NULL, 0, PAUSE_MSEC);
        } while (was_off || now_monotonic() < end_usec);
        return stayed_on;
}

/* Sets the reply. Returns whether the host must be switched on afterwards. */
static bool switch_off(Operation *o) {
        _cleanup_free_ char *output = NULL;
        char failure[POWER_MESSAGE_SIZE];
        Device *d = &o->device;

        record(o, "host-off", "begun", "Powering off", "");
        int status = device_run(d, "off", deadline_of(o, d->job->send_by_usec), &output);
        if (status == -ETIMEDOUT && !is_test(o))
                device_set_message(
                        d, "The agent took too long. If this recurs, raise TurnSec= on all hosts");
        memcpy(failure, d->reply.message, sizeof(failure));
        if (status == 0 && strcasestr(output, "already off")) {
                device_read(d, o->end_usec);
                d->reply.off = POWER_OFF_FOUND_OFF;
                record(o, "host-off", "already-off", "Found no power at", "");
                return false;
        }
        bool stayed_on = await_off(o);
        if (d->reply.power == DEVICE_OFF) {
                d->reply.off = POWER_OFF_DONE;
                record(o, "host-off", "off", "Powered off",
                        status == 0 ? "" : "the agent did not confirm that this was its doing");
                return true;
        }
        /* An agent that has succeeded has seen the power off. One that cannot be killed may still send its command. */
        d->reply.off =
                stayed_on && status != 0 && status != -EDEADLK ? POWER_OFF_STILL_ON : POWER_OFF_UNKNOWN;
        if (d->reply.power == DEVICE_ON)
                device_set_message(d, "The device still reports \"on\". %s",
                        status != 0 ? failure : "Check whether something else switches the host on");
        record(o, "host-off", "failed", "Failed to confirm the power-off of", d->reply.message);
        return status == 0 || is_test(o);
}

static void await_permission(Operation *o) {
        uint64_t end_usec = now_monotonic() + POWER_STAY_OFF_USEC;
        struct pollfd caller = { .fd = o->fd, .events = POLLIN };

        trace_request(&o->device.job->request, "Waiting for the executor to allow the power-on.");
        for (uint64_t now; (now = now_monotonic()) < end_usec;) {
                if (poll(&caller, 1, (int) ((end_usec - now) / USEC_PER_MSEC) + 1) <= 0)
                        continue;
                if (ipc_recv(o->fd, IPC_POWER_ON, &(char){ 0 }, 0, MSG_DONTWAIT, NULL) >= 0 || is_test(o))
                        return;
                /* The executor's successor needs the time to read the "off" itself. */
                caller.fd = -1;
        }
}

static void switch_on(Operation *o) {
        Device *d = &o->device;

        for (unsigned attempt = 0; attempt < SWITCH_ON_ATTEMPTS; attempt++) {
                uint64_t deadline_usec = now_monotonic() + SWITCH_ON_USEC;

                if (device_verify(d, deadline_usec) && device_run(d, "on", deadline_usec, NULL) == 0) {
                        d->reply.power = DEVICE_ON;
                        record(o, "host-on", "on", "Powered on", "");
                        return;
                }
                (void) poll(NULL, 0, PAUSE_MSEC);
        }
        d->reply.power = DEVICE_UNKNOWN;
        record(o, "host-on", "failed", "Failed to power on", d->reply.message);
}

static int run_off(Operation *o) {
        if (!may_begin(o)) {
                o->device.reply.off = POWER_OFF_NOT_BEGUN;
                return send_reply(o);
        }
        /* From here on, neither the caller nor a stop of the unit ends the job. */
        (void) signal(SIGTERM, SIG_IGN);
        o->device.watch = -1;
        bool is_ours = switch_off(o);
        int r = send_reply(o);
        if (!is_ours)
                return r;
        await_permission(o);
        switch_on(o);
        return is_test(o) ? send_reply(o) : r;
}

int power_job_run(int fd, const PowerJob *job, const PowerConf *conf, Audit *audit) {
        Operation o = { .fd = fd,
                .audit = audit,
                .end_usec = now_monotonic() +
                            (job->kind == POWER_JOB_READ ? POWER_READ_USEC : POWER_OFF_USEC) - RESERVE_USEC,
                .device = { .job = job,
                        .settings = power_conf_find(conf, job->host, job->device),
                        .watch = fd,
                        .reply = { .n_devices = (uint32_t) power_conf_count(conf, job->host) } } };

        if (!o.device.settings) {
                o.device.reply.off = POWER_OFF_NOT_BEGUN;
                return send_reply(&o);
        }
        int r = device_init(&o.device);
        if (r < 0)
                return r;
        if (job->kind != POWER_JOB_READ)
                return run_off(&o);
        device_read(&o.device, o.end_usec);
        return send_reply(&o);
}
