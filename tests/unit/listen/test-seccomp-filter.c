/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/sockios.h>
#include <linux/vm_sockets.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <seccomp.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "address.h"
#include "basic/unix-connect.h"
#include "seccomp-filter.h"

static int listen_at(const char *path) {
        struct sockaddr_un sa = { .sun_family = AF_UNIX };
        int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

        memcpy(sa.sun_path, path, strlen(path));
        cr_assert_eq(bind(fd, (const void *) &sa, sizeof(sa)), 0, "%s", strerror(errno));
        cr_assert_eq(listen(fd, 16), 0);
        return fd;
}

Test(seccomp_filter, allows_the_executor_and_no_network_address) {
        const SocketAddress to = { .ipv4 = { .sin_family = AF_INET, .sin_port = htons(1) } };
        const struct linger linger = { 1, 3600 };
        int tcp;

        cr_assert_eq(geteuid(), 0, "this test needs a /run of its own: run it as root");
        cr_assert_eq(unshare(CLONE_NEWNS), 0, "%s", strerror(errno));
        cr_assert_eq(mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL), 0);
        cr_assert_eq(mount("tmpfs", "/run", "tmpfs", 0, NULL), 0);
        cr_assert_eq(mkdir(EXEC_SOCKET_DIR, 0755), 0);
        (void) listen_at(EXEC_SOCKET_PATH);
        tcp = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
        cr_assert_eq(seccomp_filter_install(false), 0);

        for (int i = 0; i < 2; i++)
                cr_expect_geq(unix_connect(EXEC_SOCKET_NAME, SOCK_STREAM | SOCK_NONBLOCK), 0,
                        "reconnecting must work");
        cr_expect_eq(unix_connect(EXEC_SOCKET_PATH, SOCK_STREAM | SOCK_NONBLOCK), -EPERM);
        for (socklen_t size = 0; size <= sizeof(to); size++) {
                cr_expect_eq(connect(tcp, &to.any, size), -1);
                cr_expect_eq(errno, size == EXEC_ADDRESS_SIZE ? EINVAL : EPERM, "%u", size);
        }
        cr_expect_eq(sendto(tcp, "x", 1, MSG_FASTOPEN | MSG_NOSIGNAL, &to.any, sizeof(to.ipv4)), -1);
        cr_expect_eq(errno, EPERM);
        cr_expect_eq(sendto(tcp, "x", 1, MSG_NOSIGNAL, &to.any, sizeof(to.ipv4)), -1);
        cr_expect_eq(errno, EPIPE, "other flags are allowed");
        cr_expect_eq(setsockopt(tcp, SOL_SOCKET, SO_LINGER, &linger, sizeof(linger)), -1);
        cr_expect_eq(errno, EPERM);
        cr_expect_eq(setsockopt(tcp, SOL_SOCKET, SO_RCVLOWAT, &(int){ 64 }, sizeof(int)), 0);
}

/* The errno of a system call, or 0. With descriptor -1, a call that passes the filter fails with EBADF. */
static int error_of(long nr, long a, long b, long c, long d) {
        return syscall(nr, a, b, c, d, 0L, 0L) < 0 ? errno : 0;
}

Test(seccomp_filter, compares_only_the_lower_half_of_int_arguments) {
        const long upper[] = { 0, (long) (UINT64_C(1) << 32) };

        cr_assert_eq(seccomp_filter_install(true), 0);
        for (size_t i = 0; i < ELEMENTSOF(upper); i++) {
                long u = upper[i];

                cr_expect_eq(error_of(SYS_fcntl, -1, u | F_SETOWN, 0, 0), EPERM);
                cr_expect_eq(error_of(SYS_fcntl, -1, u | F_SETOWN_EX, 0, 0), EPERM);
                cr_expect_eq(error_of(SYS_fcntl, -1, u | F_GETFL, 0, 0), EBADF);
                cr_expect_eq(error_of(SYS_ioctl, -1, u | FIOSETOWN, 0, 0), EPERM);
                cr_expect_eq(error_of(SYS_ioctl, -1, u | SIOCSPGRP, 0, 0), EPERM);
                cr_expect_eq(error_of(SYS_ioctl, -1, u | SIOCOUTQ, 0, 0), EBADF);
                cr_expect_eq(error_of(SYS_prlimit64, u | getpid(), RLIMIT_NOFILE, 0, 0), EPERM);
                cr_expect_eq(error_of(SYS_prlimit64, u, RLIMIT_NOFILE, 0, 0), 0);
                cr_expect_eq(error_of(SYS_setsockopt, -1, u | SOL_SOCKET, u | SO_LINGER, 0), EPERM);
                cr_expect_eq(error_of(SYS_setsockopt, -1, u | IPPROTO_TCP, u | SO_RCVLOWAT, 0), EPERM);
                cr_expect_eq(error_of(SYS_setsockopt, -1, u | IPPROTO_TCP, u | TCP_NODELAY, 0), EBADF);
        }
        cr_expect_eq(error_of(SYS_connect, -1, 0, sizeof(struct sockaddr_un), 0), EBADF);
}

Test(seccomp_filter, installs_where_prctl_is_denied_as_in_the_units) {
        scmp_filter_ctx unit = seccomp_init(SCMP_ACT_ALLOW);

        cr_assert_eq(seccomp_rule_add(unit, SCMP_ACT_ERRNO(EPERM), SCMP_SYS(prctl), 1,
                             SCMP_A0(SCMP_CMP_EQ, PR_SET_NO_NEW_PRIVS)),
                0);
        cr_assert_eq(seccomp_rule_add(unit, SCMP_ACT_ERRNO(EPERM), SCMP_SYS(prctl), 1,
                             SCMP_A0(SCMP_CMP_EQ, PR_SET_SECCOMP)),
                0);
        cr_assert_eq(seccomp_load(unit), 0);
        seccomp_release(unit);
        cr_assert_eq(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), -1);
        cr_assert_eq(seccomp_filter_install(true), 0);
        cr_expect_eq(error_of(SYS_fcntl, -1, F_SETOWN, 0, 0), EPERM);
}
