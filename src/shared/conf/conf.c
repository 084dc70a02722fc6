/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "conf/conf.h"
#include "basic/duration.h"
#include "basic/log.h"
#include "basic/utf8.h"
#include "conf/conf-list.h"
#include "conf/suggestion.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>

typedef struct Parser {
        const char *path, *text, *end;
        const char *buffer; /* the logical line */
        ConfPosition *positions; /* of each byte of the buffer; NULL unless an item has CONF_LOCATED */
        const ConfItem *items;
        size_t n_items;
        void *userdata;
        bool *seen; /* per item: already assigned in this file */
        ConfError *error;
        unsigned line;
        const char *section; /* that of an item; NULL before the first section */
        bool has_secrets, objected;
        unsigned n_warnings;
} Parser;

enum { WARNINGS_MAX = 10 }; /* for each file */
enum { NAME_SHOWN = 48, NAMES_SHOWN = 128 }; /* bytes, because ConfError.message has a fixed size */

int conf_refuse(ConfError *ret_error, const char *path, unsigned line, const char *format, ...) {
        va_list ap;

        ret_error->line = line;
        va_start(ap, format);
        (void) vsnprintf(ret_error->message, sizeof(ret_error->message), format, ap);
        va_end(ap);
        COPY_STRING(ret_error->path, path);
        /* The message quotes the file, and may be truncated within a character. */
        utf8_make_printable(ret_error->message, strlen(ret_error->message));
        return -EBADMSG;
}

const char *conf_error_format(const ConfError *e, char *buffer, size_t size) {
        if (e->line > 0)
                (void) snprintf(buffer, size, "%s:%u: %s", e->path, e->line, e->message);
        else
                (void) snprintf(buffer, size, "%s: %s", e->path, e->message);
        return buffer;
}

static bool is_blank(char c) {
        return c == ' ' || c == '\t';
}

/* The number of bytes of blanks at the start of s. Here and below, s is valid UTF-8 up to its end. */
static size_t blanks_length(const char *s, const char *end) {
        size_t n = 0, length;

        while (s + n < end && (length = utf8_blank_length(s + n)) > 0)
                n += length;
        return n;
}

/* Strips leading and trailing whitespace in place. ascii: no-break spaces and the like stay. */
static char *strip(char *s, bool ascii) {
        size_t kept = 0;

        for (size_t i = 0; s[i];) {
                size_t n = s[i] == '\n' ? 1 : ascii ? is_blank(s[i]) : utf8_blank_length(s + i);

                if (n == 0)
                        kept = ++i;
                else if (kept == 0)
                        s += n;
                else
                        i += n;
        }
        s[kept] = '\0';
        return s;
}

static void join_with_spaces(char *s) {
        while ((s = strchr(s, '\n')))
                *s = ' ';
}

/* The item that a line assigns to, or NULL. */
static const ConfItem *find_item(const Parser *p, const char *line, const char *end) {
        line += blanks_length(line, end);
        for (const ConfItem *item = p->items; p->section && item < p->items + p->n_items; item++) {
                size_t n = strlen(item->key);

                if (n >= (size_t) (end - line) || memcmp(line, item->key, n) != 0 ||
                        !streq(item->section, p->section))
                        continue;
                n += blanks_length(line + n, end);
                if (line + n < end && line[n] == '=')
                        return item;
        }
        return NULL;
}

/* Lists the valid keys of a section, or the valid sections if section is NULL. */
static const char *known_names(const Parser *p, const char *section, char buffer[static NAMES_SHOWN]) {
        const char *last = NULL;
        size_t used = 0;

        buffer[0] = '\0';
        for (size_t i = 0; i < p->n_items && used < NAMES_SHOWN; i++) {
                const ConfItem *item = p->items + i;

                if (section ? !streq(item->section, section) : last && streq(item->section, last))
                        continue;
                used += (size_t) snprintf(buffer + used, NAMES_SHOWN - used, "%s%s%s%s", last ? " " : "",
                        section ? "" : "[", section ? item->key : item->section, section ? "=" : "]");
                last = item->section;
        }
        return buffer;
}

/* Suggests the key of the section or, without one, the section that is closest to what was written. "" if none is close. */
static const char *did_you_mean(
        const Parser *p, const char *section, const char *written, char buffer[static NAMES_SHOWN]) {
        Suggestion nearest = {};

        for (size_t i = 0; i < p->n_items; i++)
                if (!section || streq(p->items[i].section, section))
                        suggestion_consider(
                                &nearest, written, section ? p->items[i].key : p->items[i].section);
        if (!nearest.name[0])
                return "";
        (void) snprintf(
                buffer, NAMES_SHOWN, section ? "; did you mean %s=?" : "; did you mean [%s]?", nearest.name);
        return buffer;
}

