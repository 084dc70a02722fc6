/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds requests in the stream of a channel, where other bytes may precede or interrupt a frame.
 * Pure: the clock is an argument (CLOCK_MONOTONIC, usec). */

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

/* Where the next bytes go. *ret_size: what is missing in the frame, never 0. Zeroed is empty. */
uint8_t *frame_buffer(FrameScanner *s, size_t *ret_size);

/* The caller has put n bytes there. ret is written for FRAME_REQUEST only. */
FrameFound frame_received(
        FrameScanner *s, size_t n, uint64_t now_usec, uint8_t ret[static WIRE_SERIAL_SIZE]);

/* When to call frame_expire() if the frame is still incomplete. UINT64_MAX: no frame has begun. */
uint64_t frame_deadline(const FrameScanner *s, uint64_t frame_usec);

/* Forgets the incomplete frame. */
void frame_expire(FrameScanner *s);

/* True when b repeats request a: action, target and seqno are the same. */
bool frame_repeats(const uint8_t a[static WIRE_SERIAL_SIZE], const uint8_t b[static WIRE_SERIAL_SIZE]);

Action frame_action(const uint8_t frame[static WIRE_SERIAL_SIZE]);
