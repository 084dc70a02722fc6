/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Helpers for fuzz targets. */

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/utf8.h"

#define check(x) ((x) ? (void) 0 : __builtin_trap())

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Takes the input up to the next NUL. The caller frees the result. */
static inline char *fuzz_take_string(const uint8_t **data, size_t *size) {
        size_t n = *size > 0 ? strnlen((const char *) *data, *size) : 0;
        char *text = n > 0 ? strndup((const char *) *data, n) : strdup("");

        check(text);
        n += n < *size;
        if (n > 0)
                *data += n;
        *size -= n;
        return text;
}

static inline bool fuzz_is_printable(const char *text, size_t size) {
        return memchr(text, 0, size) && utf8_is_printable((const uint8_t *) text, strlen(text));
}
