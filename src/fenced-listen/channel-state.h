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

#include "base.h"
#include "frame-scanner.h"
#include "limits.h"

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
        CHANNEL_CALL_OPEN, /* open a session for e->request */
        CHANNEL_SEND, /* send channel_state_pending() */
        CHANNEL_CHECK_CONSUMED, /* check whether the guest has read the reply */
} ChannelStep;

/* A zeroed ChannelState is idle. */
void channel_state_clear(ChannelState *e);

/* Returns what the caller has to do next. May start the next request. */
ChannelStep channel_state_step(ChannelState *e, uint64_t now_usec);

/* True when the guest's bytes may be read into the scanner. */
bool channel_state_can_read(const ChannelState *e);

/* True when input should wake us up: either to read it, or as a hint that the guest has read the reply. */
bool channel_state_wants_input(const ChannelState *e);

/* Handles a request from the scanner. Returns true if the caller must abort the request that is in COMMIT. */
bool channel_state_request(ChannelState *e, const uint8_t frame[static WIRE_SERIAL_SIZE],
        const Limits *limits, uint64_t now_usec);

/* OPEN was answered. Returns true if COMMIT is next, false if superseded: the caller then aborts the session. */
bool channel_state_opened(ChannelState *e, const Limits *limits, uint64_t now_usec);

/* COMMIT was answered. Copies 1..REPLY_MAX bytes. -EMSGSIZE for another size, or -ENOMEM. */
int channel_state_committed(ChannelState *e, const void *reply, size_t size, uint64_t now_usec);

/* OPEN or COMMIT got no usable answer. */
void channel_state_failed(ChannelState *e, const Limits *limits, uint64_t now_usec);

/* Call when there is nothing to read. Expires a stale partial frame. Without a partial frame, READY becomes REPLY. */
void channel_state_no_input(ChannelState *e, const Limits *limits, uint64_t now_usec);

/* For CHANNEL_SEND. At least one byte. */
const uint8_t *channel_state_pending(const ChannelState *e, size_t *ret_size);
void channel_state_sent(ChannelState *e, size_t n, uint64_t now_usec);

/* For CHANNEL_CHECK_CONSUMED. more: there are bytes to read. */
void channel_state_consumed(ChannelState *e);
void channel_state_not_consumed(ChannelState *e, bool more, uint64_t now_usec);

/* The time of the next timer event, or UINT64_MAX. */
uint64_t channel_state_deadline(const ChannelState *e, const Limits *limits);

/* True when the guest has not read a reply in time. The caller closes the channel. */
bool channel_state_is_late(const ChannelState *e, const Limits *limits, uint64_t now_usec);
