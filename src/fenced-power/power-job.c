/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "power-job.h"
#include "audit/host-power.h"
#include "basic/utf8.h"
#include "basic/wait.h"
#include "device.h"

#include <poll.h>
#include <signal.h>

/* Of a job's time, for killing an agent, ending the probe and replying. */
#define RESERVE_USEC (8 * USEC_PER_SEC)
/* The caller has probed at length. This probe only catches a host that has just returned, and must not use up the turn. */
#define LAST_PROBE_USEC (200 * USEC_PER_MSEC)
/* Until a command has taken effect. For "off", the executor then reads on, and is ready for its next turn. */
#define AWAIT_USEC (12 * USEC_PER_SEC)
/* For the real test, which has no executor to go on. A BMC that shares the host's port may be unreachable for a while. */
#define TEST_SWITCH_ON_USEC (100 * USEC_PER_SEC)
#define SWITCH_ON_USEC      (30 * USEC_PER_SEC)
#define PAUSE_USEC          (500 * USEC_PER_MSEC)

typedef struct Operation {
        const PowerCall *call;
        uint64_t end_usec; /* of the time until the reply; CLOCK_MONOTONIC */
        bool was_cleared; /* "off" was cleared to be sent, at least once */
        const char *objection; /* why it was not */
        /* The device has said that it is busy after that. It may be busy with this very command, if a packet was repeated. */
        bool may_have_begun;
        Device device;
} Operation;

static bool is_test(const Operation *o) {
        return o->call->job.kind == POWER_JOB_TEST;
}

bool power_job_is_operators(const PowerJob *job) {
        return job->kind == POWER_JOB_TEST || job->kind == POWER_JOB_OPERATOR_OFF ||
               job->kind == POWER_JOB_OPERATOR_ON;
}

static bool is_operators(const Operation *o) {
        return power_job_is_operators(&o->call->job);
}

static void record(const Operation *o, HostPowerStep step, const char *detail) {
        const HostDevice *s = o->device.connection.settings;

        audit_host_power(o->call->audit, &o->call->job.request, s->host, s->agent, step, detail);
}

int power_job_reply(const PowerCall *call, PowerReply reply) {
        utf8_make_printable(reply.message, strlen(reply.message));
        return ipc_send(call->fd, IPC_POWER_REPLY, &reply, sizeof(reply), MSG_DONTWAIT);
}

/* Another attempt with a refused password could lock the account. */
static bool may_ask_again(const Device *d) {
        return d->reply.failure != DEVICE_FAILURE_LOGIN &&
               d->reply.failure != DEVICE_FAILURE_LOGIN_OR_SILENT;
}

/* Returns when the first reading began that reports this power, or 0. */
static uint64_t await_power(Device *d, DevicePower wanted, uint64_t end_usec, uint64_t deadline_usec) {
        for (;;) {
                uint64_t began_usec = now_monotonic();

                if (device_read_power(d, deadline_usec) == wanted)
                        return began_usec;
                if (!may_ask_again(d) || !wait_interval(PAUSE_USEC, end_usec))
                        return 0;
        }
}

/* Off */

static const char *find_objection(const Operation *o) {
        const PowerJob *job = &o->call->job;
        const Device *d = &o->device;

        if (!is_operators(o) && !d->reply.may_power_off)
                return "The device lacks MayPowerOff=yes";
        if (job->digest != d->reply.digest)
                return "The device's settings have changed since it was checked";
        if (now_boottime() >= job->send_by_usec)
                return "The turn ended before the command could be sent. If this recurs, raise TurnSec= on all hosts";
        if (poll(&(struct pollfd){ .fd = o->call->fd, .events = POLLIN }, 1, 0) != 0)
                return "The power-off was withdrawn";
        return NULL;
}

static const char *probe_again(Device *d) {
        probe_begin(&d->probe);
        d->reply.probe = probe_end(&d->probe, LAST_PROBE_USEC, d->reply.message);
        if (d->reply.probe == PROBE_SILENT)
                return NULL;
        return d->reply.probe == PROBE_FAILED ? "The probe could not be sent" : "The host answers the probe";
}

/* Called just before the command is sent. */
static bool may_send_off(void *userdata) {
        Operation *o = userdata;

        o->objection = (is_operators(o) ? NULL : probe_again(&o->device)) ?: find_objection(o);
        if (o->objection)
                return false;
        /* From here on, neither the caller nor a stop of the unit ends the job. */
        (void) signal(SIGTERM, SIG_IGN);
        o->device.connection.watch = -1;
        if (!TAKE(o->was_cleared, true))
                record(o, HOST_POWER_OFF_BEGUN, "");
        return true;
}

