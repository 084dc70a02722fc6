/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Unsigned little-endian integers of up to 8 bytes, at any alignment. */

#include "basic/base.h"

static inline void le_write(uint8_t *p, uint64_t value, size_t size) {
        for (size_t i = 0; i < size; i++)
                p[i] = (uint8_t) (value >> 8 * i);
}

static inline uint64_t le_read(const uint8_t *p, size_t size) {
        uint64_t value = 0;

        for (size_t i = 0; i < size; i++)
                value |= (uint64_t) p[i] << 8 * i;
        return value;
}
