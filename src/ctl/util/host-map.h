/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Builds the parameters of a group's fence device in Pacemaker. No I/O. */

#include "basic/base.h"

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
