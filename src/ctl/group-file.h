/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Reads the group files as they are written, with the position of each word. It checks only the syntax; the executor
 * decides what is valid. See fence-virt-groups(5). */

#include "conf.h"
#include "labels.h"
#include "names.h"

#define GROUP_FILES_DIR CONFDIR "/groups.d"

typedef enum GroupKey {
        GROUP_MEMBERS,
        GROUP_NODES, /* DOMAIN=NODE */
        GROUP_SOURCES,
        GROUP_ACTIONS,
        _GROUP_KEY_MAX,
} GroupKey;

typedef struct GroupWord {
        char *text; /* without quotes */
        unsigned line; /* from 1 */
        size_t start, end; /* of the word in GroupFile.text, with its quotes */
        size_t setting_start, setting_end; /* of its assignment: whole lines, up to the last that has text */
} GroupWord;

typedef struct GroupWords {
        GroupWord *list; /* in the order of the file */
        size_t n;
} GroupWords;

typedef struct GroupFile {
        char *name, *path, *text;
        GroupWords words[_GROUP_KEY_MAX];
        bool has_section;
        int error; /* negative if the file is unreadable or has a syntax error. It then has no words */
        ConfError why;
} GroupFile;

typedef struct GroupFiles {
        GroupFile *list; /* sorted by file name */
        size_t n;
} GroupFiles;

/* A bad file is listed with its error. Fails with -EACCES if the caller may not read the directory. */
int group_files_load(const char *directory, GroupFiles *ret);
void group_files_done(GroupFiles *all);
/* NULL if there is no such group. */
const GroupFile *group_files_find(const GroupFiles *all, const char *name);

/* Copies its arguments. A syntax error is reported in ret->error; only -ENOMEM is returned. No I/O. */
int group_file_parse(const char *name, const char *path, const char *text, size_t size, GroupFile *ret);
void group_file_done(GroupFile *g);

const char *group_key_name(GroupKey key);

bool group_word_is_label(const char *word);
/* True if a word of a group file denotes this domain. Either of name and uuid may be NULL. Labels are not resolved. */
bool group_word_is_domain(const char *word, const char *name, const char *uuid);
/* The first word of Members= or Sources= that denotes this domain, or NULL. */
const GroupWord *group_file_find(const GroupFile *g, GroupKey key, const char *name, const char *uuid);
/* For a word of Nodes=: its node if it is about this domain, else NULL. */
const char *group_word_node(const char *word, const char *name, const char *uuid);
/* The node that Nodes= assigns to this domain, or NULL. */
const char *group_file_node(const GroupFile *g, const char *name, const char *uuid);
