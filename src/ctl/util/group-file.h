/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The group files as they are written, with the position of each word. The policy library splits and matches the words. Invalid
 * ones are listed too; the executor decides what is valid. See fence-virt-groups(5). */

#include "basic/names.h"
#include "policy/policy.h"

#define GROUP_FILES_DIR CONFDIR "/groups.d"

typedef struct GroupFile {
        char *name, *path, *text;
        ConfWords words[_GROUP_KEY_MAX];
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

/* A domain, or what a word stands for. Unknown fields are NULL. */
typedef struct Identity {
        const char *name, *uuid;
        const char *word; /* the same word always denotes it, even a label */
} Identity;

/* The group that an argument means, which may be the name or path of its file. Cuts the argument, and returns a part of it. */
char *group_name_of_argument(char *argument);

/* For a word whose domain is not known. */
Identity identity_of_word(const char *word);

/* True if a word of a group file denotes this domain by its name or UUID. */
bool group_word_is_domain(const char *word, Identity id);
/* The first such word of this key, or NULL. */
const ConfWord *group_file_word(const GroupFile *g, GroupKey key, Identity id);
/* The same for Members=. */
const ConfWord *group_file_member(const GroupFile *g, Identity id);
/* For a word of Nodes=: its node if it is about this domain, else NULL. */
const char *group_word_node(const char *word, Identity id);
/* The node that Nodes= assigns to this domain, or NULL. */
const char *group_file_node(const GroupFile *g, Identity id);

/* The next word of Sources= that matches, or NULL. Start with previous = NULL. */
const ConfWord *group_file_next_source(
        const GroupFile *g, const Requester *requester, const ConfWord *previous);
/* The first word of Sources= for this key or UUID, or NULL. uuid may be NULL. */
const ConfWord *group_file_key_source(const GroupFile *g, const char *key);
const ConfWord *group_file_uuid_source(const GroupFile *g, const char *uuid);

/* True if only the members may ask. Unless the hosts are connected, they can ask only their own host, so no other host takes part in
 * the group, and a member that this host lacks does not exist yet. */
static inline bool group_file_is_local(const GroupFile *g) {
        return g->words[GROUP_SOURCES].n == 0;
}

/* True if Actions= allows off, but not reboot, which Pacemaker asks for by default. */
bool group_file_has_only_off(const GroupFile *g);
