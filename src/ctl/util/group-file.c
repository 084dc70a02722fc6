/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "util/group-file.h"
#include "basic/file-io.h"
#include "protocol/wire.h"
#include "state/paths.h"
#include "util/output.h"

static void drop_words(GroupFile *g) {
        for (GroupKey key = 0; key < _GROUP_KEY_MAX; key++)
                conf_words_truncate(&g->words[key], 0);
}

static bool has_section(const char *text) {
        for (const char *line = text; line; line = strchr(line, '\n')) {
                line += *line == '\n';
                for (size_t n; (n = utf8_blank_length(line)) > 0;)
                        line += n;
                if (*line == '[')
                        return true;
        }
        return false;
}

void group_file_done(GroupFile *g) {
        drop_words(g);
        free(g->name);
        free(g->path);
        free(g->text);
        *g = (GroupFile){};
}

int group_file_parse(const char *name, const char *path, const char *text, size_t size, GroupFile *ret) {
        _cleanup_(group_file_done)
                GroupFile g = { .name = strdup(name), .path = strdup(path), .text = strndup(text, size) };

        if (!g.name || !g.path || !g.text)
                return -ENOMEM;
        g.error = policy_read_group(path, text, size, g.words, &g.why);
        if (g.error == -ENOMEM)
                return -ENOMEM;
        if (g.error < 0)
                drop_words(&g);
        g.has_section = has_section(g.text);
        *ret = TAKE(g, (GroupFile){});
        return 0;
}

static int load_file(const char *path, const char *name, void *userdata) {
        _cleanup_free_ char *text = NULL;
        GroupFiles *all = userdata;
        GroupFile *list = array_grow(all->list, all->n, sizeof(*list));

        if (!list)
                return -ENOMEM;
        all->list = list;
        ssize_t size = state_read_path(path, CONF_FILE_MAX, &text);
        int r = group_file_parse(
                name, path, size < 0 ? "" : text, size < 0 ? 0 : (size_t) size, &list[all->n]);
        if (r < 0)
                return r;
        GroupFile *g = &list[all->n++];
        if (size < 0) {
                g->error = (int) size;
                (void) conf_refuse_access(&g->why, path, "cannot be read", g->error);
        }
        return 0;
}

int group_files_load(const char *directory, GroupFiles *ret) {
        _cleanup_(group_files_done) GroupFiles all = {};
        int r = conf_each_file(directory, ".conf", load_file, &all);

        if (r < 0)
                return r;
        *ret = TAKE(all, (GroupFiles){});
        return 0;
}

void group_files_done(GroupFiles *all) {
        for (size_t i = 0; i < all->n; i++)
                group_file_done(&all->list[i]);
        free(all->list);
        *all = (GroupFiles){};
}

const GroupFile *group_files_find(const GroupFiles *all, const char *name) {
        for (size_t i = 0; i < all->n; i++)
                if (streq(all->list[i].name, name))
                        return &all->list[i];
        return NULL;
}

Identity identity_of_word(const char *word) {
        return wire_is_uuid(word) ? (Identity){ .uuid = word } : (Identity){ .name = word, .word = word };
}

bool group_word_is_domain(const char *word, Identity id) {
        return (id.word && streq(word, id.word)) ||
               policy_word_matches(word, &(PolicyDomain){ id.name ?: "", id.uuid ?: "", "" });
}

const ConfWord *group_file_word(const GroupFile *g, GroupKey key, Identity id) {
        const ConfWords *words = &g->words[key];

        for (size_t i = 0; i < words->n; i++)
                if (group_word_is_domain(words->list[i].text, id))
                        return &words->list[i];
        return NULL;
}

const ConfWord *group_file_member(const GroupFile *g, Identity id) {
        return group_file_word(g, GROUP_MEMBERS, id);
}

const char *group_word_node(const char *word, Identity id) {
        const char *separator = strrchr(word, '=');
        _cleanup_free_ char *domain = separator ? strndup(word, (size_t) (separator - word)) : NULL;

        return domain && *domain && group_word_is_domain(domain, id) ? separator + 1 : NULL;
}

const char *group_file_node(const GroupFile *g, Identity id) {
        const char *node = NULL;

        for (size_t i = 0; !node && i < g->words[GROUP_NODES].n; i++)
                node = group_word_node(g->words[GROUP_NODES].list[i].text, id);
        return node;
}

const ConfWord *group_file_next_source(
        const GroupFile *g, const Requester *requester, const ConfWord *previous) {
        const ConfWords *sources = &g->words[GROUP_SOURCES];

        for (size_t i = previous ? (size_t) (previous - sources->list) + 1 : 0; i < sources->n; i++) {
                int r = policy_source_matches(sources->list[i].text, requester);

                if (r < 0)
                        return must(NULL); /* out of memory */
                if (r > 0)
                        return &sources->list[i];
        }
        return NULL;
}

const ConfWord *group_file_key_source(const GroupFile *g, const char *key) {
        Requester requester = {};
        int n = snprintf(requester.key, sizeof(requester.key), "%s", key);

        return (size_t) n < sizeof(requester.key) ? group_file_next_source(g, &requester, NULL) : NULL;
}

const ConfWord *group_file_uuid_source(const GroupFile *g, const char *uuid) {
        Requester requester = {};

        requester_set_domain(&requester, "", uuid ?: "", "");
        return group_file_next_source(g, &requester, NULL);
}

static bool lists_action(const GroupFile *g, const char *action) {
        for (size_t i = 0; i < g->words[GROUP_ACTIONS].n; i++)
                if (streq(g->words[GROUP_ACTIONS].list[i].text, action))
                        return true;
        return false;
}

bool group_file_has_only_off(const GroupFile *g) {
        return lists_action(g, "off") && !lists_action(g, "reboot");
}

char *group_name_of_argument(char *argument) {
        char *name =
                argument + (starts_with(argument, GROUP_FILES_DIR "/") ? strlen(GROUP_FILES_DIR "/") : 0);
        char *suffix = strrchr(name, '.');
        _cleanup_free_ char *literal = text_format(GROUP_FILES_DIR "/%s.conf", argument);

        /* A group that has such a name stays within reach. */
        if (!suffix || suffix == name || !streq(suffix, ".conf") || access(literal, F_OK) == 0)
                return argument;
        *suffix = '\0';
        return name;
}
