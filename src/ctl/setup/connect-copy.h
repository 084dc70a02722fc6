/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Decides which groups, keys, settings and power devices a host gets when it joins established ones. Nothing of its own is replaced,
 * except the default key that it has generated and does not use. */

#include "setup/connect-facts.h"

typedef enum FileKind {
        FILE_KEY,
        FILE_REMOVED_KEYS,
        FILE_SETTINGS,
        FILE_GROUP,
        FILE_POWER,
        _FILE_KIND_MAX
} FileKind;

typedef struct SiteFile {
        FileKind kind;
        char *path;
        Bytes bytes;
} SiteFile;

/* In the order of their kinds, so that a key exists before a group names it. */
typedef struct SiteFiles {
        const char *host; /* borrowed */
        SiteFile *list;
        size_t n;
        Bytes state; /* of that host, borrowed; see connect-facts.h */
} SiteFiles;

/* From facts_gather_files(). */
SiteFiles site_files_parse(const char *host, Bytes facts);
void site_files_done(SiteFiles *files);
bool site_files_have_kind(const SiteFiles *files, FileKind kind);
/* The first group of a that b lacks or has otherwise; or NULL. */
const SiteFile *site_files_find_unshared_group(const SiteFiles *a, const SiteFiles *b);
/* Under any name. */
bool site_files_have_key(const SiteFiles *files, const SiteFile *key);

/* These return NULL, or an error message that the caller frees. */

char *site_files_read(SiteHost *h, SiteFiles *ret);

/* The established hosts must agree. */
char *copy_check_sources(const SiteFiles *sources, size_t n);

typedef struct CopyPlan {
        SiteFiles files; /* to be written there */
        size_t n_groups, n_keys, n_settings, n_devices;
        char *warning; /* or NULL */
} CopyPlan;

/* node: the joining host's. *ret must be zeroed, and is to be released in any case. */
char *copy_plan_make(const SiteFiles *sources, size_t n, const SiteFiles *own, const Nodes *nodes,
        const Node *node, CopyPlan *ret);
void copy_plan_done(CopyPlan *p);

/* Returns a warning if `other` lacks this group of `own`, and is not going to get it; or NULL. The caller frees it.
 * was_removed: the host of `own` cannot reload, since it has been removed from its site. */
char *copy_check_group(const SiteFiles *own, bool was_removed, const SiteFile *group, const SiteFiles *other,
        const CopyPlan *others_plan);

/* Such as "1 group and 2 power devices copied". The caller frees it. */
char *copy_plan_describe(const CopyPlan *p);

/* Writes them there. Returns like site_run(). */
char *copy_plan_apply(const CopyPlan *p, SiteHost *h);

/* True if a group of `own` names a key that only `other` has. */
bool site_files_lack_key_of(const SiteFiles *own, const SiteFiles *other);
