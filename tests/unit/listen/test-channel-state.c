/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "channel-state.h"

enum { NOW = 1000000 };

static const ListenerLimits limits = { .write_usec = 10000,
        .frame_usec = 1000,
        .unanswered_usec = 100,
        .repeat_usec = 1000,
        .consumed_poll_usec = 10 };

typedef struct Frame {
        uint8_t bytes[WIRE_SERIAL_SIZE];
} Frame;

static Frame frame(Action action, uint8_t number) {
        Request r = { .action = action, .target = "vm", .seqno = { number } };
        Frame f;

        cr_assert_eq(wire_encode_serial(&r, f.bytes), 0);
        return f;
}

static bool request(ChannelState *e, Action action, uint8_t number, uint64_t now) {
        return channel_state_request(e, frame(action, number).bytes, &limits, now);
}

static void expect_request(const ChannelState *e, Action action, uint8_t number) {
        cr_assert_arr_eq(e->request, frame(action, number).bytes, WIRE_SERIAL_SIZE);
}

/* A channel state with one request, in this phase. */
static ChannelState in(ChannelPhase phase, Action action, uint8_t number) {
        ChannelState e = {};
        size_t size;

        cr_assert_not(request(&e, action, number, NOW));
        cr_assert_eq(channel_state_step(&e, NOW), CHANNEL_CALL_OPEN);
        if (phase >= CHANNEL_COMMIT)
                cr_assert(channel_state_opened(&e, &limits, NOW));
        if (phase >= CHANNEL_READY)
                cr_assert_eq(channel_state_committed(&e, "reply", 5, NOW), 0);
        if (phase >= CHANNEL_REPLY)
                channel_state_no_input(&e, &limits, NOW);
        cr_assert_eq(e.phase, phase);
        cr_assert_eq(channel_state_step(&e, NOW), phase == CHANNEL_REPLY ? CHANNEL_SEND : CHANNEL_WAIT);
        if (phase == CHANNEL_REPLY)
                cr_assert_arr_eq(channel_state_pending(&e, &size), "reply", 5);
        return e;
}

static ChannelState answered(Action action, uint8_t number) {
        ChannelState e = in(CHANNEL_REPLY, action, number);

        channel_state_sent(&e, 5, NOW);
        cr_assert_eq(channel_state_step(&e, NOW), CHANNEL_CHECK_CONSUMED);
        channel_state_consumed(&e);
        cr_assert_eq(e.phase, CHANNEL_IDLE);
        return e;
}

Test(channel_state, reads_unless_a_reply_is_in_flight_or_a_null_is_queued) {
        static const bool listens[] = { true, true, true, true, false };

        for (ChannelPhase phase = CHANNEL_OPEN; phase <= CHANNEL_REPLY; phase++) {
                ChannelState e = in(phase, ACTION_OFF, 1);

                cr_expect_eq(channel_state_can_read(&e), listens[phase], "state %u", (unsigned) phase);
                if (phase < CHANNEL_REPLY) {
                        (void) request(&e, ACTION_NULL, 1, NOW);
                        cr_expect_not(channel_state_can_read(&e), "state %u", (unsigned) phase);
                }
                channel_state_clear(&e);
        }
}

Test(channel_state, queues_only_the_latest_request) {
        ChannelState e = in(CHANNEL_OPEN, ACTION_OFF, 1);

        cr_expect_not(request(&e, ACTION_OFF, 2, NOW));
        cr_expect_not(request(&e, ACTION_OFF, 3, NOW));
        cr_expect(channel_state_can_read(&e));
        cr_expect_not(channel_state_opened(&e, &limits, NOW));
        cr_expect_not(request(&e, ACTION_OFF, 4, NOW + 50));
        cr_expect_eq(channel_state_step(&e, NOW + 100), CHANNEL_CALL_OPEN);
        expect_request(&e, ACTION_OFF, 4);
        cr_expect_not(request(&e, ACTION_OFF, 5, NOW + 100));
        cr_expect_not(request(&e, ACTION_OFF, 4, NOW + 100)); /* asked for last */
        cr_expect(channel_state_opened(&e, &limits, NOW + 100));
        cr_expect_not(e.has_next);
        channel_state_clear(&e);
}

