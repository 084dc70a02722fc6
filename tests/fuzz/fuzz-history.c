/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Input, separated by NULs: the argument of "history --since", then the fields of an audit record. A record proves a fence only if it
 * names the target and reports that it was powered off. */

#include "fuzz.h"
#include "health/rules/group-test.h"
#include "journal/history.h"

#include <systemd/sd-journal.h>

#define UUID "00000000-0000-4000-8000-000000000001"
#define NOW  1798042200

static const uint8_t *fields; /* those that have not been read */
static size_t fields_size;
static void *value;

/* These replace libsystemd's, which can only read the files of journald. */
int sd_journal_open(sd_journal **ret, int flags) {
        *ret = NULL;
        return 0;
}

int sd_journal_previous(sd_journal *j) {
        return 1;
}

int sd_journal_get_realtime_usec(sd_journal *j, uint64_t *ret) {
        *ret = NOW * USEC_PER_SEC;
        return 0;
}

void sd_journal_restart_data(sd_journal *j) {}

/* The data has no terminator, and is valid until the next call. */
int sd_journal_enumerate_available_data(sd_journal *j, const void **ret, size_t *ret_size) {
        free(TAKE(value, NULL));
        if (fields_size == 0)
                return 0;
        _cleanup_free_ char *field = fuzz_take_string(&fields, &fields_size);
        *ret_size = strlen(field);
        value = malloc(*ret_size ?: 1);
        check(value);
        *ret = memcpy(value, field, *ret_size);
        return 1;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        static History *history;
        _cleanup_free_ char *since = fuzz_take_string(&data, &size);
        const HealthMember member = { .name = "web1", .uuid = UUID };
        HistoryRecord record;
        time_t t = -1;

        int r = history_parse_time(since, NOW, &t);
        check(r == 0 ? t >= 0 : r == -EINVAL && t == -1);

        fields = data;
        fields_size = size;
        memset(&record, 'x', sizeof(record));
        check(history || history_open(&history) == 0);
        check(history_previous(history, &record) == 1);
        check(memchr(record.id, 0, sizeof(record.id)) && memchr(record.reason, 0, sizeof(record.reason)) &&
                memchr(record.proof, 0, sizeof(record.proof)));
        if (record_verdict(&record, &member, &member, 1, (NOW - 60) * USEC_PER_SEC) != TEST_FENCED)
                return 0;
        check(memmem(data, size, "FENCE_RESULT=off-", strlen("FENCE_RESULT=off-")) ||
                memmem(data, size, "FENCE_RESULT=rebooted", strlen("FENCE_RESULT=rebooted")));
        check(strcmp(record.target_uuid, UUID) == 0 || strcmp(record.target, "web1") == 0 ||
                strcasecmp(record.target, UUID) == 0);
        return 0;
}
