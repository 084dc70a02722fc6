/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The results of checks, each with its cause and cure. A rule names a row of problem-table.c and gives the arguments for its texts.
 * status, doctor, test and metrics show the results. */

#include "problems/problem-table.h"
#include "util/output.h"

typedef struct Problem {
        Severity severity;
        ProblemKey kind, key; /* the row of its ID, and that of its variant if that is known */
        char *id; /* for output. With PROBLEM_UNKNOWN, it is that of another release */
        char *subject, *summary;
        char *cause, *cure; /* NULL if there is none */
        char *action; /* a shorter cure, or NULL */
        bool ends_by_itself;
        char **commands; /* shell lines that repair it when run in this order */
        size_t n_commands;
        char *host; /* the other host that has the problem, and where the cure is typed; NULL for this one */
        const struct Problem
                *root; /* the problem of the same list from which it follows, or NULL; see causes.h */
        Limit limit; /* counts only for a warning; see problem_limit() */
} Problem;

typedef struct Problems {
        Problem **list;
        size_t n;
} Problems;

/* The arguments are names and values in turn. The result is valid until problems_done(). */
#define problem_add(all, key, subject, ...) \
        problem_add_full(all, key, subject, (const char *const[]){ __VA_ARGS__ __VA_OPT__(, ) NULL })
Problem *problem_add_full(Problems *all, ProblemKey key, const char *subject, const char *const arguments[]);
Problem *problem_add_copy(Problems *all, const Problem *original);
/* For an ID that the table lacks. It is a failure. */
Problem *problem_add_unknown(Problems *all, const char *id, const char *subject, const char *detail);
/* Appends the problems of `from`, and leaves that empty. */
void problems_move(Problems *all, Problems *from);

/* For a fault that prevents no fence for certain. */
void problem_set_warning(Problem *p, Limit limit);

/* Replaces the commands, and the texts that this row has. ID and severity stay, and the key unless the row is a variant of that ID. */
#define problem_amend(p, key, ...) \
        problem_amend_full(p, key, (const char *const[]){ __VA_ARGS__ __VA_OPT__(, ) NULL })
void problem_amend_full(Problem *p, ProblemKey key, const char *const arguments[]);

/* A number as an argument. It is valid until the end of the block. */
#define DECIMAL(n) format_decimal((char[DECIMAL_SIZE]){}, (n))
enum { DECIMAL_SIZE = 21 };
const char *format_decimal(char buffer[static DECIMAL_SIZE], uint64_t n);

/* Adds a shell line, which the problem then owns. */
void problem_command_take(Problem *p, char *command);
/* Adds the command "fence-virtctl add GROUP MEMBER". */
void problem_command_add(Problem *p, const char *group, const char *member);

/* Adds an entry of the array that problems_put() has written on that host. */
Problem *problem_add_remote(Problems *all, const char *host, json_object *entry);
ProblemKey problem_entry_kind(json_object *entry);

/* The first problem of this host of this kind and, unless it is NULL, this subject. NULL if there is none. */
const Problem *problems_find(const Problems *all, ProblemKey kind, const char *subject);
size_t problems_count(const Problems *all, Severity severity);
/* The same without those that follow from another. */
size_t problems_count_roots(const Problems *all, Severity severity);
static inline Limit problem_limit(const Problem *p) {
        return p->severity == SEVERITY_WARN ? p->limit : LIMIT_NONE;
}
/* What the warnings keep from working, as a clause that does not depend on their order. NULL if nothing. The caller frees it. */
char *problems_describe_limits(const Problems *all);
/* The order of importance: failures, warnings with a limit, other warnings. Checks that have passed have RANK_MAX. */
enum { RANK_MAX = 3 };
unsigned problem_rank(const Problem *p);
/* The summary, with the host that has reported it unless that is NULL. The caller frees it. */
char *problem_title(const char *summary, const char *host);

/* What to do, as sentences that lead up to one command, or to NULL. The caller frees both. */
char *problem_action(const Problem *p, char **ret_command);

/* Prints nothing for a problem that follows from another. all: the list that has its effects, or NULL. */
void problem_print(const Problem *p, const Problems *all);
/* Adds "problems": what problem_print() prints for each, with the commands apart from the prose. */
void problems_put_shown(json_object *screen, const Problems *all);
const char *severity_name(Severity severity);
/* Returns the new entry. */
json_object *problem_put(json_object *array, const Problem *p);
void problems_put(json_object *parent, const char *key, const Problems *all);
void problems_done(Problems *all);
