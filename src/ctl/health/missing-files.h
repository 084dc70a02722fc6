/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds the files and bridges that a domain's definition names and that this host lacks. What is on a file server, or what the caller
 * may not examine, is assumed to exist. */

#include "basic/xml.h"
#include "disks/mounts.h"
#include "health/problem.h"

typedef struct Definition {
        const char *name, *uuid;
        xmlDocPtr doc; /* the one to examine */
        xmlDocPtr live; /* NULL if the domain is stopped; may be the same as doc */
} Definition;

/* Adds a problem for each. mounts: from mounts_read(), or empty. */
void missing_files_find(Problems *all, const Mounts *mounts, const Definition *definition);
