/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "util/output.h"
#include "basic/log.h"
#include "basic/utf8.h"

#include <ctype.h>
#include <locale.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <time.h>
#include <wchar.h>

/* With less room, the terminal's own wrapping is easier to read. */
enum { WRAP_COLUMNS_MIN = 20 };
/* With less room, the prose of a table with max_width is indented below its row. */
enum { PROSE_COLUMNS_MIN = 32, PROSE_INDENT = 4 };

void *must(void *p) {
        if (!p) {
                log_error("Out of memory.");
                exit(EXIT_FAILURE);
        }
        return p;
}

char *text_vformat(const char *format, va_list arguments) {
        char *text = NULL;

        return must(vasprintf(&text, format, arguments) < 0 ? NULL : text);
}

char *text_format(const char *format, ...) {
        va_list arguments;

        va_start(arguments, format);
        char *text = text_vformat(format, arguments);
        va_end(arguments);
        return text;
}

void text_append(char **list, const char *separator, const char *item) {
        _cleanup_free_ char *before = *list;

        *list = text_format("%s%s%s", before ? before : "", before ? separator : "", item);
}

static char *quote(const char *word, bool escapes) {
        static const char plain[] =
                "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789%+,-./:=@_";
        const uint8_t *bytes = (const uint8_t *) word;
        size_t n = strlen(word);

        if (n > 0 && word[0] != '=' && strspn(word, plain) == n) /* zsh expands =word */
                return must(strdup(word));

        bool escaped = escapes && !utf8_is_printable(bytes, n);
        char *quoted = must(malloc(4 * n + sizeof("$''"))), *p = stpcpy(quoted, escaped ? "$'" : "'");
        for (size_t i = 0; i < n; i++)
                if (escaped && !strchr(plain, word[i]))
                        p += sprintf(p, "\\x%02x", bytes[i]);
                else if (word[i] == '\'')
                        p = stpcpy(p, "'\\''");
                else
                        *p++ = word[i];
        (void) stpcpy(p, "'");
        return quoted;
}

char *shell_quote(const char *word) {
        return quote(word, true);
}

char *shell_command(const char *const argv[]) {
        char *line = NULL;

        for (; *argv; argv++) {
                _cleanup_free_ char *word = quote(*argv, false);

                text_append(&line, " ", word);
        }
        return must(line);
}

/* The output is UTF-8 whatever the user's locale is, and wcwidth() knows only the characters of the current one. */
static size_t character_width(unsigned c) {
        locale_t utf8 = c < 0x80 ? NULL : newlocale(LC_CTYPE_MASK, "C.UTF-8", NULL);

        if (!utf8)
                return 1;
        locale_t before = uselocale(utf8);
        int width = wcwidth((wchar_t) c);
        (void) uselocale(before);
        freelocale(utf8);
        return width < 0 ? 1 : (size_t) width;
}

static size_t span_width(const char *text, size_t n) {
        const uint8_t *p = (const uint8_t *) text;
        size_t width = 0;

        for (size_t i = 0; i < n;) {
                uint32_t c;
                size_t length = utf8_decode(p + i, n - i, &c);

                width += length > 0 ? character_width(c) : 1;
                i += length > 0 ? length : 1;
        }
        return width;
}

size_t text_width(const char *text) {
        return span_width(text, strlen(text));
}

char *text_wrap(const char *text, size_t indent, size_t width) {
        size_t margin = indent + strspn(text, " "), column = indent;
        bool is_command = false;
        char *wrapped = NULL;

        if (!*text || width < margin + WRAP_COLUMNS_MIN)
                return must(strdup(text));
        while (*text) {
                size_t gap = strspn(text, " ");
                const char *word = text + gap;
                size_t n = is_command ? strlen(word) : strcspn(word, " "), needed = span_width(word, n);
                bool breaks = wrapped && n > 0 && column + gap + needed > width;
                _cleanup_free_ char *piece =
                        text_format("%*s%.*s", (int) (breaks ? margin : gap), "", (int) n, word);

                text_append(&wrapped, breaks ? "\n" : "", piece);
                column = (breaks ? margin : column + gap) + needed;
                is_command = starts_with(word, "Run: ") || starts_with(word, "run: ");
                text = word + n;
        }
        return must(wrapped);
}

static size_t command_length(const char *command) {
        const char *p = command;

        for (char mark = 0; *p; p++)
                if (*p == '\\' && p[1] && mark != '\'')
                        p++;
                else if (mark)
                        mark = (char) (*p == mark ? 0 : mark);
                else if (*p == '\'' || *p == '"')
                        mark = *p;
                else if (starts_with(p, ". ") && isupper((unsigned char) p[2]))
                        break;
        return (size_t) (p - command);
}

const char *text_find_command(const char *text, size_t *ret_length) {
        for (const char *p = text; *p; p++)
                if (starts_with(p, "run: ") || starts_with(p, "Run: ") ||
                        starts_with(p, ": fence-virtctl ")) {
                        const char *command = strchr(p, ' ') + 1;

                        *ret_length = command_length(command);
                        return command;
                }
        return NULL;
}

