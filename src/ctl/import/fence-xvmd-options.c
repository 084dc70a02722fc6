/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence_xvmd, the daemon before fence_virtd. It took options, or the same as attributes of <fence_xvmd>
 * in cluster.conf. */

#include "import/legacy-reader.h"

#include <string.h>

#define BLANKS " \t\r\n"

typedef struct Setting {
        const char *attribute;
        const char *name; /* in fence_virt.conf */
        OldPlace place;
        char option;
        bool has_value; /* on the command line */
} Setting;

static const Setting settings[] = {
        { "multicast_address", "address", OLD_LISTENER, 'a', true },
        { "family", "family", OLD_LISTENER, 'i', true },
        { "port", "port", OLD_LISTENER, 'p', true },
        { "multicast_interface", "interface", OLD_LISTENER, 'I', true },
        { "hash", "hash", OLD_LISTENER, 'c', true },
        { "auth", "auth", OLD_LISTENER, 'C', true },
        { "key_file", "key_file", OLD_LISTENER, 'k', true },
        { "uri", "uri", OLD_BACKEND, 'U', true },
        { "debug", "debug", OLD_DAEMON, 'd', false },
        { "foreground", "foreground", OLD_DAEMON, 'f', false },
        { "use_uuid", "use_uuid", OLD_DAEMON, 'u', false },
};

static int add(OldReader *r, size_t parent, const char *name, const char *value, unsigned line) {
        ssize_t i = old_add(r, parent, piece_of(name), piece_of(value), line);

        return i < 0 ? (int) i : 0;
}

int old_xvmd_begin(OldReader *r, const char *listener, unsigned line, OldBlocks ret) {
        const char *const blocks[_OLD_PLACE_MAX][2] = {
                [OLD_DAEMON] = { "fence_virtd" },
                [OLD_LISTENER] = { "listeners", listener },
                [OLD_BACKEND] = { "backends", "libvirt" },
        };

        for (OldPlace i = 0; i < _OLD_PLACE_MAX; i++) {
                ssize_t block = old_add(r, OLD_TOP, piece_of(blocks[i][0]), (Piece){}, line);

                if (block >= 0 && blocks[i][1])
                        block = old_add(r, (size_t) block, piece_of(blocks[i][1]), (Piece){}, line);
                if (block < 0)
                        return (int) block;
                ret[i] = (size_t) block;
        }
        return add(r, ret[OLD_DAEMON], "listener", listener, line);
}

int old_xvmd_add(OldReader *r, const OldBlocks b, const char *attribute, const char *value, unsigned line) {
        if (strcmp(attribute, "family") == 0 && strcmp(value, "auto") == 0)
                return 0;
        for (size_t i = 0; i < ELEMENTSOF(settings); i++)
                if (strcmp(settings[i].attribute, attribute) == 0)
                        return add(r, b[settings[i].place], settings[i].name, value, line);
        return add(r, b[OLD_DAEMON], attribute, value, line);
}

/* fence_xvmd saw the family of an address by itself, and had another address for IPv6. */
static int add_family(OldReader *r, const OldBlocks b, unsigned line) {
        const OldNode *listener = &r->conf.nodes[b[OLD_LISTENER]],
                      *address = old_conf_find(&r->conf, listener, "address"),
                      *family = old_conf_find(&r->conf, listener, "family");

        if (!family && address && strchr(address->value, ':'))
                return add(r, b[OLD_LISTENER], "family", "ipv6", line);
        if (family && !address && strcmp(family->value, "ipv6") == 0)
                return add(r, b[OLD_LISTENER], "address", "ff02::3:1", line);
        return 0;
}

int old_xvmd_end(OldReader *r, const OldBlocks b, bool local, unsigned line) {
        int k = add_family(r, b, line);

        return k < 0 ? k : add(r, b[OLD_DAEMON], "backend", local ? "libvirt" : "cluster", line);
}

static const Setting *find_option(char option) {
        for (size_t i = 0; i < ELEMENTSOF(settings); i++)
                if (settings[i].option == option)
                        return &settings[i];
        return NULL;
}

/* Reads a word of options, as getopt() does: "-LX", "-I" with the next word, or "-Ibr0". */
static int read_options(OldReader *r, const OldBlocks b, const char *word, char **save, bool *local) {
        for (const char *option = word + 1; *option; option++) {
                const Setting *s = find_option(*option);

                *local = *local || *option == 'L';
                if (*option == 'L' || *option == 'X')
                        continue;
                if (!s)
                        return conf_refuse(r->error, r->path, 1, "fence_xvmd has no option -%c", *option);
                const char *value = "1";
                if (s->has_value)
                        value = option[1] ? option + 1 : strtok_r(NULL, BLANKS, save);
                if (!value)
                        return conf_refuse(r->error, r->path, 1, "-%c needs a value", *option);
                int k = old_xvmd_add(r, b, s->attribute, value, 1);
                if (k < 0 || s->has_value)
                        return k;
        }
        return 0;
}

int old_xvmd_read(OldReader *r, const char *text, size_t size) {
        _cleanup_free_ char *words = calloc(size + 1, 1);
        char *save = NULL;
        bool local = false;
        OldBlocks b;

        if (!words)
                return -ENOMEM;
        for (size_t i = 0; i < size; i++) /* /proc/PID/cmdline has a NUL behind each word */
                words[i] = text[i] ? text[i] : ' ';
        int k = old_xvmd_begin(r, "multicast", 1, b);
        (void) strtok_r(words, BLANKS, &save);
        for (const char *word; k >= 0 && (word = strtok_r(NULL, BLANKS, &save));)
                k = *word == '-' ? read_options(r, b, word, &save, &local)
                                 : conf_refuse(r->error, r->path, 1, "fence_xvmd takes options only");
        return k < 0 ? k : old_xvmd_end(r, b, local, 1);
}
