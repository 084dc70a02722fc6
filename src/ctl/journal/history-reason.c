/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "journal/history-reason.h"

#include <strings.h>

/* Two bytes that end a clause. */
static bool is_separator(const char *p) {
        return (p[0] == '.' || p[0] == ';' || p[0] == '?') && p[1] == ' ';
}

static bool is_advice(const char *clause, size_t n) {
        static const char *const beginnings[] = { "add ", "check ", "correct ", "for the ", "give ", "if ",
                "is it running", "otherwise", "reboot it", "remove ", "repair ", "repeat ", "run ", "see ",
                "shorten ", "systemctl ", "then ", "to ", "try ", "use " };
        static const char *const commands[] = { "run: ", "Run: ", ", run ", ", and run " };

        for (size_t i = 0; i < ELEMENTSOF(beginnings); i++)
                if (strncasecmp(clause, beginnings[i], strlen(beginnings[i])) == 0)
                        return true;
        for (size_t i = 0; i < ELEMENTSOF(commands); i++)
                if (memmem(clause, n, commands[i], strlen(commands[i])))
                        return true;
        return false;
}

/* The executor appends the remedy for a silent host to these, in words that depend on the state of that host. */
static bool precedes_remedy(const char *clause, size_t n) {
        static const char *const endings[] = { "so the domain may be there", " does not answer." };

        for (size_t i = 0; i < ELEMENTSOF(endings); i++)
                if (memmem(clause, n + (clause[n] != '\0'), endings[i], strlen(endings[i])))
                        return true;
        return false;
}

/* No clause ends in parentheses. */
static size_t clause_length(const char *clause) {
        size_t n = 0;

        for (unsigned depth = 0; clause[n] && (depth > 0 || !is_separator(clause + n)); n++)
                if (clause[n] == '(')
                        depth++;
                else if (clause[n] == ')' && depth > 0)
                        depth--;
        return n;
}

static void remove_advice_in_parentheses(char *text) {
        for (char *open = text, *close; (open = strstr(open, " (")) && (close = strchr(open, ')'));)
                if (is_advice(open + 2, (size_t) (close - open - 2)))
                        memmove(open, close + 1, strlen(close));
                else
                        open = close;
}

bool reason_without_advice(const char *reason, char ret[static HISTORY_REASON_SIZE]) {
        char text[HISTORY_REASON_SIZE], *end = ret;

        COPY_STRING(text, reason);
        remove_advice_in_parentheses(text);
        for (const char *clause = text;;) {
                size_t n = clause_length(clause);

                if (clause == text)
                        end = mempcpy(end, clause, n);
                else if (!is_advice(clause, n))
                        end = mempcpy(end, clause - 2, n + 2);
                if (!clause[n] || precedes_remedy(clause, n))
                        break;
                clause += n + 2;
        }
        *end = '\0';
        return !streq(ret, reason);
}

bool reasons_are_alike(const char *a, const char *b) {
        for (;;) {
                size_t n = strcspn(a, " "), m = strcspn(b, " ");
                bool are_numbers =
                        n > 0 && m > 0 && strspn(a, "0123456789") == n && strspn(b, "0123456789") == m;

                if (!are_numbers && (n != m || memcmp(a, b, n) != 0))
                        return false;
                if (!a[n] || !b[m])
                        return a[n] == b[m];
                a += n + 1;
                b += m + 1;
        }
}
