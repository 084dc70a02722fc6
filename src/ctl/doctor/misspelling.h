/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds the misspelled key or section that a configuration error is about. */

#include "suggestion.h"

#define MISSPELLING_MARKER "allowed here: "

typedef struct Misspelling {
        size_t start, end; /* offsets in the file */
        Suggestion right;
} Misspelling;

/* text: the file. message: "LINE: TEXT". False unless the message lists a name that is close to the one in that line. */
bool misspelling_find(const char *text, const char *message, Misspelling *ret);
