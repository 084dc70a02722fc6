/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds the network interfaces on which requests of guests arrive. */

#include "base.h"

#include <netinet/in.h>
#include <stdio.h>

/* The bridges that have a guest's port, as a NULL-terminated list. If there is none and `or_any` is set, all interfaces that
 * are up, except loopback and ports. Free it with strv_free(). */
char **guest_interfaces(bool or_any);

/* True if /sys/class/net/INTERFACE/ATTRIBUTE is "1". */
bool interface_has(const char *interface, const char *attribute);

/* True if the file, /proc/net/igmp, lists this group for the interface. */
bool igmp_has_group(FILE *f, unsigned ifindex, struct in_addr group);
