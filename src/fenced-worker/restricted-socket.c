/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Joining the socket's group would also open libvirt's read-write socket, which is equivalent to root. Instead
 * fenced-change connects to the read-only socket, and passes the descriptor. libvirtd keeps every connection to that
 * socket read-only, whoever made it.
 *
 * libvirt has no function that takes a connected descriptor, so this program overrides connect() for it. That leaves
 * the choice between libvirtd and the modular daemons to libvirt, and no privileged process relays the traffic. */

#include "restricted-socket.h"
#include "change-protocol.h"
#include "daemon-uri.h"
#include "names.h"
#include "unix-connect.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

/* Set during restricted_socket_open(), because connect() has no parameter for it. */
static int *helper_fd;

/* Returns the connected socket or a negative errno; -EACCES if fenced-change is unavailable. */
static int ask_helper(const ChangeRequest *q) {
        _cleanup_close_ int helper = unix_connect(CHANGE_SOCKET_PATH, SOCK_SEQPACKET), fd = -1;
        ChangeReply a;

        if (helper < 0 || ipc_send(helper, IPC_FRAMED, IPC_CHANGE_REQUEST, q, sizeof(*q), 0) < 0 ||
                ipc_recv_with_fd(helper, IPC_CHANGE_REPLY, &a, sizeof(a), &fd) < 0)
                return -EACCES;
        if (fd < 0)
                return a.error > 0 ? -a.error : -EACCES;
        safe_close(*helper_fd);
        *helper_fd = TAKE(helper, -1);
        return TAKE(fd, -1);
}

/* Replaces fd by a connection from fenced-change. Returns 0 or a negative errno. */
static int connect_through_helper(int fd, const struct sockaddr_un *address) {
        ChangeRequest q = { .kind = CHANGE_OPEN_READ_ONLY };

        (void) snprintf(q.uri, sizeof(q.uri), "%.*s", (int) sizeof(address->sun_path), address->sun_path);
        if (!daemon_socket_is_read_only(q.uri))
                return -EACCES;
        _cleanup_close_ int connected = ask_helper(&q);
        if (connected < 0)
                return connected;
        return dup3(connected, fd, O_CLOEXEC) < 0 ? -errno : 0;
}

__attribute__((visibility("default"))) int connect(int fd, const struct sockaddr *address, socklen_t size) {
        int (*libc_connect)(int, const struct sockaddr *, socklen_t) = dlsym(RTLD_NEXT, "connect");
        int r = libc_connect(fd, address, size);

        if (r >= 0 || errno != EACCES || !helper_fd || address->sa_family != AF_UNIX ||
                size != sizeof(struct sockaddr_un))
                return r;
        r = connect_through_helper(fd, (const void *) address);
        errno = -r;
        return r < 0 ? -1 : 0;
}

virConnectPtr restricted_socket_open(const char *uri, int *ret_helper_fd) {
        _cleanup_close_ int fd = -1;

        helper_fd = &fd;
        virConnectPtr c = virConnectOpenReadOnly(uri);
        helper_fd = NULL;
        *ret_helper_fd = c ? TAKE(fd, -1) : -1;
        return c;
}
