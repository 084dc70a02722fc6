/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <string.h>

#include "scratch.h"
#include "worker/remote-operation.h"

TestSuite(fence_record, .init = scratch_set_up_delegate, .fini = scratch_tear_down);

static FenceRequest request(uint8_t idempotency_key, uint64_t received_usec) {
        return (FenceRequest){ .id = { 7 },
                .idempotency_key = { idempotency_key },
                .received_usec = received_usec,
                .uuid = "one" };
}

Test(fence_record, satisfies_older_and_repeated_requests) {
        FenceRequest first = request(1, now_boottime()), older = request(2, first.received_usec - 1),
                     other = older;
        FenceRecord k;

        strcpy(other.uuid, "two");
        cr_expect_not(fence_record_find(DIR_DELEGATE, &older, &k));
        fence_record_write(DIR_DELEGATE, &first);
        FenceRequest newer = request(2, now_boottime() + 1), again = request(1, now_boottime() + 1);
        cr_expect(fence_record_find(DIR_DELEGATE, &older, &k));
        cr_expect_eq(k.id[0], 7);
        cr_expect(fence_record_find(DIR_DELEGATE, &again, &k), "the same idempotency key");
        cr_expect_not(fence_record_find(DIR_DELEGATE, &newer, &k));
        cr_expect_not(fence_record_find(DIR_DELEGATE, &other, &k));
}

Test(fence_record, a_truncated_record_is_ignored) {
        FenceRequest o = request(1, 0);
        FenceRecord k;

        fence_record_write(DIR_DELEGATE, &o);
        cr_assert_eq(truncate(scratch_path("one"), sizeof(k) - 1), 0);
        cr_expect_not(fence_record_find(DIR_DELEGATE, &o, &k));
}

Test(fence_record, nothing_is_recorded_without_the_directory) {
        FenceRequest o = request(1, 0);
        FenceRecord k;

        scratch_relocate(DIR_DELEGATE, "nowhere");
        fence_record_write(DIR_DELEGATE, &o);
        cr_expect_not(fence_record_find(DIR_DELEGATE, &o, &k));
}
