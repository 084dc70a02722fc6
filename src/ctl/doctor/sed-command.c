/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "doctor/sed-command.h"
#include "output.h"
#include "utf8.h"

#include <string.h>

static char *escape(const char *text, const char *special) {
        char *escaped = must(calloc(2 * strlen(text) + 1, 1)), *p = escaped;

        for (; *text; text++) {
                if (strchr(special, *text))
                        *p++ = '\\';
                *p++ = *text;
        }
        return escaped;
}

static bool is_printable(const char *text) {
        return utf8_is_printable((const uint8_t *) text, strlen(text));
}

char *sed_command(const char *path, const char *text, size_t start, size_t end, const char *replacement) {
        _cleanup_free_ char *word = must(strndup(text + start, end - start));
        unsigned line = 1, occurrence = 1;
        const char *p = text;

        if (!*word || !is_printable(word) || !is_printable(replacement))
                return NULL;
        for (size_t i = 0; i < start; i++)
                if (text[i] == '\n') {
                        line++;
                        p = text + i + 1;
                }
        /* sed counts the matches that do not overlap. */
        for (; (p = strstr(p, word)) && p < text + start; p += strlen(word))
                occurrence++;
        if (p != text + start)
                return NULL;

        _cleanup_free_ char *from = escape(word, "\\/.*[^$"), *to = escape(replacement, "\\/&"),
                            *script = text_format(
                                    "%us/%s/%s/%.0u", line, from, to, occurrence > 1 ? occurrence : 0),
                            *quoted_script = shell_quote(script), *quoted_path = shell_quote(path);
        return text_format("sed -i --follow-symlinks %s %s", quoted_script, quoted_path);
}
