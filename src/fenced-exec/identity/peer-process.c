/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "identity/peer-process.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/socket.h>

#ifndef SO_PEERPIDFD
#define SO_PEERPIDFD 77
#endif

static int peer_pidfd(int fd, pid_t pid) {
        int pidfd = -1;
        socklen_t size = sizeof(pidfd);

        if (getsockopt(fd, SOL_SOCKET, SO_PEERPIDFD, &pidfd, &size) >= 0)
                return pidfd;
        if (errno != ENOPROTOOPT)
                return errno == ENODATA || errno == EINVAL ? -ESRCH : -errno;
        pidfd = pidfd_open(pid, 0);
        return pidfd < 0 ? -errno : pidfd;
}

/* Returns 1 and the path if this end of the socket is bound, otherwise 0. */
static int path_of(int fd, bool peer, char ret[static PEER_PATH_SIZE]) {
        struct sockaddr_un a = {};
        socklen_t n = sizeof(a);

        if ((peer ? getpeername(fd, (void *) &a, &n) : getsockname(fd, (void *) &a, &n)) < 0)
                return -errno;
        if (a.sun_family != AF_UNIX)
                return -EAFNOSUPPORT;
        if (n <= offsetof(struct sockaddr_un, sun_path))
                return 0;
        if (!a.sun_path[0])
                return -ENOENT; /* abstract */
        (void) snprintf(
                ret, PEER_PATH_SIZE, "%.*s", (int) (n - offsetof(struct sockaddr_un, sun_path)), a.sun_path);
        return 1;
}

/* Only the listening end has a path: neither QEMU nor our listeners bind the connecting end. Two bound ends indicate an
 * attempt to pass the connecting end off as the listening one. */
static int path_of_listener(int fd, char ret[static PEER_PATH_SIZE]) {
        int ours = path_of(fd, false, ret), theirs = ours < 0 ? ours : path_of(fd, true, ret);

        if (theirs < 0)
                return theirs;
        return ours + theirs == 1 ? 0 : -ENOENT;
}

int peer_process_from_socket(int fd, PeerProcess *ret) {
        struct pollfd hang_up = { .fd = fd, .events = POLLRDHUP };
        socklen_t size = sizeof(int), size_peer = sizeof(struct ucred);
        struct ucred peer;
        PeerProcess p = {};
        int type = 0;

        if (getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &size) < 0)
                return -errno;
        if (type != SOCK_STREAM)
                return -EAFNOSUPPORT;
        int r = path_of_listener(fd, p.path);
        if (r < 0)
                return r;
        if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size_peer) < 0)
                return -errno;
        if (peer.pid <= 0)
                return -ESRCH;
        _cleanup_close_ int pidfd = peer_pidfd(fd, peer.pid);
        if (pidfd < 0)
                return pidfd;
        /* If the peer died before pidfd_open(), its PID may have been reused. But then its end of the socket is
         * closed. */
        if (poll(&hang_up, 1, 0) != 0 || peer_process_is_alive(pidfd) != 1)
                return -ESRCH;
        p.pid = peer.pid;
        p.pidfd = TAKE(pidfd, -1);
        *ret = p;
        return 0;
}

int peer_process_is_alive(int pidfd) {
        struct pollfd p = { .fd = pidfd, .events = POLLIN };

        if (pidfd < 0)
                return -EBADF; /* poll(2) would ignore it, as if the process were alive */
        if (poll(&p, 1, 0) < 0)
                return -errno;
        if (p.revents & POLLNVAL)
                return -EBADF;
        return !(p.revents & POLLIN);
}
