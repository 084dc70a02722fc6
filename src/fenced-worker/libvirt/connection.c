/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "libvirt/connection.h"

#include "basic/names.h"
#include "basic/unix-connect.h"
#include "basic/wait.h"
#include "libvirt/call-limit.h"
#include "libvirt/event-loop.h"
#include "libvirt/restricted-socket.h"
#include "qemu/daemon-uri.h"

#include <stdio.h>
#include <sys/socket.h>

#define CLOSE_USEC (100 * USEC_PER_MSEC)

enum { ADVICE_SIZE = 96 };

/* Client of fenced-change. Workers have read-only access to the local libvirt, like any user, so fenced-change makes
 * their changes. On a remote connection, a worker has the identity given in the URI and makes changes itself. */

static ChangeReply lose_helper(Libvirt *libvirt) {
        libvirt->change_fd = safe_close(libvirt->change_fd);
        return change_refuse(VIR_ERR_SYSTEM_ERROR, "Lost the connection to libvirt");
}

/* Events are dispatched in the meantime. At the deadline, libvirt has exceeded its limit. */
static ChangeReply change_receive(Libvirt *libvirt, uint64_t deadline_usec, int *ret_fd) {
        _cleanup_close_ int fd = -1;
        ChangeReply reply;
        int r = loop_wait(libvirt->change_fd, NULL, deadline_usec);

        if (r == 0)
                call_limit_exceed();
        if (r <= 0 ||
                ipc_recv_with_fd(libvirt->change_fd, IPC_CHANGE_REPLY, &reply, sizeof(reply), 0, &fd) < 0)
                return lose_helper(libvirt);
        reply.message[sizeof(reply.message) - 1] = '\0';
        if (ret_fd)
                *ret_fd = TAKE(fd, -1);
        return reply;
}

static ChangeReply change_call(
        Libvirt *libvirt, const ChangeRequest *request, uint64_t deadline_usec, int *ret_fd) {
        if (ipc_send(libvirt->change_fd, IPC_CHANGE_REQUEST, request, sizeof(*request), 0) < 0)
                return lose_helper(libvirt);
        return change_receive(libvirt, deadline_usec, ret_fd);
}

bool libvirt_await_destroy(Libvirt *libvirt, uint64_t deadline_usec) {
        if (libvirt->change_fd < 0 || libvirt->helper != HELPER_DESTROYING)
                return true;
        if (loop_wait(libvirt->change_fd, NULL, deadline_usec) == 0)
                return false;
        (void) change_receive(libvirt, UINT64_MAX, NULL); /* fenced-change logs it */
        libvirt->helper = HELPER_CONNECTED;
        return true;
}

static bool is_readable(int fd) {
        return fd >= 0 && poll_until(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, 0) > 0;
}

/* Leaves a fenced-change that is still destroying to itself. The socket is readable if fenced-change has exited. */
static ChangeReply change_open(Libvirt *libvirt) {
        if (libvirt_await_destroy(libvirt, 0) && libvirt->change_fd >= 0 && !is_readable(libvirt->change_fd))
                return (ChangeReply){};
        safe_close(libvirt->change_fd);
        libvirt->helper = HELPER_STARTED;
        libvirt->change_fd = unix_connect(CHANGE_SOCKET_PATH, SOCK_SEQPACKET);
        if (libvirt->change_fd < 0)
                return change_refuse(VIR_ERR_SYSTEM_ERROR,
                        "cannot reach " CHANGE_SOCKET_PATH
                        ": %s. Try systemctl start fence-virt-change.socket",
                        strerror(-libvirt->change_fd));
        return (ChangeReply){};
}

ChangeReply libvirt_ask_helper(Libvirt *libvirt, const ChangeRequest *request, int *ret_fd) {
        ChangeReply reply = change_open(libvirt);

        return reply.error != 0 ? reply : change_call(libvirt, request, UINT64_MAX, ret_fd);
}

