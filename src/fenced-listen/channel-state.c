/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "channel-state.h"

#include <string.h>

static void drop_reply(ChannelState *e) {
        free(e->reply);
        e->reply = NULL;
}

void channel_state_clear(ChannelState *e) {
        drop_reply(e);
        *e = (ChannelState){};
}

/* A "null" queues behind another "null". In all other cases the newer request supersedes the older. */
static bool is_superseded(const ChannelState *e) {
        return e->has_next &&
               (frame_action(e->request) != ACTION_NULL || frame_action(e->next) != ACTION_NULL);
}

ChannelStep channel_state_step(ChannelState *e, uint64_t now_usec) {
        if (e->phase == CHANNEL_READY && e->has_next)
                e->phase = CHANNEL_REPLY;
        if (e->phase == CHANNEL_REPLY)
                return e->reply ? CHANNEL_SEND : CHANNEL_CHECK_CONSUMED;
        if (e->phase != CHANNEL_IDLE || !e->has_next || now_usec < e->earliest_usec)
                return CHANNEL_WAIT;
        memcpy(e->request, e->next, sizeof(e->request));
        e->has_next = e->answered = false;
        e->phase = CHANNEL_OPEN;
        return CHANNEL_CALL_OPEN;
}

bool channel_state_can_read(const ChannelState *e) {
        bool null_waits = e->has_next && frame_action(e->next) == ACTION_NULL;

        return e->phase != CHANNEL_REPLY && !null_waits;
}

bool channel_state_wants_input(const ChannelState *e) {
        return channel_state_can_read(e) || (e->phase == CHANNEL_REPLY && !e->reply && !e->has_more);
}

void channel_state_failed(ChannelState *e, const Limits *limits, uint64_t now_usec) {
        drop_reply(e);
        e->phase = CHANNEL_IDLE;
        e->answered = false;
        e->earliest_usec = now_usec + limits->unanswered_usec;
}

/* True if the guest repeats a request whose reply is still pending, or crossed the retransmission in transit. */
static bool is_retransmission(const ChannelState *e, const uint8_t frame[static WIRE_SERIAL_SIZE],
        const Limits *limits, uint64_t now_usec) {
        bool crossed = e->answered && now_usec < e->in_flight_usec + limits->repeat_usec;

        return (e->phase != CHANNEL_IDLE || crossed) && frame_repeats(e->request, frame);
}

bool channel_state_request(ChannelState *e, const uint8_t frame[static WIRE_SERIAL_SIZE],
        const Limits *limits, uint64_t now_usec) {
        bool committed = e->phase == CHANNEL_COMMIT;

        e->has_next = false; /* the guest has abandoned the queued request */
        if (is_retransmission(e, frame, limits, now_usec))
                return false;
        memcpy(e->next, frame, sizeof(e->next));
        e->has_next = true;
        if ((!committed && e->phase != CHANNEL_READY) || !is_superseded(e))
                return false;
        channel_state_failed(e, limits, now_usec);
        return committed;
}

bool channel_state_opened(ChannelState *e, const Limits *limits, uint64_t now_usec) {
        if (is_superseded(e)) {
                channel_state_failed(e, limits, now_usec);
                return false;
        }
        e->phase = CHANNEL_COMMIT;
        return true;
}

int channel_state_committed(ChannelState *e, const void *reply, size_t size, uint64_t now_usec) {
        if (size == 0 || size > REPLY_MAX)
                return -EMSGSIZE;
        e->reply = malloc(size);
        if (!e->reply)
                return -ENOMEM;
        memcpy(e->reply, reply, size);
        e->reply_size = size;
        e->sent = 0;
        e->has_more = false;
        e->replied_usec = now_usec;
        e->phase = CHANNEL_READY;
        return 0;
}

void channel_state_no_input(ChannelState *e, const Limits *limits, uint64_t now_usec) {
        if (now_usec >= frame_deadline(&e->scanner, limits->frame_usec))
                frame_expire(&e->scanner);
        if (e->phase == CHANNEL_READY && e->scanner.n == 0)
                e->phase = CHANNEL_REPLY;
}

const uint8_t *channel_state_pending(const ChannelState *e, size_t *ret_size) {
        *ret_size = e->reply_size - e->sent;
        return e->reply + e->sent;
}

void channel_state_sent(ChannelState *e, size_t n, uint64_t now_usec) {
        e->sent += n;
        e->in_flight_usec = now_usec;
        if (e->sent == e->reply_size)
                drop_reply(e);
}

void channel_state_consumed(ChannelState *e) {
        e->phase = CHANNEL_IDLE;
        e->answered = true;
}

void channel_state_not_consumed(ChannelState *e, bool more, uint64_t now_usec) {
        e->has_more |= more || e->has_next;
        e->in_flight_usec = now_usec;
}

static uint64_t earlier(uint64_t a, uint64_t b) {
        return a < b ? a : b;
}

/* The time by which the guest must have read the reply. */
static uint64_t reply_deadline(const ChannelState *e, const Limits *limits) {
        bool replies = e->phase == CHANNEL_READY || e->phase == CHANNEL_REPLY;

        return replies ? e->replied_usec + limits->write_usec : UINT64_MAX;
}

uint64_t channel_state_deadline(const ChannelState *e, const Limits *limits) {
        uint64_t deadline = reply_deadline(e, limits);

        if (channel_state_can_read(e))
                deadline = earlier(deadline, frame_deadline(&e->scanner, limits->frame_usec));
        if (e->phase == CHANNEL_IDLE && e->has_next)
                deadline = earlier(deadline, e->earliest_usec);
        if (e->phase == CHANNEL_REPLY && e->has_more)
                deadline = earlier(deadline, e->in_flight_usec + limits->consumed_poll_usec);
        return deadline;
}

bool channel_state_is_late(const ChannelState *e, const Limits *limits, uint64_t now_usec) {
        return now_usec >= reply_deadline(e, limits);
}
