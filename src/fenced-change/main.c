/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Privileged helper that changes domains for read-only workers (change-protocol.h). Serves one connection on stdin. */

#include "basic/log.h"
#include "basic/names.h"
#include "basic/unix-connect.h"
#include "client-slots.h"
#include "protocol/wire.h"
#include "qemu/activity.h"
#include "qemu/change.h"
#include "without-libvirt.h"
#include "writes.h"

#include <signal.h>
#include <sys/socket.h>

enum { CONNECT_SEC = 60 };
/* Healthy storage has answered by then. */
#define WRITES_USEC (250 * USEC_PER_MSEC)

static bool is_signal(uint32_t kind) {
        return kind == CHANGE_SIGNAL || kind == CHANGE_SIGNAL_FOR_REBOOT;
}

/* The other requests only prepare or inspect. */
static bool is_logged(uint32_t kind) {
        return is_signal(kind) || kind == CHANGE_KILL || kind == CHANGE_KILL_FOR_REBOOT ||
               kind == CHANGE_ABORT_MIGRATION || kind == CHANGE_REMOVE_MANAGED_SAVE ||
               kind == CHANGE_START || kind == CHANGE_RESTART;
}

static bool request_is_valid(const ChangeRequest *request) {
        bool has_uri = request->kind == CHANGE_CONNECT || request->kind == CHANGE_FREE_SLOT ||
                       request->kind == CHANGE_OPEN_READ_ONLY || request->kind == CHANGE_READ_FILES ||
                       request->kind == CHANGE_READ_LOG || request->kind == CHANGE_LOCATE_DISKS;

        if (request->kind == 0 || request->kind >= _CHANGE_KIND_MAX || !IS_TEXT(request->uri) ||
                !IS_TEXT(request->uuid))
                return false;
        if (has_uri)
                return request->uuid[0] == '\0';
        return wire_is_uuid(request->uuid) &&
               (request->kind == CHANGE_AWAIT_WRITES ? !strchr(request->uri, '/') : request->uri[0] == '\0');
}

static ChangeReply connect_to(const char *uri, virConnectPtr *connection) {
        if (*connection)
                return change_refuse(VIR_ERR_INVALID_ARG, "Already connected to libvirt");
        (void) alarm(CONNECT_SEC);
        *connection = connection_open(uri, false);
        (void) alarm(0);
        return *connection ? (ChangeReply){} : change_libvirt_failed();
}

/* It may have halted, which only counts once its disks are recorded. The hook does not see a CD-ROM that is inserted later. */
static void record_disks(const QemuDomain *qemu) {
        (void) writes_await(qemu, SEARCH_INSTANCE, 0);
}

/* The worker checks the writes itself. While this process is destroying, it would have to start another one to observe them. */
static void report_exit(const QemuDomain *qemu) {
        const ChangeReply reply = { .detail = CHANGE_EXITED };

        (void) writes_await(qemu, SEARCH_INSTANCE, now_monotonic() + WRITES_USEC);
        (void) ipc_send(STDIN_FILENO, IPC_CHANGE_REPLY, &reply, sizeof(reply), 0);
}

static uint64_t budget_end(const ChangeRequest *request) {
        return now_monotonic() + request->budget_msec * USEC_PER_MSEC;
}

static ChangeReply execute_change(const ChangeRequest *request, virConnectPtr connection) {
        ChangeKind kind = (ChangeKind) request->kind;
        const ChangeContext context = { true, budget_end(request),
                { record_disks, request->reports_exit ? report_exit : NULL }, keep_definition_from_status };

        trace_log(request->trace, "Waiting for %s to %s the domain %s.",
                is_signal(kind) ? "the kernel" : "libvirt", change_describe(kind), request->uuid);
        ChangeReply reply = is_signal(kind) ? signal_domain(request->uuid, kind == CHANGE_SIGNAL_FOR_REBOOT,
                                                      context.handler)
                                            : change_domain(connection, &context, kind, request->uuid);
        trace_log(request->trace, "%s%s%s.", reply.error == 0 ? "Done" : "Failed",
                reply.message[0] ? ": " : "", reply.message);
        return reply;
}

static ChangeReply execute_request(const ChangeRequest *request, virConnectPtr *connection) {
        DaemonUri uri = {};

        if (request->uuid[0] != '\0')
                return *connection || is_signal(request->kind)
                               ? execute_change(request, *connection)
                               : change_refuse(VIR_ERR_INVALID_ARG, "Not connected to libvirt yet");
        if (!daemon_uri_parse(request->uri, &uri))
                return change_refuse(VIR_ERR_INVALID_ARG, "This is not the URI of a daemon on this host");
        if (request->kind == CHANGE_CONNECT)
                return connect_to(request->uri, connection);
        client_slots_keep_free(&uri, STDIN_FILENO);
        return (ChangeReply){};
}

