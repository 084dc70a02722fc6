/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>

/* A child in uninterruptible sleep looks like one that SIGKILL does not reach. */
static bool kill_is_ineffective;
#define kill(pid, number) (kill_is_ineffective ? 0 : kill(pid, number))
#include "basic/child.c" /* NOLINT(bugprone-suspicious-include) */
#undef kill

TestSuite(child, .timeout = 60);

/* Also waits for children that a busy machine has made us abandon. */
static void expect_no_children(void) {
        do
                reap_abandoned();
        while (n_abandoned > 0 && wait_interval(USEC_PER_MSEC, UINT64_MAX));
        cr_expect_eq(waitpid(-1, NULL, WNOHANG), -1);
}

static void add_index(const void *userdata, size_t index, void *result) {
        *(size_t *) result += *(const size_t *) userdata + index;
}

[[noreturn]] static void block(const void *userdata, size_t index, void *result) {
        for (;;)
                (void) pause();
}

static void die_if_odd(const void *userdata, size_t index, void *result) {
        if (index % 2 == 1 || !userdata)
                _exit(EXIT_SUCCESS);
        add_index(userdata, index, result);
}

static const size_t seven = 7;
static const ChildCall adding = { add_index, &seven, sizeof(size_t), UINT64_MAX };
static const ChildCall blocking = { block, NULL, sizeof(size_t), 0 };

Test(child, the_result_comes_back) {
        size_t result = 1;

        cr_expect_eq(child_call(&adding, &result), 0);
        cr_expect_eq(result, 7);
        expect_no_children();
}

Test(child, a_call_that_blocks_is_killed_at_the_deadline) {
        ChildCall call = blocking;
        size_t result = 1;

        call.deadline_usec = now_monotonic() + 20 * USEC_PER_MSEC;
        cr_expect_eq(child_call(&call, &result), -ETIMEDOUT);
        cr_expect_eq(usec_until(call.deadline_usec), 0);
        cr_expect_eq(result, 1);
        expect_no_children();
}

Test(child, a_child_that_dies_has_no_result) {
        size_t result = 1;

        cr_expect_eq(
                child_call(&(ChildCall){ die_if_odd, NULL, sizeof(result), UINT64_MAX }, &result), -ECHILD);
        cr_expect_eq(result, 1);
        expect_no_children();
}

Test(child, blocked_and_ignored_signals_make_no_difference) {
        size_t result = 0;
        sigset_t all;

        (void) sigfillset(&all);
        cr_assert_eq(sigprocmask(SIG_BLOCK, &all, NULL), 0);
        cr_assert_neq(signal(SIGCHLD, SIG_IGN), SIG_ERR);
        cr_expect_eq(child_call(&adding, &result), 0);
        cr_expect_eq(result, 7);
        cr_expect_eq(child_call(&blocking, &result), -ETIMEDOUT);
        expect_no_children();
}

static void fill(const void *userdata, size_t index, void *result) {
        memset(result, (int) index, CHILD_RESULT_MAX);
}

Test(child, results_that_exceed_the_pipe_together_are_kept_apart) {
        static uint8_t results[24][CHILD_RESULT_MAX];
        ChildCall call = { fill, NULL, CHILD_RESULT_MAX, UINT64_MAX };
        bool answered[ELEMENTSOF(results)];

        cr_assert_eq(child_call_each(&call, ELEMENTSOF(results), results, answered), 0);
        for (size_t i = 0; i < ELEMENTSOF(results); i++)
                cr_expect(answered[i] && results[i][0] == i && results[i][CHILD_RESULT_MAX - 1] == i);
        call.result_size++;
        cr_expect_eq(child_call(&call, results), -EMSGSIZE);
        expect_no_children();
}

Test(child, a_failed_call_does_not_hide_the_others) {
        const ChildCall call = { die_if_odd, &seven, sizeof(size_t), UINT64_MAX };
        size_t results[3] = {};
        bool answered[] = { false, true, false };

        cr_expect_eq(child_call_each(&call, 3, results, answered), -ECHILD);
        cr_expect(answered[0] && !answered[1] && answered[2]);
        cr_expect(results[0] == 7 && results[1] == 0 && results[2] == 9);
}

Test(child, children_that_survive_the_kill_are_limited_and_reaped_later) {
        size_t results[CHILD_ABANDONED_MAX];
        bool answered[CHILD_ABANDONED_MAX];

        kill_is_ineffective = true;
        cr_assert_eq(child_call_each(&blocking, CHILD_ABANDONED_MAX, results, answered), -ETIMEDOUT);
        kill_is_ineffective = false;
        cr_assert_eq(n_abandoned, CHILD_ABANDONED_MAX);
        cr_expect_eq(child_call(&adding, results), -EAGAIN);

        for (size_t i = 0; i < n_abandoned; i++) {
                cr_assert_eq(kill(abandoned[i], SIGKILL), 0);
                cr_assert_eq(waitid(P_PID, (id_t) abandoned[i], &(siginfo_t){}, WEXITED | WNOWAIT), 0);
        }
        cr_expect_eq(child_call(&adding, results), 0);
        expect_no_children();
}

static void count_pipes(const void *userdata, size_t index, void *result) {
        const struct stat *wanted = userdata;
        struct stat st;

        for (int fd = 0; fd < 1024; fd++)
                if (fstat(fd, &st) >= 0 && st.st_dev == wanted->st_dev && st.st_ino == wanted->st_ino)
                        ++*(int *) result;
}

Test(child, only_standard_error_is_inherited_and_that_is_optional) {
        struct stat st;
        ChildCall call = { count_pipes, &st, sizeof(int), UINT64_MAX };
        int fds[2], n = -1;

        cr_assert_eq(pipe(fds), 0);
        cr_assert_eq(fstat(fds[1], &st), 0);
        cr_assert_geq(fcntl(fds[1], F_DUPFD, 500), 0);
        for (int fd = 0; fd <= STDERR_FILENO; fd++)
                cr_assert_eq(dup2(fds[1], fd), fd);
        cr_expect_eq(child_call(&call, &n), 0);
        cr_expect_eq(n, 1);
        call.is_silent = true;
        cr_expect_eq(child_call(&call, &n), 0);
        cr_expect_eq(n, 0);
}

Test(child, buffered_output_is_not_written_twice) {
        char text[8];
        size_t result;
        int fds[2];

        cr_assert_eq(pipe(fds), 0);
        cr_assert_eq(dup2(fds[1], STDERR_FILENO), STDERR_FILENO);
        FILE *f = fdopen(STDERR_FILENO, "w");
        cr_assert_geq(fputs("x", f), 0);
        cr_expect_eq(child_call(&adding, &result), 0);
        cr_assert_eq(fflush(f), 0);
        cr_expect_eq(read(fds[0], text, sizeof(text)), 1);
}

Test(child, a_child_dies_with_its_parent) {
        int fds[2];
        char byte;

        cr_assert_eq(pipe(fds), 0);
        pid_t parent = child_fork(fds[1]);
        if (parent == 0) {
                if (child_fork(fds[1]) == 0)
                        (void) write_all(fds[1], "", 1);
                block(NULL, 0, NULL);
        }
        cr_assert_gt(parent, 0);
        safe_close(fds[1]);
        cr_assert_eq(read(fds[0], &byte, 1), 1);
        child_kill(parent);
        cr_expect_eq(read(fds[0], &byte, 1), 0);
        expect_no_children();
}
