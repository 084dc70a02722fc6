/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "verbs/explain-rules.h"
#include "util/output.h"

static void add_citation(
        Citations *all, const char *subject, const ConfWord *place, const char *key, const char *value) {
        all->list = must(array_grow(all->list, all->n, sizeof(*all->list)));
        all->list[all->n++] = (Citation){ must(strdup(subject)), must(strdup(place->path)),
                text_format("%s=%s", key, value), place->line };
}

static void add_word(Citations *all, const char *subject, GroupKey key, const ConfWord *word) {
        if (word)
                add_citation(all, subject, word, group_key_name(key), word->text);
}

void cite_domain(Citations *all, const GroupFile *g, const char *subject, const PolicyDomain *domain,
        bool as_source) {
        const ConfWord *named =
                group_file_member(g, (Identity){ .name = domain->name, .uuid = domain->uuid });
        const ConfWords *members = &g->words[GROUP_MEMBERS];

        add_word(all, subject, GROUP_MEMBERS, named);
        for (size_t i = 0; !named && i < members->n; i++)
                if (policy_word_matches(members->list[i].text, domain))
                        add_word(all, subject, GROUP_MEMBERS, &members->list[i]);
        if (as_source)
                add_word(all, subject, GROUP_SOURCES, group_file_uuid_source(g, domain->uuid));
}

void cite_source(Citations *all, const GroupFile *g, const char *source) {
        Requester requester;

        if (requester_parse(source, &requester, &(const char *){ NULL }) < 0)
                return;
        for (const ConfWord *word = NULL; (word = group_file_next_source(g, &requester, word));)
                add_word(all, source, GROUP_SOURCES, word);
}

void cite_actions(Citations *all, const GroupFile *g, const char *action) {
        const ConfWords *actions = &g->words[GROUP_ACTIONS];
        _cleanup_free_ char *text = NULL;

        for (size_t i = 0; i < actions->n; i++)
                text_append(&text, " ", actions->list[i].text);
        if (actions->n > 0)
                add_citation(all, action, actions->list, group_key_name(GROUP_ACTIONS), text);
}

/* Userdata for never_list_find(). */
typedef struct Citing {
        Citations *all;
        const char *subject;
} Citing;

static void add_never(const ConfWord *word, void *userdata) {
        const Citing *citing = userdata;

        add_citation(citing->all, citing->subject, word, "Never", word->text);
}

void cite_never(Citations *all, const NeverList *never, const char *subject, const PolicyDomain *domain) {
        never_list_find(never, domain, add_never, &(Citing){ all, subject });
}

void citations_done(Citations *all) {
        for (size_t i = 0; i < all->n; i++) {
                free(all->list[i].subject);
                free(all->list[i].file);
                free(all->list[i].text);
        }
        free(all->list);
        *all = (Citations){};
}
