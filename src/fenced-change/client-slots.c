/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Any local user may connect to libvirt's sockets. libvirt accepts at most 20 unauthenticated and 5000 authenticated
 * clients; beyond that not even root can connect. Restarting libvirt does not help, because further clients are waiting
 * in the listen queues. The admin socket is restricted to root and has its own limits. */

#include "client-slots.h"

#include "basic/file-io.h"
#include "basic/hash.h"
#include "basic/log.h"
#include "basic/names.h"
#include "basic/text-file.h"
#include "basic/wait.h"
#include "ipc/change-protocol.h"
#include "state/files.h"

#include <dirent.h>
#include <libvirt/libvirt-admin.h>
#include <libvirt/virterror.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/signalfd.h>
#include <sys/socket.h>

/* Records that a limit of libvirt is raised, so that it can be restored even if the process that raised it is killed. Each daemon
 * has one file, which is locked by the process that is responsible for the limit, and is empty while that is not raised. */

typedef struct LimitRecord {
        unsigned configured, raised;
        char uri[DAEMON_SOCKET_SIZE + 64]; /* of the admin socket */
} LimitRecord;

#define PREFIX "limit-"

/* "CONFIGURED RAISED URI", padded with NULs, so that one write replaces it. */
enum { TEXT_SIZE = 256 };

/* The files are never removed, since two processes could then lock different ones. */
static int open_locked(const char *name, int flags) {
        _cleanup_close_ int fd = state_open(DIR_CHANGE_RUN, name, O_RDWR | flags);

        return fd < 0 ? fd : flock(fd, LOCK_EX | LOCK_NB) < 0 ? -errno : TAKE(fd, -1);
}

/* Returns the locked file of that daemon. -EWOULDBLOCK: another process has it. */
static int limit_record_open(const char *uri) {
        char name[sizeof(PREFIX) + 8];

        (void) snprintf(name, sizeof(name), PREFIX "%08x", node_number(uri));
        return open_locked(name, O_CREAT);
}

static int limit_record_write(int fd, const LimitRecord *record) {
        char text[TEXT_SIZE] = "";

        (void) snprintf(text, sizeof(text), "%u %u %s", record->configured, record->raised, record->uri);
        ssize_t n = pwrite(fd, text, sizeof(text), 0);
        return n < 0 ? -errno : n == sizeof(text) ? 0 : -ENOSPC;
}

/* Empties and closes the file, which may be -1. */
static void limit_record_release(int fd) {
        if (fd >= 0 && ftruncate(fd, 0) < 0)
                log_warning_errno(errno, "Failed to empty a file in " CHANGE_RUN_DIR ": %m");
        (void) safe_close(fd);
}

/* Returns 1, or 0 for an empty file. */
static int read_record(int fd, LimitRecord *ret) {
        char text[TEXT_SIZE + 1] = "", *p = text;
        uint64_t configured, raised;
        ssize_t n = pread(fd, text, TEXT_SIZE, 0);

        if (n <= 0)
                return n < 0 ? -errno : 0;
        if (!text_take_number(&p, UINT_MAX, &configured) || !text_take_number(&p, UINT_MAX, &raised) ||
                strlen(p) >= sizeof(ret->uri))
                return -EBADMSG;
        *ret = (LimitRecord){ .configured = (unsigned) configured, .raised = (unsigned) raised };
        memcpy(ret->uri, p, strlen(p));
        return 1;
}

static int restore_file(const char *name, bool (*restore)(const LimitRecord *record)) {
        _cleanup_close_ int fd = open_locked(name, 0);
        LimitRecord record;

        if (fd == -EWOULDBLOCK)
                return 0;
        int r = fd < 0 ? fd : read_record(fd, &record);
        if (r < 0)
                return log_error_errno(r,
                        "Failed to read " CHANGE_RUN_DIR
                        "/%s: %m. Remove it, and restart libvirt to restore its limits.",
                        name);
        if (r > 0 && !restore(&record))
                return -EAGAIN;
        limit_record_release(TAKE(fd, -1));
        return 0;
}

/* Calls `restore` for each record that no process has locked, and releases it if that returns true. Returns 0, or a negative
 * errno if a record remains. */
