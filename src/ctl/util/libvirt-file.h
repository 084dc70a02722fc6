/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "basic/xml.h"
#include "disks/pool.h"

/* Parses DIRECTORY/NAME.xml, which needs root. NULL if it is missing, unreadable or invalid. */
xmlDocPtr libvirt_file_parse(const char *directory, const char *name);
/* The <domain> of a definition or a status file, or NULL. Takes NULL. */
const xmlNode *libvirt_file_domain(xmlDocPtr document);
/* pool_find_volume() with those files. */
bool libvirt_file_find_volume(const xmlNode *source, PoolVolume *ret);
