/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "base.h"

/* The number of a host that has only a name (LinkHeader.node). The same on every host, and never 0. */
uint32_t node_number(const char *name);