static int limit_records_each_abandoned(bool (*restore)(const LimitRecord *record)) {
        _cleanup_listing_ StateListing listing = state_list(DIR_CHANGE_RUN);
        int r = 0;

        if (listing.error < 0)
                return log_error_errno(listing.error, "Failed to open " CHANGE_RUN_DIR ": %m");
        for (const char *name; (name = state_next(&listing));) {
                int k = starts_with(name, PREFIX) ? restore_file(name, restore) : 0;

                r = r < 0 ? r : k;
        }
        return r;
}

enum { POLL_MS = 100, TIMEOUT_SEC = 10, USERS_MAX = 256 };

#define ADMIN_SERVER "admin"
#define RESTORE_UNIT "fence-virt-restore-limit.service"

typedef struct Admin {
        const char *uri;
        virAdmConnectPtr connection;
        virAdmServerPtr server;
        LimitRecord limit; /* configured is 0 unless we may have raised it */
        int record; /* the locked file with that limit, or -1 */
        unsigned long long newest_id; /* highest client ID at the last poll */
        unsigned n_closed;
} Admin;

static char *admin_uri(const DaemonUri *u) {
        char path[DAEMON_SOCKET_SIZE], *suffix, *r;

        daemon_uri_socket(u, path);
        suffix = strrchr(path, '-');
        if (!suffix || !streq(suffix, "-sock"))
                return NULL;
        *suffix = '\0';
        return asprintf(&r, "libvirtd:///system?socket=%s-admin-sock", path) < 0 ? NULL : r;
}

/* The server for domains, not the one for administration. */
static virAdmServerPtr find_server(virAdmConnectPtr c) {
        virAdmServerPtr *servers = NULL, found = NULL;
        int n = virAdmConnectListServers(c, &servers, 0);

        for (int i = 0; i < n; i++)
                if (!found && !streq(virAdmServerGetName(servers[i]), ADMIN_SERVER))
                        found = servers[i];
                else
                        (void) virAdmServerFree(servers[i]);
        free(servers);
        return found;
}

typedef struct ClientLimits {
        unsigned max, current;
        unsigned unauth_max, unauth;
} ClientLimits;

static bool get_limits(virAdmServerPtr server, ClientLimits *ret) {
        virTypedParameterPtr parameters = NULL;
        int n = 0;

        if (virAdmServerGetClientLimits(server, &parameters, &n, 0) < 0)
                return false;
        (void) virTypedParamsGetUInt(parameters, n, VIR_SERVER_CLIENTS_MAX, &ret->max);
        (void) virTypedParamsGetUInt(parameters, n, VIR_SERVER_CLIENTS_CURRENT, &ret->current);
        (void) virTypedParamsGetUInt(parameters, n, VIR_SERVER_CLIENTS_UNAUTH_MAX, &ret->unauth_max);
        (void) virTypedParamsGetUInt(parameters, n, VIR_SERVER_CLIENTS_UNAUTH_CURRENT, &ret->unauth);
        virTypedParamsFree(parameters, n);
        return true;
}

static bool set_unauth_max(virAdmServerPtr server, unsigned unauth_max) {
        virTypedParameterPtr parameters = NULL;
        int n = 0, size = 0, r;

        r = virTypedParamsAddUInt(&parameters, &n, &size, VIR_SERVER_CLIENTS_UNAUTH_MAX, unauth_max);
        if (r >= 0)
                r = virAdmServerSetClientLimits(server, parameters, n, 0);
        virTypedParamsFree(parameters, n);
        return r >= 0;
}

/* -1: libvirt does not know, because the client has sent nothing yet. */
static int user_of(virAdmClientPtr client) {
        virTypedParameterPtr parameters = NULL;
        int n = 0, uid = 0;
        const char *name = NULL;

        if (virAdmClientGetInfo(client, &parameters, &n, 0) < 0)
                return -1;
        (void) virTypedParamsGetInt(parameters, n, VIR_CLIENT_INFO_UNIX_USER_ID, &uid);
        (void) virTypedParamsGetString(parameters, n, VIR_CLIENT_INFO_UNIX_USER_NAME, &name);
        if (name && streq(name, EXEC_USER))
                uid = 0; /* our workers are exempt, like root */
        virTypedParamsFree(parameters, n);
        return uid;
}

