/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/power-client.h"
#include "basic/file-io.h"
#include "basic/names.h"
#include "basic/unix-connect.h"
#include "basic/wait.h"
#include "policy/settings.h"
#include "util/host-settings.h"
#include "util/waiting.h"

#include <poll.h>
#include <sys/mman.h>
#include <sys/socket.h>

#define DECLARATION_USEC (10 * USEC_PER_SEC)
#define POLL_USEC        (200 * USEC_PER_MSEC)
enum { COMMAND_SEC = 10, CHECK_SEC = 70, REPLY_MSEC = 240 * 1000 };
/* A command in progress, and two turns. And a third host counts an answer to its probe for over a minute. */
enum { TURN_WAIT_SEC = POWER_SWITCH_USEC / USEC_PER_SEC + 2 * TURN_SEC_MAX, EVIDENCE_SEC = 100 };

static const char *awaited(HostVerb verb) {
        switch (verb) {
        case HOST_CHECK_POWER:
                return "the check of the power devices";
        case HOST_TAKE_TURN:
                return "the turn of this host, so that a split cannot power both hosts off";
        case HOST_AWAIT_EVIDENCE:
                return "the host to count as down";
        default:
                return EXECUTOR_UNIT;
        }
}

static int send_command(Transaction *t, const HostCommand *command, unsigned timeout_sec, HostReply *ret) {
        WAITING_FOR(timeout_sec * USEC_PER_SEC, "%s", awaited((HostVerb) command->verb));
        int r = host_command(command, timeout_sec, ret);

        if (r < 0)
                return transaction_fail(t,
                        "Failed to ask " EXECUTOR_UNIT
                        " about %s: it does not answer, or this host is not connected to other hosts. See fence-virtctl host",
                        command->name);
        bool is_answer =
                ret->error == 0 || ret->error == EIO || ret->error == EALREADY ||
                (command->verb == HOST_AWAIT_EVIDENCE && (ret->error == EAGAIN || ret->error == ENODATA));
        return is_answer ? 0 : transaction_fail(t, "%s", ret->text);
}

static int ask_executor(Transaction *t, HostVerb verb, uint32_t flags, const char *name,
        unsigned timeout_sec, HostReply *ret) {
        HostCommand command = { .verb = verb, .flags = flags };

        COPY_STRING(command.name, name);
        return send_command(t, &command, timeout_sec, ret);
}

int power_peer_describe(Transaction *t, const char *name, PeerDescription *ret) {
        HostReply reply;
        int r = ask_executor(t, HOST_DESCRIBE, 0, name, COMMAND_SEC, &reply);

        static_assert(sizeof(*ret) < sizeof(reply.text), "it fits into the reply");
        if (r < 0)
                return r;
        memcpy(ret, reply.text, sizeof(*ret));
        return 0;
}

int power_peer_await(Transaction *t, const char *name, bool is_for_test, PeerDescription *ret) {
        uint64_t end_usec = now_monotonic() + DECLARATION_USEC;
        WAITING_FOR(DECLARATION_USEC, "%s to declare its system UUID", name);

        do {
                int r = power_peer_describe(t, name, ret);

                if (r < 0)
                        return r;
                if (ret->boot == 0 && ret->maintenance_boot != 0 && !is_for_test)
                        return transaction_fail(t,
                                "%s is in maintenance, and a power device can then be verified only by the real test. Add --test-by-power-off, or return that host to service",
                                name);
                if ((ret->boot != 0 || ret->maintenance_boot != 0) && ret->job.system_uuid[0])
                        return 0;
                sleep_usec(POLL_USEC);
        } while (now_monotonic() < end_usec);
        if (ret->boot == 0 && ret->maintenance_boot == 0)
                return transaction_fail(t,
                        "A power device of %s can be verified only while that host is up; see fence-virtctl host. "
                        "To change only the password of a lost host's device, edit " POWER_CONF
                        " and reload fence-virt-exec",
                        name);
        return transaction_fail(t,
                "%s has declared no system UUID that only it has. Write the UUID that its BMC shows "
                "(for a PDU, any new one) to " CONFDIR
                "/system-uuid there, and run: systemctl reload fence-virt-exec. " SYSTEM_UUID_WARNING,
                name);
}