static ChangeReply change_connect_once(Libvirt *libvirt) {
        ChangeRequest request = { .kind = CHANGE_CONNECT };
        ChangeReply reply = change_open(libvirt);

        if (reply.error != 0 || libvirt->helper == HELPER_CONNECTED)
                return reply;
        trace_log(libvirt->trace, "Waiting for fenced-change to connect to %s.", libvirt->uri);
        COPY_STRING(request.uri, libvirt->uri);
        reply = change_call(libvirt, &request, call_limit_deadline(), NULL);
        if (reply.error != 0)
                libvirt->change_fd = safe_close(libvirt->change_fd);
        else
                libvirt->helper = HELPER_CONNECTED;
        return reply;
}

/* libvirt is running, but requires a password even from root. */
static bool needs_password(const ChangeReply *reply) {
        return reply->error == VIR_ERR_AUTH_FAILED || reply->error == VIR_ERR_AUTH_CANCELLED ||
               reply->error == VIR_ERR_AUTH_UNAVAILABLE;
}

/* Connects if necessary. */
static ChangeReply change_connect(Libvirt *libvirt) {
        uint64_t first_try = now_monotonic();
        ChangeReply reply;

        do
                reply = change_connect_once(libvirt);
        while (reply.error != 0 && !needs_password(&reply) && loop_wait_for_restart(first_try));
        return reply;
}

/* Makes fenced-change connect to libvirt, which socket-activates the daemon. */
static bool activate_daemon(Libvirt *libvirt) {
        ChangeReply reply = change_connect(libvirt);

        return reply.error == 0 || needs_password(&reply);
}

static const char *password_hint(const ChangeReply *reply) {
        return needs_password(reply) ? ". libvirt needs a password, see fenced-change(8)" : "";
}

void libvirt_check_change(Libvirt *libvirt, Job *job) {
        int kept_fd = TAKE(libvirt->change_fd, -1); /* another worker would need a new connection */
        HelperState kept_state = libvirt->helper;

        /* libvirt has just answered, and is not to blame if systemd is slow to start fenced-change. The job's deadline ends this wait. */
        if (!call_limit_is_exceeded())
                call_limit_end();
        ChangeReply reply = libvirt->is_read_only ? change_connect_once(libvirt) : (ChangeReply){};
        safe_close(TAKE(libvirt->change_fd, kept_fd));
        libvirt->helper = kept_state;
        if (reply.error != 0)
                job_set_message(job, "%s%s", reply.message, password_hint(&reply));
        else if (libvirt->proof_method == PROOF_UNAVAILABLE)
                job_set_message(job,
                        "Termination of its domains cannot be proven. Use this host's qemu:///system, or libvirt 11.3 there");
}

uint32_t libvirt_budget_msec(const Libvirt *libvirt) {
        uint64_t now = now_monotonic();

        return now < libvirt->budget_end_usec ? (uint32_t) ((libvirt->budget_end_usec - now) / USEC_PER_MSEC)
                                              : 0;
}

static ChangeReply change_until(
        Libvirt *libvirt, const char *uuid, ChangeKind kind, bool reports_exit, uint64_t deadline_usec) {
        ChangeRequest request = { .kind = kind, .reports_exit = reports_exit };
        ChangeReply reply;

        if (!libvirt->is_read_only) {
                trace_log(libvirt->trace, "Waiting for libvirt to %s the domain.", change_describe(kind));
                return change_domain(libvirt->connection,
                        &(ChangeContext){ .budget_end_usec = libvirt->budget_end_usec }, kind, uuid);
        }
        request.trace = trace_pass_on(libvirt->trace);
        COPY_STRING(request.uuid, uuid);
        reply = change_connect(libvirt);
        if (reply.error != 0)
                return reply;
        request.budget_msec = libvirt_budget_msec(libvirt);
        trace_log(libvirt->trace, "Waiting for fenced-change to %s the domain.", change_describe(kind));
        return change_call(libvirt, &request, deadline_usec, NULL);
}

ChangeReply libvirt_change(Libvirt *libvirt, const char *uuid, ChangeKind kind) {
        return change_until(libvirt, uuid, kind, false, call_limit_deadline());
}

ChangeReply libvirt_kill_quiet(Libvirt *libvirt, const char *uuid, ChangeKind kind, uint64_t deadline_usec) {
        ChangeReply reply = change_until(libvirt, uuid, kind, true, deadline_usec);

        if (reply.error == 0 && reply.detail == CHANGE_EXITED)
                libvirt->helper = HELPER_DESTROYING;
        return reply;
}

