/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/timed-call.h"

#include <criterion/criterion.h>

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