int power_peer_check(Transaction *t, const char *name, CheckPowerFlags flags, HostReply *ret) {
        int r = ask_executor(t, HOST_CHECK_POWER, CHECK_POWER_BEGIN | flags, name, COMMAND_SEC, ret);

        return r < 0 ? r : ask_executor(t, HOST_CHECK_POWER, 0, name, CHECK_SEC, ret);
}

int power_peer_note(Transaction *t, const char *name, const char *agent, DeviceEvent event) {
        HostCommand command = { .verb = HOST_NOTE_DEVICE };
        HostReply reply;

        COPY_STRING(command.host, name);
        command.note = (DeviceNote){ power_agent_key(agent), event };
        int r = send_command(t, &command, COMMAND_SEC, &reply);
        return r < 0 ? r : reply.error != EALREADY;
}

int power_peer_cancel(Transaction *t, const char *name, HostReply *ret) {
        return ask_executor(t, HOST_CANCEL_POWER, 0, name, COMMAND_SEC, ret);
}

int power_peer_step(Transaction *t, HostVerb verb, SwitchFlags flags, const char *name, HostReply *ret) {
        HostCommand command = { .verb = verb, .flags = flags };

        COPY_STRING(command.operand, name);
        COPY_STRING(command.user, operator_name());
        return send_command(t, &command,
                verb == HOST_TAKE_TURN        ? TURN_WAIT_SEC
                : verb == HOST_AWAIT_EVIDENCE ? EVIDENCE_SEC
                                              : COMMAND_SEC,
                ret);
}

static int make_memfd(const char *text) {
        _cleanup_close_ int fd = memfd_create("power.conf", MFD_CLOEXEC);
        int r = fd < 0 ? -errno : write_all(fd, text, strlen(text));

        if (r < 0)
                return r;
        return lseek(fd, 0, SEEK_SET) < 0 ? -errno : TAKE(fd, -1);
}

int power_job_send(Transaction *t, const PowerJob *job, const char *candidate) {
        _cleanup_close_ int fd = unix_connect(POWER_SOCKET_PATH, SOCK_SEQPACKET),
                            attached = candidate ? make_memfd(candidate) : -1;

        if (fd < 0)
                return transaction_fail(t,
                        "Failed to connect to " POWER_SOCKET_PATH
                        ": %s. Run: systemctl start fence-virt-power.socket",
                        strerror(-fd));
        int r = candidate && attached < 0
                        ? attached
                        : ipc_send_with_fd(fd, IPC_POWER_JOB, job, sizeof(*job), 0, attached);
        return r < 0 ? transaction_fail(t, "Failed to send a job to fenced-power: %s", strerror(-r))
                     : TAKE(fd, -1);
}

int power_job_receive(Transaction *t, int fd, PowerReply *ret) {
        WAITING_FOR(REPLY_MSEC * USEC_PER_MSEC, "the power device");
        int r = poll(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, REPLY_MSEC) <= 0
                        ? -ETIMEDOUT
                        : ipc_recv(fd, IPC_POWER_REPLY, ret, sizeof(*ret), 0);

        if (r < 0)
                return transaction_fail(t,
                        "fenced-power gave no result: %s. See: journalctl -u 'fence-virt-power@*'",
                        strerror(-r));
        ret->message[sizeof(ret->message) - 1] = '\0';
        return 0;
}

int power_job_call(Transaction *t, const PowerJob *job, const char *candidate, PowerReply *ret) {
        _cleanup_close_ int fd = power_job_send(t, job, candidate);

        return fd < 0 ? fd : power_job_receive(t, fd, ret);
}

int power_job_verify(Transaction *t, const PowerJob *job, const char *candidate, PowerReply *ret) {
        int r = power_job_call(t, job, candidate, ret);

        if (r < 0)
                return r;
        if (ret->power == DEVICE_OFF)
                return transaction_fail(t,
                        "The device reports \"off\" while %s is up, so it belongs to another machine. Correct its address or plug=",
                        job->host);
        if (ret->power != DEVICE_ON || ret->probe != PROBE_ANSWERED)
                return transaction_fail(t, "%s", ret->message);
        return 0;
}
