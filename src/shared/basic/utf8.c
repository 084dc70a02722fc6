/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/utf8.h"

size_t utf8_decode(const uint8_t *p, size_t n, uint32_t *ret) {
        static const uint32_t smallest[] = { 0, 0, 0x80, 0x800, 0x10000 };
        size_t length = p[0] < 0x80 ? 1 : p[0] >= 0xf0 ? 4 : p[0] >= 0xe0 ? 3 : p[0] >= 0xc2 ? 2 : 0;
        uint32_t c;

        if (length == 0 || length > n || p[0] > 0xf4)
                return 0;
        c = length == 1 ? p[0] : p[0] & (0x7fU >> length);
        for (size_t i = 1; i < length; i++) {
                if ((p[i] & 0xc0) != 0x80)
                        return 0;
                c = c << 6 | (p[i] & 0x3f);
        }
        if (c < smallest[length] || c > 0x10ffff || (c >= 0xd800 && c <= 0xdfff))
                return 0;
        *ret = c;
        return length;
}

size_t utf8_char_length(const uint8_t *p, size_t n) {
        uint32_t c;

        return utf8_decode(p, n, &c);
}

/* Characters that can make a line look like another one: control characters, line and paragraph
 * separators, and those that change the direction of text. */
static bool is_control(uint32_t c) {
        static const struct {
                uint32_t first, last;
        } ranges[] = { { 0, 0x1f }, { 0x7f, 0x9f }, { 0x61c, 0x61c }, { 0x200e, 0x200f }, { 0x2028, 0x202e },
                { 0x2066, 0x2069 } };

        for (size_t i = 0; i < ELEMENTSOF(ranges); i++)
                if (c >= ranges[i].first && c <= ranges[i].last)
                        return true;
        return false;
}

/* Like utf8_char_length(), but 0 for a control character as well. */
static size_t printable_length(const uint8_t *p, size_t n) {
        uint32_t c;
        size_t length = utf8_decode(p, n, &c);

        return length > 0 && is_control(c) ? 0 : length;
}

bool utf8_is_printable(const uint8_t *p, size_t n) {
        for (size_t i = 0, length; i < n; i += length) {
                length = printable_length(p + i, n - i);
                if (length == 0)
                        return false;
        }
        return true;
}

void utf8_make_printable(char *s, size_t n) {
        for (size_t i = 0; i < n;) {
                size_t length = printable_length((const uint8_t *) s + i, n - i);

                if (length == 0)
                        s[i++] = '?';
                i += length;
        }
}

size_t utf8_blank_length(const char *s) {
        uint32_t c = (uint8_t) *s;

        if (c < 0x80)
                return c == ' ' || c == '\t';
        /* Blanks have at most 3 bytes. utf8_decode() stops at a NUL. */
        size_t length = utf8_decode((const uint8_t *) s, 3, &c);
        bool blank = c == 0xa0 || (c >= 0x2000 && c <= 0x200b) || c == 0x202f || c == 0x205f ||
                     c == 0x2060 || c == 0x3000 || c == 0xfeff;
        return blank ? length : 0;
}

size_t utf8_bom_length(const void *p, size_t n) {
        return n >= 3 && memcmp(p, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
}
