/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* How a tree grows. For the files old-*.c only. */

#include "import/legacy-conf.h"

typedef struct OldReader {
        const char *path;
        ConfError *error;
        OldConf conf;
} OldReader;

/* A piece of a text, without NUL. */
typedef struct Piece {
        const char *text; /* NULL: none */
        size_t size;
} Piece;

Piece piece_of(const char *text);

/* Adds a setting to a block, or a block if `value` is none, and returns its number. -ENOMEM, or -EBADMSG
 * with the error. */
ssize_t old_add(OldReader *r, size_t parent, Piece name, Piece value, unsigned line);

/* The three kinds. 0, -ENOMEM, or -EBADMSG with the error. */
int old_virtd_read(OldReader *r, const char *text, size_t size);
int old_xvmd_read(OldReader *r, const char *text, size_t size);
int old_cluster_read(OldReader *r, const char *text, size_t size);

/* The blocks of fence_virt.conf where the settings of fence_xvmd belong. */
typedef enum OldPlace {
        OLD_DAEMON, /* fence_virtd */
        OLD_LISTENER, /* listeners/NAME */
        OLD_BACKEND, /* backends/NAME */
        _OLD_PLACE_MAX,
} OldPlace;

typedef size_t OldBlocks[_OLD_PLACE_MAX];

int old_xvmd_begin(OldReader *r, const char *listener, unsigned line, OldBlocks ret);

/* Adds an attribute of <fence_xvmd>. */
int old_xvmd_add(OldReader *r, const OldBlocks b, const char *attribute, const char *value, unsigned line);

/* local: the host was in no cluster of hosts. */
int old_xvmd_end(OldReader *r, const OldBlocks b, bool local, unsigned line);
