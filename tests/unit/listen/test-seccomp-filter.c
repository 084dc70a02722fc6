/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <errno.h>
#include <linux/vm_sockets.h>
#include <sched.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include "address.h"
#include "seccomp-filter.h"
#include "unix-socket.h"

static int listen_at(const char *path) {
        struct sockaddr_un sa = { .sun_family = AF_UNIX };
        int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

        memcpy(sa.sun_path, path, strlen(path));
        cr_assert_eq(bind(fd, (const void *) &sa, sizeof(sa)), 0, "%s", strerror(errno));
        cr_assert_eq(listen(fd, 16), 0);
        return fd;
}

Test(confine, leaves_the_executor_and_no_address_of_a_network) {
        const SocketAddress to = { .in = { .sin_family = AF_INET, .sin_port = htons(1) } };
        const struct linger linger = { 1, 3600 };
        int fd, tcp;

        cr_assert_eq(geteuid(), 0, "this test needs a /run of its own: run it as root");
        cr_assert_eq(unshare(CLONE_NEWNS), 0, "%s", strerror(errno));
        cr_assert_eq(mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL), 0);
        cr_assert_eq(mount("tmpfs", "/run", "tmpfs", 0, NULL), 0);
        cr_assert_eq(mkdir(EXEC_SOCKET_DIR, 0755), 0);
        (void) listen_at(EXEC_SOCKET_PATH);
        tcp = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
        cr_assert_eq(confine_connections(), 0);
        cr_assert_eq(confine_options(), 0);

        for (int i = 0; i < 2; i++)
                cr_expect_eq(local_connect(EXEC_SOCKET_NAME, &fd), 0, "as often as it takes");
        cr_expect_eq(local_connect(EXEC_SOCKET_PATH, &fd), -EPERM);
        for (socklen_t size = 0; size <= sizeof(to); size++) {
                cr_expect_eq(connect(tcp, &to.sa, size), -1);
                cr_expect_eq(errno, size == CONFINED_ADDRESS_SIZE ? EINVAL : EPERM, "%u", size);
        }
        cr_expect_eq(sendto(tcp, "x", 1, MSG_FASTOPEN | MSG_NOSIGNAL, &to.sa, sizeof(to.in)), -1);
        cr_expect_eq(errno, EPERM);
        cr_expect_eq(sendto(tcp, "x", 1, MSG_NOSIGNAL, &to.sa, sizeof(to.in)), -1);
        cr_expect_eq(errno, EPIPE, "other flags are let through");
        cr_expect_eq(setsockopt(tcp, SOL_SOCKET, SO_LINGER, &linger, sizeof(linger)), -1);
        cr_expect_eq(errno, EPERM);
        cr_expect_eq(setsockopt(tcp, SOL_SOCKET, SO_RCVLOWAT, &(int){ 64 }, sizeof(int)), 0);
}
