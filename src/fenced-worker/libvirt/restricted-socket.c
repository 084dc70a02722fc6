/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Joining the socket's group would also open libvirt's read-write socket, which is equivalent to root. Instead
 * fenced-change connects to the read-only socket, and passes the descriptor. libvirtd keeps every connection to that
 * socket read-only, whoever made it. It also asks polkit about every client but root, so the same connection serves when
 * polkit hangs or fails.
 *
 * libvirt has no function that takes a connected descriptor, so this program overrides connect() for it. That leaves
 * the choice between libvirtd and the modular daemons to libvirt, and no privileged process relays the traffic. */

#include "libvirt/restricted-socket.h"
#include "basic/log.h"
#include "basic/names.h"
#include "basic/unix-connect.h"
#include "ipc/change-protocol.h"
#include "libvirt/call-limit.h"
#include "qemu/daemon-uri.h"
#include "qemu/timed-call.h"
#include "state/files.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

/* How long the worker's own connection may take before root's is tried, and after that has succeeded. */
#define POLKIT_USEC (250 * USEC_PER_MSEC)
/* Each connection that waits for polkit occupies a thread of libvirtd, so other workers do not try for a while. */
enum { POLKIT_UNUSABLE_SEC = 60 };

/* Set during open_through_helper(), because connect() has no parameter for it. */
static thread_local int *helper_fd;

/* Returns the connected socket or a negative errno; -EACCES if fenced-change is unavailable. */
static int ask_helper(const ChangeRequest *request) {
        _cleanup_close_ int helper = unix_connect(CHANGE_SOCKET_PATH, SOCK_SEQPACKET), fd = -1;
        ChangeReply reply;

        if (helper < 0 || ipc_send(helper, IPC_CHANGE_REQUEST, request, sizeof(*request), 0) < 0 ||
                ipc_recv_with_fd(helper, IPC_CHANGE_REPLY, &reply, sizeof(reply), 0, &fd) < 0)
                return -EACCES;
        if (fd < 0)
                return reply.error > 0 ? -reply.error : -EACCES;
        safe_close(*helper_fd);
        *helper_fd = TAKE(helper, -1);
        return TAKE(fd, -1);
}

/* Replaces fd by a connection from fenced-change. Returns 0 or a negative errno. */
static int connect_through_helper(int fd, const struct sockaddr_un *address) {
        ChangeRequest request = { .kind = CHANGE_OPEN_READ_ONLY };

        (void) snprintf(request.uri, sizeof(request.uri), "%.*s", (int) sizeof(address->sun_path),
                address->sun_path);
        if (!daemon_socket_is_read_only(request.uri))
                return -EACCES;
        _cleanup_close_ int connected = ask_helper(&request);
        if (connected < 0)
                return connected;
        return dup3(connected, fd, O_CLOEXEC) < 0 ? -errno : 0;
}

__attribute__((visibility("default"))) int connect(int fd, const struct sockaddr *address, socklen_t size) {
        int (*libc_connect)(int, const struct sockaddr *, socklen_t) = dlsym(RTLD_NEXT, "connect");

        if (!helper_fd || address->sa_family != AF_UNIX || size != sizeof(struct sockaddr_un))
                return libc_connect(fd, address, size);
        int r = connect_through_helper(fd, (const void *) address);
        if (r == -EACCES)
                return libc_connect(fd, address, size);
        errno = -r;
        return r < 0 ? -1 : 0;
}

static virConnectPtr open_through_helper(const char *uri, int *ret_helper_fd) {
        _cleanup_close_ int fd = -1;

        helper_fd = &fd;
        virConnectPtr connection = virConnectOpenReadOnly(uri);
        helper_fd = NULL;
        *ret_helper_fd = connection ? TAKE(fd, -1) : -1;
        return connection;
}

static int call_open_read_only(LibvirtCall *call) {
        call->connection = virConnectOpenReadOnly(call->uri);
        return call->connection ? 0 : -1;
}

static bool polkit_was_unusable(void) {
        struct stat st;

        return state_stat(DIR_EXEC_RUN, POLKIT_UNUSABLE_NAME, &st) >= 0 &&
               llabs(time(NULL) - st.st_mtime) < POLKIT_UNUSABLE_SEC;
}

static void record_polkit_unusable(void) {
        log_warning("libvirt accepts root, but does not answer the user " EXEC_USER
                    ", probably because polkit hangs. Using a read-only connection of fenced-change.");
        (void) state_touch(DIR_EXEC_RUN, POLKIT_UNUSABLE_NAME, 0);
}

virConnectPtr restricted_socket_open(const char *uri, int *ret_helper_fd) {
        if (polkit_was_unusable())
                return open_through_helper(uri, ret_helper_fd);

        _cleanup_(timed_call_freep) TimedCall *own =
                timed_call_start(call_open_read_only, &(LibvirtCall){ .uri = (char *) uri });
        LibvirtCall *answer = timed_call_wait(own, now_monotonic() + POLKIT_USEC);
        *ret_helper_fd = -1;
        if (answer && answer->connection)
                return TAKE(answer->connection, NULL);
        if (call_limit_is_exceeded())
                return NULL;
        /* Root would fail as well. The call is repeated for its error. */
        if (answer && (answer->system_error == ENOENT || answer->system_error == ECONNREFUSED))
                return virConnectOpenReadOnly(uri);

        virConnectPtr connection = open_through_helper(uri, ret_helper_fd);
        if (answer || !connection)
                return connection;
        /* libvirtd may only have been starting. */
        answer = timed_call_wait(own, now_monotonic() + POLKIT_USEC);
        if (!answer)
                record_polkit_unusable();
        if (!answer || !answer->connection)
                return connection;
        (void) virConnectClose(connection);
        *ret_helper_fd = safe_close(*ret_helper_fd);
        return TAKE(answer->connection, NULL);
}
