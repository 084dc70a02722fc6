/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "group-file.h"
#include "conf-list.h"
#include "file-io.h"
#include "wire.h"

#include <string.h>
#include <strings.h>

/* conf_parse() delivers each assignment without its position, so this follows it through the physical lines. */
typedef struct Reading {
        GroupFile *group;
        const char *line; /* the next one that has not been matched */
        unsigned number;
} Reading;

static void skip_line(Reading *r) {
        r->line += strcspn(r->line, "\n");
        r->line += *r->line == '\n';
        r->number++;
}

static char first_character(const char *line) {
        for (size_t n; (n = utf8_blank_length(line)) > 0;)
                line += n;
        return *line;
}

/* Moves to the first line that contains the bytes, apart from comments, and returns their position or NULL. */
static const char *seek(Reading *r, const char *from, const char *bytes, size_t n) {
        for (; *r->line; skip_line(r), from = r->line) {
                const char *found = memmem(from, strcspn(from, "\n"), bytes, n);

                if (found && !strchr(n == 1 && *bytes == '=' ? "#;[" : "#;", first_character(r->line)))
                        return found;
        }
        return NULL;
}

static int add_word(GroupWords *words, const char *text, GroupWord word) {
        GroupWord *list = reallocarray(words->list, words->n + 1, sizeof(*list));

        if (!list)
                return -ENOMEM;
        words->list = list;
        word.text = strdup(text);
        if (!word.text)
                return -ENOMEM;
        list[words->n++] = word;
        return 0;
}

/* part: one physical line's share of a value, which is at `position` in the file. */
static int take_part(Reading *r, GroupWords *words, const char *part, const char *position) {
        _cleanup_free_ char *text = malloc(strlen(part) + 1);
        size_t offset = (size_t) (position - r->group->text);
        ConfListReader list = { .next = part };
        int k = text ? 0 : -ENOMEM;

        while (k >= 0 && conf_list_next(&list, text))
                k = add_word(words, text,
                        (GroupWord){ .line = r->number,
                                .start = offset + (size_t) (list.start - part),
                                .end = offset + (size_t) (list.next - part) });
        return k;
}

static int take_value(Reading *r, GroupKey key, const char *value) {
        _cleanup_free_ char *copy = strdup(value);
        GroupWords *words = &r->group->words[key];
        const char *position = seek(r, r->line, "=", 1);
        size_t first = words->n, start = (size_t) (r->line - r->group->text);

        if (!copy || !position)
                return copy ? -EINVAL : -ENOMEM;
        position++;
        for (char *rest = copy, *part; (part = strsep(&rest, "\n"));) {
                if (!first_character(part))
                        continue;
                position = seek(r, position, part, strlen(part));
                int k = position ? take_part(r, words, part, position) : -EINVAL;
                if (k < 0)
                        return k;
                position += strlen(part);
        }
        skip_line(r);
        for (size_t i = first; i < words->n; i++) {
                words->list[i].setting_start = start;
                words->list[i].setting_end = (size_t) (r->line - r->group->text);
        }
        return 0;
}

static int parse_members(const char *value, void *target, const char **reason) {
        return take_value(target, GROUP_MEMBERS, value);
}

static int parse_nodes(const char *value, void *target, const char **reason) {
        return take_value(target, GROUP_NODES, value);
}

static int parse_sources(const char *value, void *target, const char **reason) {
        return take_value(target, GROUP_SOURCES, value);
}

static int parse_actions(const char *value, void *target, const char **reason) {
        return take_value(target, GROUP_ACTIONS, value);
}

static const ConfItem items[_GROUP_KEY_MAX] = {
        [GROUP_MEMBERS] = { "Group", "Members", parse_members, 0, CONF_LIST | CONF_REPEATABLE },
        [GROUP_NODES] = { "Group", "Nodes", parse_nodes, 0, CONF_LIST | CONF_REPEATABLE },
        [GROUP_SOURCES] = { "Group", "Sources", parse_sources, 0, CONF_LIST | CONF_REPEATABLE },
        [GROUP_ACTIONS] = { "Group", "Actions", parse_actions, 0, CONF_LIST },
};

const char *group_key_name(GroupKey key) {
        return items[key].key;
}

static void drop_words(GroupFile *g) {
        for (GroupWords *words = g->words; words < g->words + _GROUP_KEY_MAX; words++) {
                for (size_t i = 0; i < words->n; i++)
                        free(words->list[i].text);
                free(words->list);
                *words = (GroupWords){};
        }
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
        Reading r = { .group = &g, .line = g.text, .number = 1 };

        if (!g.name || !g.path || !g.text)
                return -ENOMEM;
        g.error = conf_parse(path, text, size, items, ELEMENTSOF(items), &r, &g.why);
        if (g.error == -ENOMEM)
                return -ENOMEM;
        if (g.error < 0)
                drop_words(&g);
        for (r.line = g.text; *r.line && !g.has_section; skip_line(&r))
                g.has_section = first_character(r.line) == '[';
        *ret = TAKE(g, (GroupFile){});
        return 0;
}

static int load_file(const char *path, const char *name, void *userdata) {
        _cleanup_free_ char *text = NULL;
        GroupFiles *all = userdata;
        GroupFile *list = reallocarray(all->list, all->n + 1, sizeof(*list));

        if (!list)
                return -ENOMEM;
        all->list = list;
        ssize_t size = read_file_alloc(AT_FDCWD, path, CONF_FILE_MAX, &text);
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
                if (strcmp(all->list[i].name, name) == 0)
                        return &all->list[i];
        return NULL;
}

bool group_word_is_label(const char *word) {
        return starts_with(word, LABEL_PREFIX);
}

bool group_word_is_domain(const char *word, const char *name, const char *uuid) {
        char dashed[WIRE_UUID_SIZE + 1];

        if (wire_is_uuid(word))
                return uuid && strcasecmp(word, uuid) == 0;
        if (uuid && conf_list_dashless_uuid(word, dashed) && strcasecmp(dashed, uuid) == 0)
                return true;
        return name && strcmp(word, name) == 0;
}

const GroupWord *group_file_find(const GroupFile *g, GroupKey key, const char *name, const char *uuid) {
        for (size_t i = 0; i < g->words[key].n; i++)
                if (group_word_is_domain(g->words[key].list[i].text, name, uuid))
                        return &g->words[key].list[i];
        return NULL;
}

const char *group_word_node(const char *word, const char *name, const char *uuid) {
        const char *separator = strrchr(word, '=');
        _cleanup_free_ char *domain = separator ? strndup(word, (size_t) (separator - word)) : NULL;

        return domain && group_word_is_domain(domain, name, uuid) ? separator + 1 : NULL;
}

const char *group_file_node(const GroupFile *g, const char *name, const char *uuid) {
        const char *node = NULL;

        for (size_t i = 0; !node && i < g->words[GROUP_NODES].n; i++)
                node = group_word_node(g->words[GROUP_NODES].list[i].text, name, uuid);
        return node;
}
