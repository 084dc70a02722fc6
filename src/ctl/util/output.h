/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Output for terminals, shells and programs. Names come from guests, peers and files, and stay text in all three.
 * These functions end the process if memory runs out, so that no partial result is printed as a whole one. */

#include "basic/base.h"

#include <json-c/json.h>
#include <stdarg.h>

enum { OUTPUT_SCHEMA = 1 };

/* Returns p, or exits if it is NULL. */
void *must(void *p) __attribute__((returns_nonnull));

/* The caller frees the results of these three. */
char *text_format(const char *format, ...) _printf_(1, 2) __attribute__((returns_nonnull));
char *text_vformat(const char *format, va_list arguments) _printf_(1, 0) __attribute__((returns_nonnull));
/* One word for sh, quoted only if necessary. Unprintable bytes are written as $'\xNN', which needs bash, zsh or ksh. */
char *shell_quote(const char *word) __attribute__((returns_nonnull));
/* A command line for any POSIX shell, but not for display: unprintable bytes stay as they are. The caller frees it. */
char *shell_command(const char *const argv[]) __attribute__((returns_nonnull));
/* Appends to an allocated string, which is NULL before the first item. */
void text_append(char **list, const char *separator, const char *item);

/* For an empty string, which tables show as "-" and JSON as null. */
static inline const char *or_null(const char *text) {
        return *text ? text : NULL;
}

/* The columns that printable UTF-8 text takes on a terminal. */
size_t text_width(const char *text);
/* Breaks prose that starts in column `indent` into lines of `width` columns, and indents the further ones. It breaks only at spaces, and
 * not in a command, which is all that follows "Run: " or "run: ". A width of 0 changes nothing. The caller frees the result. */
char *text_wrap(const char *text, size_t indent, size_t width) __attribute__((returns_nonnull));

/* Finds the first command in prose: what follows "run: ", or a call of fence-virtctl after any colon, up to the next sentence. Returns NULL if
 * there is none. */
const char *text_find_command(const char *text, size_t *ret_length);

/* Prints a line that is never wrapped, such as a command, and flushes it. Unprintable bytes, including newlines, become '?'. */
void output_line(const char *format, ...) _printf_(1, 2);
/* The same for prose. On a terminal, it is wrapped with text_wrap(). */
void output_prose(const char *format, ...) _printf_(1, 2);

typedef enum Colour { COLOUR_NONE = 0, COLOUR_GREEN, COLOUR_YELLOW, COLOUR_RED } Colour;

/* Prose after a label, which is coloured on a terminal unless NO_COLOR is set. Further lines are indented beyond the label. */
void output_labelled(Colour colour, const char *label, const char *format, ...) _printf_(3, 4);

/* True if standard error is a terminal that can rewrite a line. */
bool output_has_progress_line(void);
/* Replaces that line, and leaves the cursor at its start. */
void output_progress(const char *text);
/* From this time of CLOCK_MONOTONIC on, a child process may have written the line, so other output erases it first. 0 erases it for good. */
void output_expect_progress(uint64_t usec);

/* Cells, row by row; the first row is the heading. Start with { .n_columns = N }. */
typedef struct Table {
        size_t n_columns, n_cells;
        char **cells;
        bool ends_with_prose; /* the last column is wrapped on a terminal */
        size_t max_width; /* if not 0, also elsewhere, and at most at this width; and it moves below long cells */
} Table;

/* Copies n_columns strings. NULL is shown as "-". */
void table_add_row(Table *t, const char *const cells[]);
/* Replaces the cell with this index in `cells`. */
void table_set_cell(Table *t, size_t index, const char *text);
/* Removes the columns that have "-" in every row below the heading. */
void table_drop_empty_columns(Table *t);
void table_print(const Table *t);
void table_done(Table *t);

/* A new object with "schema". */
json_object *output_document(void);
/* Prints the document on one line, and frees it. */
void output_print(json_object *document);
/* Logs the message and, if json is set, also prints it as an error document. Returns EXIT_FAILURE. */
int output_error(bool json, const char *id, const char *format, ...) _printf_(3, 4);

/* These read a document of another host, and give "" and 0 for what is missing or has another type. Without a key, the parent is the string. */
const char *get_string(json_object *parent, const char *key);
/* 0 if it is missing or negative. */
uint64_t get_number(json_object *parent, const char *key);
size_t array_length(json_object *array);

/* These set object[key], or append to an array if key is NULL. */
void put_null(json_object *parent, const char *key);
void put_bool(json_object *parent, const char *key, bool value);
void put_number(json_object *parent, const char *key, int64_t value);
/* NULL is null. Invalid UTF-8 becomes '?'. */
void put_string(json_object *parent, const char *key, const char *value);
/* Seconds since the epoch. 0 is null. */
void put_time(json_object *parent, const char *key, uint64_t realtime_usec);
/* The present time as text, with the zone in which all texts have their times. */
void put_clock(json_object *parent, const char *key);
/* Rows of cells. */
void put_table(json_object *parent, const char *key, const Table *t);
/* The parent owns the result. */
json_object *put_object(json_object *parent, const char *key);
json_object *put_array(json_object *parent, const char *key);