static CommandResult send_off(Operation *o) {
        uint64_t now = now_boottime(), send_by_usec = o->call->job.send_by_usec,
                 left_usec = send_by_usec > now ? min_usec(send_by_usec - now, POWER_SWITCH_USEC) : 0,
                 deadline_usec = min_usec(now_monotonic() + left_usec, o->end_usec);
        Device *d = &o->device;

        o->objection = find_objection(o);
        if (o->objection)
                return COMMAND_NOT_SENT;
        for (;;) {
                CommandResult result = device_command(d, DEVICE_OFF, deadline_usec, may_send_off, o);
                bool is_busy = result == COMMAND_NOT_SENT && d->reply.failure == DEVICE_FAILURE_BUSY;
                bool has_time = now_monotonic() + 2 * PAUSE_USEC < deadline_usec;

                if (is_busy && o->was_cleared)
                        o->may_have_begun = true;
                if (!is_busy || !has_time)
                        return o->may_have_begun && result != COMMAND_ACCEPTED ? COMMAND_UNCERTAIN : result;
                sleep_usec(PAUSE_USEC);
        }
}

/* Returns when the host was first found off and silent, or 0. A device may report "off" a little before the power has gone. */
static uint64_t await_off(Operation *o) {
        uint64_t end_usec =
                is_operators(o) ? o->end_usec : min_usec(now_monotonic() + AWAIT_USEC, o->end_usec);
        Device *d = &o->device;
        uint64_t off_usec = await_power(d, DEVICE_OFF, end_usec, o->end_usec);

        d->probe.is_learning = false;
        while (off_usec != 0) {
                device_read(d, o->end_usec);
                if (d->reply.probe != PROBE_ANSWERED || now_monotonic() >= end_usec)
                        break;
                sleep_usec(4 * PAUSE_USEC);
                off_usec = now_monotonic();
        }
        return off_usec;
}

static PowerOffResult confirm_off(Operation *o, CommandResult result, uint64_t began_usec) {
        Device *d = &o->device;
        uint64_t answered_usec = now_monotonic();
        char failure[POWER_MESSAGE_SIZE];

        memcpy(failure, d->reply.message, sizeof(failure));
        uint64_t off_usec = await_off(o);
        if (off_usec == 0) {
                if (d->reply.power == DEVICE_ON)
                        device_set_message(
                                d, "The device still reports \"on\"%s%s", *failure ? ". " : "", failure);
                record(o, HOST_POWER_OFF_FAILED, d->reply.message);
                return POWER_OFF_UNCONFIRMED;
        }
        if (is_test(o)) {
                d->reply.command_msec = (uint32_t) ((answered_usec - began_usec) / USEC_PER_MSEC);
                d->reply.delay_msec = (uint32_t) ((off_usec - answered_usec) / USEC_PER_MSEC);
        }
        record(o, HOST_POWER_OFF,
                result == COMMAND_ACCEPTED ? "" : "the device did not confirm the command");
        return POWER_OFF_DONE;
}

static PowerOffResult switch_off(Operation *o) {
        Device *d = &o->device;
        char failure[POWER_MESSAGE_SIZE];

        /* The test measures a device whose address, cipher suite and system are known, as they will be. */
        if (is_test(o))
                device_read(d, o->end_usec);
        uint64_t began_usec = now_monotonic();
        CommandResult result = send_off(o);
        if (result == COMMAND_ACCEPTED || result == COMMAND_UNCERTAIN)
                return confirm_off(o, result, began_usec);

        COPY_STRING(failure, o->objection ? o->objection : d->reply.message);
        if (result != COMMAND_NOT_SENT)
                device_read(d, o->end_usec);
        /* Some BMCs refuse the command for a host that has just gone off. */
        if (result == COMMAND_NEEDLESS || d->reply.power == DEVICE_OFF) {
                record(o, HOST_POWER_FOUND_OFF, "");
                return POWER_OFF_FOUND_OFF;
        }
        device_set_message(d, "%s", failure);
        if (o->was_cleared)
                record(o, HOST_POWER_OFF_FAILED, failure);
        return result == COMMAND_REFUSED ? POWER_OFF_REFUSED : POWER_OFF_NOT_SENT;
}

/* On */

