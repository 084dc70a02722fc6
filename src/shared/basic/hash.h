/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* FNV-1a. It detects mistakes, not attacks. Peers exchange these hashes, so the functions never change. */

#include "basic/base.h"

#define HASH64_INIT UINT64_C(14695981039346656037)

static inline uint64_t hash64_add(uint64_t hash, const char *text) {
        for (; *text; text++)
                hash = (hash ^ (uint8_t) *text) * UINT64_C(1099511628211);
        return hash;
}

#define HASH32_INIT UINT32_C(2166136261)

static inline uint32_t hash32_add(uint32_t hash, const char *text) {
        for (; *text; text++)
                hash = (hash ^ (uint8_t) *text) * UINT32_C(16777619);
        return hash;
}

/* Derives LinkHeader.node for a host that has only a name. The same on every host, and never 0. */
static inline uint32_t node_number(const char *name) {
        return hash32_add(HASH32_INIT, name) ?: 1;
}
