/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "conf/conf-list.h"
#include "basic/utf8.h"
#include "protocol/wire.h"

#include <ctype.h>

typedef struct Quotes {
        const char *open, *close;
} Quotes;

/* Word processors and web pages substitute the typographic ones. */
static const Quotes quotes[] = { { "\"", "\"" }, { "'", "'" }, { "“", "”" }, { "‘", "’" }, { "„", "“" } };

static const char unmatched[] = "a quote does not enclose a whole word, and counts as part of the name; "
                                "write \"my vm\"",
                  inner[] = "# or ; within a word counts as part of the name; put a space before a comment, "
                            "or quote the name",
                  glued[] = "a word that begins with # or ; begins a comment; put a space after that "
                            "character, or quote the name";

static size_t separator_length(const char *s) {
        return *s == ',' || *s == '\n' ? 1 : utf8_blank_length(s);
}

static bool ends_word(const char *s) {
        return !*s || separator_length(s) > 0;
}

static bool is_comment(const char *s) {
        return *s == '#' || *s == ';';
}

static const char *comment_doubt(const char *s) {
        return ends_word(s + strspn(s, "#;")) ? NULL : glued;
}

static const Quotes *opening_quote(const char *s) {
        for (size_t i = 0; i < ELEMENTSOF(quotes); i++)
                if (starts_with(s, quotes[i].open))
                        return &quotes[i];
        return NULL;
}

/* Returns the end of the quoted word at s, or NULL if there is none. ret_word may be NULL, or s. */
static const char *read_quoted(const char *s, char *ret_word) {
        const Quotes *q = opening_quote(s);
        size_t n = 0;

        if (!q)
                return NULL;
        for (s += strlen(q->open); !starts_with(s, q->close); s++) {
                /* Stopping at the next opening quote keeps the time linear. */
                if (!*s || *s == '\n' || starts_with(s, q->open))
                        return NULL;
                if (*q->open == '"' && *s == '\\' && (s[1] == '"' || s[1] == '\\'))
                        s++;
                if (ret_word)
                        ret_word[n++] = *s;
        }
        s += strlen(q->close);
        if (ret_word)
                ret_word[n] = '\0';
        return ends_word(s) ? s : NULL;
}

static void note_doubt(ConfListReader *r, const char *doubt) {
        if (!r->doubt)
                r->doubt = doubt;
}

static void take_bare(ConfListReader *r, size_t n, char *ret_word) {
        memcpy(ret_word, r->start, n);
        ret_word[n] = '\0';
        r->next = r->start + n;
}

static void read_word(ConfListReader *r, char *ret_word) {
        size_t n = 0;

        r->start = r->next;
        r->next = read_quoted(r->start, ret_word);
        if (r->next)
                return;
        while (!ends_word(r->start + n))
                n++;
        take_bare(r, n, ret_word);
        if (opening_quote(ret_word) || strchr(ret_word, '"') || ret_word[n - 1] == '\'')
                note_doubt(r, unmatched);
        if (strpbrk(ret_word, "#;"))
                note_doubt(r, inner);
}

bool conf_list_next(ConfListReader *r, char *ret_word) {
        if (r->literal) {
                r->start = r->next + strspn(r->next, " \t\n");
                take_bare(r, strcspn(r->start, " \t\n"), ret_word);
                return *ret_word != '\0';
        }
        *ret_word = '\0';
        while (*r->next && !*ret_word) {
                size_t n = separator_length(r->next);

                if (n > 0)
                        r->next += n;
                else if (is_comment(r->next)) {
                        if (!r->comment)
                                r->comment = r->next;
                        note_doubt(r, comment_doubt(r->next));
                        r->next += strcspn(r->next, "\n");
                } else
                        read_word(r, ret_word);
        }
        return *ret_word != '\0';
}

int conf_list_add(ConfList *l, const char *word) {
        char **words = array_grow(l->words, l->n + 1, sizeof(*words)); /* the NULL counts, too */

        if (!words)
                return -ENOMEM;
        l->words = words;
        l->words[l->n] = strdup(word);
        if (!l->words[l->n])
                return -ENOMEM;
        l->words[++l->n] = NULL;
        return 0;
}

void conf_list_truncate(ConfList *l, size_t n) {
        while (l->n > n) {
                l->n--;
                free(TAKE(l->words[l->n], NULL));
        }
        if (l->n == 0) {
                free(l->words);
                *l = (ConfList){};
        }
}

