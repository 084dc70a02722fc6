/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Translates between Pacemaker's node names and domains, for the parameters of a fence device and for the command line. No I/O. */

#include "util/group-file.h"

enum { DEVICE_ID_SIZE = 80 };

typedef struct HostMapEntry {
        const char *node; /* NULL: the node has the domain's name */
        const char *name, *uuid; /* of the domain; one may be NULL */
} HostMapEntry;

/* True for letters, digits, '.', '_' and '-', which need no quoting in a host map, in pcs, in crm or in a shell. */
bool host_map_is_plain(const char *name);

/* The entry's node name. NULL if it has no plain one, or its domain has neither a plain name nor a UUID. */
const char *host_map_node(const HostMapEntry *e);

/* The value of pcmk_host_map, such as "node1:web1;node2:web2", which is safe within double quotes. A domain whose name
 * is not plain is given by UUID. Skips entries for which host_map_node() is NULL. The caller frees the result. */
char *host_map_format(const HostMapEntry *entries, size_t n);

/* "fence-GROUP", with '_' for each byte that is not plain. */
void host_map_device_id(const char *group, char ret[static DEVICE_ID_SIZE]);

/* Where host_map_resolve() looks. */
typedef struct NodeScope {
        const GroupFiles *groups;
        const char *group; /* only this one; NULL for all */
        /* Optional. Returns both name and UUID if a domain has this name or UUID, else identity_of_word(). */
        Identity (*identify)(const void *userdata, const char *word);
        const void *userdata;
} NodeScope;

/* Gives the domain that a word of the command line stands for. That is the word itself if it is a UUID, a label, a domain's name or
 * a word of Members=, or if no node has this name in any case. Otherwise it is the node's domain as Nodes= has it, and the result
 * is 1 instead of 0. Fails with -ENOTUNIQ and a message if several domains have this node. The caller frees both. */
int host_map_resolve(const NodeScope *scope, const char *word, char **ret_domain, char **ret_error);