/* For workers that the socket's mode excludes. libvirt refuses changes on such a connection even to root. */
static int send_read_only_socket(const char *path) {
        ChangeReply reply = {};

        (void) alarm(CONNECT_SEC);
        _cleanup_close_ int fd =
                daemon_socket_is_read_only(path) ? unix_connect(path, SOCK_STREAM) : -EINVAL;
        (void) alarm(0);
        if (fd < 0)
                reply = change_refuse(
                        -fd, "Cannot connect to a read-only socket of libvirt: %s", strerror(-fd));
        return ipc_send_with_fd(STDIN_FILENO, IPC_CHANGE_REPLY, &reply, sizeof(reply), 0, fd);
}

static int send_domain_files(const ChangeRequest *request) {
        _cleanup_close_ int fd = -1;
        const ChangeReply reply = read_domain_files(request->uri, (ReadDepth) request->depth, &fd);

        return ipc_send_with_fd(STDIN_FILENO, IPC_CHANGE_REPLY, &reply, sizeof(reply), 0, fd);
}

static int send_locations(const ChangeRequest *request) {
        _cleanup_close_ int fd = -1;
        const ChangeReply reply = locate_disks(request->uri, budget_end(request), &fd);

        return ipc_send_with_fd(STDIN_FILENO, IPC_CHANGE_REPLY, &reply, sizeof(reply), 0, fd);
}

static int send_log_end(const char *name) {
        LogInstance guest;
        LogEnd end = domain_log_end(name, &guest);
        uint64_t now = clock_usec(CLOCK_REALTIME);

        guest.is_read = guest.is_read || end == LOG_END_HERE; /* it has no log */
        ChangeReply reply = { .log = { .end = end,
                                      .mark = log_mark(&guest),
                                      .stopped_usec =
                                              log_stopped_since(&guest, now - now_boottime(), now) } };

        COPY_STRING(reply.log.uuid, guest.uuid);
        return ipc_send(STDIN_FILENO, IPC_CHANGE_REPLY, &reply, sizeof(reply), 0);
}

static int send_end_of_writes(const ChangeRequest *request) {
        const QemuDomain qemu = qemu_domain(request->uri, request->uuid);
        const ChangeReply reply = writes_await(&qemu,
                request->depth == READ_STATUS ? SEARCH_INSTANCE : SEARCH_OR_DEFINITION, budget_end(request));

        return ipc_send(STDIN_FILENO, IPC_CHANGE_REPLY, &reply, sizeof(reply), 0);
}

/* Returns a negative errno if this process should exit. */
static int serve_request(const ChangeRequest *request, virConnectPtr *connection) {
        if (request->kind == CHANGE_OPEN_READ_ONLY)
                return send_read_only_socket(request->uri);
        if (request->kind == CHANGE_READ_FILES)
                return send_domain_files(request);
        if (request->kind == CHANGE_READ_LOG)
                return send_log_end(request->uri);
        if (request->kind == CHANGE_LOCATE_DISKS)
                return send_locations(request);
        if (request->kind == CHANGE_AWAIT_WRITES)
                return send_end_of_writes(request);
        ChangeReply reply = execute_request(request, connection);
        if (is_logged(request->kind))
                log_notice("Asked to %s domain %s%s: %s", change_describe((ChangeKind) request->kind),
                        request->uuid,
                        request->kind == CHANGE_KILL_FOR_REBOOT || request->kind == CHANGE_SIGNAL_FOR_REBOOT
                                ? " and to keep its definition"
                                : "",
                        reply.message[0] ? reply.message : "done");
        if (reply.error != 0 && *connection && virConnectIsAlive(*connection) != 1)
                return -ENOTCONN; /* the worker retries with a new process and connection */
        return ipc_send(STDIN_FILENO, IPC_CHANGE_REPLY, &reply, sizeof(reply), 0);
}

/* libvirt hangs, which the executor reports. A failure would leave a failed unit behind for each attempt. */
static void on_alarm(int number) {
        _exit(EXIT_SUCCESS);
}

int main(void) {
        virConnectPtr connection = NULL;
        ChangeRequest request;

        log_parse_environment();
        trace_set_priority(LOG_NOTICE); /* see LogLevelMax= in the unit */
        (void) signal(SIGALRM, on_alarm);
        if (libvirt_initialize() < 0) {
                log_error("Cannot set up libvirt");
                return EXIT_FAILURE;
        }
        while (ipc_recv(STDIN_FILENO, IPC_CHANGE_REQUEST, &request, sizeof(request), 0) >= 0 &&
                request_is_valid(&request))
                if (serve_request(&request, &connection) < 0)
                        break;
        if (connection)
                (void) virConnectClose(connection);
        (void) shutdown(STDIN_FILENO, SHUT_RDWR);
        writes_await_observers();
        return EXIT_SUCCESS;
}