void conf_list_done(ConfList *l) {
        conf_list_truncate(l, 0);
}

int conf_words_add(
        ConfWords *words, const ConfOrigin *origin, const ConfListReader *reader, const char *word) {
        if (!origin->positions)
                return 0;
        ConfWord *list = array_grow(words->list, words->n, sizeof(*list));
        if (!list)
                return -ENOMEM;
        words->list = list;
        _cleanup_free_ char *text = strdup(word);
        char *last = words->n > 0 ? list[words->n - 1].path : NULL;
        char *path = !text ? NULL : last && streq(last, origin->path) ? last : strdup(origin->path);
        if (!path)
                return -ENOMEM;
        const ConfPosition first = origin->positions[reader->start - origin->value];
        words->list[words->n++] = (ConfWord){ TAKE(text, NULL), path, first.line, (uint32_t) first.offset,
                (uint32_t) (first.offset + (size_t) (reader->next - reader->start)),
                (uint32_t) origin->start, (uint32_t) origin->end };
        return 0;
}

void conf_words_truncate(ConfWords *words, size_t n) {
        for (; words->n > n; words->n--) {
                const ConfWord *last = &words->list[words->n - 1];

                free(last->text);
                if (words->n == 1 || last[-1].path != last->path)
                        free(last->path);
        }
        if (words->n == 0)
                free(TAKE(words->list, NULL));
}

int conf_parse_list(const char *value, void *target, const char **reason) {
        _cleanup_free_ char *word = strdup(value);
        ConfListReader reader = { .next = value };

        if (!word)
                return -ENOMEM;
        if (!*value)
                conf_list_done(target);
        while (conf_list_next(&reader, word))
                if (conf_list_add(target, word) < 0)
                        return -ENOMEM;
        *reason = reader.doubt;
        return reader.doubt ? CONF_WARNING : 0;
}

static bool is_quote(const char *s) {
        for (size_t i = 0; i < ELEMENTSOF(quotes); i++)
                if (*s == *quotes[i].open &&
                        (starts_with(s, quotes[i].open) || starts_with(s, quotes[i].close)))
                        return true;
        return false;
}

bool conf_list_needs_quotes(const char *word) {
        for (const char *s = word; *s; s++)
                if (separator_length(s) > 0 || is_comment(s) || *s == '\\' || is_quote(s))
                        return true;
        return false;
}

char *conf_list_quote(const char *word) {
        size_t length = strlen(word), n = 0;

        if (length == 0 || !utf8_is_printable((const uint8_t *) word, length))
                return NULL;
        if (!conf_list_needs_quotes(word))
                return strdup(word);
        char *quoted = calloc(length + 2, 2);
        if (!quoted)
                return NULL;
        quoted[n++] = '"';
        for (const char *s = word; *s; s++) {
                if (*s == '"' || *s == '\\')
                        quoted[n++] = '\\';
                quoted[n++] = *s;
        }
        quoted[n] = '"';
        return quoted;
}

bool conf_list_dashless_uuid(const char *word, char ret[static 37]) {
        size_t n = 0;

        if (strspn(word, "0123456789abcdefABCDEF") != 32 || word[32] != '\0')
                return false;
        for (size_t i = 0; i < 32; i++) {
                if (i == 8 || i == 12 || i == 16 || i == 20)
                        ret[n++] = '-';
                ret[n++] = (char) tolower((unsigned char) word[i]);
        }
        ret[n] = '\0';
        return true;
}

bool conf_list_is_uuid(const char *word) {
        return wire_is_uuid(word) || conf_list_dashless_uuid(word, (char[WIRE_UUID_SIZE + 1]){});
}

const char *conf_scalar_clean(char *value) {
        const char *end = read_quoted(value, NULL), *doubt = NULL;
        size_t quoted = end ? (size_t) (end - value) : 0, kept = quoted;

        for (size_t i = quoted; value[i];) {
                size_t n = utf8_blank_length(value + i);

                if (n == 0)
                        kept = ++i;
                else if (is_comment(value + i + n)) {
                        doubt = comment_doubt(value + i + n);
                        break;
                } else
                        i += n;
        }
        value[kept] = '\0';
        if (end && kept == quoted)
                (void) read_quoted(value, value);
        return doubt;
}