Test(channel_state, ignores_a_retransmission_in_every_phase) {
        static const Action actions[] = { ACTION_OFF, ACTION_NULL };

        for (size_t i = 0; i < ELEMENTSOF(actions); i++)
                for (ChannelPhase phase = CHANNEL_OPEN; phase < CHANNEL_REPLY; phase++) {
                        ChannelState e = in(phase, actions[i], 1);

                        /* a guest would take a second reply for the reply to its next request */
                        cr_expect_not(request(&e, actions[i], 1, NOW));
                        cr_expect_not(e.has_next);
                        cr_expect_eq(e.phase, phase);
                        channel_state_clear(&e);
                }
}

Test(channel_state, supersedes_a_request_in_every_phase_and_delays_the_next) {
        for (ChannelPhase phase = CHANNEL_OPEN; phase < CHANNEL_REPLY; phase++) {
                ChannelState e = in(phase, ACTION_OFF, 1);

                cr_expect_eq(request(&e, ACTION_STATUS, 2, NOW), phase == CHANNEL_COMMIT);
                if (phase == CHANNEL_OPEN) {
                        cr_expect_eq(channel_state_step(&e, NOW), CHANNEL_WAIT); /* one at a time */
                        cr_expect_not(channel_state_opened(&e, &limits, NOW));
                }
                cr_expect_null(e.reply);
                cr_expect_eq(e.phase, CHANNEL_IDLE);
                cr_expect_eq(channel_state_deadline(&e, &limits), NOW + 100);
                cr_expect_eq(channel_state_step(&e, NOW + 99), CHANNEL_WAIT);
                cr_expect_eq(channel_state_step(&e, NOW + 100), CHANNEL_CALL_OPEN);
                expect_request(&e, ACTION_STATUS, 2);
                cr_expect(channel_state_can_read(&e));
                channel_state_clear(&e);
        }
}

Test(channel_state, answers_consecutive_nulls) {
        for (ChannelPhase phase = CHANNEL_OPEN; phase < CHANNEL_REPLY; phase++) {
                ChannelState e = in(phase, ACTION_NULL, 1);

                cr_expect_not(request(&e, ACTION_NULL, 2, NOW));
                cr_expect_eq(e.phase, phase);
                if (phase <= CHANNEL_OPEN)
                        cr_expect(channel_state_opened(&e, &limits, NOW));
                if (phase <= CHANNEL_COMMIT)
                        cr_expect_eq(channel_state_committed(&e, "reply", 5, NOW), 0);
                cr_expect_eq(channel_state_step(&e, NOW), CHANNEL_SEND);
                channel_state_sent(&e, 5, NOW);
                cr_expect_eq(channel_state_step(&e, NOW), CHANNEL_CHECK_CONSUMED);
                channel_state_not_consumed(&e, false, NOW);
                cr_expect_eq(channel_state_deadline(&e, &limits), NOW + 10, "the next one waits");
                channel_state_consumed(&e);
                cr_expect_eq(channel_state_step(&e, NOW), CHANNEL_CALL_OPEN);
                expect_request(&e, ACTION_NULL, 2);
                channel_state_clear(&e);
        }
}

Test(channel_state, lets_other_requests_supersede_null) {
        ChannelState e = in(CHANNEL_COMMIT, ACTION_NULL, 1);

        cr_expect(request(&e, ACTION_OFF, 1, NOW));
        channel_state_clear(&e);
}

/* Agents send "null" when they have given up. */
Test(channel_state, lets_null_cancel_a_request_in_every_phase) {
        ChannelState e = {};

        for (ChannelPhase phase = CHANNEL_OPEN; phase < CHANNEL_REPLY; phase++) {
                e = in(phase, ACTION_OFF, 1);
                cr_expect_eq(request(&e, ACTION_NULL, 2, NOW), phase == CHANNEL_COMMIT);
                if (phase == CHANNEL_OPEN)
                        cr_expect_not(channel_state_opened(&e, &limits, NOW), "no Commit follows");
                cr_expect_null(e.reply);
                cr_expect_eq(channel_state_step(&e, NOW + 100), CHANNEL_CALL_OPEN);
                expect_request(&e, ACTION_NULL, 2);
                cr_expect_not(e.has_next);
                channel_state_clear(&e);
        }
        channel_state_failed(&e, &limits, NOW);
        cr_expect_not(request(&e, ACTION_OFF, 1, NOW));
        cr_expect_eq(channel_state_step(&e, NOW), CHANNEL_WAIT, "one that was not begun");
        cr_expect_not(request(&e, ACTION_NULL, 2, NOW));
        cr_expect_eq(channel_state_step(&e, NOW + 100), CHANNEL_CALL_OPEN);
        expect_request(&e, ACTION_NULL, 2);
        channel_state_clear(&e);
}

