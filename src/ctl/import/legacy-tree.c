/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "import/legacy-tree-builder.h"
#include "protocol/wire.h"
#include "util/output.h"

#include <stdarg.h>
#include <stdio.h>

void legacy_conf_done(LegacyConf *c) {
        for (size_t i = 0; i < c->n; i++) {
                free(c->nodes[i].name);
                free(c->nodes[i].value);
        }
        free(c->nodes);
        name_index_done(&c->last);
        *c = (LegacyConf){};
}

static size_t scope_of(size_t parent, bool is_block) {
        return 2 * parent + is_block;
}

static const LegacyNode *find_node(
        const LegacyConf *c, const LegacyNode *parent, const char *name, bool is_block) {
        size_t i = parent ? name_index_get(&c->last, scope_of((size_t) (parent - c->nodes), is_block), name)
                          : 0;

        return i > 0 ? &c->nodes[i] : NULL;
}

const LegacyNode *legacy_conf_find(const LegacyConf *c, const LegacyNode *parent, const char *name) {
        return find_node(c, parent, name, false);
}

const LegacyNode *legacy_conf_find_block(const LegacyConf *c, const LegacyNode *parent, const char *name) {
        return find_node(c, parent, name, true);
}

StringView string_view(const char *text) {
        return (StringView){ text, text ? strlen(text) : 0 };
}

size_t legacy_blank(const char *text, size_t size) {
        if (size >= 1 && *text && strchr(" \t\r\n", *text))
                return 1;
        if (size >= 2 && memcmp(text, "\xc2\xa0", 2) == 0)
                return 2;
        return size >= 3 && memcmp(text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
}

StringView string_view_strip(StringView v) {
        size_t n, end = 0;

        while ((n = legacy_blank(v.text, v.size)) > 0)
                v = (StringView){ v.text + n, v.size - n };
        for (size_t i = 0; i < v.size; i += n ?: 1) {
                n = legacy_blank(v.text + i, v.size - i);
                if (n == 0)
                        end = i + 1;
        }
        return (StringView){ v.text, end };
}

static void link_node(LegacyConf *c, size_t i) {
        const LegacyNode *node = &c->nodes[i];
        LegacyNode *parent = &c->nodes[node->parent];

        if (parent->last_child > 0)
                c->nodes[parent->last_child].next = i;
        else
                parent->first_child = i;
        parent->last_child = i;
        name_index_set(&c->last, scope_of(node->parent, node->is_block), node->name, i);
}

static bool is_printable(StringView p) {
        return !p.text || utf8_is_printable((const uint8_t *) p.text, p.size);
}

static ssize_t add_node(
        LegacyReader *r, size_t parent, StringView name, StringView value, unsigned line, bool is_block) {
        LegacyConf *c = &r->conf;

        if (!is_printable(name) || !is_printable(value))
                return conf_refuse(r->error, r->path, line, "this line is not printable text");
        if (c->n >= LEGACY_NODES_MAX)
                return conf_refuse(
                        r->error, r->path, line, "there are more than %d settings", LEGACY_NODES_MAX);
        c->nodes = must(array_grow(c->nodes, c->n, sizeof(*c->nodes)));
        c->nodes[c->n++] = (LegacyNode){
                .name = must(strndup(name.text, name.size)),
                .value = value.text ? must(strndup(value.text, value.size)) : NULL,
                .line = line,
                .is_block = is_block,
                .parent = parent,
        };
        link_node(c, c->n - 1);
        return (ssize_t) c->n - 1;
}

ssize_t legacy_add(LegacyReader *r, size_t parent, StringView name, StringView value, unsigned line) {
        return add_node(r, parent, name, value, line, !value.text);
}

ssize_t legacy_add_block(LegacyReader *r, size_t parent, StringView name, StringView value, unsigned line) {
        return add_node(r, parent, name, value, line, true);
}

int legacy_note(LegacyReader *r, unsigned line, const char *format, ...) {
        char text[512];
        va_list ap;

        va_start(ap, format);
        (void) vsnprintf(text, sizeof(text), format, ap);
        va_end(ap);
        utf8_make_printable(text, strlen(text));
        ssize_t i = legacy_add(r, LEGACY_TOP, string_view(LEGACY_NOTE), string_view(text), line);
        return i < 0 ? (int) i : 0;
}
