/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Detects the format of a legacy configuration and calls its reader. */

#include "import/legacy-tree-builder.h"

#include <string.h>

/* True if the first word is fence_xvmd, with or without a directory. */
static bool is_command(const char *text, size_t size) {
        static const char name[] = "fence_xvmd";
        size_t n = 0;

        while (n < size && text[n] && !strchr(" \t\r\n{=", text[n]))
                n++;
        return n >= strlen(name) && memcmp(text + n - strlen(name), name, strlen(name)) == 0 &&
               (n == strlen(name) || text[n - strlen(name) - 1] == '/');
}

int legacy_conf_read(
        const char *path, const char *text, size_t size, LegacyConf *ret, ConfError *ret_error) {
        LegacyReader reader = { .path = path, .error = ret_error };
        size_t indent = 0;

        while (indent < size && text[indent] && strchr(" \t\r\n", text[indent]))
                indent++;
        ssize_t r = legacy_add(&reader, LEGACY_TOP, string_view(""), (StringView){}, 1);
        if (r >= 0)
                r = indent < size && text[indent] == '<'       ? legacy_cluster_read(&reader, text, size)
                    : is_command(text + indent, size - indent) ? legacy_xvmd_read(&reader, text, size)
                                                               : legacy_virtd_read(&reader, text, size);
        if (r < 0) {
                legacy_conf_done(&reader.conf);
                return (int) r;
        }
        *ret = reader.conf;
        return 0;
}
