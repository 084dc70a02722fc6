/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds the closest name for a "Did you mean ...?" hint. */

#include "basic/base.h"

enum { SUGGESTION_SIZE = 64 };

typedef struct Suggestion {
        char name[SUGGESTION_SIZE]; /* the closest one, "" if none is close */
        unsigned distance; /* edit distance, with transpositions, ignoring case */
} Suggestion;

/* Keeps the name if it is the closest to `written` so far. Start with a zeroed Suggestion. */
void suggestion_consider(Suggestion *suggestion, const char *written, const char *name);

/* The edit distance, or UINT_MAX if a name does not fit SUGGESTION_SIZE. */
unsigned suggestion_distance(const char *a, const char *b);
