/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The carrier of the physical ports below network interfaces. That of a bridge would not do, because its guests keep it up. */

#include "basic/base.h"

#define SYSFS_NET "/sys/class/net"

typedef struct Ports {
        unsigned n, n_with_carrier;
        uint32_t changes; /* the sum of their counters */
} Ports;

/* Adds those of one interface. directory: SYSFS_NET. */
void ports_add(Ports *ports, const char *directory, const char *interface);