static int parse_section(Parser *p, char *line) {
        char names[NAMES_SHOWN];

        (void) conf_scalar_clean(line);
        size_t n = strlen(line);
        if (n < 3 || line[n - 1] != ']')
                return conf_refuse(p->error, p->path, p->line,
                        "invalid section header; expected [Name] on a line of its own");
        line[n - 1] = '\0';
        for (size_t i = 0; i < p->n_items; i++)
                if (streq(p->items[i].section, line + 1)) {
                        p->section = p->items[i].section;
                        return 0;
                }
        return conf_refuse(p->error, p->path, p->line, "unknown section [%.*s]; allowed here: %s%s",
                NAME_SHOWN, p->has_secrets ? "..." : line + 1, known_names(p, NULL, names),
                did_you_mean(p, NULL, line + 1, (char[NAMES_SHOWN]){}));
}

/* Whatever precedes a '=' may be part of a password, as in "Password: c2VjcmV0==". */
static int refuse_key(const Parser *p, const char *key) {
        char names[NAMES_SHOWN];
        Suggestion suggestion = {};

        if (!p->section)
                return conf_refuse(p->error, p->path, p->line,
                        "%.*s%s is outside of any section; begin with one of: %s", NAME_SHOWN,
                        p->has_secrets ? "this line" : key, p->has_secrets ? "" : "=",
                        known_names(p, NULL, names));
        for (size_t i = 0; i < p->n_items && !p->has_secrets; i++)
                if (streq(p->items[i].key, key))
                        return conf_refuse(p->error, p->path, p->line,
                                "unknown key %s= in section [%s]; it belongs in [%s]", key, p->section,
                                p->items[i].section);
        if (!p->has_secrets)
                return conf_refuse(p->error, p->path, p->line,
                        "unknown key %.*s= in section [%s]; allowed here: %s%s", NAME_SHOWN, key, p->section,
                        known_names(p, p->section, names),
                        did_you_mean(p, p->section, key, (char[NAMES_SHOWN]){}));
        for (size_t i = 0; i < p->n_items; i++)
                suggestion_consider(&suggestion, key, p->items[i].key);
        return conf_refuse(p->error, p->path, p->line,
                "unknown key in section [%s] (not shown: the line may hold a password)%s%s%s allowed here: %s",
                p->section, suggestion.name[0] ? "; did you mean " : "", suggestion.name,
                suggestion.name[0] ? "=?" : ";", known_names(p, p->section, names));
}

static int refuse_value(const Parser *p, const ConfItem *item, char *value, const char *reason) {
        size_t n = strnlen(value, NAME_SHOWN);

        join_with_spaces(value);
        /* A password may have slipped onto the line of another setting. */
        if (item->flags & CONF_SECRET)
                n = 0;
        else if (p->has_secrets && strcspn(value, " \t=:") < n)
                n = strcspn(value, " \t=:");
        return conf_refuse(p->error, p->path, p->line, "%s=%.*s%s: %s", item->key, (int) n, value,
                p->has_secrets && n > 0 && value[n] ? "..." : "",
                reason ? reason : "this value is not allowed");
}

/* The file is refused anyway, so the attempt may change the target. */
static int refuse_scalar(
        const Parser *p, const ConfItem *item, char *value, void *target, const char *reason) {
        char lower[NAME_SHOWN], advice[sizeof(p->error->message)];

        COPY_STRING(lower, value);
        for (char *c = lower; *c; c++)
                *c = (char) tolower((unsigned char) *c);
        (void) snprintf(advice, sizeof(advice), "%s; write %s=%s, in lower case",
                reason ?: "this value is not allowed", item->key, lower);
        int r = refuse_value(p, item, value, reason);
        if (strcasecmp(lower, value) != 0 || streq(lower, value) || item->parse(lower, target, &reason) < 0)
                return r;
        return refuse_value(p, item, value, advice);
}

static void warn_about_item(Parser *p, const ConfItem *item, const char *reason) {
        if (reason && p->n_warnings++ < WARNINGS_MAX)
                log_warning("%s:%u: %s=: %s.", p->path, p->line, item->key, reason);
}

/* Advances *text by one physical line, and returns the end of that line without CR and LF. */
static const char *take_physical(const char **text, const char *end) {
        const char *line = *text, *nl = memchr(line, '\n', (size_t) (end - line));

        *text = nl ? nl + 1 : end;
        if (nl)
                end = nl;
        return end > line && end[-1] == '\r' ? end - 1 : end;
}

static ConfOrigin origin_of(const Parser *p, const char *value) {
        const ConfPosition *positions = p->positions + (value - p->buffer);
        const char *rest =
                p->text + positions[(ptrdiff_t) strlen(value) - 1].offset; /* the '=' if it is empty */

        (void) take_physical(&rest, p->end);
        return (ConfOrigin){ p->path, value, positions, p->positions[0].offset, (size_t) (rest - p->text) };
}

