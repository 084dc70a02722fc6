/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "import/translation.h"
#include "conf-list.h"

#include <string.h>

static const LegacyNode *mark_handled(Translation *t, const LegacyNode *node) {
        if (node)
                t->handled[node - t->old->nodes] = true;
        return node;
}

const LegacyNode *translation_find(Translation *t, const LegacyNode *parent, const char *name) {
        const LegacyNode *node = mark_handled(t, legacy_conf_find(t->old, parent, name));

        if (!node || *node->value)
                return node;
        plan_note(t->plan, node->line, "%s: fence_virtd cannot read an empty value; using the default",
                node->name);
        return NULL;
}

const LegacyNode *translation_find_block(Translation *t, const LegacyNode *parent, const char *name) {
        return mark_handled(t, legacy_conf_find_block(t->old, parent, name));
}

char *translation_quote(Translation *t, const char *word) {
        char *quoted = conf_list_quote(word);

        if (!quoted)
                t->plan->out_of_memory = true;
        return quoted;
}

void translation_section(Translation *t, const char *name) {
        plan_write(
                t->plan, IMPORTED_CONF, "%s[%s]\n", plan_has_file(t->plan, IMPORTED_CONF) ? "\n" : "", name);
}

void translation_file_name(const char *text, char ret[static FILE_NAME_SIZE]) {
        static const char good[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_";
        size_t n = 0;

        for (; text[n] && n < FILE_NAME_SIZE - 1; n++)
                ret[n] = text[n];
        ret[n] = '\0';
        for (size_t i = strspn(ret, good); i < n; i += strspn(ret + i, good))
                ret[i] = '_';
}
