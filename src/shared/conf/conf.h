/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Parses files in unit file syntax: [Section], Key=value, full-line comments (# or ;) and backslash continuation. Any
 * error rejects the whole file and names the line. libeconf is not used because it splits long lines. */

#include "basic/base.h"

enum {
        CONF_LINE_MAX = 64 * 1024, /* bytes of a line, after joining */
        CONF_FILE_MAX = 4 * 1024 * 1024,
};

/* Where and why a file was refused. */
typedef struct ConfError {
        char path[256];
        unsigned line; /* from 1; 0 for the whole file */
        char message[320]; /* one printable sentence */
} ConfError;

enum { CONF_ERROR_SIZE = sizeof(ConfError) + 16 }; /* for conf_error_format() */

/* Fills *ret_error and returns -EBADMSG. */
int conf_refuse(ConfError *ret_error, const char *path, unsigned line, const char *format, ...)
        _printf_(4, 5);

/* Results for text that loads, but deserves a message. */
enum {
        CONF_WARNING = 1, /* logged with file and line */
        /* An error in a file that may already be in service. It fails a check or a reload, but never prevents a start. */
        CONF_OBJECTION = 2,
};

/* Parses a value that is stripped of whitespace. Returns 0, CONF_WARNING, CONF_OBJECTION or a negative errno. May point
 * *reason at a description of the problem, which must be static or stored in the target. */
typedef int (*ConfParser)(const char *value, void *target, const char **reason);

typedef enum ConfFlags {
        CONF_REPEATABLE = 1 << 0, /* one file may have this key more than once */
        CONF_LIST =
                1 << 1, /* see conf-list.h; continuation lines are joined by '\n', which ends a comment */
        CONF_SCALAR = 1 << 2, /* a trailing comment and enclosing quotes are removed */
        /* Never shown. If one item has this flag, messages quote no unrecognized text of the file either. */
        CONF_SECRET = 1 << 3,
        CONF_LOCATED = 1 << 4, /* the target begins with a ConfOrigin. Not with CONF_SCALAR */
} ConfFlags;

typedef struct ConfPosition {
        unsigned line; /* the physical line, from 1 */
        unsigned offset; /* in the file */
} ConfPosition;

/* Where a value is written. Set only during the call of its ConfParser. */
typedef struct ConfOrigin {
        const char *path, *value;
        const ConfPosition *positions; /* of each byte of the value */
        size_t start, end; /* of the assignment in the file: whole lines, up to the last that has text */
} ConfOrigin;

typedef struct ConfItem {
        const char *section;
        const char *key;
        ConfParser parse;
        size_t offset; /* of the target within the userdata */
        ConfFlags flags;
} ConfItem;

/* Formats "PATH:LINE: MESSAGE", and returns the buffer. */
const char *conf_error_format(const ConfError *e, char *buffer, size_t size);

/* conf_refuse() for a file or directory that cannot be read. what: "cannot be opened". error: an errno of either sign.
 * If permission is denied, the message names this process's user and the command that grants access. */
int conf_refuse_access(ConfError *ret_error, const char *path, const char *what, int error);

/* Parses a buffer; `path` is for messages. Returns 0, -ENOMEM, or -EBADMSG or CONF_OBJECTION with *ret_error. An error
 * leaves userdata partially filled, so parse into a fresh object. */
int conf_parse(const char *path, const char *text, size_t size, const ConfItem *items, size_t n_items,
        void *userdata, ConfError *ret_error);

/* The same for a file. -ENOENT: it is missing, and *ret_error is untouched. */
int conf_parse_file(
        const char *path, const ConfItem *items, size_t n_items, void *userdata, ConfError *ret_error);

/* The same for a copy, with the path of the original in messages. */
int conf_parse_file_as(const char *path, const char *shown, const ConfItem *items, size_t n_items,
        void *userdata, ConfError *ret_error);

/* Calls `each` for all names in a directory that end in suffix (".conf") and do not begin with a
 * dot, in the order of strcmp(). They need not be regular files. stem: the name without suffix.
 * Stops at the first negative result, and returns it. A missing directory is empty. */
int conf_each_file(const char *directory, const char *suffix,
        int (*each)(const char *path, const char *stem, void *userdata), void *userdata);

/* Parsers for common types. The comment names the type of the target. */
int conf_parse_bool(const char *value, void *target /* bool */, const char **reason);
int conf_parse_unsigned(const char *value, void *target /* unsigned */, const char **reason);

/* Microseconds, from a duration of basic/duration.h. A number without a unit is in seconds. The caller checks the range. */
int conf_parse_sec(const char *value, void *target /* uint64_t */, const char **reason);

char **strv_free(char **l);
DEFINE_CLEANUP(char **, strv_free)
