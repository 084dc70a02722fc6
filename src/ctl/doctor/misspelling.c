/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "doctor/misspelling.h"
#include "output.h"

#include <stdio.h>
#include <string.h>

/* Finds the closest name in a list such as "Members=, Sources=" or "[Group]". */
static Suggestion closest(const char *written, const char *list) {
        Suggestion g = {};

        while (*list) {
                char name[SUGGESTION_SIZE] = "";
                int n = 0;

                if (sscanf(list, "%63[A-Za-z]%n", name, &n) == 1)
                        suggestion_consider(&g, written, name);
                list += n > 0 ? n : 1;
        }
        return g;
}

static const char *find_line(const char *text, unsigned long number) {
        for (; text && number > 1; number--) {
                text = strchr(text, '\n');
                text = text ? text + 1 : NULL;
        }
        return text;
}

bool misspelling_find(const char *text, const char *message, Misspelling *ret) {
        const char *allowed = strstr(message, MISSPELLING_MARKER),
                   *word = find_line(text, strtoul(message, NULL, 10));

        if (!allowed || !word)
                return false;
        word += strspn(word, " \t[");
        _cleanup_free_ char *written = must(strndup(word, strcspn(word, " \t=]\n")));
        size_t start = (size_t) (word - text);
        *ret = (Misspelling){ start, start + strlen(written),
                closest(written, allowed + strlen(MISSPELLING_MARKER)) };
        return ret->right.name[0] != '\0';
}
