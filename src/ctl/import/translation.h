/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* For the files translate*.c only. */

#include "import/translate.h"

enum { FILE_NAME_SIZE = 49 };

typedef struct Translation {
        const char *path;
        const LegacyConf *old;
        bool *handled; /* for each node: it was translated, or has its note */
        Plan *plan;
        ConfError *error;
        char key[FILE_NAME_SIZE]; /* the name of the key: key:NAME */
        bool warned_about_case;
} Translation;

/* Like legacy_conf_find(). Whoever finds a setting translates it, or writes a note. An empty one gets its
 * note here, and counts as missing. */
const LegacyNode *translation_find(Translation *t, const LegacyNode *parent, const char *name);
const LegacyNode *translation_find_block(Translation *t, const LegacyNode *parent, const char *name);

/* Begins a section of IMPORTED_CONF. */
void translation_section(Translation *t, const char *name);

/* Copies the beginning of a text, with '_' for every byte but letters, digits, '-' and '_'. */
void translation_file_name(const char *text, char ret[static FILE_NAME_SIZE]);

/* All that a listener needs: addresses, hashes, the key. listener: its name in fence_virtd. */
int translate_listener(Translation *t, const LegacyNode *listener);

int translate_groups(Translation *t);
