/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The configuration of an old host, as a tree. fence_virt.conf has this form. The other two kinds
 * of configuration become the same tree, so only one vocabulary is translated (translate.h).
 *
 *   listeners {                       a block
 *           tcp { port = "1229"; }    a setting in a block in a block
 *   }
 *   group = "web" { uuid = "web1"; }  a block may have a value, too
 */

#include "base.h"
#include "conf.h"

enum {
        LEGACY_TOP = 0, /* the file itself: the first node, a block without a name */
        LEGACY_NODES_MAX = 65536,
};

/* A setting that fence_virt.conf cannot have, because of the blank. In a group: everybody who has
 * the key belongs to it. */
#define LEGACY_ANY_KEY "any key"

typedef struct LegacyNode {
        char *name, *value; /* printable; value is NULL for a block without one */
        unsigned line;
        bool is_block;
        size_t parent;
} LegacyNode;

typedef struct LegacyConf {
        LegacyNode *nodes; /* in the order of the file */
        size_t n, allocated;
} LegacyConf;

void legacy_conf_done(LegacyConf *c);

static inline const LegacyNode *legacy_top(const LegacyConf *c) {
        return &c->nodes[LEGACY_TOP];
}

/* The setting, or the block, of this name that counts, or NULL. fence_virtd takes the last one, and
 * ignores upper and lower case. No parent has none. */
const LegacyNode *legacy_conf_find(const LegacyConf *c, const LegacyNode *parent, const char *name);
const LegacyNode *legacy_conf_find_block(const LegacyConf *c, const LegacyNode *parent, const char *name);

/* Reads a configuration of any kind. "<" begins cluster.conf, and "fence_xvmd" a command line. `path`
 * is for messages. 0, -ENOMEM, or -EBADMSG with *ret_error. */
int legacy_conf_read(const char *path, const char *text, size_t size, LegacyConf *ret, ConfError *ret_error);