static bool switch_on(Operation *o) {
        uint64_t deadline_usec = now_monotonic() + SWITCH_ON_USEC;
        Device *d = &o->device;
        CommandResult result = device_command(d, DEVICE_ON, deadline_usec, NULL, NULL);

        if (result == COMMAND_NEEDLESS) {
                d->reply.power = DEVICE_ON;
                return true;
        }
        if (result != COMMAND_ACCEPTED && result != COMMAND_UNCERTAIN)
                return false;
        if (await_power(d, DEVICE_ON, now_monotonic() + AWAIT_USEC, deadline_usec + SWITCH_ON_USEC) != 0) {
                record(o, HOST_POWER_ON, "");
                return true;
        }
        if (d->reply.power == DEVICE_OFF)
                device_set_message(d, "The device still reports \"off\"");
        return false;
}

static int run_on(Operation *o) {
        Device *d = &o->device;

        if (!is_operators(o) && !d->reply.may_power_off)
                device_set_message(d, "The device lacks MayPowerOff=yes");
        else if (!switch_on(o) && o->call->job.kind != POWER_JOB_ON_AGAIN)
                record(o, HOST_POWER_ON_FAILED, d->reply.message);
        /* Without a probe, this is no reading that could become evidence. */
        if (d->reply.power == DEVICE_OFF)
                d->reply.power = DEVICE_UNKNOWN;
        return power_job_reply(o->call, d->reply);
}

/* The real test */

static int run_test(Operation *o) {
        struct pollfd caller = { .fd = o->call->fd, .events = POLLIN };
        Device *d = &o->device;

        d->reply.off = switch_off(o);
        int r = power_job_reply(o->call, d->reply);
        if (d->reply.off != POWER_OFF_DONE && d->reply.off != POWER_OFF_UNCONFIRMED)
                return r;
        (void) poll(&caller, 1, (int) (POWER_STAY_OFF_USEC / USEC_PER_MSEC));
        (void) ipc_recv(caller.fd, IPC_POWER_ON, &(char){ 0 }, 0, MSG_DONTWAIT);

        uint64_t end_usec = now_monotonic() + TEST_SWITCH_ON_USEC;
        while (!switch_on(o)) {
                if (now_monotonic() >= end_usec || d->reply.failure == DEVICE_FAILURE_LOGIN) {
                        record(o, HOST_POWER_ON_FAILED, d->reply.message);
                        break;
                }
                sleep_usec(10 * PAUSE_USEC);
        }
        return power_job_reply(o->call, d->reply);
}

static int run(Operation *o) {
        Device *d = &o->device;

        switch ((PowerJobKind) o->call->job.kind) {
        case POWER_JOB_TEST:
                return run_test(o);
        case POWER_JOB_ON:
        case POWER_JOB_ON_AGAIN:
        case POWER_JOB_OPERATOR_ON:
                return run_on(o);
        case POWER_JOB_OFF:
        case POWER_JOB_OPERATOR_OFF:
                d->reply.off = switch_off(o);
                break;
        default:
                device_read(d, o->end_usec);
                if (o->call->job.kind == POWER_JOB_CHECK && !o->call->has_candidate)
                        device_store_learned(d);
        }
        return power_job_reply(o->call, d->reply);
}

int power_job_run(const PowerCall *call) {
        const PowerJob *job = &call->job;
        const HostDevice *settings = power_conf_find(call->conf, job->host, job->device);
        bool sends_off = job->kind == POWER_JOB_OFF || job->kind == POWER_JOB_TEST ||
                         job->kind == POWER_JOB_OPERATOR_OFF;
        Operation o = { .call = call,
                .end_usec =
                        now_monotonic() + (sends_off ? POWER_SWITCH_USEC : POWER_READ_USEC) - RESERVE_USEC,
                .device.reply = { .n_devices = (uint32_t) power_conf_count(call->conf, job->host),
                        .off = POWER_OFF_NOT_SENT } };

        for (size_t i = 0; i < o.device.reply.n_devices; i++) {
                const HostDevice *listed = power_conf_find(call->conf, job->host, i);

                o.device.reply.listed[i] =
                        (ListedDevice){ device_digest(listed, job), power_agent_key(listed->agent) };
        }
        if (!settings) {
                o.device.reply.failure = DEVICE_FAILURE_NONE;
                return power_job_reply(call, o.device.reply);
        }
        device_init(&o.device, settings, job, call->echo, call->fd);
        int r = run(&o);
        device_done(&o.device);
        return r;
}
