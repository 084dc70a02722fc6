/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Reads the settings of fence_xvmd, fence_virtd's predecessor, from its command line or from <fence_xvmd>
 * attributes. */

#include "import/legacy-tree-builder.h"

typedef struct Setting {
        const char *attribute;
        const char *name; /* in fence_virt.conf */
        LegacySection section;
        char option;
        bool has_value; /* on the command line */
} Setting;

static const Setting settings[] = {
        { "multicast_address", "address", LEGACY_LISTENER, 'a', true },
        { "family", "family", LEGACY_LISTENER, 'i', true },
        { "port", "port", LEGACY_LISTENER, 'p', true },
        { "multicast_interface", "interface", LEGACY_LISTENER, 'I', true },
        { "hash", "hash", LEGACY_LISTENER, 'c', true },
        { "auth", "auth", LEGACY_LISTENER, 'C', true },
        { "key_file", "key_file", LEGACY_LISTENER, 'k', true },
        { "uri", "uri", LEGACY_BACKEND, 'U', true },
        { "debug", "debug", LEGACY_DAEMON, 'd', false },
        { "foreground", "foreground", LEGACY_DAEMON, 'f', false },
        { "use_uuid", "use_uuid", LEGACY_DAEMON, 'u', false },
};

static int add_setting(LegacyReader *r, size_t parent, const char *name, const char *value, unsigned line) {
        ssize_t i = legacy_add(r, parent, string_view(name), string_view(value), line);

        return i < 0 ? (int) i : 0;
}

int legacy_xvmd_begin(LegacyReader *r, const char *listener, unsigned line, LegacyBlocks ret) {
        const char *const blocks[_LEGACY_SECTION_MAX][2] = {
                [LEGACY_DAEMON] = { "fence_virtd" },
                [LEGACY_LISTENER] = { "listeners", listener },
                [LEGACY_BACKEND] = { "backends", "libvirt" },
        };

        for (LegacySection i = 0; i < _LEGACY_SECTION_MAX; i++) {
                ssize_t block = legacy_add(r, LEGACY_TOP, string_view(blocks[i][0]), (StringView){}, line);

                if (block >= 0 && blocks[i][1])
                        block = legacy_add(
                                r, (size_t) block, string_view(blocks[i][1]), (StringView){}, line);
                if (block < 0)
                        return (int) block;
                ret[i] = (size_t) block;
        }
        return add_setting(r, ret[LEGACY_DAEMON], "listener", listener, line);
}

int legacy_xvmd_add(
        LegacyReader *r, const LegacyBlocks b, const char *attribute, const char *value, unsigned line) {
        if (streq(attribute, "family") && streq(value, "auto"))
                return 0;
        for (size_t i = 0; i < ELEMENTSOF(settings); i++)
                if (streq(settings[i].attribute, attribute))
                        return add_setting(r, b[settings[i].section], settings[i].name, value, line);
        return add_setting(r, b[LEGACY_DAEMON], attribute, value, line);
}

/* fence_xvmd derived the family from the address. Its manual gives ff02::3:1 as the default for IPv6, but its
 * source has ff05::3:1, like fence_virtd. */
static int add_family(LegacyReader *r, const LegacyBlocks b, unsigned line) {
        const LegacyNode *listener = &r->conf.nodes[b[LEGACY_LISTENER]],
                         *address = legacy_conf_find(&r->conf, listener, "address"),
                         *family = legacy_conf_find(&r->conf, listener, "family");

        if (!family && address && strchr(address->value, ':'))
                return add_setting(r, b[LEGACY_LISTENER], "family", "ipv6", line);
        return 0;
}

int legacy_xvmd_end(LegacyReader *r, const LegacyBlocks b, bool local, unsigned line) {
        int k = add_family(r, b, line);

        return k < 0 ? k : add_setting(r, b[LEGACY_DAEMON], "backend", local ? "libvirt" : "cluster", line);
}

static const Setting *find_option(char option) {
        for (size_t i = 0; i < ELEMENTSOF(settings); i++)
                if (settings[i].option == option)
                        return &settings[i];
        return NULL;
}

