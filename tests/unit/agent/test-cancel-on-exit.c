/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "transport-serial.h"

/* Sends a message, and returns when the other end hangs up. */
static void cancel(void *userdata) {
        int fd = *(const int *) userdata;
        char byte;

        if (write(fd, "w", 1) == 1)
                (void) !read(fd, &byte, 1);
}

/* Returns the next byte, or 0 at the end. */
static char next(int fd) {
        char byte;

        return read(fd, &byte, 1) == 1 ? byte : 0;
}

static void pair(int fds[static 2]) {
        cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds), 0);
}

Test(cancel_on_exit, does_not_cancel_unless_needed) {
        CancelOnExit w;
        int fds[2];

        pair(fds);
        cancel_on_exit_setup(&w, fds[0], cancel, fds);
        cancel_on_exit_finish(&w, false);
        (void) close(fds[0]);
        cr_expect_eq(next(fds[1]), 0);
        (void) close(fds[1]);
}

Test(cancel_on_exit, cancels_once_if_needed) {
        CancelOnExit w;
        int fds[2];

        for (unsigned alone = 0; alone < 2; alone++) {
                pair(fds);
                cancel_on_exit_setup(&w, fds[0], cancel, fds);
                if (alone) { /* as if fork() had failed */
                        cancel_on_exit_finish(&w, false);
                        w = (CancelOnExit){ .cancel = cancel, .userdata = fds, .child = -1, .fd = -1 };
                }
                cr_assert_eq(shutdown(fds[1], SHUT_WR), 0);
                cancel_on_exit_finish(&w, true);
                (void) close(fds[0]);
                cr_expect_eq(next(fds[1]), 'w');
                cr_expect_eq(next(fds[1]), 0);
                (void) close(fds[1]);
        }
}

/* The signals of Pacemaker, of service managers, and of terminals. */
Test(cancel_on_exit, cancels_in_the_background_when_the_process_group_is_killed) {
        static const int signals[] = { SIGKILL, SIGTERM, SIGINT, SIGHUP };

        for (size_t i = 0; i < ELEMENTSOF(signals); i++) {
                int fds[2], output[2], status;
                pid_t pid;

                pair(fds);
                cr_assert_eq(pipe2(output, 0), 0);
                pid = fork();
                cr_assert_geq(pid, 0);
                if (pid == 0) {
                        CancelOnExit w;

                        (void) setpgid(0, 0);
                        (void) signal(signals[i], SIG_DFL); /* our parent may ignore it */
                        (void) close(fds[1]);
                        cancel_on_exit_setup(&w, fds[0], cancel, fds);
                        (void) !write(output[1], "r", 1);
                        for (;;)
                                (void) pause();
                }
                (void) close(fds[0]);
                (void) close(output[1]);
                cr_assert_eq(next(output[0]), 'r');
                cr_assert_eq(kill(-pid, signals[i]), 0);
                cr_assert_eq(waitpid(pid, &status, 0), pid);
                cr_expect_eq(WTERMSIG(status), signals[i]);
                cr_expect_eq(next(fds[1]), 'w');
                cr_expect_eq(next(output[0]), 0, "the output is closed while the child is still cancelling");
                cr_expect_eq(recv(fds[1], &(char){ 0 }, 1, MSG_DONTWAIT), -1);
                (void) close(fds[1]);
                (void) close(output[0]);
        }
}
