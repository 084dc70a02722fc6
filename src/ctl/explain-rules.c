/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "explain-rules.h"
#include "conf-list.h"
#include "output.h"

#include <arpa/inet.h>
#include <string.h>

static void add(Rules *all, const char *subject, const char *file, unsigned line, const char *key,
        const char *value) {
        all->list = must(reallocarray(all->list, all->n + 1, sizeof(*all->list)));
        all->list[all->n++] =
                (Rule){ must(strdup(subject)), must(strdup(file)), text_format("%s=%s", key, value), line };
}

static void add_word(Rules *all, const char *subject, const GroupFile *g, GroupKey key, const GroupWord *w) {
        if (w)
                add(all, subject, g->path, w->line, group_key_name(key), w->text);
}

void rules_add_domain(
        Rules *all, const GroupFile *g, const RuleDomain *domain, bool is_member, bool as_source) {
        const GroupWord *named = group_file_find(g, GROUP_MEMBERS, domain->name, domain->uuid);
        const GroupWords *members = &g->words[GROUP_MEMBERS];

        add_word(all, domain->shown, g, GROUP_MEMBERS, named);
        for (size_t i = 0; is_member && !named && i < members->n; i++)
                if (group_word_is_label(members->list[i].text))
                        add_word(all, domain->shown, g, GROUP_MEMBERS, &members->list[i]);
        if (as_source)
                add_word(all, domain->shown, g, GROUP_SOURCES,
                        group_file_find(g, GROUP_SOURCES, NULL, domain->uuid));
}

static bool network_contains(const char *network, const char *address) {
        _cleanup_free_ char *base = must(strndup(network, strcspn(network, "/")));
        int family = strchr(address, ':') ? AF_INET6 : AF_INET;
        unsigned long max = family == AF_INET ? 32 : 128,
                      bits = network[strlen(base)] ? strtoul(network + strlen(base) + 1, NULL, 10) : max;
        uint8_t a[16], b[16];

        if (bits > max || inet_pton(family, base, a) != 1 || inet_pton(family, address, b) != 1)
                return false;
        return memcmp(a, b, bits / 8) == 0 &&
               (bits % 8 == 0 || (a[bits / 8] ^ b[bits / 8]) >> (8 - bits % 8) == 0);
}

void rules_add_source(Rules *all, const GroupFile *g, const char *source) {
        const GroupWords *sources = &g->words[GROUP_SOURCES];

        for (size_t i = 0; i < sources->n; i++)
                if (strcmp(sources->list[i].text, source) == 0 ||
                        network_contains(sources->list[i].text, source))
                        add_word(all, source, g, GROUP_SOURCES, &sources->list[i]);
}

void rules_add_actions(Rules *all, const GroupFile *g, const char *action) {
        const GroupWords *actions = &g->words[GROUP_ACTIONS];
        _cleanup_free_ char *text = must(strdup(""));

        for (size_t i = 0; i < actions->n; i++) {
                _cleanup_free_ char *before = text;

                text = text_format("%s%s%s", before, i > 0 ? " " : "", actions->list[i].text);
        }
        if (actions->n > 0)
                add(all, action, g->path, actions->list[0].line, group_key_name(GROUP_ACTIONS), text);
}

/* The value if the line assigns Never=, or NULL. */
static char *never_value(char *line) {
        line += strspn(line, " \t");
        if (!starts_with(line, "Never"))
                return NULL;
        line += strlen("Never");
        line += strspn(line, " \t");
        return *line == '=' ? line + 1 : NULL;
}

void rules_add_never(Rules *all, const char *path, const char *text, const RuleDomain *domain) {
        _cleanup_free_ char *copy = must(strdup(text)), *word = must(strdup(text));
        bool continued = false;
        unsigned number = 0;

        for (char *rest = copy, *line; (line = strsep(&rest, "\n"));) {
                char *value = continued ? line : never_value(line);

                number++;
                if (!value)
                        continue;
                size_t n = strcspn(value, "\r");
                continued = n > 0 && value[n - 1] == '\\';
                value[n - continued] = '\0';
                for (ConfListReader r = { .next = value }; conf_list_next(&r, word);)
                        if (group_word_is_label(word) ||
                                group_word_is_domain(word, domain->name, domain->uuid))
                                add(all, domain->shown, path, number, "Never", word);
        }
}

void rules_done(Rules *all) {
        for (size_t i = 0; i < all->n; i++) {
                free(all->list[i].subject);
                free(all->list[i].file);
                free(all->list[i].text);
        }
        free(all->list);
        *all = (Rules){};
}
