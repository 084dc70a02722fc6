/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The option table, private to options*.c, usage.c and their tests. */

#include "options.h"

/* Unused rows are zero. */
enum { OPTIONS_MAX = 24 };

typedef struct OptionRow OptionRow;

/* Sets an option, or logs an error and returns a negative errno. `value` may be NULL if it takes no argument. */
typedef int OptionParser(const OptionRow *row, const char *value, Options *o);

struct OptionRow {
        char letter; /* 0: standard input only */
        const char *name; /* on standard input; NULL: command line only */
        const char *alias; /* an older name on standard input */
        const char *argument; /* as help shows it; NULL: none */
        const char *type; /* for the metadata; NULL: "string" */
        const char *fallback; /* the default, for the metadata; NULL: none */
        const char *text;
        const char *obsoletes; /* the name of the option that this one replaces */
        bool required, deprecated; /* the help does not show deprecated options */
        OptionParser *parse;
        size_t offset; /* of the value in Options */
        unsigned minimum, maximum; /* of a number */
        const char *noun; /* for "Invalid %s" */
};

extern const OptionRow option_rows[OPTIONS_MAX];

/* Look up a program's option by letter, or case-insensitively by name or alias. */
const OptionRow *option_by_letter(const Program *p, int letter);
const OptionRow *option_by_name(const Program *p, const char *name);

bool options_is_action(const char *name);

OptionParser parse_action, parse_debug, parse_family, parse_flag, parse_group, parse_hash, parse_key,
        parse_line, parse_number, parse_string, parse_target;
