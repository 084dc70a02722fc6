/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The command line of a verb. One table drives both the parser and --help, which the shell completion reads. */

#include "basic/base.h"

enum {
        EXIT_USAGE = 2,
        OPTIONS_PARSED = -1, /* not an exit status: the verb continues */
};

/* Set exactly one of flag, string, list and parse. */
typedef struct Option {
        const char *name; /* without the dashes */
        const char *argument; /* its name in --help, or NULL for a flag */
        const char *help;
        bool *flag;
        const char **string; /* the last value wins */
        const char **list; /* collects every value; needs room for argc entries, all NULL */
        int (*parse)(const char *text, void *value); /* logs why it returns a negative errno */
        void *value;
} Option;

#define OPTION_JSON(pointer) \
        { "json", NULL, "print the result as JSON", .flag = (pointer) }

/* --help prints the texts in this order. None of them ends with a newline. */
typedef struct Syntax {
        const char *usage; /* follows "Usage: fence-virtctl " */
        const char *description;
        const Option *options; /* ends with {}. -h and --help are implied. */
        const char *examples; /* optional */
        /* Optional. Replaces the messages about an unknown or incomplete option, which may quote a password. */
        const char *bad_option_message;
        /* Optional. The operands, such as "GROUP [DOMAIN...]" or "". A missing or an extra one is then an error. */
        const char *operands;
} Syntax;

/* Accepts "--name value" and "--name=value" anywhere before "--", and moves the operands to the end of argv. Returns OPTIONS_PARSED and
 * the operands, which end with NULL, or else the exit status after it has printed the help or an error. */
int options_parse(
        const Syntax *syntax, int argc, char *argv[], char ***ret_operands, size_t *ret_n_operands);

/* Logs one sentence, and where the help is. Returns EXIT_USAGE. */
int options_error(const Syntax *syntax, const char *format, ...) _printf_(2, 3);
/* The same for arguments that fit none of the verb's forms. */
int options_usage_error(const Syntax *syntax);