static int parse_value(Parser *p, const ConfItem *item, char *value) {
        void *target = (uint8_t *) p->userdata + item->offset;
        const char *reason = NULL;

        if (p->seen[item - p->items] && !(item->flags & CONF_REPEATABLE))
                return conf_refuse(
                        p->error, p->path, p->line, "%s= is given twice; keep one of the two", item->key);
        p->seen[item - p->items] = true;
        /* In a list, the line of an invisible character must not become the empty one that resets it. */
        value = strip(value, !(item->flags & CONF_SCALAR));
        if (!(item->flags & CONF_LIST))
                join_with_spaces(value);
        if (item->flags & CONF_SCALAR)
                warn_about_item(p, item, conf_scalar_clean(value));
        if (item->flags & CONF_LOCATED)
                *(ConfOrigin *) target = origin_of(p, value);
        int r = item->parse(value, target, &reason);
        if (item->flags & CONF_LOCATED)
                *(ConfOrigin *) target = (ConfOrigin){};
        if (r == -ENOMEM)
                return r;
        if (r < 0 && item->flags & CONF_SCALAR && !p->has_secrets)
                return refuse_scalar(p, item, value, target, reason);
        if (r < 0)
                return refuse_value(p, item, value, reason);
        if (r == CONF_WARNING)
                warn_about_item(p, item, reason);
        if (r == CONF_OBJECTION && !p->objected) {
                (void) refuse_value(p, item, value, reason);
                p->objected = true;
        }
        return 0;
}

static int parse_line(Parser *p, char *line) {
        char *eq = strchr(line, '=');

        if (!eq || line[blanks_length(line, eq)] == '[') {
                line = strip(line, false);
                if (*line == '[')
                        return parse_section(p, line);
                return *line ? conf_refuse(p->error, p->path, p->line,
                                       "expected a [Section], Key=value or a comment")
                             : 0;
        }
        for (char *s = line; s < eq; s++)
                if (*s == '\n')
                        *s = ' ';
        const ConfItem *item = find_item(p, line, eq + 1);
        *eq = '\0';
        return item ? parse_value(p, item, eq + 1) : refuse_key(p, strip(line, false));
}

/* Returns the length of the first character, or 0 if it is invalid. Tabs and line endings are the only valid control
 * characters. A lone CR is rejected, because some editors show it as a line break. */
static size_t text_next(const char *text, size_t n) {
        const uint8_t *c = (const uint8_t *) text;
        size_t length = utf8_char_length(c, n);

        if (is_blank(*text) || *text == '\n' || (*text == '\r' && (n == 1 || text[1] == '\n')))
                return 1;
        return utf8_is_printable(c, length) ? length : 0;
}

static int check_text(Parser *p, const char *text, size_t size) {
        size_t n;

        if (size >= 2 && (memcmp(text, "\xff\xfe", 2) == 0 || memcmp(text, "\xfe\xff", 2) == 0))
                return conf_refuse(p->error, p->path, p->line,
                        "the file is in UTF-16; save it as UTF-8, or convert it with iconv -f UTF-16 -t UTF-8");
        for (size_t i = 0; i < size; i += n) {
                n = text_next(text + i, size - i);
                if (n == 0)
                        return conf_refuse(p->error, p->path, p->line,
                                "this line is not valid UTF-8, or has control characters%s",
                                text[i] == '\r' ? ": a CR without LF; save the file with LF or CRLF" : "");
                p->line += text[i] == '\n';
        }
        p->line = 1;
        return 0;
}

static bool is_comment(const char *line, const char *end) {
        line += blanks_length(line, end);
        return line < end && (*line == '#' || *line == ';');
}

/* True if the next line, apart from comments, is valid without being a continuation. */
static bool next_stands_alone(const Parser *p, const char *text, const char *end) {
        while (text < end) {
                const char *line = text, *line_end = take_physical(&text, end);

                line += blanks_length(line, line_end);
                if (!is_comment(line, line_end))
                        return line == line_end || (*line == '\\' && !p->has_secrets) ||
                               (*line == '[' && memchr(line, ']', (size_t) (line_end - line))) ||
                               find_item(p, line, line_end);
        }
        return true;
}

/* Decides whether the last n of the *used bytes in the buffer, a physical line, continue in the text. If so, replaces
 * the backslash by '\n'. */