typedef struct UserConnections {
        int uid;
        unsigned n;
} UserConnections;

/* The user with most connections. 0 if only root has any. */
static int top_user(const int *uids, int n) {
        UserConnections users[USERS_MAX] = {}, *most = users; /* the first is root, without connections */

        for (int i = 0; i < n; i++) {
                UserConnections *u = users + 1;

                while (u < users + USERS_MAX && u->n > 0 && u->uid != uids[i])
                        u++;
                if (uids[i] <= 0 || u == users + USERS_MAX)
                        continue;
                u->uid = uids[i];
                if (++u->n > most->n)
                        most = u;
        }
        return most->uid;
}

/* Closes connections that have sent nothing since the last poll; genuine clients send immediately. If `full`, also
 * closes all connections of the user who has the most. */
static void close_clients(Admin *admin, bool full) {
        virAdmClientPtr *clients = NULL;
        int n = virAdmServerListClients(admin->server, &clients, 0), uid;
        _cleanup_free_ int *uids = n > 0 ? calloc((size_t) n, sizeof(*uids)) : NULL;

        for (int i = 0; uids && i < n; i++)
                uids[i] = user_of(clients[i]);
        uid = full && uids ? top_user(uids, n) : 0;
        for (int i = 0; uids && i < n; i++)
                if (uids[i] < 0 ? virAdmClientGetID(clients[i]) <= admin->newest_id
                                : uid > 0 && uids[i] == uid)
                        admin->n_closed += virAdmClientClose(clients[i], 0) >= 0;
        for (int i = 0; i < n; i++)
                (void) virAdmClientFree(clients[i]);
        free(clients);
}

static void record_newest_client(Admin *admin) {
        virAdmClientPtr *clients = NULL;
        int n = virAdmServerListClients(admin->server, &clients, 0);

        for (int i = 0; i < n; i++) {
                unsigned long long id = virAdmClientGetID(clients[i]);

                admin->newest_id = id > admin->newest_id ? id : admin->newest_id;
                (void) virAdmClientFree(clients[i]);
        }
        free(clients);
}

static void admin_disconnect(Admin *admin) {
        if (admin->server)
                (void) virAdmServerFree(TAKE(admin->server, NULL));
        if (admin->connection)
                (void) virAdmConnectClose(TAKE(admin->connection, NULL));
}

/* Reconnects if the connection was lost. libvirt may have been restarted, which resets its client IDs. */
static bool admin_connect(Admin *admin) {
        if (admin->server && virAdmConnectIsAlive(admin->connection) == 1)
                return true;
        admin_disconnect(admin);
        admin->newest_id = 0;
        admin->connection = virAdmConnectOpen(admin->uri, 0);
        admin->server = admin->connection ? find_server(admin->connection) : NULL;
        return admin->server;
}

/* The record comes first: libvirt may execute the call after this process has died. Fencing goes on without a record, but not
 * while another process is responsible for the limit. */
static void raise_limit(Admin *admin, const ClientLimits *limits) {
        int r = admin->record >= 0 ? admin->record : limit_record_open(admin->uri);

        if (r == -EWOULDBLOCK)
                return;
        (void) signal(SIGALRM, SIG_DFL); /* from now on, a timeout must start fenced-restore-limit */
        admin->limit = (LimitRecord){ .configured = limits->unauth_max, .raised = limits->max };
        COPY_STRING(admin->limit.uri, admin->uri);
        if (r >= 0) {
                admin->record = r;
                r = limit_record_write(admin->record, &admin->limit);
        }
        if (r < 0)
                log_warning_errno(r, "Failed to record libvirt's client limit in " CHANGE_RUN_DIR
                                     ": %m. If this process is killed, restart libvirt to restore it.");
        (void) set_unauth_max(admin->server, limits->max);
}

