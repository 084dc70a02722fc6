/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes the configuration parser with every value type. Input is accepted, or rejected with a valid line number and a
 * printable message. A leading comment does not change the result. */

#include <stdio.h>
#include <string.h>

#include "basic/log.h"
#include "conf/conf-list.h"
#include "conf/conf.h"
#include "protocol/wire.h"

#define check(x) ((x) ? (void) 0 : __builtin_trap())

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

typedef struct Values {
        ConfList words;
        char *text;
        bool flag;
        uint64_t usec;
        unsigned number;
} Values;

static int parse_text(const char *value, void *target, const char **reason) {
        free(*(char **) target);
        *(char **) target = strdup(value);
        return 0;
}

static const ConfItem items[] = {
        { "A", "Words", conf_parse_list, offsetof(Values, words), CONF_LIST | CONF_REPEATABLE },
        { "A", "Text", parse_text, offsetof(Values, text), 0 },
        { "A", "Flag", conf_parse_bool, offsetof(Values, flag), CONF_SCALAR },
        { "B", "Sec", conf_parse_sec, offsetof(Values, usec), CONF_SCALAR },
        { "B", "Number", conf_parse_unsigned, offsetof(Values, number), 0 },
};

static void values_done(Values *v) {
        conf_list_done(&v->words);
        free(v->text);
}

static int parse(const char *text, size_t size, Values *v, ConfError *e) {
        int r = conf_parse("fuzz.conf", text, size, items, ELEMENTSOF(items), v, e);

        check(r == 0 || r == -EBADMSG);
        return r;
}

static void check_error(const ConfError *e, const uint8_t *data, size_t size) {
        unsigned lines = 1;

        for (size_t i = 0; i < size; i++)
                lines += data[i] == '\n';
        check(e->line >= 1 && e->line <= lines);
        check(strcmp(e->path, "fuzz.conf") == 0 && e->message[0]);
        check(utf8_is_printable((const uint8_t *) e->message, strlen(e->message)));
}

/* Only a quoted word can have a tab, which the quoter refuses. */
static void check_quoting(const char *word) {
        _cleanup_free_ char *quoted = conf_list_quote(word);
        _cleanup_(conf_list_done) ConfList l = {};

        check(*word && !quoted == (strchr(word, '\t') != NULL));
        if (quoted)
                check(conf_parse_list(quoted, &l, &(const char *){ NULL }) >= 0 && l.n == 1 &&
                        strcmp(l.words[0], word) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        static const char comment[] = "# what a comment says counts for nothing \\\n";
        _cleanup_(values_done) Values v = {}, again = {};
        _cleanup_free_ char *text = malloc(strlen(comment) + size);
        ConfError e = {}, e_again = {};
        int r;

        check(text);
        log_set_max_level(LOG_ERR);
        memcpy(text, comment, strlen(comment));
        if (size > 0)
                memcpy(text + strlen(comment), data, size);
        r = parse((const char *) data, size, &v, &e);
        check(parse(text, strlen(comment) + size, &again, &e_again) == r);
        if (r < 0) {
                check_error(&e, data, size);
                check(e_again.line == e.line + 1);
                check(strcmp(e_again.message, e.message) == 0 || strstr(e.message, "UTF-16"));
                return 0;
        }
        check(v.flag == again.flag && v.usec == again.usec && v.number == again.number);
        check(v.number <= 999999999 && v.usec <= 60000000000000000);
        for (size_t i = 0; i < v.words.n; i++)
                check_quoting(v.words.words[i]);
        if (v.text && v.text[0])
                check(!strchr(" \t\r", v.text[0]) && !strchr(" \t\r", v.text[strlen(v.text) - 1]));
        return 0;
}
