/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "journal/history.h"

#include "audit/audit.h"
#include "basic/file-io.h"
#include "basic/names.h"
#include "state/files.h"

#include <pwd.h>
#include <stdio.h>
#include <sys/stat.h>
#include <systemd/sd-journal.h>

#define RETRANSMISSION_USEC (30 * USEC_PER_SEC)

enum { MATCH_SIZE = 96, UUID_LENGTH = 36 };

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

static void read_field(sd_journal *j, const char *name, char ret[static HISTORY_FIELD_SIZE]) {
        size_t size, skip = strlen(name) + 1;
        const void *data;

        *ret = '\0';
        if (sd_journal_get_data(j, name, &data, &size) >= 0 && size >= skip)
                (void) snprintf(
                        ret, HISTORY_FIELD_SIZE, "%.*s", (int) (size - skip), (const char *) data + skip);
}

static int read_record(sd_journal *j, HistoryRecord *ret) {
        char duration[HISTORY_FIELD_SIZE];
        int r = sd_journal_get_realtime_usec(j, &ret->usec);

        if (r < 0)
                return r;
        read_field(j, "FENCE_REQUEST_ID", ret->id);
        read_field(j, "FENCE_LISTENER", ret->transport);
        read_field(j, "FENCE_SOURCE", ret->source);
        read_field(j, "FENCE_SOURCE_UUID", ret->source_uuid);
        read_field(j, "FENCE_KEY", ret->key);
        read_field(j, "FENCE_KEY_FILE", ret->key_file);
        read_field(j, "FENCE_ACTION", ret->action);
        read_field(j, "FENCE_TARGET", ret->target);
        read_field(j, "FENCE_TARGET_UUID", ret->target_uuid);
        read_field(j, "FENCE_DECISION", ret->decision);
        read_field(j, "FENCE_RESULT", ret->result);
        read_field(j, "FENCE_REASON", ret->reason);
        read_field(j, "FENCE_BACKEND", ret->backend);
        read_field(j, "FENCE_PROOF", ret->proof);
        read_field(j, "FENCE_HOST", ret->host);
        read_field(j, "FENCE_AGENT", ret->agent);
        read_field(j, "FENCE_CAUSE", ret->cause);
        read_field(j, "FENCE_USER", ret->user);
        read_field(j, "FENCE_DURATION_USEC", duration);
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

bool history_record_is_fence(const HistoryRecord *r) {
        return streq(r->result, "off-proven") || streq(r->result, "rebooted") ||
               streq(r->result, "off-start-failed");
}

bool history_record_confirms_off(const HistoryRecord *r) {
        return !r->host[0] && (history_record_is_fence(r) || streq(r->result, "already-off") ||
                                      streq(r->result, "already-fenced"));
}

bool history_record_may_repeat(const HistoryRecord *r) {
        return streq(r->decision, "refuse") ||
               (streq(r->transport, "multicast") &&
                       (streq(r->decision, "deny") || streq(r->result, "not-found")));
}

bool history_record_repeats(const HistoryRecord *newer, const HistoryRecord *older) {
        const char *const pairs[][2] = { { newer->transport, older->transport },
                { newer->source, older->source }, { newer->source_uuid, older->source_uuid },
                { newer->key, older->key }, { newer->action, older->action },
                { newer->target, older->target }, { newer->target_uuid, older->target_uuid },
                { newer->decision, older->decision }, { newer->result, older->result },
                { newer->reason, older->reason } };

        for (size_t i = 0; i < ELEMENTSOF(pairs); i++)
                if (!streq(pairs[i][0], pairs[i][1]))
                        return false;
        return history_record_may_repeat(newer) && newer->usec >= older->usec &&
               newer->usec - older->usec <= RETRANSMISSION_USEC;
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

static bool is_canonical_uuid(const char *uuid) {
        return strlen(uuid) == UUID_LENGTH && strspn(uuid, "0123456789abcdef-") == UUID_LENGTH;
}

MemberHistory history_of_member(History *h, const char *uuid) {
        char source[MATCH_SIZE], target[MATCH_SIZE];
        MemberHistory m = {};
        struct stat st;

        if (!uuid || !is_canonical_uuid(uuid))
                return m;
        if (state_stat(DIR_CTL_STATE, uuid, &st) >= 0 && st.st_size > 0)
                m.proven_usec = (uint64_t) st.st_mtime * USEC_PER_SEC;
        if (!h)
                return m;
        (void) snprintf(source, sizeof(source), "FENCE_SOURCE_UUID=%s", uuid);
        (void) snprintf(target, sizeof(target), "FENCE_TARGET_UUID=%s", uuid);
        m.asked_usec = history_time_of_last(h, (const char *const[]){ source, NULL });
        m.fenced_usec = history_time_of_last(
                h, (const char *const[]){ target, ("MESSAGE_ID=" MESSAGE_ID_DONE), "FENCE_RESULT=off-proven",
                           "FENCE_RESULT=already-off", "FENCE_RESULT=rebooted",
                           "FENCE_RESULT=off-start-failed", NULL });
        return m;
}

int history_add_proof(const char *uuid, const char *requester) {
        char line[32 + HISTORY_FIELD_SIZE];

        if (!is_canonical_uuid(uuid))
                return -EINVAL;
        _cleanup_close_ int fd = state_open(DIR_CTL_STATE, uuid, O_WRONLY | O_CREAT | O_APPEND);
        if (fd < 0)
                return fd;
        (void) snprintf(
                line, sizeof(line), "%lld %.*s\n", (long long) time(NULL), HISTORY_FIELD_SIZE, requester);
        return write_all(fd, line, strlen(line));
}

void history_format_age(uint64_t then_usec, uint64_t now_usec, char ret[static AGO_SIZE]) {
        static const struct {
                uint64_t sec;
                const char *name;
        } units[] = { { 24 * 3600, "days" }, { 3600, "h" }, { 60, "min" }, { 1, "s" } };
        uint64_t sec = now_usec > then_usec ? (now_usec - then_usec) / USEC_PER_SEC : 0;
        size_t i = 0;

        /* Use the smaller unit up to twice the larger one, for precision. */
        while (i < ELEMENTSOF(units) - 1 && sec < 2 * units[i].sec)
                i++;
        (void) snprintf(
                ret, AGO_SIZE, "%llu %s ago", (unsigned long long) (sec / units[i].sec), units[i].name);
}

void history_format_ago(uint64_t then_usec, char ret[static AGO_SIZE]) {
        history_format_age(then_usec, clock_usec(CLOCK_REALTIME), ret);
}

void history_format_time(uint64_t usec, char ret[static HISTORY_TIME_SIZE]) {
        struct tm tm;

        if (!localtime_r(&(time_t){ (time_t) (usec / USEC_PER_SEC) }, &tm) ||
                strftime(ret, HISTORY_TIME_SIZE, "%F %T", &tm) == 0)
                copy_string_sized(ret, HISTORY_TIME_SIZE, "-");
}

/* Times as the operator writes them */

enum { DIGITS_MAX = 11 };

/* Returns the rest of the text, or NULL. */
static const char *take_number(const char *text, long long *ret) {
        size_t n = strspn(text, "0123456789");

        if (n == 0 || n > DIGITS_MAX)
                return NULL;
        *ret = strtoll(text, NULL, 10);
        return text + n;
}

const char *history_take_duration(const char *text, long long *ret_sec) {
        static const struct {
                const char *name;
                long long sec;
        } units[] = { { "s", 1 }, { "m", 60 }, { "min", 60 }, { "h", 3600 }, { "hour", 3600 },
                { "hours", 3600 }, { "d", 86400 }, { "day", 86400 }, { "days", 86400 }, { "w", 604800 },
                { "week", 604800 }, { "weeks", 604800 } };
        long long n = 0;
        const char *unit = take_number(text, &n);

        if (!unit)
                return NULL;
        unit += *unit == ' ';
        size_t length = strcspn(unit, " ");
        for (size_t i = 0; i < ELEMENTSOF(units); i++)
                if (strlen(units[i].name) == length && strncmp(unit, units[i].name, length) == 0) {
                        *ret_sec = n * units[i].sec;
                        return unit + length;
                }
        return NULL;
}

static int parse_age(const char *text, time_t now, time_t *ret) {
        long long sec = 0;
        const char *rest = history_take_duration(text + (*text == '-'), &sec);

        if (!rest || (*rest && !streq(rest, " ago")))
                return -EINVAL;
        *ret = sec < now ? (time_t) (now - sec) : 0;
        return 0;
}

static int parse_date(const char *text, time_t *ret) {
        static const char *const formats[] = { "%Y-%m-%d %H:%M:%S", "%Y-%m-%dT%H:%M:%S", "%Y-%m-%d %H:%M",
                "%Y-%m-%d" };

        for (size_t i = 0; i < ELEMENTSOF(formats); i++) {
                struct tm tm = { .tm_isdst = -1 };
                const char *rest = strptime(text, formats[i], &tm);

                if (!rest || *rest)
                        continue;
                int day = tm.tm_mday;
                time_t t = mktime(&tm);
                if (t < 0 || tm.tm_mday != day) /* mktime() turns February 30 into a day of March */
                        return -EINVAL;
                *ret = t;
                return 0;
        }
        return -EINVAL;
}

static int find_midnight(time_t now, int days_ago, time_t *ret) {
        struct tm today;

        if (!localtime_r(&now, &today))
                return -EINVAL;
        *ret = mktime(&(struct tm){ .tm_year = today.tm_year,
                .tm_mon = today.tm_mon,
                .tm_mday = today.tm_mday - days_ago,
                .tm_isdst = -1 });
        return 0;
}

int history_parse_time(const char *text, time_t now, time_t *ret) {
        if (streq(text, "today"))
                return find_midnight(now, 0, ret);
        if (streq(text, "yesterday"))
                return find_midnight(now, 1, ret);
        if (*text != '@')
                return parse_date(text, ret) >= 0 ? 0 : parse_age(text, now, ret);

        long long sec = 0;
        const char *rest = take_number(text + 1, &sec);
        if (!rest || *rest)
                return -EINVAL;
        *ret = (time_t) sec;
        return 0;
}
