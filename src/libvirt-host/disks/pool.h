/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds a volume of a storage pool from libvirt's files, without asking libvirt or accessing the storage. */

#include "basic/names.h"
#include "basic/xml.h"

#include <limits.h>

#define POOL_DEFINITION_DIR LIBVIRT_CONFDIR "/storage"

typedef struct PoolVolume {
        char path[PATH_MAX];
        bool is_file; /* and not a block device */
        bool needs_start; /* the pool is inactive, and its directory may be an empty mount point */
} PoolVolume;

/* Parses DIRECTORY/NAME.xml, or returns NULL. */
typedef xmlDocPtr (*PoolReader)(const char *directory, const char *name, const void *userdata);

/* The state of an active pool, or else its definition; and the <pool> in either. Both may return NULL. */
xmlDocPtr pool_read(const char *name, PoolReader reader, const void *userdata);
xmlNodePtr pool_element(xmlDocPtr doc);

/* source: the element of a disk that names a pool and a volume. False unless the pool has a directory in
 * which each volume has its name. */
bool pool_find_volume(const xmlNode *source, PoolReader reader, const void *userdata, PoolVolume *ret);
