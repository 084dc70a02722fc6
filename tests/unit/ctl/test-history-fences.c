/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "journal/history.h"

#include <criterion/criterion.h>
#include <pwd.h>
#include <systemd/sd-journal.h>

#define WEB1 "00000000-0000-4000-8000-000000000001"
#define WEB2 "00000000-0000-4000-8000-000000000002"
#define WEB3 "00000000-0000-4000-8000-000000000003"
#define BUSY "00000000-0000-4000-8000-000000000004"

enum { N_FIELDS = 4 };

/* The time of a record is its position, from 1. The last one is repeated. */
static const char *const records[][N_FIELDS] = {
        { "FENCE_TARGET_UUID=" WEB1, "FENCE_RESULT=off-proven", "FENCE_ACTION=off",
                "FENCE_BACKEND=libvirt" },
        { "FENCE_TARGET_UUID=" WEB1, "FENCE_RESULT=already-off", "FENCE_ACTION=off", "FENCE_BACKEND=host" },
        { "FENCE_TARGET_UUID=" WEB2, "FENCE_RESULT=rebooted", "FENCE_ACTION=reboot",
                "FENCE_BACKEND=libvirt" },
        { "FENCE_TARGET_UUID=" WEB1, "FENCE_RESULT=off-proven", "FENCE_ACTION=reboot",
                "FENCE_BACKEND=host" },
        { "FENCE_TARGET_UUID=" WEB1, "FENCE_RESULT=rebooted", "FENCE_ACTION=reboot",
                "FENCE_BACKEND=libvirt" },
        { "FENCE_TARGET_UUID=" BUSY, "FENCE_RESULT=already-off", "FENCE_ACTION=off",
                "FENCE_BACKEND=libvirt" },
};

static struct {
        size_t n_records, position, field, n_read;
        char target[96];
        bool with_reboots;
} journal;

static const char *const *current_record(void) {
        return records[min_usec(journal.position, ELEMENTSOF(records)) - 1];
}

/* These replace the functions of libc and libsystemd. Only the fences can be selected. */

struct passwd *getpwnam(const char *name) {
        static struct passwd user;

        return &user;
}

int sd_journal_open(sd_journal **ret, int flags) {
        *ret = NULL;
        return 0;
}

void sd_journal_flush_matches(sd_journal *j) {
        journal.target[0] = '\0';
        journal.with_reboots = false;
}

int sd_journal_add_match(sd_journal *j, const void *data, size_t size) {
        if (starts_with(data, "FENCE_TARGET_UUID=") || starts_with(data, "FENCE_SOURCE_UUID="))
                COPY_STRING(journal.target, data);
        journal.with_reboots = journal.with_reboots || streq(data, "FENCE_RESULT=rebooted");
        return 0;
}

int sd_journal_add_conjunction(sd_journal *j) {
        return 0;
}

int sd_journal_seek_tail(sd_journal *j) {
        journal.position = journal.n_records + 1;
        return 0;
}

int sd_journal_previous(sd_journal *j) {
        while (--journal.position > 0)
                if ((!*journal.target || streq(current_record()[0], journal.target)) &&
                        (journal.with_reboots || !streq(current_record()[1], "FENCE_RESULT=rebooted")))
                        return 1;
        return 0;
}

int sd_journal_get_realtime_usec(sd_journal *j, uint64_t *ret) {
        *ret = journal.position;
        return 0;
}

void sd_journal_restart_data(sd_journal *j) {
        journal.field = 0;
        journal.n_read++;
}

int sd_journal_enumerate_available_data(sd_journal *j, const void **ret, size_t *ret_size) {
        if (journal.field == N_FIELDS)
                return 0;
        *ret = current_record()[journal.field++];
        *ret_size = strlen(*ret);
        return 1;
}

static void assert_times(size_t n_records) {
        _cleanup_(history_freep) History *h = NULL;

        journal.n_records = n_records;
        journal.n_read = 0;
        cr_assert_eq(history_open(&h), 0);
        cr_assert_eq(history_of_member(h, WEB1).fenced_usec, 5);
        cr_assert_eq(history_last_left_off(h, WEB1), 2, "a forwarded reboot leaves nothing off");
        cr_assert_eq(history_last_left_off(h, WEB2), 0);
        cr_assert_eq(history_of_member(h, WEB2).fenced_usec, 3);
        cr_assert_eq(history_of_member(h, WEB3).fenced_usec, 0);
        cr_assert_eq(history_last_left_off(h, BUSY), n_records);
}

Test(history_fences, each_fence_is_read_once_for_all_members) {
        assert_times(100);
        cr_assert_eq(journal.n_read, 100);
}

Test(history_fences, a_flood_of_fences_is_not_read_and_hides_no_older_one) {
        assert_times(100000);
        cr_assert_lt(journal.n_read, 5000);
}

Test(history_fences, the_fences_of_a_member_may_lie_on_both_sides_of_the_limit) {
        for (size_t n = 4096; n <= 4096 + ELEMENTSOF(records); n++)
                assert_times(n);
}