/* The NUL-terminated words of a command line. */
typedef struct Words {
        char *next, *end;
} Words;

static const char *next_word(Words *w) {
        char *word = w->next;

        if (word >= w->end)
                return NULL;
        w->next += strlen(word) + 1;
        return word;
}

/* Returns the length of the backslash and line end at the start of the text, or 0. */
static size_t continuation(const char *text, size_t size) {
        if (size >= 2 && memcmp(text, "\\\n", 2) == 0)
                return 2;
        return size >= 3 && memcmp(text, "\\\r\n", 3) == 0 ? 3 : 0;
}

/* Copies the word at text[*i] without its quotes and backslashes. */
static int unquote(LegacyReader *r, const char *text, size_t size, size_t *i, Words *w) {
        char quote = 0;

        while (*i < size && (quote || legacy_blank(text + *i, size - *i) == 0)) {
                size_t n = quote == '\'' ? 0 : continuation(text + *i, size - *i);
                char c = text[*i];

                *i += n > 0 ? n : 1;
                if (n > 0)
                        continue;
                if (quote ? c == quote : c == '"' || c == '\'')
                        quote = (char) (quote ? 0 : c);
                else if (quote != '\'' && (c == '$' || c == '`'))
                        return conf_refuse(r->error, r->path, 1,
                                "shell variables and commands are not expanded; write their values");
                else if (c == '\\' && *i < size && (!quote || (quote == '"' && strchr("\"\\$`", text[*i]))))
                        *w->end++ = text[(*i)++];
                else
                        *w->end++ = c;
        }
        *w->end++ = 0;
        return quote ? conf_refuse(r->error, r->path, 1, "missing closing quote") : 0;
}

/* Splits like a shell, or at NULs as in /proc/PID/cmdline. w has room for size + 1 bytes, which are zero. */
static int split_words(LegacyReader *r, const char *text, size_t size, Words *w) {
        int k = 0;

        if (memchr(text, 0, size)) {
                w->end = mempcpy(w->end, text, size);
                return 0;
        }
        for (size_t i = 0; i < size && k >= 0;) {
                size_t n = legacy_blank(text + i, size - i) + continuation(text + i, size - i);

                if (n > 0)
                        i += n;
                else if (text[i] == '#')
                        while (i < size && text[i] != '\n' && text[i] != '\r')
                                i++;
                else
                        k = unquote(r, text, size, &i, w);
        }
        return k;
}

/* Parses one argument as getopt() does: "-LX", "-I" with the next argument, or "-Ibr0". */
static int read_options(LegacyReader *r, const LegacyBlocks b, const char *word, Words *rest, bool *local) {
        for (const char *option = word + 1; *option; option++) {
                const Setting *s = find_option(*option);

                *local = *local || *option == 'L';
                if (*option == 'L' || *option == 'X')
                        continue;
                if (!s)
                        return conf_refuse(r->error, r->path, 1, "fence_xvmd has no option -%c", *option);
                const char *value = "1";
                if (s->has_value)
                        value = option[1] ? option + 1 : next_word(rest);
                if (!value)
                        return conf_refuse(r->error, r->path, 1, "-%c needs a value", *option);
                int k = legacy_xvmd_add(r, b, s->attribute, value, 1);
                if (k < 0 || s->has_value)
                        return k;
        }
        return 0;
}

int legacy_xvmd_read(LegacyReader *r, const char *text, size_t size) {
        _cleanup_free_ char *buffer = calloc(size + 1, 1);
        Words words = { buffer, buffer };
        bool local = false;
        LegacyBlocks b;

        if (!buffer)
                return -ENOMEM;
        int k = split_words(r, text, size, &words);
        if (k >= 0)
                k = legacy_xvmd_begin(r, "multicast", 1, b);
        (void) next_word(&words);
        for (const char *word; k >= 0 && (word = next_word(&words));)
                k = *word == '-' ? read_options(r, b, word, &words, &local)
                                 : conf_refuse(r->error, r->path, 1, "fence_xvmd takes options only");
        return k < 0 ? k : legacy_xvmd_end(r, b, local, 1);
}
