/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include <netinet/in.h>
#include <stdio.h>

/* True if the file, /proc/net/igmp, lists this group for the interface. */
bool igmp_has_group(FILE *f, unsigned ifindex, struct in_addr group);