/* 0 unless the output goes to a terminal. */
static size_t terminal_width(void) {
        struct winsize size;

        return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) < 0 ? 0 : size.ws_col;
}

static bool is_capable_terminal(int fd) {
        const char *terminal = getenv("TERM");

        return terminal && !streq(terminal, "dumb") && isatty(fd);
}

static uint64_t progress_usec;

bool output_has_progress_line(void) {
        return is_capable_terminal(STDERR_FILENO);
}

void output_progress(const char *text) {
        _cleanup_free_ char *printable = must(strdup(text));

        utf8_make_printable(printable, strlen(printable));
        /* Wrapping is off meanwhile, since a second line could not be erased. */
        (void) dprintf(STDERR_FILENO, "\033[K\033[?7l%s\033[?7h\r", printable);
}

static void erase_progress(void) {
        int error = errno;

        if (progress_usec > 0 && now_monotonic() >= progress_usec)
                (void) dprintf(STDERR_FILENO, "\033[K");
        errno = error;
}

void output_expect_progress(uint64_t usec) {
        erase_progress();
        progress_usec = usec;
}

static void print_wrapped(const char *text, size_t indent, size_t width) {
        _cleanup_free_ char *wrapped = text_wrap(text, indent, width);

        (void) puts(wrapped);
}

_printf_(3, 0) static void print_line(size_t indent, bool is_prose, const char *format, va_list arguments) {
        _cleanup_free_ char *text = text_vformat(format, arguments);

        utf8_make_printable(text, strlen(text));
        erase_progress();
        print_wrapped(text, indent, is_prose ? terminal_width() : 0);
        (void) fflush(stdout);
}

void output_line(const char *format, ...) {
        va_list arguments;

        va_start(arguments, format);
        print_line(0, false, format, arguments);
        va_end(arguments);
}

void output_prose(const char *format, ...) {
        va_list arguments;

        va_start(arguments, format);
        print_line(0, true, format, arguments);
        va_end(arguments);
}

static bool has_colour(void) {
        const char *off = getenv("NO_COLOR");

        return !(off && *off) && is_capable_terminal(STDOUT_FILENO);
}

void output_labelled(Colour colour, const char *label, const char *format, ...) {
        static const int codes[] = { [COLOUR_GREEN] = 32, [COLOUR_YELLOW] = 33, [COLOUR_RED] = 31 };
        int error = errno;
        va_list arguments;

        if (colour != COLOUR_NONE && has_colour())
                printf("\033[1;%dm%s\033[0m", codes[colour], label);
        else
                (void) fputs(label, stdout);
        size_t indent = text_width(label);
        errno = error;
        va_start(arguments, format);
        print_line(indent, true, format, arguments);
        va_end(arguments);
}

void table_set_cell(Table *t, size_t index, const char *text) {
        char *cell = must(strdup(text ? text : "-"));

        utf8_make_printable(cell, strlen(cell));
        free(t->cells[index]);
        t->cells[index] = cell;
}

void table_add_row(Table *t, const char *const cells[]) {
        t->cells = must(reallocarray(t->cells, t->n_cells + t->n_columns, sizeof(*t->cells)));
        for (size_t i = 0; i < t->n_columns; i++) {
                t->cells[t->n_cells] = NULL;
                table_set_cell(t, t->n_cells++, cells[i]);
        }
}

static bool is_empty_column(const Table *t, size_t column) {
        for (size_t i = t->n_columns + column; i < t->n_cells; i += t->n_columns)
                if (!streq(t->cells[i], "-"))
                        return false;
        return t->n_cells > t->n_columns;
}

void table_drop_empty_columns(Table *t) {
        for (size_t column = t->n_columns; column-- > 0 && t->n_columns > 1;) {
                size_t n = 0;

                if (!is_empty_column(t, column))
                        continue;
                for (size_t i = 0; i < t->n_cells; i++)
                        if (i % t->n_columns == column)
                                free(t->cells[i]);
                        else
                                t->cells[n++] = t->cells[i];
                t->n_cells = n;
                t->n_columns--;
        }
}

void table_print(const Table *t) {
        _cleanup_free_ size_t *widths = must(calloc(t->n_columns, sizeof(*widths)));
        size_t line_width = t->ends_with_prose ? terminal_width() : 0, indent = 0;

        if (t->max_width > 0 && (line_width == 0 || line_width > t->max_width))
                line_width = t->max_width;
        for (size_t i = 0; i < t->n_cells; i++) {
                size_t n = text_width(t->cells[i]) + 2, *width = &widths[i % t->n_columns];

                *width = n > *width ? n : *width;
        }
        for (size_t i = 0; i + 1 < t->n_columns; i++)
                indent += widths[i];
        bool is_below = t->max_width > 0 && indent + PROSE_COLUMNS_MIN > line_width;
        for (size_t i = 0; i < t->n_cells; i++) {
                size_t column = i % t->n_columns;

                if (column + 1 == t->n_columns)
                        print_wrapped(t->cells[i], is_below ? PROSE_INDENT : indent, line_width);
                else if (is_below && column + 2 == t->n_columns)
                        printf("%s\n%*s", t->cells[i], PROSE_INDENT, "");
                else
                        printf("%s%*s", t->cells[i], (int) (widths[column] - text_width(t->cells[i])), "");
        }
        (void) fflush(stdout);
}

