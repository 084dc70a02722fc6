/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Reads the settings of fence_xvmd, fence_virtd's predecessor, from its command line or from <fence_xvmd>
 * attributes. */

#include "import/legacy-tree-builder.h"

#include <string.h>

#define WHITESPACE " \t\r\n"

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

static int add(LegacyReader *r, size_t parent, const char *name, const char *value, unsigned line) {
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
        return add(r, ret[LEGACY_DAEMON], "listener", listener, line);
}

int legacy_xvmd_add(
        LegacyReader *r, const LegacyBlocks b, const char *attribute, const char *value, unsigned line) {
        if (strcmp(attribute, "family") == 0 && strcmp(value, "auto") == 0)
                return 0;
        for (size_t i = 0; i < ELEMENTSOF(settings); i++)
                if (strcmp(settings[i].attribute, attribute) == 0)
                        return add(r, b[settings[i].section], settings[i].name, value, line);
        return add(r, b[LEGACY_DAEMON], attribute, value, line);
}

/* fence_xvmd derived the family from the address, and had a different IPv6 default address. */
static int add_family(LegacyReader *r, const LegacyBlocks b, unsigned line) {
        const LegacyNode *listener = &r->conf.nodes[b[LEGACY_LISTENER]],
                         *address = legacy_conf_find(&r->conf, listener, "address"),
                         *family = legacy_conf_find(&r->conf, listener, "family");

        if (!family && address && strchr(address->value, ':'))
                return add(r, b[LEGACY_LISTENER], "family", "ipv6", line);
        if (family && !address && strcmp(family->value, "ipv6") == 0)
                return add(r, b[LEGACY_LISTENER], "address", "ff02::3:1", line);
        return 0;
}

int legacy_xvmd_end(LegacyReader *r, const LegacyBlocks b, bool local, unsigned line) {
        int k = add_family(r, b, line);

        return k < 0 ? k : add(r, b[LEGACY_DAEMON], "backend", local ? "libvirt" : "cluster", line);
}

static const Setting *find_option(char option) {
        for (size_t i = 0; i < ELEMENTSOF(settings); i++)
                if (settings[i].option == option)
                        return &settings[i];
        return NULL;
}

/* Parses one argument as getopt() does: "-LX", "-I" with the next argument, or "-Ibr0". */
static int read_options(LegacyReader *r, const LegacyBlocks b, const char *word, char **save, bool *local) {
        for (const char *option = word + 1; *option; option++) {
                const Setting *s = find_option(*option);

                *local = *local || *option == 'L';
                if (*option == 'L' || *option == 'X')
                        continue;
                if (!s)
                        return conf_refuse(r->error, r->path, 1, "fence_xvmd has no option -%c", *option);
                const char *value = "1";
                if (s->has_value)
                        value = option[1] ? option + 1 : strtok_r(NULL, WHITESPACE, save);
                if (!value)
                        return conf_refuse(r->error, r->path, 1, "-%c needs a value", *option);
                int k = legacy_xvmd_add(r, b, s->attribute, value, 1);
                if (k < 0 || s->has_value)
                        return k;
        }
        return 0;
}

int legacy_xvmd_read(LegacyReader *r, const char *text, size_t size) {
        _cleanup_free_ char *words = calloc(size + 1, 1);
        char *save = NULL;
        bool local = false;
        LegacyBlocks b;

        if (!words)
                return -ENOMEM;
        for (size_t i = 0; i < size; i++) /* /proc/PID/cmdline separates arguments with NUL */
                words[i] = text[i] ? text[i] : ' ';
        int k = legacy_xvmd_begin(r, "multicast", 1, b);
        (void) strtok_r(words, WHITESPACE, &save);
        for (const char *word; k >= 0 && (word = strtok_r(NULL, WHITESPACE, &save));)
                k = *word == '-' ? read_options(r, b, word, &save, &local)
                                 : conf_refuse(r->error, r->path, 1, "fence_xvmd takes options only");
        return k < 0 ? k : legacy_xvmd_end(r, b, local, 1);
}
