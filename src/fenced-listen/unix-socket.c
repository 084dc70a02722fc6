/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "unix-socket.h"

#include <linux/sockios.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/un.h>

int unix_socket_connect(const char *path, int *ret) {
        union {
                struct sockaddr sa;
                struct sockaddr_un un;
        } sa = { .un = { .sun_family = AF_UNIX } };
        _cleanup_close_ int fd = -1;

        if (strlen(path) >= sizeof(sa.un.sun_path))
                return -ENAMETOOLONG;
        memcpy(sa.un.sun_path, path, strlen(path));
        fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        if (fd < 0 ||
                connect(fd, &sa.sa, (socklen_t) (offsetof(struct sockaddr_un, sun_path) + strlen(path))) < 0)
                return -errno;
        *ret = TAKE(fd, -1);
        return 0;
}

Address unix_socket_peer(int fd) {
        Address a = { .family = AF_UNSPEC };
        struct ucred cred;
        socklen_t length = sizeof(cred);

        if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &cred, &length) >= 0) {
                a.family = AF_UNIX;
                memcpy(a.bytes, &cred.pid, sizeof(cred.pid));
        }
        return a;
}

int unix_socket_unread(int fd) {
        int n;

        return ioctl(fd, SIOCOUTQ, &n) < 0 ? -errno : n;
}
