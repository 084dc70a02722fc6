/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The syntax of every setting that takes a list; see LISTS in fence-virt.conf(5).
 *
 *   web1 web2, web3      whitespace (also no-break spaces) and commas separate words
 *   "my vm" 'a,b'        quotes enclose a whole word; within "", \" and \\ are escapes
 *   web1 # db1           # or ; at the start of a word begins a comment, which ends with the physical line
 *
 * Reading never fails: text that fits none of these forms is literal, and sets `doubt`. Give
 * the ConfItem of a list the flag CONF_LIST. */

#include "conf/conf.h"

#include <stdio.h>

/* Start with { .next = value }. */
typedef struct ConfListReader {
        const char *next;
        bool literal; /* only spaces and tabs are special */

        const char *start; /* the last word as written, with its quotes; it ends at `next` */
        const char *comment; /* the first comment so far, or NULL */
        const char *doubt; /* a warning about the first ambiguous text so far, or NULL. Static */
} ConfListReader;

/* Copies the next word, which is never empty, into a buffer of strlen(value) + 1 bytes. False at the end. */
bool conf_list_next(ConfListReader *r, char *ret_word);

/* Start with {}. */
typedef struct ConfList {
        char **words; /* NULL-terminated; NULL if there are none */
        size_t n;
} ConfList;

int conf_list_add(ConfList *l, const char *word);
void conf_list_truncate(ConfList *l, size_t n);
void conf_list_done(ConfList *l);

/* A ConfParser that appends to a ConfList, and warns of ambiguous text. An empty value resets the list. */
int conf_parse_list(const char *value, void *target /* ConfList */, const char **reason);

/* A word of a list, and where it is written. */
typedef struct ConfWord {
        char *text; /* without quotes */
        char *path; /* shared with its neighbours in the same file, so sort only the words of one file */
        unsigned line; /* from 1 */
        uint32_t start, end; /* of the word in the file, with its quotes */
        uint32_t setting_start, setting_end; /* of its assignment, as in ConfOrigin */
} ConfWord;

/* Start with {}. */
typedef struct ConfWords {
        ConfWord *list;
        size_t n;
} ConfWords;

/* Appends the word that the reader has just taken from origin->value. Does nothing if the origin is not set. */
int conf_words_add(
        ConfWords *words, const ConfOrigin *origin, const ConfListReader *reader, const char *word);
void conf_words_truncate(ConfWords *words, size_t n);

/* False if the word is written as it is. */
bool conf_list_needs_quotes(const char *word);

/* The word, quoted if necessary, so that conf_list_next() reads it back. NULL if it is empty or not printable UTF-8, or if
 * memory is short. */
char *conf_list_quote(const char *word);

/* True if the word is 32 hex digits. In a list of domains, it then means both this UUID and a name. */
bool conf_list_dashless_uuid(const char *word, char ret[static 37]);
/* True for a UUID with or without dashes. */
bool conf_list_is_uuid(const char *word);

/* Removes the trailing comment and the enclosing quotes of a single value, in place. Returns a warning, or NULL. */
const char *conf_scalar_clean(char *value);
