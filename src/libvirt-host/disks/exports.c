/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "disks/exports.h"

#include "disks/mounts.h"

#include <ctype.h>
#include <limits.h>
#include <stdio.h>

static bool is_continuation(const char *p) {
        return p[0] == '\\' && p[1] == '\n';
}

/* Takes the next word of an entry, without its quotes and escapes. False at the end of the entry. */
static bool take_word(const char **text, char ret[static PATH_MAX]) {
        const char *p = *text;
        bool is_quoted = false;
        size_t n = 0;

        while (is_continuation(p) || (*p != '\n' && isspace((unsigned char) *p)))
                p += is_continuation(p) ? 2 : 1;
        if (*p == '#')
                p += strcspn(p, "\n");
        bool found = *p && *p != '\n';
        for (; *p && *p != '\n' && (is_quoted || !(isspace((unsigned char) *p) || is_continuation(p))); p++)
                if (*p == '"')
                        is_quoted = !is_quoted;
                else if (n < PATH_MAX - 1)
                        ret[n++] = *p;
        ret[n] = '\0';
        (void) unescape_octal(ret);
        *text = p;
        return found;
}

typedef struct ExportOptions {
        bool is_writable, has_submounts;
} ExportOptions;

/* "rw" wins over "ro", since each security flavour can have its own. An NFSv4 root exists for what is mounted below it. */
static ExportOptions apply_options(ExportOptions options, char *list) {
        bool has_rw = false;

        for (const char *option; (option = strsep(&list, ",)"));)
                if (streq(option, "rw"))
                        options.is_writable = has_rw = true;
                else if (streq(option, "ro"))
                        options.is_writable = has_rw;
                else if (streq(option, "crossmnt") || streq(option, "fsid=0") || streq(option, "fsid=root"))
                        options.has_submounts = true;
        return options;
}

/* Takes the rest of an entry, and returns what its writing clients on other hosts get. Without a client, the entry is for all hosts. */
static ExportOptions take_clients(const char **text, const OwnNetworks *own) {
        ExportOptions defaults = {}, all = {};
        bool has_client = false;
        char word[PATH_MAX];

        while (take_word(text, word)) {
                char *list = strchr(word, '(');

                has_client = word[0] != '-';
                if (!has_client) {
                        defaults = apply_options(defaults, word + 1);
                        continue;
                }
                const ExportOptions client = apply_options(defaults, list ? list + 1 : NULL);
                word[strcspn(word, "(")] = '\0';
                if (client.is_writable && !own_networks_contain(own, word))
                        all = (ExportOptions){ true, all.has_submounts || client.has_submounts };
        }
        return !has_client && defaults.is_writable
                       ? (ExportOptions){ true, all.has_submounts || defaults.has_submounts }
                       : all;
}

void exports_parse(const char *text, const OwnNetworks *own, ExportHandler *each, void *userdata) {
        char directory[PATH_MAX];

        for (; *text; text += *text == '\n') {
                if (!take_word(&text, directory))
                        continue;
                const ExportOptions options = take_clients(&text, own);
                if (options.is_writable && directory[0] == '/')
                        each(directory, options.has_submounts, userdata);
        }
}

/* libvirt's strings have no escapes. Only one in triple quotes can span lines. Returns the text after it. */
static const char *take_string(const char *p, char ret[static PATH_MAX]) {
        size_t n_quotes = starts_with(p, "\"\"\"") ? 3 : 1;
        const char *value = p + n_quotes, *end = value;

        while (*end && strncmp(end, p, n_quotes) != 0 && (n_quotes > 1 || *end != '\n'))
                end++;
        (void) snprintf(ret, PATH_MAX, "%.*s", (int) (end - value), value);
        return *end == *p ? end + n_quotes : end;
}

void shared_filesystems_parse(const char *text, ExportHandler *each, void *userdata) {
        static const char key[] = "shared_filesystems";
        bool is_wanted = false; /* the last name was the key */
        char value[PATH_MAX];

        while (*text)
                if (*text == '#')
                        text += strcspn(text, "\n");
                else if (*text == '"' || *text == '\'') {
                        text = take_string(text, value);
                        if (is_wanted && value[0] == '/')
                                each(value, true, userdata);
                } else if (isalpha((unsigned char) *text)) {
                        size_t n = strcspn(text, " \t\r\n=#\"'");

                        is_wanted = n == strlen(key) && starts_with(text, key);
                        text += n;
                } else
                        text++;
}
