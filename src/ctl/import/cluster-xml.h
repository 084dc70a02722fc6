/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Shared by the two readers of cluster.conf. */

#include "import/legacy-tree-builder.h"
#include "xml.h"

static inline unsigned cluster_line(const LegacyReader *r, const xmlNode *node) {
        return r->skipped_lines + (unsigned) xmlGetLineNo((xmlNode *) node);
}

/* Returns the next node in document order. */
static inline const xmlNode *cluster_next(const xmlNode *node) {
        if (node->type == XML_ELEMENT_NODE && node->children)
                return node->children;
        while (node && !node->next)
                node = node->parent;
        return node ? node->next : NULL;
}

/* Borrowed from the document; "" for NULL. */
static inline const char *cluster_value(const xmlAttr *a) {
        return a && a->children && a->children->content ? (const char *) a->children->content : "";
}

/* Reads the fence devices of a guest cluster. Returns like legacy_cluster_read(). */
int cluster_read_devices(LegacyReader *r, const xmlNode *root);
