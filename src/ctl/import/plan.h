/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What an import would do. Nothing here touches a file. */

#include "base.h"

typedef struct PlanFile {
        char *path, *text;
        char *current; /* what the file has now, for the report; NULL: there is no file */
} PlanFile;

typedef struct PlanNote {
        unsigned line; /* of the old file */
        char *text;
} PlanNote;

typedef struct Plan {
        PlanFile *files;
        size_t n_files;
        PlanNote *notes; /* in the order of their lines */
        size_t n_notes;

        const char *transport; /* "tcp": its socket replaces fence_virtd */
        bool allows_all; /* [Policy] Default=allow, which counts only without groups */
        char *legacy_key; /* the key file of fence_virtd; NULL: it needs none */
        char *new_key; /* where its copy belongs; NULL: fence-virt uses the old file */
        char *interface; /* the only one to listen on, or NULL */

        bool out_of_memory; /* remembered here, so that the functions below need no result */
} Plan;

void plan_done(Plan *p);

/* Appends to a file of the plan, or begins it. */
void plan_write(Plan *p, const char *path, const char *format, ...) _printf_(3, 4);
bool plan_has_file(const Plan *p, const char *path);

void plan_note(Plan *p, unsigned line, const char *format, ...) _printf_(3, 4);

/* Replaces *target by a new text. */
void plan_set(Plan *p, char **target, const char *format, ...) _printf_(3, 4);
