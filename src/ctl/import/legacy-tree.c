/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "import/legacy-tree-builder.h"
#include "wire.h"

#include <string.h>
#include <strings.h>

void legacy_conf_done(LegacyConf *c) {
        for (size_t i = 0; i < c->n; i++) {
                free(c->nodes[i].name);
                free(c->nodes[i].value);
        }
        free(c->nodes);
        *c = (LegacyConf){};
}

static const LegacyNode *find(
        const LegacyConf *c, const LegacyNode *parent, const char *name, bool is_block) {
        for (size_t i = c->n; parent && i-- > 1;)
                if (&c->nodes[c->nodes[i].parent] == parent && c->nodes[i].is_block == is_block &&
                        strcasecmp(c->nodes[i].name, name) == 0)
                        return &c->nodes[i];
        return NULL;
}

const LegacyNode *legacy_conf_find(const LegacyConf *c, const LegacyNode *parent, const char *name) {
        return find(c, parent, name, false);
}

const LegacyNode *legacy_conf_find_block(const LegacyConf *c, const LegacyNode *parent, const char *name) {
        return find(c, parent, name, true);
}

StringView string_view(const char *text) {
        return (StringView){ text, text ? strlen(text) : 0 };
}

static bool is_printable(StringView p) {
        return !p.text || utf8_is_printable((const uint8_t *) p.text, p.size);
}

ssize_t legacy_add(LegacyReader *r, size_t parent, StringView name, StringView value, unsigned line) {
        LegacyConf *c = &r->conf;

        if (!is_printable(name) || !is_printable(value))
                return conf_refuse(r->error, r->path, line, "this line is not printable text");
        if (c->n >= LEGACY_NODES_MAX)
                return conf_refuse(
                        r->error, r->path, line, "there are more than %d settings", LEGACY_NODES_MAX);
        if (c->n == c->allocated) {
                size_t allocated = c->allocated == 0 ? 64 : 2 * c->allocated;
                LegacyNode *nodes = reallocarray(c->nodes, allocated, sizeof(*nodes));

                if (!nodes)
                        return -ENOMEM;
                c->nodes = nodes;
                c->allocated = allocated;
        }
        LegacyNode *node = &c->nodes[c->n++];
        *node = (LegacyNode){
                .name = strndup(name.text, name.size),
                .value = value.text ? strndup(value.text, value.size) : NULL,
                .line = line,
                .is_block = !value.text,
                .parent = parent,
        };
        return !node->name || (value.text && !node->value) ? -ENOMEM : (ssize_t) c->n - 1;
}