int libvirt_begin(Libvirt *libvirt, Job *job) {
        ChangeReply reply =
                libvirt->is_read_only && libvirt->connection ? change_connect(libvirt) : (ChangeReply){};

        if (reply.error != 0)
                return job_fail_errno(
                        job, -EIO, "Nothing was done: %s%s", reply.message, password_hint(&reply));
        call_limit_end(); /* a granted job is finished in any case */
        /* An answer may have been lost. */
        if (call_limit_is_exceeded() && !job->granted)
                return job_fail_errno(job, -EIO, "Nothing was done: libvirt does not answer");
        return job_begin(job);
}

/* Connects to libvirt and selects the proof method for the connection. */

/* Since this version, libvirt reports a failed kill as an error instead of a success. */
#define VERSION_REPORTS_FAILED_KILL 11003000UL

const char *libvirt_error(void) {
        const virError *error = virGetLastError();

        return error && error->message ? error->message : "no reason given";
}

int libvirt_error_code(void) {
        const virError *error = virGetLastError();

        return error ? error->code : VIR_ERR_OK;
}

bool libvirt_is_lost(Libvirt *libvirt) {
        /* No round trip: libvirt has already noticed a dead socket in the call that failed. */
        return !libvirt->connection || call_limit_is_exceeded() ||
               virConnectIsAlive(libvirt->connection) != 1 || is_readable(libvirt->opener_fd);
}

int libvirt_fail(Libvirt *libvirt, Job *job, const char *what) {
        job_fail(job, "%s: %s", what, libvirt_error());
        return libvirt_is_lost(libvirt) ? -ENOTCONN : -EIO;
}

int libvirt_fail_needed(Job *job, const char *why) {
        job_set_result(job, WORKER_UNREACHABLE,
                "libvirt does not answer, and is needed for this domain: %s. Check libvirtd or virtqemud",
                why);
        return -ENOTCONN;
}

TimedCall *libvirt_abandon(Libvirt *libvirt, TimedCall *timed) {
        if (timed && !timed_call_wait(timed, 0))
                libvirt->is_spent = true;
        return timed_call_free(timed);
}

bool libvirt_suspect_other_daemon(Libvirt *libvirt) {
        char daemon[DAEMON_NAME_SIZE] = "";
        DaemonUri uri;

        if (daemon_uri_parse(libvirt->uri, &uri))
                daemon_uri_daemon(&uri, "", daemon);
        if (streq(daemon, "libvirtd"))
                return false;
        libvirt->is_spent = true;
        return true;
}

ProofMethod libvirt_proof_method(const char *driver, const char *uri, unsigned long version) {
        if (strcasecmp(driver, "QEMU") != 0)
                return PROOF_BY_STATE;
        if (uri_is_local_qemu(uri))
                return PROOF_BY_PIDFD;
        return version >= VERSION_REPORTS_FAILED_KILL ? PROOF_BY_STATE : PROOF_UNAVAILABLE;
}

static bool detect_proof_method(Libvirt *libvirt) {
        const char *driver = virConnectGetType(libvirt->connection);
        _cleanup_free_ char *uri = NULL;

        if (driver && virConnectGetLibVersion(libvirt->connection, &libvirt->version) >= 0)
                uri = virConnectGetURI(libvirt->connection);
        if (uri)
                libvirt->proof_method = libvirt_proof_method(driver, uri, libvirt->version);
        return uri;
}

