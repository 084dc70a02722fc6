/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "journal/history.h"

#include "audit/audit.h"
#include "basic/names.h"
#include "protocol/wire.h"

#include <pwd.h>
#include <stdio.h>
#include <systemd/sd-journal.h>

enum { MATCH_SIZE = 96 };

static const char *const authors[] = { EXEC_USER, DELEGATE_USER, MANAGER_USER, POWER_USER };

struct History {
        sd_journal *journal;
        char authors[ELEMENTSOF(authors)][MATCH_SIZE]; /* "" for a user that does not exist */
};

static void find_authors(History *h) {
        for (size_t i = 0; i < ELEMENTSOF(authors); i++) {
                const struct passwd *p = getpwnam(authors[i]);

                if (p)
                        (void) snprintf(h->authors[i], MATCH_SIZE, "_UID=%u", p->pw_uid);
        }
}

int history_open(History **ret) {
        _cleanup_(history_freep) History *h = calloc(1, sizeof(*h));

        if (!h)
                return -ENOMEM;
        int r = sd_journal_open(&h->journal, SD_JOURNAL_LOCAL_ONLY);
        if (r < 0)
                return r;
        find_authors(h);
        *ret = TAKE(h, NULL);
        return 0;
}

History *history_free(History *h) {
        if (h)
                sd_journal_close(h->journal);
        free(h);
        return NULL;
}

/* Matches only the users of the executor and its workers, because any user can log the same fields. */
int history_select(History *h, const char *const matches[]) {
        int r = -ESRCH;

        sd_journal_flush_matches(h->journal);
        for (size_t i = 0; i < ELEMENTSOF(authors); i++)
                if (h->authors[i][0] && (r = sd_journal_add_match(h->journal, h->authors[i], 0)) < 0)
                        return r;
        if (r >= 0)
                r = sd_journal_add_conjunction(h->journal);
        for (size_t i = 0; r >= 0 && matches[i]; i++)
                r = streq(matches[i], "+") ? sd_journal_add_disjunction(h->journal)
                                           : sd_journal_add_match(h->journal, matches[i], 0);
        return r < 0 ? r : sd_journal_seek_tail(h->journal);
}

/* Copies the value of FIELD=VALUE if the field has this name, and is the first that has. */
static bool take_field(const char *data, size_t size, const char *name, char *value, size_t value_size) {
        size_t n = strlen(name);

        if (*value || size <= n || data[n] != '=' || memcmp(data, name, n) != 0)
                return false;
        size_t length = size - n - 1 < value_size ? size - n - 1 : value_size - 1;
        memcpy(value, data + n + 1, length);
        value[length] = '\0';
        return true;
}

/* In one pass, because sd_journal_get_data() goes through the entry for each field. */
static int read_record(sd_journal *j, HistoryRecord *ret) {
        char duration[HISTORY_FIELD_SIZE] = "";
        const void *data;
        size_t size;
        int r = sd_journal_get_realtime_usec(j, &ret->usec);

        if (r < 0)
                return r;
        for (const HistoryField *f = history_fields; f->size > 0; f++)
                ((char *) ret)[f->offset] = '\0';
        SD_JOURNAL_FOREACH_DATA(j, data, size) {
                bool is_done = take_field(data, size, "FENCE_DURATION_USEC", duration, sizeof(duration));

                for (const HistoryField *f = history_fields; !is_done && f->size > 0; f++)
                        is_done = take_field(data, size, f->journal_name, (char *) ret + f->offset, f->size);
        }
        ret->duration_usec = strtoull(duration, NULL, 10);
        return 1;
}

int history_previous(History *h, HistoryRecord *ret) {
        int r = sd_journal_previous(h->journal);

        return r <= 0 ? r : read_record(h->journal, ret);
}

/* From the tail, sd_journal_next() finds no later entry: the position must be an entry, or the head. */
int history_follow(History *h) {
        int r = sd_journal_get_fd(h->journal);
        if (r < 0)
                return r;
        r = sd_journal_process(h->journal);
        if (r < 0)
                return r;
        r = history_select(h, (const char *const[]){ "SYSLOG_IDENTIFIER=fence-virt", NULL });
        if (r < 0)
                return r;
        r = sd_journal_previous(h->journal);
        return r == 0 ? sd_journal_seek_head(h->journal) : r;
}

int history_next(History *h, uint64_t deadline_usec, HistoryRecord *ret) {
        int r = 0;

        for (uint64_t now; r >= 0 && (now = now_monotonic()) < deadline_usec;) {
                r = sd_journal_next(h->journal);
                if (r > 0)
                        return read_record(h->journal, ret);
                if (r == 0)
                        r = sd_journal_wait(h->journal, deadline_usec - now);
        }
        return r < 0 ? r : 0;
}

/* The audit records are in the system journal, like those of root. */
bool history_is_readable(History *h) {
        sd_journal_flush_matches(h->journal);
        return geteuid() == 0 ||
               (sd_journal_add_match(h->journal, "_UID=0", 0) >= 0 &&
                       sd_journal_seek_tail(h->journal) >= 0 && sd_journal_previous(h->journal) > 0);
}

uint64_t history_time_of_last(History *h, const char *const matches[]) {
        uint64_t usec;

        if (history_select(h, matches) < 0 || sd_journal_previous(h->journal) <= 0 ||
                sd_journal_get_realtime_usec(h->journal, &usec) < 0)
                return 0;
        return usec;
}

uint64_t history_time_of_newest(History *h) {
        return h ? history_time_of_last(
                           h, (const char *const[]){ HISTORY_ACTIONS, "+", HISTORY_HOST_EVENTS, NULL })
                 : 0;
}

MemberHistory history_of_member(History *h, const char *uuid) {
        char source[MATCH_SIZE], target[MATCH_SIZE];
        MemberHistory m = {};

        if (!uuid || !wire_is_uuid(uuid))
                return m;
        m.proven_usec = history_time_of_proof(uuid);
        if (!h)
                return m;
        (void) snprintf(source, sizeof(source), "FENCE_SOURCE_UUID=%s", uuid);
        (void) snprintf(target, sizeof(target), "FENCE_TARGET_UUID=%s", uuid);
        m.asked_usec = history_time_of_last(h, (const char *const[]){ source, NULL });
        m.fenced_usec = history_time_of_last(h, (const char *const[]){ target, HISTORY_FENCES, NULL });
        return m;
}
