/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "policy/never-list.h"
#include "policy/policy-data.h"

#include <string.h>

typedef struct Warnings {
        const char *lost, *other; /* lost: a protection may have been lost */
} Warnings;

/* "# text" is a comment in every syntax. "; db1" may be meant as a separator, and "#1" as a name. */
static bool is_certain_comment(const char *comment) {
        return *comment == '#' && strchr(" \t", comment[strspn(comment, "#")]);
}

static int add_entries(ConfListReader *list, char *word, NeverList *l, const char **reason) {
        int r = 0;

        while (r >= 0 && conf_list_next(list, word)) {
                r = policy_check_member_word(word, reason);
                if (r >= 0 && l->entries.n >= POLICY_ENTRIES_MAX) {
                        *reason = "there are more than 65536 entries";
                        r = -E2BIG;
                }
                if (r >= 0)
                        r = conf_list_add(&l->entries, word);
                if (r >= 0)
                        r = conf_words_add(&l->entry_words, &l->origin, list, word);
        }
        return r;
}

/* The old reading refused commas. Words without special characters are entries already, or part of a quoted name. */
static int add_aliases(const char *line, const char *comment, char *word, NeverList *l, Warnings *w) {
        ConfListReader old = { .next = line, .literal = true };
        int r = 0;

        while (r >= 0 && conf_list_next(&old, word)) {
                bool in_comment = comment && old.start >= comment;

                if (in_comment && is_certain_comment(comment)) {
                        if (old.start > comment)
                                w->lost = "the comment protects nothing, but version 0.1.0 protected the "
                                          "names in it; list any such name before the #, and move the "
                                          "comment to a line of its own";
                } else if (in_comment || (conf_list_needs_quotes(word) && !strchr(word, ','))) {
                        r = conf_list_add(&l->aliases, word);
                        if (r >= 0)
                                r = conf_words_add(&l->alias_words, &l->origin, &old, word);
                }
        }
        if (comment && !is_certain_comment(comment))
                w->other = "the text after ; or # may be names rather than a comment, so they are protected "
                           "too; move a comment to a line of its own, and separate names by spaces";
        return r;
}

static int parse_line(const char *line, char *word, NeverList *l, Warnings *w, const char **reason) {
        ConfListReader list = { .next = line };
        size_t n = l->entries.n;

        int r = add_entries(&list, word, l, reason);
        if (r == -EINVAL && !strchr(line, ',')) {
                conf_list_truncate(&l->entries, n);
                conf_words_truncate(&l->entry_words, n);
                w->other = "this is not a valid list, so only spaces separate its words";
                return add_entries(&(ConfListReader){ .next = line, .literal = true }, word, l, reason);
        }
        if (list.doubt)
                w->other = list.doubt;
        return r < 0 ? r : add_aliases(line, list.comment, word, l, w);
}

int never_list_parse(const char *value, void *target, const char **reason) {
        _cleanup_free_ char *copy = strdup(value), *word = strdup(value);
        int r = copy && word ? 0 : -ENOMEM;
        NeverList *l = target;
        Warnings w = {};

        l->origin.value = copy;
        if (!*value)
                never_list_done(l);
        for (char *rest = copy; r >= 0 && rest;)
                r = parse_line(strsep(&rest, "\n"), word, l, &w, reason);
        l->origin.value = NULL;
        if (r < 0)
                return r;
        *reason = w.lost ? w.lost : w.other;
        return *reason ? CONF_WARNING : 0;
}

void never_list_find(const NeverList *l, const PolicyDomain *domain,
        void (*each)(const ConfWord *word, void *userdata), void *userdata) {
        bool (*const tests[][2])(const char *word, const PolicyDomain *domain) = {
                { policy_word_matches, policy_alias_matches },
                { policy_label_may_match, policy_label_may_match },
        };
        const ConfWords *const lists[] = { &l->entry_words, &l->alias_words };
        bool found = false;

        for (size_t pass = 0; pass < ELEMENTSOF(tests) && !found; pass++)
                for (size_t k = 0; k < ELEMENTSOF(lists); k++)
                        for (size_t i = 0; i < lists[k]->n; i++)
                                if (tests[pass][k](lists[k]->list[i].text, domain)) {
                                        each(&lists[k]->list[i], userdata);
                                        found = true;
                                }
}

void never_list_done(NeverList *l) {
        conf_words_truncate(&l->entry_words, 0);
        conf_words_truncate(&l->alias_words, 0);
        conf_list_done(&l->entries);
        conf_list_done(&l->aliases);
}