/* daemon_runs: fenced-change has just reached the daemon through its read-write socket. */
static const char *connect_advice(
        const Libvirt *libvirt, bool daemon_runs, char buffer[static ADVICE_SIZE]) {
        const virError *error = virGetLastError();
        bool lacks_read_only = false;
        char daemon[DAEMON_NAME_SIZE];
        DaemonUri uri;

        switch (libvirt_error_code()) {
        case VIR_ERR_AUTH_FAILED:
        case VIR_ERR_AUTH_CANCELLED:
        case VIR_ERR_AUTH_UNAVAILABLE:
        case VIR_ERR_ACCESS_DENIED:
                return "does this user have read access? See polkit's rules.d/50-fence-virt.rules";
        case VIR_ERR_SYSTEM_ERROR:
                if (error->int1 == EACCES)
                        return "no access to its socket; see RESTRICTED SOCKETS in fenced-change(8)";
                lacks_read_only = daemon_runs;
                break;
        default:
                break;
        }
        if (!daemon_uri_parse(libvirt->uri, &uri))
                return "is it running? Check libvirtd or virtqemud";
        daemon_uri_daemon(&uri, "", daemon);
        if (lacks_read_only)
                (void) snprintf(buffer, ADVICE_SIZE,
                        "its read-only socket is needed: unmask and start %s-ro.socket", daemon);
        else
                (void) snprintf(buffer, ADVICE_SIZE, "is it running? systemctl start %s.socket", daemon);
        return buffer;
}

/* Read-only access is sufficient. If only libvirtd.socket was started, the read-only socket is not listening yet, so
 * fenced-change activates libvirtd first. Returns true if it has done so. */
static bool open_read_only(Libvirt *libvirt, const DaemonUri *uri) {
        _cleanup_free_ char *read_only = daemon_uri_read_only(libvirt->uri);
        char path[DAEMON_SOCKET_SIZE];

        if (!read_only)
                return false;
        libvirt->connection = restricted_socket_open(read_only, &libvirt->opener_fd);
        daemon_uri_socket(uri, path);
        if (libvirt->connection || call_limit_is_exceeded() || access(path, F_OK) < 0)
                return false;
        bool activated = activate_daemon(libvirt);
        libvirt->connection = restricted_socket_open(read_only, &libvirt->opener_fd);
        return activated;
}

static void close_connection(Libvirt *libvirt) {
        libvirt->job_query = timed_call_free(libvirt->job_query);
        libvirt->is_spent = false;
        if (libvirt->connection)
                (void) virConnectClose(TAKE(libvirt->connection, NULL));
        libvirt->opener_fd = safe_close(libvirt->opener_fd);
}

static bool connect_once(Libvirt *libvirt, bool *ret_daemon_runs) {
        DaemonUri uri;

        close_connection(libvirt);
        libvirt->is_read_only = daemon_uri_parse(libvirt->uri, &uri);
        if (!libvirt->is_read_only)
                libvirt->connection = virConnectOpen(libvirt->uri);
        *ret_daemon_runs = libvirt->is_read_only && open_read_only(libvirt, &uri);
        return libvirt->connection && detect_proof_method(libvirt);
}

static bool was_dropped(void) {
        const virError *error = virGetLastError();

        return error &&
               (error->code == VIR_ERR_INTERNAL_ERROR ||
                       (error->code == VIR_ERR_SYSTEM_ERROR &&
                               (error->int1 == ECONNRESET || error->int1 == EPIPE || error->int1 == EIO)));
}

int libvirt_connect(Libvirt *libvirt, Job *job) {
        uint64_t first_try = now_monotonic();
        char advice[ADVICE_SIZE];
        bool daemon_runs;

        if (libvirt->connection)
                return 0;
        job_trace(job, "Waiting for a connection to %s.", libvirt->uri);
        do
                if (connect_once(libvirt, &daemon_runs)) {
                        call_limit_renew();
                        return 0;
                }
        while (was_dropped() && loop_wait_for_restart(first_try));
        job_set_result(job, WORKER_UNREACHABLE, "Cannot connect to %s (%s): %s", libvirt->uri,
                connect_advice(libvirt, daemon_runs, advice), libvirt_error());
        close_connection(libvirt);
        return -EHOSTUNREACH;
}

void libvirt_disconnect(Libvirt *libvirt) {
        if (libvirt->helper != HELPER_STARTED)
                libvirt->change_fd = safe_close(libvirt->change_fd);
        /* Closing is a call like any other, and libvirtd may have begun to hang since the last one. */
        bool needs_limit =
                libvirt->connection && libvirt->is_read_only && call_limit_deadline() == UINT64_MAX;
        if (needs_limit)
                call_limit_begin(CLOSE_USEC, UINT64_MAX);
        close_connection(libvirt);
        if (needs_limit)
                call_limit_end();
        call_limit_forget();
}
