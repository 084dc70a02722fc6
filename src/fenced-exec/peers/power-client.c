/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/power-client.h"

#include "unix-connect.h"

#include <sys/socket.h>

/* For the start of the service. */
#define MARGIN_USEC (10 * USEC_PER_SEC)

void power_call_cancel(PowerCall *call) {
        call->io = sd_event_source_disable_unref(call->io);
        call->timer = sd_event_source_disable_unref(call->timer);
}

void power_call_withdraw(const PowerCall *call) {
        (void) shutdown(sd_event_source_get_io_fd(call->io), SHUT_WR);
}

static void finish(PowerCall *call, const PowerReply *reply) {
        call->handler(reply, call->userdata);
        power_call_cancel(call);
}

static bool is_valid(const PowerReply *reply) {
        return reply->power <= DEVICE_OFF && reply->probe <= PROBE_SILENT && reply->off <= POWER_OFF_DONE;
}

static int on_reply(sd_event_source *source, int fd, uint32_t events, void *userdata) {
        PowerReply reply = {};
        int r = ipc_recv(fd, IPC_POWER_REPLY, &reply, sizeof(reply), MSG_DONTWAIT, NULL);

        if (r == -EAGAIN || r == -EINTR)
                return 0;
        reply.agent[sizeof(reply.agent) - 1] = reply.message[sizeof(reply.message) - 1] = '\0';
        finish(userdata, r >= 0 && is_valid(&reply) ? &reply : NULL);
        return 0;
}

static int on_timeout(sd_event_source *source, uint64_t usec, void *userdata) {
        finish(userdata, NULL);
        return 0;
}

static int send_job(PowerCall *call, sd_event *event, const char *path, const PowerJob *job) {
        uint64_t timeout_usec =
                (job->kind == POWER_JOB_OFF ? POWER_OFF_USEC : POWER_READ_USEC) + MARGIN_USEC;
        _cleanup_close_ int fd = unix_connect(path, SOCK_SEQPACKET | SOCK_NONBLOCK);

        if (fd < 0)
                return fd;
        int r = sd_event_add_time_relative(
                event, &call->timer, CLOCK_MONOTONIC, timeout_usec, 0, on_timeout, call);
        if (r < 0)
                return r;
        r = sd_event_add_io(event, &call->io, fd, EPOLLIN, on_reply, call);
        if (r < 0)
                return r;
        (void) sd_event_source_set_io_fd_own(call->io, true);
        return ipc_send(TAKE(fd, -1), IPC_FRAMED, IPC_POWER_JOB, job, sizeof(*job), MSG_DONTWAIT);
}

int power_call_start(PowerCall *call, sd_event *event, const char *path, const PowerJob *job) {
        int r = send_job(call, event, path, job);

        if (r < 0)
                power_call_cancel(call);
        return r;
}

sd_event_source *power_call_take_connection(PowerCall *call) {
        (void) sd_event_source_set_enabled(call->io, SD_EVENT_OFF);
        return TAKE(call->io, NULL);
}

sd_event_source *power_connection_switch_on(sd_event_source *connection) {
        if (connection)
                (void) ipc_send(sd_event_source_get_io_fd(connection), IPC_FRAMED, IPC_POWER_ON, "", 0,
                        MSG_DONTWAIT);
        return sd_event_source_disable_unref(connection);
}