Test(channel_state, detects_a_retransmission_shortly_after_the_reply) {
        static const struct {
                uint64_t after;
                Action action;
                uint8_t number;
                bool served;
        } rows[] = { { 999, ACTION_OFF, 1, false }, { 1000, ACTION_OFF, 1, true },
                { 0, ACTION_OFF, 2, true }, { 0, ACTION_STATUS, 1, true } };
        ChannelState e;

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                e = answered(ACTION_OFF, 1);
                cr_expect_not(request(&e, rows[i].action, rows[i].number, NOW + rows[i].after));
                cr_expect_eq(e.has_next, rows[i].served, "row %zu", i);
                channel_state_clear(&e);
        }
        e = answered(ACTION_NULL, 1);
        cr_expect_not(request(&e, ACTION_NULL, 1, NOW));
        cr_expect_not(e.has_next);
        channel_state_clear(&e);
}

Test(channel_state, starts_the_retransmission_window_when_the_reply_was_last_unread) {
        ChannelState e = in(CHANNEL_REPLY, ACTION_OFF, 1);

        channel_state_sent(&e, 5, NOW);
        channel_state_not_consumed(&e, true, NOW + 5000);
        channel_state_consumed(&e);
        cr_expect_not(request(&e, ACTION_OFF, 1, NOW + 5999));
        cr_expect_not(e.has_next);
        channel_state_clear(&e);
}

Test(channel_state, serves_the_same_request_again_that_got_no_answer) {
        for (ChannelPhase phase = CHANNEL_OPEN; phase <= CHANNEL_COMMIT; phase++) {
                ChannelState e = in(phase, ACTION_OFF, 1);

                channel_state_failed(&e, &limits, NOW);
                cr_expect_eq(channel_state_deadline(&e, &limits), UINT64_MAX);
                cr_expect_not(request(&e, ACTION_OFF, 1, NOW + 50));
                cr_expect_eq(channel_state_step(&e, NOW + 50), CHANNEL_WAIT);
                cr_expect_eq(channel_state_step(&e, NOW + 100), CHANNEL_CALL_OPEN);
                channel_state_clear(&e);
        }
}

Test(channel_state, keeps_its_reply_while_half_a_frame_is_there) {
        ChannelState e = in(CHANNEL_READY, ACTION_OFF, 1);
        Frame next = frame(ACTION_STATUS, 2);
        uint8_t found[WIRE_SERIAL_SIZE];
        size_t size;

        memcpy(frame_buffer(&e.scanner, &size), next.bytes, 40);
        cr_expect_eq(frame_received(&e.scanner, 40, NOW, found), FRAME_NOTHING);
        channel_state_no_input(&e, &limits, NOW);
        cr_expect_eq(channel_state_step(&e, NOW), CHANNEL_WAIT);
        cr_expect_eq(channel_state_deadline(&e, &limits), NOW + 1000);
        channel_state_no_input(&e, &limits, NOW + 999);
        cr_expect_eq(channel_state_step(&e, NOW + 999), CHANNEL_WAIT);
        channel_state_no_input(&e, &limits, NOW + 1000);
        cr_expect_eq(channel_state_step(&e, NOW), CHANNEL_SEND);
        channel_state_clear(&e);
}

