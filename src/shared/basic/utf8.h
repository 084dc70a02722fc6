/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Validates UTF-8 text from untrusted sources. */

#include "basic/base.h"

/* Decodes the first character of n > 0 bytes. Returns its length, or 0 if they do not begin with valid UTF-8. */
size_t utf8_decode(const uint8_t *p, size_t n, uint32_t *ret);

/* The same without the character. */
size_t utf8_char_length(const uint8_t *p, size_t n);

/* True if all n bytes are valid UTF-8 without control characters. */
bool utf8_is_printable(const uint8_t *p, size_t n);

/* Replaces each byte that is not part of a printable character by '?'. */
void utf8_make_printable(char *s, size_t n);

/* The length of the blank at the start of a string, or 0. Blanks are space and tab, and what looks like them or like
 * nothing in pasted text: no-break, typographic and zero-width spaces, and the byte order mark. */
size_t utf8_blank_length(const char *s);

/* 3 if the n bytes begin with the byte order mark of UTF-8, otherwise 0. */
size_t utf8_bom_length(const void *p, size_t n);
