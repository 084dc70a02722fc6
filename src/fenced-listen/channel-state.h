/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The state machine of a channel. No I/O; the caller passes CLOCK_MONOTONIC in usec.
 *
 *   IDLE -> OPEN -> COMMIT -> READY -> REPLY -> IDLE
 *
 * Replies do not identify their request, so a reply is sent only if the guest has made no other request since. A newer
 * request supersedes the older one in any phase, and the older one gets no reply. The exception is "null", which agents
 * send to flush stale replies and whose replies are all identical: it queues behind another "null", and is not
 * superseded before it has started. */

#include "listener-limits.h"
#include "protocol/wire.h"

/* Finds requests in the byte stream of a channel, where garbage may precede or interrupt a frame. No I/O; the caller
 * passes CLOCK_MONOTONIC in usec. */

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

/* --- the state machine --- */

typedef enum ChannelPhase {
        CHANNEL_IDLE = 0, /* no request, or `next` waits for earliest_usec */
        CHANNEL_OPEN, /* the executor identifies the requester */
        CHANNEL_COMMIT, /* the executor runs the request */
        CHANNEL_READY, /* the reply is held until there is no more input */
        CHANNEL_REPLY, /* sending. Nothing is read until the guest has read the reply */
} ChannelPhase;

typedef struct ChannelState {
        ChannelPhase phase;
        FrameScanner scanner;
        uint8_t request[WIRE_SERIAL_SIZE]; /* the current one. In IDLE the previous one, if `answered` */
        uint8_t next[WIRE_SERIAL_SIZE];
        /* The earliest time at which `next` can have arrived. At CHANNEL_CALL_OPEN, that is `request`. */
        uint64_t arrival_usec;
        bool has_backlog; /* more input may have been waiting since then */
        bool has_next;
        bool answered;
        uint8_t *reply; /* owned; NULL once the kernel has all of it */
        size_t reply_size, sent;
        bool has_more; /* more input arrived before the guest read the reply */
        uint64_t replied_usec; /* when COMMIT ended */
        uint64_t in_flight_usec; /* when the reply was last seen unread */
        uint64_t earliest_usec; /* of the next OPEN */
} ChannelState;

typedef enum ChannelStep {
        CHANNEL_WAIT = 0, /* for the deadline, the guest or the executor */
        CHANNEL_CALL_OPEN, /* open a session for state->request */
        CHANNEL_SEND, /* send channel_state_pending() */
        CHANNEL_CHECK_CONSUMED, /* check whether the guest has read the reply */
} ChannelStep;

/* A zeroed ChannelState is idle. */
void channel_state_clear(ChannelState *state);

/* Returns what the caller has to do next. May start the next request. */
ChannelStep channel_state_step(ChannelState *state, uint64_t now_usec);

/* True when the guest's bytes may be read into the scanner. */
bool channel_state_can_read(const ChannelState *state);

/* True when input should wake us up: either to read it, or as a hint that the guest has read the reply. */
bool channel_state_wants_input(const ChannelState *state);

/* Handles a request from the scanner. Returns true if the caller must abort the request that is in COMMIT. */
bool channel_state_request(ChannelState *state, const uint8_t frame[static WIRE_SERIAL_SIZE],
        const ListenerLimits *limits, uint64_t now_usec);

/* OPEN was answered. Returns true if COMMIT is next, false if superseded: the caller then aborts the session. */
bool channel_state_opened(ChannelState *state, const ListenerLimits *limits, uint64_t now_usec);

/* COMMIT was answered. Copies 1..REPLY_MAX bytes. -EMSGSIZE for another size, or -ENOMEM. */
int channel_state_committed(ChannelState *state, const void *reply, size_t size, uint64_t now_usec);

/* OPEN or COMMIT got no usable answer. */
void channel_state_failed(ChannelState *state, const ListenerLimits *limits, uint64_t now_usec);

/* Call when there is nothing to read. Expires a stale partial frame. Without a partial frame, READY becomes REPLY. */
void channel_state_no_input(ChannelState *state, const ListenerLimits *limits, uint64_t now_usec);

/* For CHANNEL_SEND. At least one byte. */
const uint8_t *channel_state_pending(const ChannelState *state, size_t *ret_size);
void channel_state_sent(ChannelState *state, size_t n, uint64_t now_usec);

/* For CHANNEL_CHECK_CONSUMED. more: there are bytes to read. */
void channel_state_consumed(ChannelState *state);
void channel_state_not_consumed(ChannelState *state, bool more, uint64_t now_usec);

/* The time of the next timer event, or UINT64_MAX. */
uint64_t channel_state_deadline(const ChannelState *state, const ListenerLimits *limits);

/* True when the guest has not read a reply in time. */
bool channel_state_is_late(const ChannelState *state, const ListenerLimits *limits, uint64_t now_usec);

/* Gives up a late reply and the requests behind it. The caller discards the input. Returns false if the channel must be closed instead:
 * only that takes the reply back, which the distribution's agent could take for its next one. */
bool channel_state_give_up(ChannelState *state);
