/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "backends/workers/service.h"
#include "unix-connect.h"

#include <sys/socket.h>

int service_spawn(const char *path, const char *address, int *ret_fd, pid_t *ret_pid) {
        int fd = unix_connect(path, SOCK_STREAM | SOCK_NONBLOCK);

        if (fd >= 0)
                *ret_fd = fd;
        return fd < 0 ? fd : 0;
}
