/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/timed-call.h"

#include <criterion/criterion.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>

TestSuite(timed_call, .timeout = 60);

/* `flags` is a pipe, to which the test writes the result. */
static int call_read(LibvirtCall *c) {
        char value;

        c->xml = strdup("<domain/>");
        return read((int) c->flags, &value, 1) == 1 ? value : -1;
}

Test(timed_call, a_late_result_can_still_be_taken) {
        int fds[2];

        cr_assert_eq(pipe(fds), 0);
        _cleanup_(timed_call_freep) TimedCall *t =
                timed_call_start(call_read, &(LibvirtCall){ .flags = (unsigned) fds[0] });
        cr_expect_null(timed_call_wait(t, 0));
        cr_expect_null(timed_call_wait(t, now_monotonic() + 10 * USEC_PER_MSEC));
        cr_assert_eq(write(fds[1], "\7", 1), 1);
        const LibvirtCall *c = timed_call_wait(t, UINT64_MAX);
        cr_assert_not_null(c);
        cr_expect_eq(c->value, 7);
        cr_expect_str_eq(c->xml, "<domain/>");
        cr_expect_eq(timed_call_wait(t, 0), c);
}

static int call_succeed(LibvirtCall *c) {
        return 1;
}

static TimedCall *start_read(int fd, const char *object) {
        return timed_call_start(call_read, &(LibvirtCall){ .uri = (char *) object, .flags = (unsigned) fd });
}

/* Returns how many of the calls have begun. */
static unsigned abandon_reads(int fd, const char *object, unsigned n) {
        unsigned n_begun = 0;

        for (unsigned i = 0; i < n; i++) {
                _cleanup_(timed_call_freep) TimedCall *t = start_read(fd, object);

                cr_assert_not_null(t);
                cr_expect_null(timed_call_wait(t, now_monotonic() + USEC_PER_MSEC));
                n_begun += timed_call_has_begun(t);
        }
        return n_begun;
}

Test(timed_call, calls_that_never_return_keep_a_limited_number_of_threads) {
        unsigned n_begun = 0;
        int fds[2];

        cr_assert_eq(pipe(fds), 0);
        for (unsigned i = 0; i < 3 * ABANDONED_PER_FUNCTION_MAX; i++) {
                char object[16];

                (void) snprintf(object, sizeof(object), "vm%u", i);
                n_begun += abandon_reads(fds[0], object, 1);
        }
        cr_expect_eq(n_begun, ABANDONED_PER_FUNCTION_MAX);
        _cleanup_(timed_call_freep) TimedCall *other = timed_call_start(call_succeed, &(LibvirtCall){});
        cr_expect_not_null(timed_call_wait(other, now_monotonic() + 30 * USEC_PER_SEC),
                "another function still gets a thread");
}

Test(timed_call, one_object_that_hangs_leaves_threads_for_the_others) {
        int fds[2];

        cr_assert_eq(pipe(fds), 0);
        cr_expect_eq(abandon_reads(fds[0], "vm1", 3 * ABANDONED_PER_FUNCTION_MAX), ABANDONED_PER_OBJECT_MAX);
        cr_expect_eq(abandon_reads(fds[0], "vm2", 1), 1);
}

Test(timed_call, a_call_begins_once_an_abandoned_one_has_returned) {
        int stuck[2], fds[2];

        cr_assert(pipe(stuck) == 0 && pipe(fds) == 0 && write(fds[1], "\7", 1) == 1);
        cr_assert_eq(abandon_reads(stuck[0], "vm", ABANDONED_PER_OBJECT_MAX), ABANDONED_PER_OBJECT_MAX);
        _cleanup_(timed_call_freep) TimedCall *t = start_read(fds[0], "vm");
        cr_expect_null(timed_call_wait(t, now_monotonic() + 30 * USEC_PER_SEC));
        cr_assert_eq(write(stuck[1], "\1", 1), 1);
        while (!timed_call_wait(t, 0))
                (void) poll(NULL, 0, 1);
        cr_expect_eq(timed_call_wait(t, 0)->value, 7);
}

Test(timed_call, a_call_without_a_thread_runs_only_for_a_wait_without_a_deadline) {
        pthread_attr_t no_such_stack;
        int fds[2];

        cr_assert_eq(pthread_attr_init(&no_such_stack), 0);
        cr_assert_eq(pthread_attr_setstacksize(&no_such_stack, SIZE_MAX - 0xffffff), 0);
        cr_assert_eq(pthread_setattr_default_np(&no_such_stack), 0);
        cr_assert_eq(pipe(fds), 0);
        _cleanup_(timed_call_freep) TimedCall *t = start_read(fds[0], "vm");
        cr_assert_not_null(t);
        cr_expect_not(timed_call_has_begun(t));
        cr_expect_null(timed_call_wait(t, now_monotonic() + 10 * USEC_PER_MSEC));
        cr_assert_eq(write(fds[1], "\7", 1), 1);
        const LibvirtCall *c = timed_call_wait(t, UINT64_MAX);
        cr_assert_not_null(c);
        cr_expect_eq(c->value, 7);
}

static void print_nothing(void *userdata, virErrorPtr error) {}

Test(timed_call, the_error_of_the_call_reaches_the_caller) {
        cr_assert_eq(virInitialize(), 0);
        virSetErrorFunc(NULL, print_nothing);
        _cleanup_(timed_call_freep) TimedCall *t =
                timed_call_start(call_get_job_operation, &(LibvirtCall){});
        const LibvirtCall *c = timed_call_wait(t, UINT64_MAX);

        cr_assert_not_null(c);
        cr_expect_lt(c->value, 0);
        cr_expect_eq(c->error, VIR_ERR_INVALID_DOMAIN);
        cr_expect_not_null(strstr(c->message, "invalid domain pointer"), "%s", c->message);
}
