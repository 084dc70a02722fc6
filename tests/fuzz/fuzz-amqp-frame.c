/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes the AMQP frame header: a header that parses must serialize to the same bytes. Also reads the input as a routing key. */

#include <string.h>

#include "broker.h"
#include "peers.h"

#define check(x) ((x) ? (void) 0 : __builtin_trap())

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        uint8_t bytes[FRAME_HEADER_SIZE];
        FrameHeader n;

        check(routing_key_node(data, size) == 0 || memcmp(data, "to.", strlen("to.")) == 0);
        if (frame_header_read(data, size, &n) < 0)
                return 0;
        frame_header_write(&n, bytes);
        check(memcmp(bytes, data, sizeof(bytes)) == 0);
        return 0;
}
