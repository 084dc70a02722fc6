/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>

#include "guests/announcement.h"

static const Extension first = { .kind = EXTENSION_ANNOUNCE_POLLS, .seqno = { 1 } };

Test(announcement, a_result_is_for_its_owner_and_expires_but_a_running_request_does_not) {
        const uint64_t later = 10 * ANNOUNCEMENT_USEC;
        Announcements all = {};

        announcement_add(&all, "pid:1", &first, 0);
        cr_expect_null(announcement_find(&all, "pid:2", first.seqno, 0));
        Announcement *a = announcement_find(&all, "pid:1", first.seqno, 0);
        cr_assert_not_null(a);
        cr_expect_eq(announcement_poll(a), REPLY_UNKNOWN_REQUEST);
        announcement_start(a, NULL);
        cr_expect_eq(announcement_poll(announcement_find(&all, "pid:1", first.seqno, later)), REPLY_PENDING);
        announcement_answer(a, REPLY_OFF, "", later + ANNOUNCEMENT_USEC);
        cr_expect_eq(announcement_poll(announcement_find(&all, "pid:1", first.seqno, later + 1)), REPLY_OFF);
        cr_expect_null(announcement_find(&all, "pid:1", first.seqno, later + ANNOUNCEMENT_USEC));
        announcements_done(&all);
}

Test(announcement, a_repeated_announcement_does_not_prolong_a_result) {
        Announcements all = {};

        announcement_add(&all, "pid:1", &first, 0);
        Announcement *a = announcement_find(&all, "pid:1", first.seqno, 0);
        announcement_start(a, NULL);
        announcement_answer(a, REPLY_OFF, "", ANNOUNCEMENT_USEC);
        announcement_add(&all, "pid:1", &first, ANNOUNCEMENT_USEC - 1);
        cr_expect_eq(announcement_poll(announcement_find(&all, "pid:1", first.seqno, ANNOUNCEMENT_USEC)),
                REPLY_UNKNOWN_REQUEST);
        announcements_done(&all);
}

Test(announcement, one_guest_cannot_crowd_out_another) {
        Announcements all = {};
        Extension e = first;

        for (unsigned i = 0; i <= ANNOUNCEMENTS_MAX; i++) {
                memcpy(e.seqno, &i, sizeof(e.seqno));
                announcement_add(&all, "pid:1", &e, 0);
        }
        cr_expect_null(announcement_find(&all, "pid:1", e.seqno, 0));
        announcement_add(&all, "pid:2", &e, 0);
        cr_expect_not_null(announcement_find(&all, "pid:2", e.seqno, 0));
        announcements_done(&all);
}

Test(announcement, old_results_make_room) {
        Announcements all = {};
        Extension e = first;

        for (unsigned i = 0; i < 2 * ANNOUNCEMENTS_PER_OWNER; i++) {
                memcpy(e.seqno, &i, sizeof(e.seqno));
                announcement_add(&all, "pid:1", &e, 0);
                Announcement *a = announcement_find(&all, "pid:1", e.seqno, 0);
                cr_assert_not_null(a);
                announcement_start(a, NULL);
                announcement_answer(a, REPLY_SUCCESS, "", ANNOUNCEMENT_REBOOT_USEC);
        }
        cr_expect_null(announcement_find(&all, "pid:1", first.seqno, 0));
        announcements_done(&all);
}
