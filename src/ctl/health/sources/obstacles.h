/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds the files, bridges, networks and pools that a domain's definition names and that this host lacks. What is on a file server, or what the
 * caller may not examine, is assumed to exist. */

#include "basic/xml.h"
#include "disks/mounts.h"
#include "health/sources/gathering.h"

/* mounts: from mounts_read(), or empty. live: NULL if the domain is stopped; it may be the same as the definition. */
StartObstacles obstacles_find(Gathering *g, const Mounts *mounts, xmlDocPtr definition, xmlDocPtr live);
