/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* "Did you mean …?" */

#include "base.h"

enum { SUGGESTION_SIZE = 64 };

typedef struct Suggestion {
        char name[SUGGESTION_SIZE]; /* the closest one, "" if none is close */
        unsigned distance; /* letters left out, added, replaced or exchanged with the next one */
} Suggestion;

/* Takes the name if it is closer to what was written than the one before. Begin with a zeroed guess. */
void suggestion_consider(Suggestion *g, const char *written, const char *name);
