/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "basic/xml.h"
#include "disks/pool.h"

/* Parses DIRECTORY/NAME.xml, which needs root. NULL if it is missing, unreadable or invalid. */
xmlDocPtr libvirt_file_parse(const char *directory, const char *name);
/* pool_find_volume() with those files. */
bool libvirt_file_find_volume(const xmlNode *source, PoolVolume *ret);
