/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "channel-state.h"

static bool may_begin_frame(const uint8_t *bytes, size_t n) {
        static const uint8_t magic[4] = { 0x61, 0x62, 0x62, 0x61 };

        return memcmp(bytes, magic, n < sizeof(magic) ? n : sizeof(magic)) == 0;
}

/* Drops the first `offset` bytes, and then everything before the next possible frame. */
static void resynchronise(FrameScanner *s, size_t offset, uint64_t now_usec) {
        while (offset < s->n && !may_begin_frame(s->bytes + offset, s->n - offset))
                offset++;
        if (offset == 0)
                return;
        s->n -= offset;
        memmove(s->bytes, s->bytes + offset, s->n);
        s->since_usec = now_usec;
}

uint8_t *frame_buffer(FrameScanner *s, size_t *ret_size) {
        *ret_size = sizeof(s->bytes) - s->n;
        return s->bytes + s->n;
}

FrameFound frame_received(
        FrameScanner *s, size_t n, uint64_t now_usec, uint8_t ret[static WIRE_SERIAL_SIZE]) {
        Request request;

        if (s->n == 0)
                s->since_usec = now_usec;
        s->n += n;
        resynchronise(s, 0, now_usec);
        if (s->n < sizeof(s->bytes))
                return FRAME_NOTHING;
        if (wire_decode_serial(s->bytes, &request) < 0) {
                resynchronise(s, 1, now_usec);
                return FRAME_MALFORMED;
        }
        memcpy(ret, s->bytes, sizeof(s->bytes));
        s->n = 0;
        return FRAME_REQUEST;
}

uint64_t frame_deadline(const FrameScanner *s, uint64_t frame_usec) {
        return s->n > 0 ? s->since_usec + frame_usec : UINT64_MAX;
}

void frame_expire(FrameScanner *s) {
        s->n = 0;
}

bool frame_repeats(const uint8_t a[static WIRE_SERIAL_SIZE], const uint8_t b[static WIRE_SERIAL_SIZE]) {
        Request x, y;

        return wire_decode_serial(a, &x) >= 0 && wire_decode_serial(b, &y) >= 0 && x.action == y.action &&
               streq(x.target, y.target) && memcmp(x.seqno, y.seqno, sizeof(x.seqno)) == 0;
}

static Action frame_action(const uint8_t frame[static WIRE_SERIAL_SIZE]) {
        Request request = { .action = ACTION_NULL };

        (void) wire_decode_serial(frame, &request);
        return request.action;
}

/* --- the state machine --- */

static void drop_reply(ChannelState *state) {
        free(state->reply);
        state->reply = NULL;
}

void channel_state_clear(ChannelState *state) {
        drop_reply(state);
        *state = (ChannelState){};
}

/* A "null" queues behind another "null". In all other cases the newer request supersedes the older. */
static bool is_superseded(const ChannelState *state) {
        return state->has_next &&
               (frame_action(state->request) != ACTION_NULL || frame_action(state->next) != ACTION_NULL);
}

ChannelStep channel_state_step(ChannelState *state, uint64_t now_usec) {
        if (state->phase == CHANNEL_READY && state->has_next)
                state->phase = CHANNEL_REPLY;
        if (state->phase == CHANNEL_REPLY)
                return state->reply ? CHANNEL_SEND : CHANNEL_CHECK_CONSUMED;
        if (state->phase != CHANNEL_IDLE || !state->has_next || now_usec < state->earliest_usec)
                return CHANNEL_WAIT;
        memcpy(state->request, state->next, sizeof(state->request));
        state->has_next = state->answered = false;
        state->phase = CHANNEL_OPEN;
        return CHANNEL_CALL_OPEN;
}

bool channel_state_can_read(const ChannelState *state) {
        bool null_waits = state->has_next && frame_action(state->next) == ACTION_NULL;

        return state->phase != CHANNEL_REPLY && !null_waits;
}

bool channel_state_wants_input(const ChannelState *state) {
        return channel_state_can_read(state) ||
               (state->phase == CHANNEL_REPLY && !state->reply && !state->has_more);
}

void channel_state_failed(ChannelState *state, const ListenerLimits *limits, uint64_t now_usec) {
        drop_reply(state);
        state->phase = CHANNEL_IDLE;
        state->answered = false;
        state->earliest_usec = now_usec + limits->unanswered_usec;
}

