/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Parses fence_virt.conf, rejecting what fence_virtd rejects. Byte order marks and no-break spaces are white space. */

#include "import/legacy-tree-builder.h"

typedef enum Token {
        TOKEN_END,
        TOKEN_WORD,
        TOKEN_VALUE, /* in quotes */
        TOKEN_PUNCTUATION, /* one of { } = ; */
} Token;

typedef struct Lexer {
        LegacyReader *reader;
        const char *next, *end;
        unsigned line;
        Token token;
        StringView view; /* the token; a value without its quotes */
} Lexer;

static int refuse(const Lexer *l, unsigned line, const char *why) {
        return conf_refuse(l->reader->error, l->reader->path, line, "%s", why);
}

static bool is_one_of(char c, const char *set) {
        return c != '\0' && strchr(set, c);
}

static bool is_sign(const Lexer *l, char sign) {
        return l->token == TOKEN_PUNCTUATION && *l->view.text == sign;
}

static size_t blank(const Lexer *l) {
        return legacy_blank(l->next, (size_t) (l->end - l->next));
}

/* A comment starts only at the start of a token: a#b is a word. It ends at a CR too, or one would hide the rest of a file
 * that has no LF. */
static void skip_whitespace(Lexer *l) {
        for (bool comment = false; l->next < l->end && (comment || blank(l) > 0 || *l->next == '#');) {
                comment = (comment || *l->next == '#') && !is_one_of(*l->next, "\r\n");
                l->line += *l->next == '\n' ||
                           (*l->next == '\r' && (l->next + 1 == l->end || l->next[1] != '\n'));
                l->next += comment ? 1 : blank(l);
        }
}

/* Rejects an unterminated value, where fence_virtd would read on to the next quote on a later line. */
static int next_value(Lexer *l) {
        const char *start = ++l->next;

        while (l->next < l->end && !is_one_of(*l->next, "\"\n"))
                l->next++;
        if (l->next == l->end || *l->next == '\n')
                return refuse(l, l->line, "missing closing quote");
        l->token = TOKEN_VALUE;
        l->view = (StringView){ start, (size_t) (l->next++ - start) };
        return 0;
}

static int next_token(Lexer *l) {
        skip_whitespace(l);
        if (l->next < l->end && *l->next == '"')
                return next_value(l);
        const char *start = l->next;
        if (l->next == l->end)
                l->token = TOKEN_END;
        else if (is_one_of(*l->next, "{}=;")) {
                l->token = TOKEN_PUNCTUATION;
                l->next++;
        } else
                l->token = TOKEN_WORD;
        while (l->token == TOKEN_WORD && l->next < l->end && blank(l) == 0 && !is_one_of(*l->next, "{}=;\""))
                l->next++;
        l->view = (StringView){ start, (size_t) (l->next - start) };
        return 0;
}

/* Parses from a name up to the ';' of a setting or the '{' of a block. */
static int read_node(Lexer *l, size_t *parent) {
        StringView name = l->view, value = {};
        unsigned line = l->line;

        int r = next_token(l);
        if (r >= 0 && is_sign(l, '=')) {
                r = next_token(l);
                if (r >= 0 && l->token != TOKEN_VALUE)
                        return refuse(l, line, "write the value in quotes, as in port = \"1229\";");
                value = l->view;
                if (r >= 0)
                        r = next_token(l);
        }
        if (r < 0)
                return r;
        if (!is_sign(l, '{') && !value.text)
                return refuse(l, line, "a name must be followed by = or {");
        if (!is_sign(l, '{') && !is_sign(l, ';'))
                return refuse(l, line, "missing ; after the setting");
        ssize_t i = (is_sign(l, '{') ? legacy_add_block : legacy_add)(l->reader, *parent, name, value, line);
        if (i < 0)
                return (int) i;
        if (is_sign(l, '{'))
                *parent = (size_t) i;
        return 0;
}

int legacy_virtd_read(LegacyReader *reader, const char *text, size_t size) {
        Lexer l = { .reader = reader, .next = text, .end = text + size, .line = 1 };
        size_t parent = LEGACY_TOP;
        int r = next_token(&l);

        for (; r >= 0 && l.token != TOKEN_END; r = r < 0 ? r : next_token(&l))
                if (l.token == TOKEN_WORD)
                        r = read_node(&l, &parent);
                else if (is_sign(&l, '}') && parent != LEGACY_TOP)
                        parent = reader->conf.nodes[parent].parent;
                else
                        return refuse(&l, l.line, "expected a name");
        if (r >= 0 && parent != LEGACY_TOP)
                return refuse(&l, reader->conf.nodes[parent].line, "missing } at the end of the block");
        return r;
}
