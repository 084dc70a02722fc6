/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Connects to libvirt and selects the proof method for the connection. */

#include "daemon-uri.h"
#include "event-loop.h"
#include "libvirt-backend.h"

#include <string.h>
#include <strings.h>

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
        /* No round trip: libvirt has already noticed a dead socket in the call that failed. */
        return !l->connection || virConnectIsAlive(l->connection) != 1;
}

int libvirt_fail(Libvirt *l, Job *j, const char *what) {
        (void) job_fail(j, "%s: %s", what, libvirt_error());
        return libvirt_is_lost(l) ? -ENOTCONN : -EIO;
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

static const char *advice(void) {
        switch (libvirt_error_code()) {
        case VIR_ERR_AUTH_FAILED:
        case VIR_ERR_AUTH_CANCELLED:
        case VIR_ERR_AUTH_UNAVAILABLE:
        case VIR_ERR_ACCESS_DENIED:
                return "does this user have read access? See polkit's rules.d/50-fence-virt.rules";
        default:
                return "is it running? systemctl start libvirtd.socket";
        }
}

/* Read-only access, which every local user has, is sufficient. If only libvirtd.socket was started, the read-only
 * socket is not listening yet, so fenced-change activates libvirtd first. */
static virConnectPtr open_read_only(Libvirt *l, const DaemonUri *uri) {
        _cleanup_free_ char *read_only = daemon_uri_read_only(l->uri);
        virConnectPtr c = read_only ? virConnectOpenReadOnly(read_only) : NULL;
        char path[DAEMON_SOCKET_SIZE];

        daemon_uri_socket(uri, path);
        return c || !read_only || access(path, F_OK) < 0 || !libvirt_activate_daemon(l)
                       ? c
                       : virConnectOpenReadOnly(read_only);
}

static bool connect_once(Libvirt *l) {
        DaemonUri uri;

        if (l->connection)
                (void) virConnectClose(TAKE(l->connection, NULL));
        l->is_read_only = daemon_uri_parse(l->uri, &uri);
        l->connection = l->is_read_only ? open_read_only(l, &uri) : virConnectOpen(l->uri);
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

        if (l->connection)
                return 0;
        do
                if (connect_once(l))
                        return 0;
        while (was_dropped() && loop_wait_for_restart(first_try));
        j->result.result = WORKER_UNREACHABLE;
        job_set_message(j, "Cannot connect to %s (%s): %s", l->uri, advice(), libvirt_error());
        if (l->connection)
                (void) virConnectClose(TAKE(l->connection, NULL));
        return -EHOSTUNREACH;
}

void libvirt_disconnect(Libvirt *l) {
        l->change_fd = safe_close(l->change_fd);
        if (l->connection)
                (void) virConnectClose(TAKE(l->connection, NULL));
}
