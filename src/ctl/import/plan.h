/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The files and notes that an import would produce. */

#include "import/name-index.h"

#include <stdio.h>

typedef struct PlanFile {
        char *path, *text;
        size_t size, allocated; /* of the text */
        char *current; /* the contents on disk; NULL if the file does not exist */
} PlanFile;

typedef struct PlanNote {
        unsigned line; /* in the legacy file */
        char *text;
        size_t order; /* in which they were added */
} PlanNote;

/* Why a swap would end the fencing of some guest. */
typedef enum PlanLoss {
        PLAN_LOSES_NOTHING = 0,
        PLAN_LOSES_URI,
        PLAN_LOSES_GUESTS_WITHOUT_KEY,
        PLAN_LOSES_SERIAL_SOCKETS, /* unless the administrator has written channels.conf */
} PlanLoss;

typedef struct Plan {
        PlanFile *files;
        size_t n_files;
        NameIndex by_path; /* the index in `files`, plus one */
        PlanNote *notes;
        size_t n_notes;

        const char *transport; /* the listener that replaces fence_virtd, such as "tcp" */
        bool allows_all; /* [Policy] Default=allow, which applies only without groups */
        bool spans_hosts; /* fence_virtd had a backend that asks other hosts */
        PlanLoss loss; /* the first in this enum that applies */
        unsigned loss_line; /* in the legacy file */
        char *legacy_key; /* the key file of fence_virtd; NULL: it needs none */
        char *new_key; /* destination of the copy; NULL: the key is used in place */
        char *interface; /* the only one to listen on, or NULL */
} Plan;

void plan_done(Plan *p);

/* Appends to a file of the plan, adding the file if necessary. A repeated import fails unless it generates identical
 * text, so even the comments in these files must not change between releases. */
void plan_write(Plan *p, const char *path, const char *format, ...) _printf_(3, 4);
bool plan_has_file(const Plan *p, const char *path);

void plan_lose(Plan *p, PlanLoss loss, unsigned line);
void plan_note(Plan *p, unsigned line, const char *format, ...) _printf_(3, 4);

/* Sorts the notes by line. */
void plan_sort_notes(Plan *p);

/* Prints the new files as a diff, then the notes on the legacy file, whose name is `file`. */
void report_plan(FILE *f, const char *file, const Plan *p);

/* Prints the next commands. Starting the new socket stops fence_virtd; only if that start fails do they start it again. */
void report_next(FILE *f, const char *quoted_file, bool applied);
