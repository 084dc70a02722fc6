/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "history.h"
#include "names.h"

#include <pwd.h>
#include <stdio.h>

void history_format_ago(uint64_t usec, char ret[static AGO_SIZE]) {
        static const struct {
                uint64_t sec;
                const char *name;
        } units[] = { { 24 * 3600, "days" }, { 3600, "h" }, { 60, "min" }, { 1, "s" } };
        uint64_t sec = usec / USEC_PER_SEC;
        size_t i = 0;

        /* Use the smaller unit up to twice the larger one, for precision. */
        while (i < ELEMENTSOF(units) - 1 && sec < 2 * units[i].sec)
                i++;
        (void) snprintf(
                ret, AGO_SIZE, "%llu %s ago", (unsigned long long) (sec / units[i].sec), units[i].name);
}

/* Matches only the users of the executor and its workers, because any user can log the same fields. */
static int match_authors(sd_journal *j) {
        static const char *const users[] = { EXEC_USER, DELEGATE_USER, MANAGER_USER };
        int r = -ESRCH;

        for (size_t i = 0; i < ELEMENTSOF(users); i++) {
                const struct passwd *p = getpwnam(users[i]);
                char match[32];

                if (!p)
                        continue;
                (void) snprintf(match, sizeof(match), "_UID=%u", p->pw_uid);
                r = sd_journal_add_match(j, match, 0);
        }
        return r;
}

void history_find_last(sd_journal *j, const char *const matches[], char ret[static AGO_SIZE]) {
        uint64_t then, now = clock_usec(CLOCK_REALTIME);

        (void) snprintf(ret, AGO_SIZE, "-");
        sd_journal_flush_matches(j);
        if (match_authors(j) < 0)
                return;
        for (size_t i = 0; matches[i]; i++)
                if (sd_journal_add_match(j, matches[i], 0) < 0)
                        return;
        if (sd_journal_seek_tail(j) >= 0 && sd_journal_previous(j) > 0 &&
                sd_journal_get_realtime_usec(j, &then) >= 0)
                history_format_ago(now > then ? now - then : 0, ret);
}
