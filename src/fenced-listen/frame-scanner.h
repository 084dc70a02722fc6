/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds requests in the byte stream of a channel, where garbage may precede or interrupt a frame. No I/O; the caller
 * passes CLOCK_MONOTONIC in usec. */

#include "base.h"
#include "wire.h"

typedef struct FrameScanner {
        uint8_t bytes[WIRE_SERIAL_SIZE]; /* the first n may begin a frame */
        size_t n;
        uint64_t since_usec; /* when the first of them came, if n > 0 */
} FrameScanner;

typedef enum FrameFound {
        FRAME_NOTHING = 0, /* no complete frame yet */
        FRAME_REQUEST, /* in canonical form */
        FRAME_MALFORMED, /* an invalid frame. Bytes of it that may begin another frame were kept */
} FrameFound;

/* Returns where to put the next bytes. *ret_size: how many the frame lacks, never 0. A zeroed scanner is empty. */
uint8_t *frame_buffer(FrameScanner *s, size_t *ret_size);

/* Call after writing n bytes to frame_buffer(). Sets ret only for FRAME_REQUEST. */
FrameFound frame_received(
        FrameScanner *s, size_t n, uint64_t now_usec, uint8_t ret[static WIRE_SERIAL_SIZE]);

/* When to call frame_expire() if the frame is still incomplete. UINT64_MAX: no frame has begun. */
uint64_t frame_deadline(const FrameScanner *s, uint64_t frame_usec);

/* Discards the incomplete frame. */
void frame_expire(FrameScanner *s);

/* True when b repeats request a: action, target and seqno are the same. */
bool frame_repeats(const uint8_t a[static WIRE_SERIAL_SIZE], const uint8_t b[static WIRE_SERIAL_SIZE]);

Action frame_action(const uint8_t frame[static WIRE_SERIAL_SIZE]);
