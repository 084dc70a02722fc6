/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* A worker's connections: to fenced-change, and to libvirt. */

#include "daemon-uri.h"
#include "event-loop.h"
#include "libvirt-backend.h"
#include "names.h"
#include "restricted-socket.h"
#include "unix-connect.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

/* Client of fenced-change. Workers have read-only access to the local libvirt, like any user, so fenced-change makes
 * their changes. On a remote connection, a worker has the identity given in the URI and makes changes itself. */

/* Blocks until the change is done, usually 0.2 s for a kill. Events are dispatched in the meantime. */
static ChangeReply change_call(Libvirt *l, const ChangeRequest *q) {
        ChangeReply a;

        if (ipc_send(l->change_fd, IPC_FRAMED, IPC_CHANGE_REQUEST, q, sizeof(*q), 0) >= 0 &&
                loop_wait(l->change_fd, NULL, UINT64_MAX) > 0 &&
                ipc_recv(l->change_fd, IPC_CHANGE_REPLY, &a, sizeof(a), 0, NULL) >= 0) {
                a.message[sizeof(a.message) - 1] = '\0';
                return a;
        }
        l->change_fd = safe_close(l->change_fd);
        return change_refuse(VIR_ERR_SYSTEM_ERROR, "Lost the connection to libvirt");
}

static ChangeReply change_reconnect(Libvirt *l) {
        ChangeRequest q = { .kind = CHANGE_CONNECT };
        ChangeReply a;

        safe_close(l->change_fd);
        l->change_fd = unix_connect(CHANGE_SOCKET_PATH, SOCK_SEQPACKET);
        if (l->change_fd < 0)
                return change_refuse(VIR_ERR_SYSTEM_ERROR,
                        "cannot reach " CHANGE_SOCKET_PATH
                        ": %s. Try systemctl start fence-virt-change.socket",
                        strerror(-l->change_fd));
        (void) snprintf(q.uri, sizeof(q.uri), "%s", l->uri);
        a = change_call(l, &q);
        if (a.error != 0)
                l->change_fd = safe_close(l->change_fd);
        return a;
}

/* libvirt is running, but requires a password even from root. */
static bool needs_password(const ChangeReply *a) {
        return a->error == VIR_ERR_AUTH_FAILED || a->error == VIR_ERR_AUTH_CANCELLED ||
               a->error == VIR_ERR_AUTH_UNAVAILABLE;
}

/* Connects if necessary. The socket is readable if fenced-change has exited. */
static ChangeReply change_connect(Libvirt *l) {
        uint64_t first_try = now_monotonic();
        ChangeReply a;

        if (l->change_fd >= 0 && loop_wait(l->change_fd, NULL, 0) == 0)
                return (ChangeReply){};
        do
                a = change_reconnect(l);
        while (a.error != 0 && !needs_password(&a) && loop_wait_for_restart(first_try));
        return a;
}

/* Makes fenced-change connect to libvirt, which socket-activates the daemon. */
static bool activate_daemon(Libvirt *l) {
        ChangeReply a = change_connect(l);

        return a.error == 0 || needs_password(&a);
}

static const char *password_hint(const ChangeReply *a) {
        return needs_password(a) ? ". libvirt needs a password, see fenced-change(8)" : "";
}

void libvirt_check_change(Libvirt *l, Job *j) {
        int kept_fd = TAKE(l->change_fd, -1); /* another worker would need a new connection */
        ChangeReply a = l->is_read_only ? change_reconnect(l) : (ChangeReply){};

        safe_close(TAKE(l->change_fd, kept_fd));
        if (a.error != 0)
                job_set_message(j, "%s%s", a.message, password_hint(&a));
        else if (l->proof_method == PROOF_UNAVAILABLE)
                job_set_message(j,
                        "Termination of its domains cannot be proven. Use this host's qemu:///system, or libvirt 11.3 there");
}

ChangeReply libvirt_change(Libvirt *l, const char *uuid, ChangeKind kind) {
        ChangeRequest q = { .kind = kind };
        ChangeReply a;

        if (!l->is_read_only)
                return change_domain(l->connection, NULL, kind, uuid, l->budget_end_usec);
        (void) snprintf(q.uuid, sizeof(q.uuid), "%s", uuid);
        a = change_connect(l);
        if (a.error != 0)
                return a;
        uint64_t now = now_monotonic(), left = now < l->budget_end_usec ? l->budget_end_usec - now : 0;
        q.budget = (uint8_t) (1 + left / CHANGE_BUDGET_UNIT_USEC);
        return change_call(l, &q);
}

int libvirt_begin(Libvirt *l, Job *j) {
        ChangeReply a = l->is_read_only ? change_connect(l) : (ChangeReply){};

        if (a.error == 0)
                return job_begin(j);
        return job_fail_errno(j, -EIO, "Nothing was done: %s%s", a.message, password_hint(&a));
}

/* Connects to libvirt and selects the proof method for the connection. */

/* Since this version, libvirt reports a failed kill as an error instead of a success. */
#define VERSION_REPORTS_FAILED_KILL 11003000UL

const char *libvirt_error(void) {
        const virError *e = virGetLastError();

        return e && e->message ? e->message : "no reason given";
}

