/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The system calls for pidfds. RHEL 9 has glibc 2.34, which has no functions for them. */

#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

static inline int pidfd_open(pid_t pid, unsigned flags) {
        return (int) syscall(SYS_pidfd_open, pid, flags);
}

static inline int pidfd_send_signal(int pidfd, int number, siginfo_t *info, unsigned flags) {
        return (int) syscall(SYS_pidfd_send_signal, pidfd, number, info, flags);
}

static inline int pidfd_getfd(int pidfd, int fd, unsigned flags) {
        return (int) syscall(SYS_pidfd_getfd, pidfd, fd, flags);
}
