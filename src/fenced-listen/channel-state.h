/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The requests of one channel, one after the other: which request is served, which is a repetition,
 * and which reply is still wanted. Pure: the clock is an argument (CLOCK_MONOTONIC, usec).
 *
 *   IDLE -> OPEN -> COMMIT -> READY -> REPLY -> IDLE
 *
 * A reply does not name its request. So a reply is sent only if the guest has made no other request
 * since. A newer request overtakes: the older one is given up in any state and gets no reply. The
 * exception is "null", which agents send to find out what the channel still brings, and whose
 * replies are all alike: "null" waits for another "null", and is not overtaken before it has
 * begun. */

#include "base.h"
#include "frame-scanner.h"
#include "limits.h"

typedef enum ChannelPhase {
        CHANNEL_IDLE = 0, /* no request, or `next` waits for earliest_usec */
        CHANNEL_OPEN, /* executor: who asks? */
        CHANNEL_COMMIT, /* executor: do it */
        CHANNEL_READY, /* there is a reply. It is sent when the guest has nothing more to say */
        CHANNEL_REPLY, /* the reply is sent. Nothing is read until the guest has taken it */
} ChannelPhase;

typedef struct ChannelState {
        ChannelPhase phase;
        FrameScanner scanner;
        uint8_t request[WIRE_SERIAL_SIZE]; /* is served. In IDLE the last one, if `answered` */
        uint8_t next[WIRE_SERIAL_SIZE];
        bool has_next;
        bool answered;
        uint8_t *reply; /* owned; NULL once the kernel has all of it */
        size_t reply_size, sent;
        bool has_more; /* the guest has said something more before it took the reply */
        uint64_t replied_usec; /* when COMMIT ended */
        uint64_t in_flight_usec; /* when the guest was last seen not to have the reply */
        uint64_t earliest_usec; /* of the next OPEN */
} ChannelState;

typedef enum ChannelStep {
        CHANNEL_WAIT = 0, /* for the deadline, the guest or the executor */
        CHANNEL_CALL_OPEN, /* open a session for e->request */
        CHANNEL_SEND, /* send channel_state_pending() */
        CHANNEL_CHECK_CONSUMED, /* look whether the guest has taken the reply */
} ChannelStep;

/* A zeroed Exchange is idle. */
void channel_state_clear(ChannelState *e);

/* What to do now. May begin the next request. */
ChannelStep channel_state_step(ChannelState *e, uint64_t now_usec);

/* True when the guest's bytes may be read into the scanner. */
bool channel_state_can_read(const ChannelState *e);

/* True when new bytes matter: to read them, or because the guest may have taken the reply. */
bool channel_state_wants_input(const ChannelState *e);

/* The scanner found a request. True when the caller must abort the one that is in COMMIT. */
bool channel_state_request(ChannelState *e, const uint8_t frame[static WIRE_SERIAL_SIZE],
        const Limits *limits, uint64_t now_usec);

/* OPEN was answered. True: COMMIT is next. False: overtaken, the caller aborts the session. */
bool channel_state_opened(ChannelState *e, const Limits *limits, uint64_t now_usec);

/* COMMIT was answered. Copies 1..REPLY_MAX bytes. -EMSGSIZE for another size, or -ENOMEM. */
int channel_state_committed(ChannelState *e, const void *reply, size_t size, uint64_t now_usec);

/* OPEN or COMMIT got no usable answer. */
void channel_state_failed(ChannelState *e, const Limits *limits, uint64_t now_usec);

/* Nothing to read: an old incomplete frame expires. Without a frame, READY becomes REPLY. */
void channel_state_no_input(ChannelState *e, const Limits *limits, uint64_t now_usec);

/* For CHANNEL_SEND. At least one byte. */
const uint8_t *channel_state_pending(const ChannelState *e, size_t *ret_size);
void channel_state_sent(ChannelState *e, size_t n, uint64_t now_usec);

/* For CHANNEL_CHECK_CONSUMED. more: there are bytes to read. */
void channel_state_consumed(ChannelState *e);
void channel_state_not_consumed(ChannelState *e, bool more, uint64_t now_usec);

/* When to look again, even if nothing happens. UINT64_MAX: never. */
uint64_t channel_state_deadline(const ChannelState *e, const Limits *limits);

/* True when the guest has not taken a reply in time. The caller closes the channel. */
bool channel_state_is_late(const ChannelState *e, const Limits *limits, uint64_t now_usec);