/* Returns true if a client limit was reached and action was taken. */
static bool free_slots(Admin *admin) {
        ClientLimits limits = {};

        if (!admin_connect(admin) || !get_limits(admin->server, &limits))
                return false;
        if (limits.unauth_max > 0 && limits.unauth >= limits.unauth_max && limits.unauth_max < limits.max)
                raise_limit(admin, &limits);
        else if (limits.current >= limits.max)
                close_clients(admin, true);
        else
                return false;
        return true;
}

/* After admin_connect() has failed. The daemon's next start reads the limit from its configuration. */
static bool daemon_has_exited(void) {
        const virError *error = virGetLastError();

        return error && error->code == VIR_ERR_SYSTEM_ERROR &&
               (error->int1 == ENOENT || error->int1 == ECONNREFUSED);
}

/* Closes the idle connections that the raised limit admitted, and restores the configured limit. False if it may still be
 * raised. */
static bool restore_limit(Admin *admin) {
        ClientLimits limits = {};

        if (!admin_connect(admin))
                return daemon_has_exited();
        if (!get_limits(admin->server, &limits))
                return false;
        if (limits.unauth_max != admin->limit.raised) /* a restart or the administrator has set it since */
                return true;
        close_clients(admin, false);
        return set_unauth_max(admin->server, admin->limit.configured);
}

/* systemd takes death by these signals for success, and does not start fenced-restore-limit. Returns a descriptor that is
 * readable while one is pending, or -1. */
static int defer_termination(sigset_t *ret_old) {
        sigset_t signals;

        (void) sigemptyset(&signals);
        (void) sigaddset(&signals, SIGHUP);
        (void) sigaddset(&signals, SIGINT);
        (void) sigaddset(&signals, SIGTERM);
        (void) sigprocmask(SIG_BLOCK, &signals, ret_old);
        return signalfd(-1, &signals, SFD_CLOEXEC);
}

void client_slots_keep_free(const DaemonUri *uri, int fd) {
        _cleanup_free_ char *socket_uri = admin_uri(uri);
        Admin admin = { .uri = socket_uri, .record = -1 };
        sigset_t old_mask;

        if (!socket_uri)
                return;
        _cleanup_close_ int signals = defer_termination(&old_mask);
        struct pollfd end[] = { { .fd = fd, .events = POLLIN }, { .fd = signals, .events = POLLIN } };
        do {
                (void) alarm(TIMEOUT_SEC); /* SIGALRM terminates us if libvirt hangs */
                if (free_slots(&admin))
                        (void) ipc_send(
                                fd, IPC_CHANGE_REPLY, &(ChangeReply){}, sizeof(ChangeReply), MSG_DONTWAIT);
                if (admin.limit.configured > 0 && admin.server)
                        record_newest_client(&admin);
        } while (poll(end, ELEMENTSOF(end), POLL_MS) == 0);
        if (admin.limit.configured > 0 && !restore_limit(&admin)) {
                log_error("Failed to restore libvirt's client limit: %s. " RESTORE_UNIT " will retry.",
                        virGetLastErrorMessage());
                exit(EXIT_FAILURE);
        }
        limit_record_release(admin.record);
        if (admin.limit.configured > 0 || admin.n_closed > 0)
                log_warning("libvirt reached its client limit. Closed %u connections", admin.n_closed);
        admin_disconnect(&admin);
        (void) alarm(0);
        (void) sigprocmask(SIG_SETMASK, &old_mask, NULL);
}

static bool restore_abandoned(const LimitRecord *record) {
        _cleanup_(admin_disconnect) Admin admin = { .uri = record->uri, .limit = *record, .record = -1 };

        if (admin_connect(&admin)) {
                record_newest_client(&admin);
                sleep_usec(POLL_MS * USEC_PER_MSEC);
        }
        if (!restore_limit(&admin)) {
                log_error(
                        "Failed to restore the client limit of %s: %s. Restarting libvirt restores it, too.",
                        record->uri, virGetLastErrorMessage());
                return false;
        }
        log_notice("libvirt's client limit is no longer raised. Closed %u connections", admin.n_closed);
        return true;
}

int client_slots_restore_abandoned(void) {
        return limit_records_each_abandoned(restore_abandoned);
}