void table_done(Table *t) {
        for (size_t i = 0; i < t->n_cells; i++)
                free(t->cells[i]);
        free(t->cells);
}

static json_object *put(json_object *parent, const char *key, json_object *value) {
        int r = key ? json_object_object_add(parent, key, value) : json_object_array_add(parent, value);

        (void) must(r < 0 ? NULL : parent);
        return value;
}

void put_null(json_object *parent, const char *key) {
        (void) put(parent, key, NULL);
}

void put_bool(json_object *parent, const char *key, bool value) {
        (void) put(parent, key, must(json_object_new_boolean(value)));
}

void put_number(json_object *parent, const char *key, int64_t value) {
        (void) put(parent, key, must(json_object_new_int64(value)));
}

void put_string(json_object *parent, const char *key, const char *value) {
        if (!value) {
                put_null(parent, key);
                return;
        }
        _cleanup_free_ char *valid = must(strdup(value));
        for (size_t i = 0, n = strlen(valid); i < n;) {
                size_t length = utf8_char_length((const uint8_t *) valid + i, n - i);

                if (length == 0)
                        valid[i++] = '?';
                i += length;
        }
        (void) put(parent, key, must(json_object_new_string(valid)));
}

void put_time(json_object *parent, const char *key, uint64_t realtime_usec) {
        if (realtime_usec == 0)
                put_null(parent, key);
        else
                put_number(parent, key, (int64_t) (realtime_usec / USEC_PER_SEC));
}

void put_clock(json_object *parent, const char *key) {
        char text[64];
        struct tm tm;

        bool is_valid = localtime_r(&(time_t){ time(NULL) }, &tm) &&
                        strftime(text, sizeof(text), "%F %T %Z", &tm) > 0;
        put_string(parent, key, is_valid ? text : "-");
}

void put_table(json_object *parent, const char *key, const Table *t) {
        json_object *rows = put_array(parent, key), *row = NULL;

        for (size_t i = 0; i < t->n_cells; i++) {
                if (i % t->n_columns == 0)
                        row = put_array(rows, NULL);
                put_string(row, NULL, t->cells[i]);
        }
}

json_object *put_object(json_object *parent, const char *key) {
        return put(parent, key, must(json_object_new_object()));
}

json_object *put_array(json_object *parent, const char *key) {
        return put(parent, key, must(json_object_new_array()));
}

json_object *output_document(void) {
        json_object *document = must(json_object_new_object());

        put_number(document, "schema", OUTPUT_SCHEMA);
        return document;
}

void output_print(json_object *document) {
        const uint8_t *p = must((void *) json_object_to_json_string_ext(
                document, JSON_C_TO_STRING_PLAIN | JSON_C_TO_STRING_NOSLASHESCAPE));

        /* json-c escapes only ASCII control characters, and terminals obey others too. All of them are below U+10000. */
        for (size_t n = strlen((const char *) p), length; n > 0; p += length, n -= length) {
                uint32_t c;

                length = utf8_decode(p, n, &c);
                if (length == 0) {
                        length = 1;
                        (void) putchar('?');
                } else if (utf8_is_printable(p, length))
                        (void) fwrite(p, 1, length, stdout);
                else
                        printf("\\u%04x", c);
        }
        (void) putchar('\n');
        (void) fflush(stdout);
        json_object_put(document);
}

int output_error(bool json, const char *id, const char *format, ...) {
        va_list arguments;

        va_start(arguments, format);
        _cleanup_free_ char *message = text_vformat(format, arguments);
        va_end(arguments);
        log_error("%s", message);
        if (json) {
                json_object *document = output_document(), *error = put_object(document, "error");

                put_string(error, "id", id);
                put_string(error, "message", message);
                output_print(document);
        }
        return EXIT_FAILURE;
}

const char *get_string(json_object *parent, const char *key) {
        json_object *value = key ? json_object_object_get(parent, key) : parent;

        return json_object_is_type(value, json_type_string) ? json_object_get_string(value) : "";
}

uint64_t get_number(json_object *parent, const char *key) {
        int64_t number = json_object_get_int64(json_object_object_get(parent, key));

        return number > 0 ? (uint64_t) number : 0;
}

size_t array_length(json_object *array) {
        return json_object_is_type(array, json_type_array) ? json_object_array_length(array) : 0;
}
