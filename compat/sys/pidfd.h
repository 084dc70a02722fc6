/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Used only if the C library lacks this header, which came with glibc 2.36. */

#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

static inline int pidfd_open(pid_t pid, unsigned flags) {
        return (int) syscall(SYS_pidfd_open, pid, flags);
}

static inline int pidfd_send_signal(int pidfd, int number, siginfo_t *info, unsigned flags) {
        return (int) syscall(SYS_pidfd_send_signal, pidfd, number, info, flags);
}
