/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Runs the jobs of power-protocol.h, one at a time for each device. */

#include "basic/log.h"
#include "basic/unix-connect.h"
#include "peers/power/private.h"

#include <sys/socket.h>

/* For the start of fenced-power. */
#define JOB_MARGIN_USEC (10 * USEC_PER_SEC)

PowerJob peer_power_job(const Peer *p, PowerJobKind kind) {
        const Nodes *nodes = &p->hosts->cluster->nodes;
        PowerJob job = { .kind = kind };

        COPY_STRING(job.host, peer_state(p)->name);
        COPY_STRING(job.system_uuid, peer_system_uuid(p));
        static_assert(sizeof(job.addresses) == sizeof(nodes->list->addresses), "all links are probed");
        for (size_t i = 0; i < nodes->n; i++)
                if (nodes->list[i].id == peer_node(p))
                        memcpy(job.addresses, nodes->list[i].addresses, sizeof(job.addresses));
        if (!job.addresses[0][0])
                memcpy(job.addresses[0], job.host, sizeof(job.host));
        return job;
}

bool peer_turn_suffices(const Peer *p, const PowerReply *reply) {
        return power_shortest_turn(reply->command_msec, reply->delay_msec) <= peer_turn_length(p);
}

const char *device_error(const PeerDevice *device) {
        if (!device->has_reply)
                return "fenced-power gave no result; see journalctl -u 'fence-virt-power@*', and run: systemctl start fence-virt-power.socket";
        return device->reply.message[0] ? device->reply.message : "the power has not changed";
}

/* The driver's advice is about the set-up. */
const char *device_error_in_loss(const PeerDevice *device) {
        if (!device->has_reply || device->reply.failure != DEVICE_FAILURE_SILENT)
                return device_error(device);
        return "its power device does not answer either, so both may have lost their power cords or their network. Look at the machine";
}

void device_cancel_job(PeerDevice *device) {
        device->io = sd_event_source_disable_unref(device->io);
        device->timer = sd_event_source_disable_unref(device->timer);
        device->step = DEVICE_IDLE;
}

void device_withdraw_job(const PeerDevice *device) {
        (void) shutdown(sd_event_source_get_io_fd(device->io), SHUT_WR);
}

static bool describes(const PowerReply *reply, const ListedDevice *listed) {
        return reply->digest != 0 && power_agent_key(reply->agent) == listed->key;
}

/* The last replies and the results of the checks move with their devices, too. */
static void arrange_devices(Peer *p, const ListedDevice listed[static POWER_DEVICES_MAX]) {
        PeerDevice *devices = p->control->devices;
        const PeerDevice before[] = { devices[0], devices[1] };

        if (power_arrange_devices(peer_state(p), listed))
                log_warning(
                        "Warning: %s may have been powered off by a device that was removed. Switch it on yourself.",
                        peer_state(p)->name);
        for (size_t i = 0; i < POWER_DEVICES_MAX; i++) {
                const PeerDevice *other = &before[1 - i];

                if (listed[i].digest == 0)
                        devices[i].check = (DeviceCheck){ .is_done = true };
                else if (describes(&other->check.reply, &listed[i]))
                        devices[i].check = other->check;
                else if (devices[i].check.reply.digest != 0 &&
                         !describes(&devices[i].check.reply, &listed[i]))
                        devices[i].check = (DeviceCheck){};
                if (describes(&other->reply, &listed[i]))
                        devices[i].reply = other->reply;
                else if (devices[i].reply.digest != 0 && !describes(&devices[i].reply, &listed[i]))
                        devices[i].reply = (PowerReply){};
        }
}

static void finish_job(PeerDevice *device, bool has_reply, const PowerReply *reply) {
        Peer *p = device->peer;

        if (reply->digest != 0 || reply->failure != DEVICE_FAILURE_NOT_ASKED)
                arrange_devices(p, reply->listed);
        device->has_reply = has_reply;
        device->reply = *reply;
        device->reading = (PowerReading){ .digest = reply->digest,
                .power = (DevicePower) reply->power,
                .probe = (ProbeResult) reply->probe,
                .may_power_off = reply->may_power_off && peer_turn_suffices(p, reply),
                .is_outlet = reply->is_outlet,
                .failure = (DeviceFailure) reply->failure,
                .carrier = (Carrier) reply->carrier,
                .carrier_changes = reply->carrier_changes,
                .ticket = device->reading.ticket,
                .ended_usec = now_boottime() };
        device_cancel_job(device);
        device->done(device);
        p->control->pinged_usec = 0;
        hosts_changed(p->hosts);
}

static bool is_valid(const PowerReply *reply) {
        return reply->power <= DEVICE_OFF && reply->probe < _PROBE_MAX && reply->off < _POWER_OFF_MAX &&
               reply->failure < _DEVICE_FAILURE_MAX && reply->carrier < _CARRIER_MAX;
}

static int on_reply(sd_event_source *source, int fd, uint32_t events, void *userdata) {
        PowerReply reply = {};
        int r = ipc_recv(fd, IPC_POWER_REPLY, &reply, sizeof(reply), MSG_DONTWAIT);

        if (r == -EAGAIN || r == -EINTR)
                return 0;
        reply.agent[sizeof(reply.agent) - 1] = reply.message[sizeof(reply.message) - 1] = '\0';
        if (r >= 0 && is_valid(&reply))
                finish_job(userdata, true, &reply);
        else
                finish_job(userdata, false, &(PowerReply){});
        return 0;
}

static int on_job_timeout(sd_event_source *source, uint64_t usec, void *userdata) {
        finish_job(userdata, false, &(PowerReply){});
        return 0;
}

static int send_job(PeerDevice *device, const PowerJob *job) {
        const Hosts *hosts = device->peer->hosts;
        bool only_reads = job->kind == POWER_JOB_CHECK || job->kind == POWER_JOB_READ;
        _cleanup_close_ int fd = unix_connect(hosts->paths->power, SOCK_SEQPACKET | SOCK_NONBLOCK);

        if (fd < 0)
                return fd;
        int r = sd_event_add_time_relative(hosts->dispatcher->event, &device->timer, CLOCK_MONOTONIC,
                (only_reads ? POWER_READ_USEC : POWER_SWITCH_USEC) + JOB_MARGIN_USEC, 0, on_job_timeout,
                device);
        if (r < 0)
                return r;
        r = sd_event_add_io(hosts->dispatcher->event, &device->io, fd, EPOLLIN, on_reply, device);
        if (r < 0)
                return r;
        (void) sd_event_source_set_io_fd_own(device->io, true);
        return ipc_send(TAKE(fd, -1), IPC_POWER_JOB, job, sizeof(*job), MSG_DONTWAIT);
}

void device_start_job(PeerDevice *device, DeviceStep step, PowerJob job, DeviceJobDone done) {
        assert(device->step != DEVICE_POWERING_OFF); /* its result must not be lost */
        device_cancel_job(device);
        job.device = (uint32_t) device->index;
        job.request.traced = trace_pass_on(fence_request_trace(&job.request)).forced;
        device->step = step;
        device->done = done;
        device->reading.ticket = power_begin_reading(peer_state(device->peer), now_boottime());
        if (send_job(device, &job) < 0)
                finish_job(device, false, &(PowerReply){ .off = POWER_OFF_NOT_SENT });
}