/* True if the guest repeats a request whose reply is still pending, or crossed the retransmission in transit. */
static bool is_retransmission(const ChannelState *state, const uint8_t frame[static WIRE_SERIAL_SIZE],
        const ListenerLimits *limits, uint64_t now_usec) {
        bool crossed = state->answered && now_usec < state->in_flight_usec + limits->repeat_usec;

        return (state->phase != CHANNEL_IDLE || crossed) && frame_repeats(state->request, frame);
}

bool channel_state_request(ChannelState *state, const uint8_t frame[static WIRE_SERIAL_SIZE],
        const ListenerLimits *limits, uint64_t now_usec) {
        bool committed = state->phase == CHANNEL_COMMIT;

        if (!TAKE(state->has_backlog, true))
                state->arrival_usec = now_usec;
        state->has_next = false; /* the guest has abandoned the queued request */
        if (is_retransmission(state, frame, limits, now_usec))
                return false;
        memcpy(state->next, frame, sizeof(state->next));
        state->has_next = true;
        if ((!committed && state->phase != CHANNEL_READY) || !is_superseded(state))
                return false;
        channel_state_failed(state, limits, now_usec);
        return committed;
}

bool channel_state_opened(ChannelState *state, const ListenerLimits *limits, uint64_t now_usec) {
        if (is_superseded(state)) {
                channel_state_failed(state, limits, now_usec);
                return false;
        }
        state->phase = CHANNEL_COMMIT;
        return true;
}

int channel_state_committed(ChannelState *state, const void *reply, size_t size, uint64_t now_usec) {
        if (size == 0 || size > REPLY_MAX)
                return -EMSGSIZE;
        state->reply = malloc(size);
        if (!state->reply)
                return -ENOMEM;
        memcpy(state->reply, reply, size);
        state->reply_size = size;
        state->sent = 0;
        state->has_more = false;
        state->replied_usec = now_usec;
        state->phase = CHANNEL_READY;
        return 0;
}

void channel_state_no_input(ChannelState *state, const ListenerLimits *limits, uint64_t now_usec) {
        state->has_backlog = false;
        if (now_usec >= frame_deadline(&state->scanner, limits->frame_usec))
                frame_expire(&state->scanner);
        if (state->phase == CHANNEL_READY && state->scanner.n == 0)
                state->phase = CHANNEL_REPLY;
}

const uint8_t *channel_state_pending(const ChannelState *state, size_t *ret_size) {
        *ret_size = state->reply_size - state->sent;
        return state->reply + state->sent;
}

void channel_state_sent(ChannelState *state, size_t n, uint64_t now_usec) {
        state->sent += n;
        state->in_flight_usec = now_usec;
        if (state->sent == state->reply_size)
                drop_reply(state);
}

void channel_state_consumed(ChannelState *state) {
        state->phase = CHANNEL_IDLE;
        state->answered = true;
}

void channel_state_not_consumed(ChannelState *state, bool more, uint64_t now_usec) {
        state->has_more |= more || state->has_next;
        state->in_flight_usec = now_usec;
}

/* The time by which the guest must have read the reply. */
static uint64_t reply_deadline(const ChannelState *state, const ListenerLimits *limits) {
        bool replies = state->phase == CHANNEL_READY || state->phase == CHANNEL_REPLY;

        return replies ? state->replied_usec + limits->write_usec : UINT64_MAX;
}

uint64_t channel_state_deadline(const ChannelState *state, const ListenerLimits *limits) {
        uint64_t deadline = reply_deadline(state, limits);

        if (channel_state_can_read(state))
                deadline = min_usec(deadline, frame_deadline(&state->scanner, limits->frame_usec));
        if (state->phase == CHANNEL_IDLE && state->has_next)
                deadline = min_usec(deadline, state->earliest_usec);
        if (state->phase == CHANNEL_REPLY && state->has_more)
                deadline = min_usec(deadline, state->in_flight_usec + limits->consumed_poll_usec);
        return deadline;
}

bool channel_state_is_late(const ChannelState *state, const ListenerLimits *limits, uint64_t now_usec) {
        return now_usec >= reply_deadline(state, limits);
}

bool channel_state_give_up(ChannelState *state) {
        Request request = {};

        (void) wire_decode_serial(state->request, &request);
        channel_state_clear(state);
        return !wire_seqno_may_be_clock(request.seqno);
}
