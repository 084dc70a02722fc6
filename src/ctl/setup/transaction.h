/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A series of changes to this host that is either completed or undone, and its report. One runs at a time. */

#include "util/output.h"

#include <signal.h>

typedef struct Transaction Transaction;
typedef struct Undo Undo;

/* Reverses one step. */
struct Undo {
        int (*run)(Transaction *t, const Undo *u); /* fails through transaction_fail() */
        char *name, *text; /* owned; may be NULL */
        void *object; /* borrowed until transaction_end() */
        unsigned flags;
};

typedef struct ReportLine {
        char *subject, *text;
        enum { LINE_CHANGE, LINE_STATE, LINE_ACCESS, LINE_WARNING, LINE_ADVICE, LINE_CURE } kind;
} ReportLine;

/* --all-hosts runs the command once more on each host, and passes it the host's role in this variable. */
#define ROLE_VARIABLE "FENCE_VIRTCTL_ROLE"

typedef enum Role { ROLE_ALONE = 0, ROLE_ORIGIN, ROLE_PEER } Role;

Role role_of_process(void);

struct Transaction {
        bool json, dry_run,
                is_quiet; /* set by the caller; the rest starts as zero. is_quiet: print only an error */
        json_object *document; /* for further fields */
        int lock;
        bool denied, blocks_signals;
        const char *kept; /* a sentence on what a failure has changed nevertheless, or NULL */
        sigset_t signals_before;
        char *error;
        Undo *undos;
        ReportLine *lines;
        size_t n_undos, n_lines;
};

#define OPTION_DRY_RUN(pointer) \
        { "dry-run", NULL, "show what would change", .flag = (pointer) }

/* Requires root, and waits for other transactions. Call transaction_end() whatever the result. */
int transaction_begin(Transaction *t);

/* Sets the error message, and returns -ECANCELED. */
int transaction_fail(Transaction *t, const char *format, ...) _printf_(2, 3);

/* Precedes each step. Returns 1 if it is to be executed, or 0 in a dry run. From the first step on, SIGINT, SIGTERM and
 * SIGHUP are held back and make this function fail. */
int transaction_step(Transaction *t);
void transaction_on_undo(Transaction *t, Undo undo);

/* A step that runs a program. */
int transaction_run(Transaction *t, const char *const argv[]);
/* A step that replaces a file atomically, and keeps its owner and mode. Writes through a symlink. before: its contents, or NULL if it does
 * not exist. */
int transaction_write(Transaction *t, const char *path, const char *before, const char *text);
/* A step that deletes a file. It is only renamed until the transaction succeeds. */
int transaction_delete(Transaction *t, const char *path);
/* A step that fails if the executor would reject the files as they are now. */
int transaction_check(Transaction *t);
/* A step that makes the executor load them. start: also if it does not run. */
int transaction_reload(Transaction *t, bool start);

/* The report, which is printed only on success. Lines about one subject are joined. */
void report_change(Transaction *t, const char *subject, const char *format, ...) _printf_(3, 4);
void report_state(Transaction *t, const char *subject, const char *format, ...) _printf_(3, 4);
#define ACCESS_LABEL "Access:"
void report_access(Transaction *t, const char *format, ...) _printf_(2, 3);
void report_warning(Transaction *t, const char *format, ...) _printf_(2, 3);
/* What to do next. Not part of the JSON document. */
void report_advice(Transaction *t, const char *format, ...) _printf_(2, 3);
/* A line that follows the error message, and is printed only on failure. As with advice, a command is indented. */
void report_cure(Transaction *t, const char *format, ...) _printf_(2, 3);

/* Prints the report or, if result is negative, undoes all steps and prints the error. Returns the exit status. */
int transaction_end(Transaction *t, int result);
