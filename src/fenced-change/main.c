/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Privileged helper that changes domains for read-only workers (change-protocol.h). Serves one connection on stdin. */

#include "change.h"
#include "client-slots.h"
#include "log.h"
#include "unix-connect.h"
#include "wire.h"

#include <string.h>
#include <sys/socket.h>

#define DEFINITIONS_DIR "/run/fence-virt-change" /* RuntimeDirectory= of the unit */

enum { CONNECT_SEC = 60 };

/* The requests that are logged. */
static const char *const logged_changes[_CHANGE_KIND_MAX] = {
        [CHANGE_KILL] = "kill",
        [CHANGE_KILL_FOR_REBOOT] = "kill for a reboot",
        [CHANGE_ABORT_MIGRATION] = "abort the migration of",
        [CHANGE_REMOVE_MANAGED_SAVE] = "remove the managed save image of",
        [CHANGE_START] = "start",
        [CHANGE_RESTART] = "restart",
};

static bool request_is_valid(const ChangeRequest *q) {
        bool has_uri =
                q->kind == CHANGE_CONNECT || q->kind == CHANGE_FREE_SLOT || q->kind == CHANGE_OPEN_READ_ONLY;

        return q->kind > 0 && q->kind < _CHANGE_KIND_MAX && memchr(q->uri, '\0', sizeof(q->uri)) &&
               memchr(q->uuid, '\0', sizeof(q->uuid)) &&
               (has_uri ? q->uuid[0] == '\0' : wire_is_uuid(q->uuid) && q->uri[0] == '\0');
}

static ChangeReply connect_to(const char *uri, virConnectPtr *c) {
        if (*c)
                return change_refuse(VIR_ERR_INVALID_ARG, "Already connected to libvirt");
        (void) alarm(CONNECT_SEC); /* SIGALRM terminates us if libvirt hangs */
        *c = connection_open(uri, false);
        (void) alarm(0);
        return *c ? (ChangeReply){} : change_libvirt_failed();
}

static ChangeReply execute_request(const ChangeRequest *q, IpcFraming framing, virConnectPtr *c) {
        uint64_t budget_usec = q->budget > 0 ? (q->budget - 1U) * CHANGE_BUDGET_UNIT_USEC : KILL_BUDGET_USEC;
        DaemonUri uri = {};

        if (q->uuid[0] != '\0')
                return *c ? change_domain(*c, DEFINITIONS_DIR, (ChangeKind) q->kind, q->uuid,
                                    now_monotonic() + budget_usec)
                          : change_refuse(VIR_ERR_INVALID_ARG, "Not connected to libvirt yet");
        if (!daemon_uri_parse(q->uri, &uri))
                return change_refuse(VIR_ERR_INVALID_ARG, "This is not the URI of a daemon on this host");
        if (q->kind == CHANGE_CONNECT)
                return connect_to(q->uri, c);
        client_slots_keep_free(&uri, STDIN_FILENO, framing);
        return (ChangeReply){};
}

/* For workers that the socket's mode excludes. libvirt refuses changes on such a connection even to root. */
static int send_read_only_socket(const char *path) {
        ChangeReply a = {};

        (void) alarm(CONNECT_SEC);
        _cleanup_close_ int fd =
                daemon_socket_is_read_only(path) ? unix_connect(path, SOCK_STREAM) : -EINVAL;
        (void) alarm(0);
        if (fd < 0)
                a = change_refuse(-fd, "Cannot connect to a read-only socket of libvirt: %s", strerror(-fd));
        return ipc_send_with_fd(STDIN_FILENO, IPC_CHANGE_REPLY, &a, sizeof(a), fd);
}

/* Returns a negative errno if this process should exit. */
static int serve_request(const ChangeRequest *q, IpcFraming framing, virConnectPtr *c) {
        if (q->kind == CHANGE_OPEN_READ_ONLY)
                return send_read_only_socket(q->uri);
        ChangeReply a = execute_request(q, framing, c);
        if (logged_changes[q->kind])
                log_info("Asked to %s domain %s: %s", logged_changes[q->kind], q->uuid,
                        a.message[0] ? a.message : "done");
        if (a.error != 0 && *c && virConnectIsAlive(*c) != 1)
                return -ENOTCONN; /* the worker retries with a new process and connection */
        return ipc_send(STDIN_FILENO, framing, IPC_CHANGE_REPLY, &a, sizeof(a), 0);
}

int main(void) {
        virConnectPtr c = NULL;
        ChangeRequest q;
        IpcFraming framing;

        if (libvirt_initialize() < 0) {
                log_error("Cannot set up libvirt");
                return EXIT_FAILURE;
        }
        while (ipc_recv(STDIN_FILENO, IPC_CHANGE_REQUEST, &q, sizeof(q), 0, &framing) >= 0 &&
                request_is_valid(&q))
                if (serve_request(&q, framing, &c) < 0)
                        break;
        if (c)
                (void) virConnectClose(c);
        return EXIT_SUCCESS;
}
