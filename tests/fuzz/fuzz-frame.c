/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Feeds channel input to the scanner in chunks, whose size the first byte selects. The scanner must find the same
 * frames as a search of the whole input. */

#include <string.h>

#include "channel-state.h"

#define check(x) ((x) ? (void) 0 : __builtin_trap())

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Returns the first frame at or after *offset and advances *offset past it, or returns NULL. */
static const uint8_t *next_frame(const uint8_t *data, size_t size, size_t *offset) {
        for (; *offset + WIRE_SERIAL_SIZE <= size; ++*offset) {
                const uint8_t *frame = data + *offset;
                Request r;

                if (wire_decode_serial(frame, &r) >= 0) {
                        *offset += WIRE_SERIAL_SIZE;
                        return frame;
                }
        }
        return NULL;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        size_t chunk, offset = 0;
        FrameScanner s = {};

        if (size == 0)
                return 0;
        chunk = 1 + data[0] % WIRE_SERIAL_SIZE;
        data++;
        size--;
        for (size_t fed = 0; fed < size;) {
                uint8_t found[WIRE_SERIAL_SIZE];
                size_t n;
                uint8_t *buffer = frame_buffer(&s, &n);

                check(n > 0 && n <= WIRE_SERIAL_SIZE);
                n = n < chunk ? n : chunk;
                n = n < size - fed ? n : size - fed;
                memcpy(buffer, data + fed, n);
                fed += n;
                if (frame_received(&s, n, fed, found) == FRAME_REQUEST) {
                        const uint8_t *wanted = next_frame(data, size, &offset);

                        check(wanted && memcmp(found, wanted, sizeof(found)) == 0);
                        check(frame_repeats(found, found));
                }
                check(s.n < sizeof(s.bytes));
        }
        check(!next_frame(data, size, &offset));
        return 0;
}