int libvirt_error_code(void) {
        const virError *e = virGetLastError();

        return e ? e->code : VIR_ERR_OK;
}

bool libvirt_is_lost(Libvirt *l) {
        struct pollfd opener_exited = { .fd = l->opener_fd, .events = POLLIN };

        /* No round trip: libvirt has already noticed a dead socket in the call that failed. */
        return !l->connection || virConnectIsAlive(l->connection) != 1 || poll(&opener_exited, 1, 0) > 0;
}

int libvirt_fail(Libvirt *l, Job *j, const char *what) {
        job_fail(j, "%s: %s", what, libvirt_error());
        return libvirt_is_lost(l) ? -ENOTCONN : -EIO;
}

TimedCall *libvirt_abandon(Libvirt *l, TimedCall *t) {
        if (t && !timed_call_wait(t, 0))
                l->has_stuck_call = true;
        return timed_call_free(t);
}

ProofMethod libvirt_proof_method(const char *driver, const char *uri, unsigned long version) {
        if (strcasecmp(driver, "QEMU") != 0)
                return PROOF_BY_STATE;
        /* other libvirt instances keep their processes or PID files where we cannot see them */
        if (strcmp(uri, "qemu:///system") == 0 || strcmp(uri, "qemu+unix:///system") == 0)
                return PROOF_BY_PIDFD;
        return version >= VERSION_REPORTS_FAILED_KILL ? PROOF_BY_STATE : PROOF_UNAVAILABLE;
}

static bool detect_proof_method(Libvirt *l) {
        const char *driver = virConnectGetType(l->connection);
        _cleanup_free_ char *uri = NULL;

        if (driver && virConnectGetLibVersion(l->connection, &l->version) >= 0)
                uri = virConnectGetURI(l->connection);
        if (uri)
                l->proof_method = libvirt_proof_method(driver, uri, l->version);
        return uri;
}

/* daemon_runs: fenced-change has just reached the daemon through its read-write socket. */
static const char *connect_advice(bool daemon_runs) {
        const virError *e = virGetLastError();

        switch (libvirt_error_code()) {
        case VIR_ERR_AUTH_FAILED:
        case VIR_ERR_AUTH_CANCELLED:
        case VIR_ERR_AUTH_UNAVAILABLE:
        case VIR_ERR_ACCESS_DENIED:
                return "does this user have read access? See polkit's rules.d/50-fence-virt.rules";
        case VIR_ERR_SYSTEM_ERROR:
                if (e->int1 == EACCES)
                        return "no access to its socket; see RESTRICTED SOCKETS in fenced-change(8)";
                if (daemon_runs)
                        return "its read-only socket is needed: unmask and start libvirtd-ro.socket or virtqemud-ro.socket";
                break;
        default:
                break;
        }
        return "is it running? systemctl start libvirtd.socket";
}

/* Read-only access is sufficient. If only libvirtd.socket was started, the read-only socket is not listening yet, so
 * fenced-change activates libvirtd first. Returns true if it has done so. */
static bool open_read_only(Libvirt *l, const DaemonUri *uri) {
        _cleanup_free_ char *read_only = daemon_uri_read_only(l->uri);
        char path[DAEMON_SOCKET_SIZE];

        if (!read_only)
                return false;
        l->connection = restricted_socket_open(read_only, &l->opener_fd);
        daemon_uri_socket(uri, path);
        if (l->connection || access(path, F_OK) < 0)
                return false;
        bool activated = activate_daemon(l);
        l->connection = restricted_socket_open(read_only, &l->opener_fd);
        return activated;
}

static void close_connection(Libvirt *l) {
        l->job_query = timed_call_free(l->job_query);
        l->has_stuck_call = false;
        if (l->connection)
                (void) virConnectClose(TAKE(l->connection, NULL));
        l->opener_fd = safe_close(l->opener_fd);
}

static bool connect_once(Libvirt *l, bool *ret_daemon_runs) {
        DaemonUri uri;

        close_connection(l);
        l->is_read_only = daemon_uri_parse(l->uri, &uri);
        if (!l->is_read_only)
                l->connection = virConnectOpen(l->uri);
        *ret_daemon_runs = l->is_read_only && open_read_only(l, &uri);
        return l->connection && detect_proof_method(l);
}

static bool was_dropped(void) {
        const virError *e = virGetLastError();

        return e && (e->code == VIR_ERR_INTERNAL_ERROR ||
                            (e->code == VIR_ERR_SYSTEM_ERROR &&
                                    (e->int1 == ECONNRESET || e->int1 == EPIPE || e->int1 == EIO)));
}

int libvirt_connect(Libvirt *l, Job *j) {
        uint64_t first_try = now_monotonic();
        bool daemon_runs;

        if (l->connection)
                return 0;
        do
                if (connect_once(l, &daemon_runs))
                        return 0;
        while (was_dropped() && loop_wait_for_restart(first_try));
        job_set_result(j, WORKER_UNREACHABLE, "Cannot connect to %s (%s): %s", l->uri,
                connect_advice(daemon_runs), libvirt_error());
        close_connection(l);
        return -EHOSTUNREACH;
}

void libvirt_disconnect(Libvirt *l) {
        l->change_fd = safe_close(l->change_fd);
        close_connection(l);
}
