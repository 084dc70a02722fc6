/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "journal/history-times.h"
#include "basic/duration.h"

#include <stdio.h>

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

static int parse_age(const char *text, time_t now, time_t *ret) {
        uint64_t usec = 0;
        const char *rest = duration_take(text + (*text == '-'), 0, &usec);

        if (!rest || (*rest && !streq(rest, " ago")))
                return -EINVAL;
        int64_t sec = (int64_t) (usec / USEC_PER_SEC);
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

        size_t n = strspn(text + 1, "0123456789");
        if (n == 0 || n > DIGITS_MAX || text[1 + n])
                return -EINVAL;
        *ret = (time_t) strtoll(text + 1, NULL, 10);
        return 0;
}
