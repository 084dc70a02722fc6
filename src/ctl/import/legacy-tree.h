/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A legacy configuration as a tree in the shape of fence_virt.conf. The other two formats are converted to the same
 * tree, so that only one set of names needs translating (translate.h).
 *
 *   listeners {                       a block
 *           tcp { port = "1229"; }    a setting in a nested block
 *   }
 *   group = "web" { uuid = "web1"; }  a block may have a value, too */

#include "basic/base.h"
#include "conf/conf.h"
#include "import/name-index.h"

enum {
        LEGACY_TOP = 0, /* the root node, an unnamed block */
        LEGACY_NODES_MAX = 65536,
};

/* Group setting that admits every holder of the key. The space keeps it from occurring in fence_virt.conf. */
#define LEGACY_ANY_KEY "any key"

/* A setting whose value is a note for the user, about something that the reader has left out. */
#define LEGACY_NOTE "a note"

typedef struct LegacyNode {
        char *name, *value; /* printable; value is NULL for a block without one */
        unsigned line;
        bool is_block;
        size_t parent;
        size_t first_child, last_child, next; /* in file order; 0: none */
} LegacyNode;

typedef struct LegacyConf {
        LegacyNode *nodes; /* in file order */
        size_t n;
        NameIndex last; /* the last setting and the last block of each name and parent */
} LegacyConf;

void legacy_conf_done(LegacyConf *c);

static inline const LegacyNode *legacy_top(const LegacyConf *c) {
        return &c->nodes[LEGACY_TOP];
}

/* Like fence_virtd, return the last case-insensitive match. Return NULL if there is none or `parent` is NULL. */
const LegacyNode *legacy_conf_find(const LegacyConf *c, const LegacyNode *parent, const char *name);
const LegacyNode *legacy_conf_find_block(const LegacyConf *c, const LegacyNode *parent, const char *name);

/* Parses cluster.conf (starts with "<"), a fence_xvmd command line, or fence_virt.conf. `path` is for messages. Returns
 * 0 or -EBADMSG with *ret_error. */
int legacy_conf_read(const char *path, const char *text, size_t size, LegacyConf *ret, ConfError *ret_error);
