/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Builds the tree of legacy-tree.h. Private to the readers of the three formats. */

#include "import/legacy-tree.h"

typedef struct LegacyReader {
        const char *path;
        ConfError *error;
        LegacyConf conf;
        unsigned skipped_lines; /* before the text that the reader got */
} LegacyReader;

/* A string that need not be NUL-terminated. */
typedef struct StringView {
        const char *text; /* NULL: none */
        size_t size;
} StringView;

StringView string_view(const char *text);

/* Returns the length of the white space, no-break space or byte order mark at the start of the text, or 0. */
size_t legacy_blank(const char *text, size_t size);

/* Removes those from both ends. */
StringView string_view_strip(StringView v);

/* Adds a setting, or a block if value.text is NULL. Returns its index or -EBADMSG with r->error. */
ssize_t legacy_add(LegacyReader *r, size_t parent, StringView name, StringView value, unsigned line);

/* The same for a block, with or without a value. */
ssize_t legacy_add_block(LegacyReader *r, size_t parent, StringView name, StringView value, unsigned line);

/* Adds a LEGACY_NOTE. Returns 0 or the errors of legacy_add(). */
int legacy_note(LegacyReader *r, unsigned line, const char *format, ...) _printf_(3, 4);

/* One reader for each format. They return 0 or -EBADMSG with r->error. */
int legacy_virtd_read(LegacyReader *r, const char *text, size_t size);
int legacy_xvmd_read(LegacyReader *r, const char *text, size_t size);
int legacy_cluster_read(LegacyReader *r, const char *text, size_t size);

/* The blocks of fence_virt.conf where the settings of fence_xvmd belong. */
typedef enum LegacySection {
        LEGACY_DAEMON, /* fence_virtd */
        LEGACY_LISTENER, /* listeners/NAME */
        LEGACY_BACKEND, /* backends/NAME */
        _LEGACY_SECTION_MAX,
} LegacySection;

typedef size_t LegacyBlocks[_LEGACY_SECTION_MAX];

int legacy_xvmd_begin(LegacyReader *r, const char *listener, unsigned line, LegacyBlocks ret);

/* Adds an attribute of <fence_xvmd>. */
int legacy_xvmd_add(
        LegacyReader *r, const LegacyBlocks b, const char *attribute, const char *value, unsigned line);

/* local: the host was not part of a host cluster. */
int legacy_xvmd_end(LegacyReader *r, const LegacyBlocks b, bool local, unsigned line);
