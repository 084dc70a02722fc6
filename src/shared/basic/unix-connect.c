/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/unix-connect.h"
#include "basic/base.h"

#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>

int unix_connect(const char *path, int type) {
        struct sockaddr_un sa = { .sun_family = AF_UNIX };
        _cleanup_close_ int fd = socket(AF_UNIX, type | SOCK_CLOEXEC, 0);

        if (snprintf(sa.sun_path, sizeof(sa.sun_path), "%s", path) >= (int) sizeof(sa.sun_path))
                return -ENAMETOOLONG;
        /* The length covers exactly the path, without a NUL: the listeners' seccomp filter relies on that. */
        socklen_t length = (socklen_t) (offsetof(struct sockaddr_un, sun_path) + strlen(path));
        if (fd < 0 || connect(fd, (const void *) &sa, length) < 0)
                return -errno;
        return TAKE(fd, -1);
}
