/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/wait.h"

#include <criterion/criterion.h>
#include <limits.h>
#include <signal.h>
#include <sys/time.h>

#define SHORT_USEC (20 * USEC_PER_MSEC)
#define HOUR_USEC  (3600 * USEC_PER_SEC)

TestSuite(wait, .timeout = 60);

Test(wait, no_time_is_left_after_the_deadline) {
        cr_expect_eq(usec_until(0), 0);
        cr_expect_eq(msec_until(now_monotonic()), 0);
}

Test(wait, a_distant_deadline_does_not_overflow) {
        cr_expect_eq(msec_until(UINT64_MAX), INT_MAX);
}

Test(wait, a_timeout_does_not_end_before_the_deadline) {
        uint64_t deadline_usec = now_monotonic() + 900;
        int msec = msec_until(deadline_usec);

        cr_expect_geq(now_monotonic() + (uint64_t) msec * USEC_PER_MSEC, deadline_usec);
}

Test(wait, there_is_no_interval_after_the_deadline) {
        cr_expect_not(wait_interval(HOUR_USEC, 0));
}

Test(wait, an_interval_ends_before_a_later_deadline) {
        uint64_t began_usec = now_monotonic();

        cr_expect(wait_interval(SHORT_USEC, UINT64_MAX));
        cr_expect_geq(now_monotonic(), began_usec + SHORT_USEC);
}

Test(wait, the_deadline_cuts_an_interval_short) {
        uint64_t deadline_usec = now_monotonic() + SHORT_USEC;

        (void) wait_interval(HOUR_USEC, deadline_usec);
        cr_expect_eq(usec_until(deadline_usec), 0);
        cr_expect_not(wait_interval(HOUR_USEC, deadline_usec));
}

Test(wait, a_ready_descriptor_is_reported_even_after_the_deadline) {
        int fds[2];

        cr_assert_eq(pipe(fds), 0);
        struct pollfd p = { .fd = fds[0], .events = POLLIN };
        cr_expect_eq(poll_until(&p, 1, 0), 0);
        cr_assert_eq(write(fds[1], "", 1), 1);
        cr_expect_eq(poll_until(&p, 1, 0), 1);
        cr_expect_eq(poll_until(&p, 1, UINT64_MAX), 1);
}

static void on_alarm(int number) {}

Test(wait, signals_do_not_end_a_wait) {
        const struct itimerval often = { .it_interval.tv_usec = 2000, .it_value.tv_usec = 2000 };

        cr_assert_eq(sigaction(SIGALRM, &(struct sigaction){ .sa_handler = on_alarm }, NULL), 0);
        cr_assert_eq(setitimer(ITIMER_REAL, &often, NULL), 0);
        uint64_t began_usec = now_monotonic();
        sleep_usec(SHORT_USEC);
        uint64_t slept_usec = now_monotonic();
        int r = poll_until(NULL, 0, slept_usec + SHORT_USEC);
        uint64_t polled_usec = now_monotonic();
        cr_assert_eq(setitimer(ITIMER_REAL, &(struct itimerval){}, NULL), 0);

        cr_expect_geq(slept_usec, began_usec + SHORT_USEC);
        cr_expect_eq(r, 0);
        cr_expect_geq(polled_usec, slept_usec + SHORT_USEC);
}