Test(channel_state, times_out_an_unread_reply) {
        ChannelState e = in(CHANNEL_REPLY, ACTION_OFF, 1);

        channel_state_sent(&e, 2, NOW + 20);
        cr_expect_eq(channel_state_step(&e, NOW + 20), CHANNEL_SEND);
        channel_state_sent(&e, 3, NOW + 30);
        cr_expect_null(e.reply);
        cr_expect(channel_state_wants_input(&e));
        cr_expect_not(channel_state_can_read(&e));
        cr_expect_eq(channel_state_deadline(&e, &limits), NOW + 10000);
        channel_state_not_consumed(&e, false, NOW + 40);
        cr_expect_eq(channel_state_deadline(&e, &limits), NOW + 10000);
        channel_state_not_consumed(&e, true, NOW + 50);
        cr_expect_not(channel_state_wants_input(&e));
        cr_expect_eq(channel_state_deadline(&e, &limits), NOW + 60);
        channel_state_not_consumed(&e, false, NOW + 60);
        cr_expect_eq(channel_state_deadline(&e, &limits), NOW + 70);
        cr_expect_not(channel_state_is_late(&e, &limits, NOW + 9999));
        cr_expect(channel_state_is_late(&e, &limits, NOW + 10000));
        channel_state_clear(&e);
}

Test(channel_state, gives_up_a_reply_only_for_an_agent_that_flushes) {
        static const struct {
                uint8_t seqno[4];
                bool stays;
        } table[] = {
                { { 0x3f, 0x42, 0x0f, 0 }, false }, /* 999999 */
                { { 0, 0x0f, 0x42, 0x3f }, false },
                { { 0x40, 0x42, 0x0f, 0 }, true },
                { { 0x9a, 0x11, 0xe3, 0x57 }, true },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                Request r = { .action = ACTION_NULL };
                ChannelState e = {};
                Frame f;

                memcpy(r.seqno, table[i].seqno, sizeof(r.seqno));
                cr_assert_eq(wire_encode_serial(&r, f.bytes), 0);
                cr_assert_not(channel_state_request(&e, f.bytes, &limits, NOW));
                cr_assert_eq(channel_state_step(&e, NOW), CHANNEL_CALL_OPEN);
                cr_assert_not(request(&e, ACTION_OFF, 1, NOW));
                cr_expect_eq(channel_state_give_up(&e), table[i].stays, "%zu", i);
                cr_expect_not(e.has_next, "%zu", i);
        }
}

Test(channel_state, a_queued_request_keeps_the_time_of_its_arrival) {
        ChannelState e = in(CHANNEL_OPEN, ACTION_OFF, 1);

        channel_state_no_input(&e, &limits, NOW);
        cr_assert_not(request(&e, ACTION_OFF, 2, NOW + 5));
        channel_state_no_input(&e, &limits, NOW + 5);
        channel_state_failed(&e, &limits, NOW + 9000);
        cr_assert_eq(channel_state_step(&e, NOW + 9100), CHANNEL_CALL_OPEN);
        expect_request(&e, ACTION_OFF, 2);
        cr_expect_eq(e.arrival_usec, NOW + 5);
}

Test(channel_state, a_request_that_was_unread_behind_a_null_is_as_old_as_that) {
        ChannelState e = in(CHANNEL_OPEN, ACTION_OFF, 1);

        channel_state_no_input(&e, &limits, NOW);
        cr_assert_not(request(&e, ACTION_NULL, 2, NOW + 5));
        cr_assert_not(channel_state_can_read(&e));
        channel_state_failed(&e, &limits, NOW + 9000);
        cr_assert_eq(channel_state_step(&e, NOW + 9100), CHANNEL_CALL_OPEN);
        cr_assert_not(request(&e, ACTION_OFF, 3, NOW + 9100));
        cr_expect_eq(e.arrival_usec, NOW + 5);

        channel_state_no_input(&e, &limits, NOW + 9100);
        cr_assert_not(request(&e, ACTION_OFF, 3, NOW + 9150));
        cr_expect_eq(e.arrival_usec, NOW + 9150, "its retransmission is new");
}

Test(channel_state, rejects_an_empty_or_oversized_reply) {
        _cleanup_free_ uint8_t *bytes = calloc(1, REPLY_MAX + 1);
        ChannelState e = in(CHANNEL_COMMIT, ACTION_LIST, 1);

        cr_expect_eq(channel_state_committed(&e, bytes, 0, NOW), -EMSGSIZE);
        cr_expect_eq(channel_state_committed(&e, bytes, REPLY_MAX + 1, NOW), -EMSGSIZE);
        cr_expect_eq(e.phase, CHANNEL_COMMIT);
        cr_expect_eq(channel_state_committed(&e, bytes, REPLY_MAX, NOW), 0);
        channel_state_clear(&e);
}
