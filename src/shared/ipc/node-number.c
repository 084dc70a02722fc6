/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "node-number.h"

/* FNV-1a */
uint32_t node_number(const char *name) {
        uint32_t n = 2166136261U;

        for (const char *p = name; *p; p++)
                n = (n ^ (uint8_t) *p) * 16777619U;
        return n ? n : 1;
}
