/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The results of checks, each with its cause and cure. status, doctor and test print them. */

#include "output.h"

typedef enum Severity { SEVERITY_FAIL = 0, SEVERITY_WARN, SEVERITY_OK } Severity;

typedef struct Problem {
        Severity severity;
        char *id, *subject, *summary; /* id: the kind of check, part of the JSON schema */
        char *cause, *cure; /* NULL if there is none */
        char **commands; /* shell lines that repair it when run in this order */
        size_t n_commands;
} Problem;

typedef struct Problems {
        Problem **list;
        size_t n;
} Problems;

/* The format gives the summary. The result is valid until problems_done(). */
Problem *problem_add(Problems *all, Severity severity, const char *id, const char *subject,
        const char *format, ...) _printf_(5, 6);
void problem_cause(Problem *p, const char *format, ...) _printf_(2, 3);
void problem_cure(Problem *p, const char *format, ...) _printf_(2, 3);
/* Pass names through shell_quote(). */
void problem_command(Problem *p, const char *format, ...) _printf_(2, 3);
/* Adds the command "fence-virtctl add GROUP MEMBER". */
void problem_command_add(Problem *p, const char *group, const char *member);

size_t problems_count(const Problems *all, Severity severity);
void problem_print(const Problem *p);
void problems_put(json_object *parent, const char *key, const Problems *all);
/* Frees it. p may be NULL. */
void problems_remove(Problems *all, const Problem *p);
void problems_done(Problems *all);
