/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <string.h>

#include "conf/conf-list.h"
#include "conf/conf.h"

enum { TEXT_SIZE = 2048, ROUNDS = 5000 };

static void append(char text[static TEXT_SIZE], const char *s) {
        size_t n = strlen(text);

        (void) snprintf(text + n, TEXT_SIZE - n, "%s", s);
}

/* The words, each followed by '|'. Returns the doubt. */
static const char *read_words(const char *value, bool literal, char ret[static TEXT_SIZE]) {
        ConfListReader r = { .next = value, .literal = literal };
        char word[TEXT_SIZE];

        *ret = '\0';
        while (conf_list_next(&r, word)) {
                append(ret, word);
                append(ret, "|");
        }
        return r.doubt;
}

Test(conf_list, reads_lists_as_people_type_them) {
        static const struct {
                const char *value, *words;
                bool doubt;
        } table[] = {
                { "", "" },
                { "a b\t c", "a|b|c|" },
                { "a,b , c,,", "a|b|c|" },
                { "a\u00a0b\u202fc\u3000d\u200b", "a|b|c|d|" },
                { "Büro à 🐟", "Büro|à|🐟|" },
                { "a # b", "a|" },
                { "a ; b's \"", "a|" },
                { "a,## b\nc # d", "a|c|" },
                { "a \"my vm\" 'b,c'", "a|my vm|b,c|" },
                { "“my vm” ‘a b’ „c d“", "my vm|a b|c d|" },
                { "\"#1\" \"a ; b\" c", "#1|a ; b|c|" },
                { "\"a\\\"b\\\\\" \"c\\d\" 'e\\\\'", "a\"b\\|c\\d|e\\\\|" },
                { "\"\" a ''", "a|" },
                { "o'brien d'arcy a\\b", "o'brien|d'arcy|a\\b|" },
                { "a #b", "a|", true },
                { "a;b", "a;b|", true },
                { "a# b", "a#|b|", true },
                { "\"my vm", "\"my|vm|", true },
                { "my vm'", "my|vm'|", true },
                { "\"a\"b", "\"a\"b|", true },
                { "key:\"a b\"", "key:\"a|b\"|", true },
                { "'a\nb'", "'a|b'|", true },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                char words[TEXT_SIZE];
                bool doubt = read_words(table[i].value, false, words) != NULL;

                cr_expect_str_eq(words, table[i].words, "%s gives %s", table[i].value, words);
                cr_expect_eq(doubt, table[i].doubt, "%s", table[i].value);
        }
}

Test(conf_list, a_single_value_loses_its_comment_and_quotes) {
        static const char *const table[][2] = {
                { "", "" },
                { "5 s", "5 s" },
                { "yes # no", "yes" },
                { "yes\u00a0; no", "yes" },
                { "a#b;c", "a#b;c" },
                { "\"/a # b\"  # c", "/a # b" },
                { "'yes'", "yes" },
                { "\"a\" b", "\"a\" b" },
                { "\"a", "\"a" },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                char value[TEXT_SIZE] = "";

                append(value, table[i][0]);
                cr_expect_null(conf_scalar_clean(value), "%s", table[i][0]);
                cr_expect_str_eq(value, table[i][1], "%s gives %s", table[i][0], value);
        }
}

Test(conf_list, what_cannot_be_read_back_is_not_written) {
        static const char *const words[] = { "", "a\nb", "a\tb", "a\xff" };

        for (size_t i = 0; i < ELEMENTSOF(words); i++)
                cr_expect_null(conf_list_quote(words[i]));
}

static const char *pick(uint64_t *seed, const char *const *from, size_t n) {
        *seed = *seed * 6364136223846793005U + 1442695040888963407U;
        return from[(*seed >> 33U) % n];
}

static void append_random(uint64_t *seed, char text[static TEXT_SIZE], size_t n) {
        static const char *const pieces[] = { "a", "b", "c", "web1", "ü", " ", " ", "\u00a0", ",", "#", ";",
                "\"", "'", "\\", "“", "”", "„", "=", "[" };

        while (n-- > 0)
                append(text, pick(seed, pieces, ELEMENTSOF(pieces)));
}

Test(conf_list, any_quoted_words_are_read_back_from_a_file_in_any_layout) {
        static const char *const starts[] = { "[A]\nL=", "\ufeff[A]\r\n L = ", "[A] \nL=\u00a0" },
                                 *const between[] = { " ", "\t", ",", ", ", "\u00a0", " \\\n", "\\\r\n\t",
                                         " # x, \"y \\\n", "\nL=", " ; z\r\nL=" },
                                 *const ends[] = { "", "\n", " \r\n", ",\n", " # db1\n", "\t; it's gone" };
        static const ConfItem item = { "A", "L", conf_parse_list, 0, CONF_LIST | CONF_REPEATABLE };
        uint64_t seed = 1;

        for (size_t round = 0; round < ROUNDS; round++) {
                _cleanup_(conf_list_done) ConfList l = {};
                char text[TEXT_SIZE] = "", words[4][TEXT_SIZE] = {};
                ConfError e = {};

                for (size_t i = 0; i < ELEMENTSOF(words); i++) {
                        append_random(&seed, words[i], 1 + (round + i) % 6);
                        _cleanup_free_ char *quoted = conf_list_quote(words[i]);
                        append(text, i == 0 ? pick(&seed, starts, ELEMENTSOF(starts))
                                            : pick(&seed, between, ELEMENTSOF(between)));
                        append(text, quoted);
                }
                append(text, pick(&seed, ends, ELEMENTSOF(ends)));
                bool same = conf_parse("x", text, strlen(text), &item, 1, &l, &e) == 0 &&
                            l.n == ELEMENTSOF(words);
                for (size_t i = 0; same && i < l.n; i++)
                        same = strcmp(l.words[i], words[i]) == 0;
                if (!same)
                        cr_assert_fail("round %zu: %s: %s", round, text, e.message);
        }
}

Test(conf_list, a_word_that_needs_no_quotes_means_the_same_to_earlier_versions) {
        uint64_t seed = 2;
        size_t n_plain = 0;

        for (size_t round = 0; round < ROUNDS; round++) {
                char word[TEXT_SIZE] = "", old[TEXT_SIZE], now[TEXT_SIZE];

                append_random(&seed, word, 1 + round % 4);
                if (conf_list_needs_quotes(word))
                        continue;
                n_plain++;
                (void) read_words(word, true, old);
                if (read_words(word, false, now) || strcmp(old, now) != 0)
                        cr_assert_fail("%s is now %s", old, now);
        }
        cr_expect_gt(n_plain, ROUNDS / 10);
}
