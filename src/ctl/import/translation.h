/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* State and helpers shared by translate*.c. */

#include "import/translate.h"

enum { FILE_NAME_SIZE = 49 };

typedef struct Translation {
        const char *path;
        const LegacyConf *old;
        bool *handled; /* for each node: it was translated or has a note */
        Plan *plan;
        ConfError *error;
        char key[FILE_NAME_SIZE]; /* the name of the key: key:NAME */
        size_t n_groups; /* written so far */
        bool warned_about_case;
} Translation;

/* Like legacy_conf_find(), but marks the node as handled: the caller must translate it or add a note. An empty setting
 * gets its note here and is treated as missing. */
const LegacyNode *translation_find(Translation *t, const LegacyNode *parent, const char *name);
const LegacyNode *translation_find_block(Translation *t, const LegacyNode *parent, const char *name);

/* Returns the word as a list needs it, to be freed. NULL, and the plan fails, if memory is short. */
char *translation_quote(Translation *t, const char *word);

/* Starts a section in IMPORTED_CONF. */
void translation_section(Translation *t, const char *name);

/* Derives a file name: truncates the text, and replaces all but letters, digits, '-' and '_' with '_'. */
void translation_file_name(const char *text, char ret[static FILE_NAME_SIZE]);

/* Translates addresses, hashes and key. listener: the "listener" setting in the fence_virtd block. */
int translate_listener(Translation *t, const LegacyNode *listener);

int translate_groups(Translation *t);
