/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "basic/hash.h"

/* Derives LinkHeader.node for a host that has only a name. The same on every host, and never 0. */
static inline uint32_t node_number(const char *name) {
        return hash32_add(HASH32_INIT, name) ?: 1;
}
