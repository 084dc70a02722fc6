/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The labels of a domain; see METADATA in fence-virt-groups(5). No I/O.
 *
 * Workers, peers and state files hold them in a field of LABELS_SIZE bytes: the labels, separated by single spaces. If the
 * domain may have further labels, an empty word and a keyword for the flaw follow: " too-long", "web  ambiguous". Earlier
 * releases stop reading at the empty word. */

#include "basic/base.h"

#define LABEL_PREFIX "metadata:" /* precedes a label in Members= and Never= */

enum { LABELS_SIZE = 128, LABEL_MAX = 63 };

/* With any flaw, every Never=metadata: protects the domain. */
typedef enum LabelsFlaw {
        LABELS_UNREAD = 0, /* not requested, or the query failed */
        LABELS_TOO_LONG,
        LABELS_INVALID,
        LABELS_NOT_TEXT,
        LABELS_AMBIGUOUS, /* the words are kept, but others may have been meant */
        LABELS_COMPLETE, /* no flaw */
} LabelsFlaw;

/* Reads a list in the syntax of conf-list.h. */
void labels_parse(const char *text, char ret[static LABELS_SIZE]);

/* Sets a field without any label. */
void labels_set_flaw(char ret[static LABELS_SIZE], LabelsFlaw flaw);
/* Marks a field as ambiguous, unless it has a flaw already. */
void labels_add_doubt(char labels[static LABELS_SIZE]);

LabelsFlaw labels_flaw(const char *labels);
/* The cause and the remedy in at most 110 bytes, such as "its labels exceed …; shorten …". "" without a flaw. */
const char *labels_explain(const char *labels);

/* Copies the next label as a word of Members= or Never=, and advances *labels. False at the end. */
bool labels_next(const char **labels, char ret_word[static sizeof(LABEL_PREFIX) + LABEL_MAX]);
/* word: with LABEL_PREFIX. */
bool labels_contain(const char *labels, const char *word);
