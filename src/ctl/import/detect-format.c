/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Detects the format of a legacy configuration and calls its reader. */

#include "import/legacy-tree-builder.h"

static bool begins_with(StringView v, const char *prefix) {
        return v.size >= strlen(prefix) && memcmp(v.text, prefix, strlen(prefix)) == 0;
}

/* True if the first word is fence_xvmd, with or without a directory. */
static bool is_command(const char *text, size_t size) {
        static const char name[] = "fence_xvmd";
        size_t n = 0;

        while (n < size && text[n] && !strchr("{=", text[n]) && legacy_blank(text + n, size - n) == 0)
                n++;
        return n >= strlen(name) && memcmp(text + n - strlen(name), name, strlen(name)) == 0 &&
               (n == strlen(name) || text[n - strlen(name) - 1] == '/');
}

static int read_any(LegacyReader *r, const char *text, size_t size) {
        const StringView all = { text, size };
        const char *start = string_view_strip(all).text;
        size_t rest = size - (size_t) (start - text);

        if (begins_with(all, "\xff\xfe") || begins_with(all, "\xfe\xff"))
                return size >= 4 && (text[2] == '<' || text[3] == '<')
                               ? legacy_cluster_read(r, text, size)
                               : conf_refuse(r->error, r->path, 1,
                                         "this is UTF-16; convert it with: iconv -f UTF-16 -t UTF-8");
        if (is_command(start, rest))
                return legacy_xvmd_read(r, start, rest);
        if (rest == 0 || *start != '<')
                return legacy_virtd_read(r, text, size);
        /* XML allows nothing before its declaration. */
        for (const char *p = text; p < start; p++)
                r->skipped_lines += *p == '\n';
        return legacy_cluster_read(r, start, rest);
}

int legacy_conf_read(
        const char *path, const char *text, size_t size, LegacyConf *ret, ConfError *ret_error) {
        LegacyReader reader = { .path = path, .error = ret_error, .conf.last.ignore_case = true };
        ssize_t r = legacy_add(&reader, LEGACY_TOP, string_view(""), (StringView){}, 1);

        if (r >= 0)
                r = read_any(&reader, text, size);
        if (r < 0) {
                legacy_conf_done(&reader.conf);
                return (int) r;
        }
        *ret = reader.conf;
        return 0;
}
