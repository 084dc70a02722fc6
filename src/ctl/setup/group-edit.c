/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/group-edit.h"
#include "conf/conf-list.h"
#include "util/output.h"

#define SEPARATORS " \t,"

enum { COLUMNS = 100 }; /* beyond which a new assignment is started */

/* One word more or less for a key, and the text that achieves it. */
typedef struct Edit {
        GroupKey key;
        const char *appended;
        const ConfWord *removed;
        size_t start, end; /* of the bytes to replace */
        const char *replacement;
} Edit;

static bool has_exactly(const ConfWords *words, const ConfWords *before, const Edit *e) {
        size_t n = 0;

        for (size_t i = 0; i < before->n; i++)
                if (&before->list[i] != e->removed &&
                        (n >= words->n || !streq(words->list[n++].text, before->list[i].text)))
                        return false;
        return e->appended ? words->n == n + 1 && streq(words->list[n].text, e->appended) : words->n == n;
}

/* The file says who may fence whom, so the result is verified word by word. */
static int apply(GroupFile *g, const Edit *e) {
        _cleanup_free_ char *text =
                text_format("%.*s%s%s", (int) e->start, g->text, e->replacement, g->text + e->end);
        _cleanup_(group_file_done) GroupFile edited = {};

        int r = group_file_parse(g->name, g->path, text, strlen(text), &edited);
        if (r < 0)
                return r;
        for (GroupKey key = 0; key < _GROUP_KEY_MAX; key++)
                if (edited.error < 0 ||
                        !has_exactly(&edited.words[key], &g->words[key], key == e->key ? e : &(Edit){}))
                        return -EINVAL;
        group_file_done(g);
        *g = TAKE(edited, (GroupFile){});
        return 0;
}

static size_t line_start(const char *text, size_t offset) {
        while (offset > 0 && text[offset - 1] != '\n')
                offset--;
        return offset;
}

static size_t line_end(const char *text, size_t offset) {
        offset += strcspn(text + offset, "\n");
        return offset + (text[offset] == '\n');
}

static const char *newline_of(const GroupFile *g) {
        return strstr(g->text, "\r\n") ? "\r\n" : "\n";
}

/* A line to insert at the start of another, or at the end of the file. An empty line ends a dangling continuation. */
static char *format_assignment(const GroupFile *g, size_t at, GroupKey key, const char *quoted) {
        const char *newline = newline_of(g);
        bool open = at > 0 && g->text[at - 1] != '\n', dangling = false;

        for (size_t i = 0; i < _GROUP_KEY_MAX; i++) {
                const ConfWord *last = g->words[i].n > 0 ? &g->words[i].list[g->words[i].n - 1] : NULL;

                dangling = dangling ||
                           (last && last->end <= at && memchr(g->text + last->end, '\\', at - last->end));
        }
        return text_format("%s%s%s%s%s=%s%s", open ? newline : "", dangling ? newline : "",
                g->has_section ? "" : "[Group]", g->has_section ? "" : newline, group_key_name(key), quoted,
                newline);
}

int group_edit_append(GroupFile *g, GroupKey key, const char *word) {
        const ConfWord *last = g->words[key].n > 0 ? &g->words[key].list[g->words[key].n - 1] : NULL;
        _cleanup_free_ char *quoted = conf_list_quote(word), *text = NULL;
        size_t at = last ? last->setting_end : strlen(g->text);

        if (!quoted)
                return -EINVAL;
        if (last && last->end - line_start(g->text, last->end) + strlen(quoted) < COLUMNS) {
                at = last->end;
                text = text_format(" %s", quoted);
        } else
                text = format_assignment(g, at, key, quoted);
        return apply(
                g, &(Edit){ .key = key, .appended = word, .start = at, .end = at, .replacement = text });
}

/* The comments of an assignment that has only this word, each on a line of its own. */
static char *comments_around(const char *text, const ConfWord *word) {
        char *comments = must(calloc(1, word->setting_end - word->setting_start + 1));

        for (size_t i = word->setting_start, used = 0; i < word->setting_end;)
                if (i == word->start)
                        i = word->end;
                else if (text[i] == '#' || text[i] == ';') {
                        size_t end = line_end(text, i);

                        memcpy(comments + used, text + i, end - i);
                        used += end - i;
                        i = end;
                } else
                        i++;
        return comments;
}

static bool consists_of(const char *text, size_t start, size_t end, const char *characters) {
        return start + strspn(text + start, characters) >= end;
}

/* Widens the edit to the separators, and to the continuation line, that only this word needs. */
static void widen(const GroupFile *g, const ConfWord *previous, const ConfWord *next, Edit *e) {
        const ConfWord *word = e->removed;
        size_t first = line_start(g->text, word->start), last = line_end(g->text, word->end);

        if (next && next->line == word->line)
                e->end = next->start;
        else if (previous &&
                 consists_of(g->text, previous->end, word->start, next ? SEPARATORS : SEPARATORS "\\\r\n"))
                e->start = previous->end;
        else if (next && consists_of(g->text, first, word->start, SEPARATORS) &&
                 consists_of(g->text, word->end, last, SEPARATORS "\\\r\n")) {
                e->start = first;
                e->end = last;
        } else if (!next && !consists_of(g->text, word->end, last, SEPARATORS "\\\r\n"))
                e->replacement = newline_of(g); /* a comment line would not end the continuation */
}

int group_edit_remove(GroupFile *g, GroupKey key, const ConfWord *word) {
        const ConfWords *words = &g->words[key];
        const ConfWord *previous = word > words->list && word[-1].setting_start == word->setting_start
                                           ? word - 1
                                           : NULL,
                       *next = word + 1 < words->list + words->n &&
                                               word[1].setting_start == word->setting_start
                                       ? word + 1
                                       : NULL;
        Edit e = { .key = key, .removed = word, .start = word->start, .end = word->end, .replacement = "" };
        _cleanup_free_ char *comments = NULL;

        if (previous || next)
                widen(g, previous, next, &e);
        else {
                e.start = word->setting_start;
                e.end = word->setting_end;
                e.replacement = comments = comments_around(g->text, word);
        }
        return apply(g, &e);
}