static bool continues(
        const Parser *p, char *buffer, size_t *used, size_t n, const char *text, const char *end) {
        size_t last = *used;

        while (last > *used - n && is_blank(buffer[last - 1]))
                last--;
        if (last == *used - n || buffer[last - 1] != '\\')
                return false;
        if (last < *used && (p->has_secrets || next_stands_alone(p, text, end)))
                return false;
        /* A password may end in a backslash, and must not become part of another value. */
        if (p->has_secrets && next_stands_alone(p, text, end)) {
                const ConfItem *item = find_item(p, buffer, buffer + last);

                if (!item || !(item->flags & CONF_SECRET) || (last > 1 && is_blank(buffer[last - 2])))
                        *used = last - 1;
                return false;
        }
        buffer[last - 1] = '\n';
        *used = last;
        return true;
}

/* Reads one logical line into a buffer that fits the text or CONF_LINE_MAX, advances *text, and returns the
 * number of physical lines. As in systemd.syntax(7), a comment that ends in a backslash does not
 * swallow the next line. */
static int next_line(Parser *p, const char **text, const char *end, char *buffer) {
        int n_physical = 0;
        size_t used = 0;
        bool more = true;

        while (more && *text < end) {
                const char *line = *text, *line_end = take_physical(text, end);
                size_t n = (size_t) (line_end - line);

                n_physical++;
                if (is_comment(line, line_end)) {
                        more = used > 0;
                        continue;
                }
                if (n > CONF_LINE_MAX - used)
                        return conf_refuse(p->error, p->path, p->line, "the line is longer than %d bytes",
                                CONF_LINE_MAX);
                memcpy(buffer + used, line, n);
                for (size_t i = 0; p->positions && i < n; i++)
                        p->positions[used + i] = (ConfPosition){ p->line + (unsigned) n_physical - 1,
                                (unsigned) (line + i - p->text) };
                used += n;
                buffer[used] = '\0';
                more = continues(p, buffer, &used, n, *text, end);
        }
        buffer[used] = '\0';
        return n_physical;
}

int conf_parse(const char *path, const char *text, size_t size, const ConfItem *items, size_t n_items,
        void *userdata, ConfError *ret_error) {
        _cleanup_free_ bool *seen = calloc(n_items ? n_items : 1, sizeof(bool));
        size_t buffer_size = (size < CONF_LINE_MAX ? size : CONF_LINE_MAX) + 1;
        _cleanup_free_ char *buffer = calloc(1, buffer_size);
        _cleanup_free_ ConfPosition *positions = NULL;
        const char *end = text + size;
        ConfFlags flags = 0;
        Parser p = {
                .path = path,
                .text = text,
                .end = end,
                .buffer = buffer,
                .items = items,
                .n_items = n_items,
                .userdata = userdata,
                .seen = seen,
                .error = ret_error,
                .line = 1,
        };

        if (!seen || !buffer)
                return -ENOMEM;
        if (size > CONF_FILE_MAX)
                return conf_refuse(ret_error, path, 0, "the file is larger than %d bytes", CONF_FILE_MAX);
        for (size_t i = 0; i < n_items; i++)
                flags |= items[i].flags;
        p.has_secrets = flags & CONF_SECRET;
        if (flags & CONF_LOCATED) {
                p.positions = positions = calloc(buffer_size, sizeof(*positions));
                if (!positions)
                        return -ENOMEM;
        }
        int r = check_text(&p, text, size);
        while (r >= 0 && text < end) {
                int n = next_line(&p, &text, end, buffer);

                r = n < 0 ? n : parse_line(&p, buffer);
                p.line += (unsigned) n;
        }
        if (p.has_secrets)
                explicit_bzero(buffer, buffer_size);
        if (r < 0)
                return r;
        return p.objected ? CONF_OBJECTION : 0;
}

int conf_parse_bool(const char *value, void *target, const char **reason) {
        static const char *const words[][2] = { { "no", "yes" }, { "false", "true" }, { "off", "on" },
                { "0", "1" } };

        for (size_t i = 0; i < ELEMENTSOF(words); i++)
                for (int k = 0; k < 2; k++)
                        if (strcasecmp(value, words[i][k]) == 0) {
                                *(bool *) target = k == 1;
                                return 0;
                        }
        *reason = "expected yes or no";
        return -EINVAL;
}

char **strv_free(char **l) {
        for (char **i = l; i && *i; i++)
                free(*i);
        free(l);
        return NULL;
}

int conf_parse_sec(const char *value, void *target, const char **reason) {
        uint64_t usec = 0;
        const char *rest = duration_take(value, USEC_PER_SEC, &usec);

        if (!rest || *rest) {
                *reason = "expected a number of seconds, as in 5, 0.5, 500ms or 2min";
                return -EINVAL;
        }
        *(uint64_t *) target = usec;
        return 0;
}

int conf_parse_unsigned(const char *value, void *target, const char **reason) {
        size_t digits = strspn(value, "0123456789");

        if (digits == 0 || digits > 9 || value[digits] != '\0') {
                *reason = "expected a number";
                return -EINVAL;
        }
        *(unsigned *) target = (unsigned) strtoul(value, NULL, 10);
        return 0;
}
