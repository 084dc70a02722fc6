/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "basic/xml.h"
#include "disks/pool.h"

/* For the paths in libvirt's files. The sandbox of a service that examines this host has its own /home, /tmp, /dev and network interfaces. */
#define HOST_ROOT "/proc/1/root"

/* Parses DIRECTORY/NAME.xml, which needs root. NULL if it is missing, unreadable or invalid. */
xmlDocPtr libvirt_file_parse(const char *directory, const char *name);
/* The <domain> of a definition or a status file, or NULL. Takes NULL. */
const xmlNode *libvirt_file_domain(xmlDocPtr document);
/* The child of <devices> with this name that follows `previous`, or the first. XPath would take most of the time of a large status. */
const xmlNode *libvirt_file_next_device(const xmlNode *domain, const char *name, const xmlNode *previous);
/* pool_find_volume() with those files. */
bool libvirt_file_find_volume(const xmlNode *source, PoolVolume *ret);
