/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/ellipsize.h"

#include <stdio.h>

#define ELLIPSIS "..."

static bool is_continuation_byte(char c) {
        return ((unsigned char) c & 0xc0) == 0x80;
}

static void remove_middle(char *buffer, size_t size, const char *text, size_t length) {
        size_t room = size - sizeof(ELLIPSIS), head = room / 2, tail = length - (room - head);

        while (head > 0 && is_continuation_byte(text[head]))
                head--;
        while (is_continuation_byte(text[tail]))
                tail++;
        (void) snprintf(buffer, size, "%.*s" ELLIPSIS "%s", (int) head, text, text + tail);
}

void ellipsize_v(char *buffer, size_t size, const char *format, va_list ap) {
        char *text;
        va_list again;

        va_copy(again, ap);
        int n = vsnprintf(buffer, size, format, ap);
        if (n < 0)
                buffer[0] = '\0';
        else if ((size_t) n >= size && vasprintf(&text, format, again) >= 0) {
                remove_middle(buffer, size, text, strlen(text));
                free(text);
        }
        va_end(again);
}

void ellipsize(char *buffer, size_t size, const char *format, ...) {
        va_list ap;

        va_start(ap, format);
        ellipsize_v(buffer, size, format, ap);
        va_end(ap);
}
