/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "conf/suggestion.h"

#include <ctype.h>
#include <limits.h>

static unsigned min3(unsigned a, unsigned b, unsigned c) {
        unsigned d = a < b ? a : b;

        return d < c ? d : c;
}

static bool same_letter(char a, char b) {
        return tolower((unsigned char) a) == tolower((unsigned char) b);
}

/* Ignores case. Both are shorter than SUGGESTION_SIZE. */
static unsigned distance(const char *a, size_t n_a, const char *b, size_t n_b) {
        unsigned rows[3][SUGGESTION_SIZE], *before = rows[0], *last = rows[1], *row = rows[2];

        for (unsigned j = 0; j <= n_b; j++)
                last[j] = j;
        for (unsigned i = 1; i <= n_a; i++) {
                row[0] = i;
                for (size_t j = 1; j <= n_b; j++) {
                        row[j] = min3(
                                last[j] + 1, row[j - 1] + 1, last[j - 1] + !same_letter(a[i - 1], b[j - 1]));
                        if (i > 1 && j > 1 && same_letter(a[i - 1], b[j - 2]) &&
                                same_letter(a[i - 2], b[j - 1]))
                                row[j] = min3(row[j], before[j - 2] + 1, row[j]);
                }
                unsigned *free_row = before;
                before = last;
                last = row;
                row = free_row;
        }
        return last[n_b];
}

unsigned suggestion_distance(const char *a, const char *b) {
        size_t n_a = strlen(a), n_b = strlen(b);

        return n_a < SUGGESTION_SIZE && n_b < SUGGESTION_SIZE ? distance(a, n_a, b, n_b) : UINT_MAX;
}

void suggestion_consider(Suggestion *suggestion, const char *written, const char *name) {
        size_t n_written = strlen(written), n_name = strlen(name);
        unsigned d = suggestion_distance(written, name);

        if (d > 1 + n_written / 5 || (suggestion->name[0] && d >= suggestion->distance))
                return;
        suggestion->distance = d;
        memcpy(suggestion->name, name, n_name + 1);
}
