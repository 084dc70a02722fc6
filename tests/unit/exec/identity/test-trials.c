/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The executor's side of the trial requests of fence-virtctl. */

#include "bus-fixture.h"
#include "ipc/callback-protocol.h"

static Trials *trials_of(const Fixture *f) {
        return &f->manager->guests.trials;
}

static uint64_t begin(Fixture *f) {
        uint64_t token = 0;

        cr_assert_eq(trials_begin(trials_of(f), &token), 0);
        return token;
}

static void send_over_tcp(Fixture *f, uint64_t token) {
        const Request request = trial_request(token);
        uint8_t packet[WIRE_PACKET_SIZE];
        Call c;

        cr_assert_eq(wire_encode_packet(&request, WIRE_STREAM, packet), 0);
        open_packet(f, f->bus, packet, sizeof(packet), f->host, &c);
        cr_expect_str_eq(c.error, BUS_ERROR_REFUSED);
}

Test(trials, a_request_counts_for_its_own_trial_and_leaves_no_trace) {
        Fixture *f = fixture();
        uint64_t token = begin(f), other = begin(f);

        cr_expect_eq(trials_get(trials_of(f), token), 0);
        for (int i = 0; i < 300; i++)
                send_over_tcp(f, token);
        send_over_tcp(f, 4711);
        cr_expect_eq(trials_get(trials_of(f), token), TRIAL_STAGE_TCP);
        cr_expect_eq(trials_get(trials_of(f), other), 0);
        cr_expect_eq(trials_get(trials_of(f), 4711), -ESRCH);
        cr_expect_eq(f->n_audit, 0);
        cr_expect_eq(request(f, ACTION_STATUS, "vm1"), REPLY_SUCCESS, "no limit was used up");
        fixture_end(f);
}

Test(trials, a_datagram_asks_for_a_callback_that_is_never_made) {
        Fixture *f = fixture();
        uint64_t token = begin(f);
        const Request request = trial_request(token);
        CallbackRequest callback;
        Call c;

        open_multicast(f, request.action, request.target, 1, &c);
        cr_expect_eq(trials_get(trials_of(f), token), TRIAL_STAGE_MULTICAST);
        _cleanup_close_ int fd = accept(f->callbacks, NULL, NULL);
        cr_assert_eq(ipc_recv(fd, IPC_CALLBACK_REQUEST, &callback, sizeof(callback), 0), 0);
        cr_expect_eq(callback.deadline_usec, 0);
        cr_assert_eq(
                ipc_send(fd, IPC_CALLBACK_REPLY, &(CallbackReply){ ETIME }, sizeof(CallbackReply), 0), 0);
        cr_expect_eq(trials_get(trials_of(f), token), TRIAL_STAGE_MULTICAST | TRIAL_STAGE_CALLBACK);
        cr_expect_eq(f->n_audit, 0);
        fixture_end(f);
}

Test(trials, the_oldest_makes_room) {
        Fixture *f = fixture();
        uint64_t oldest = begin(f), second = begin(f);

        for (int i = 1; i < TRIALS_MAX; i++)
                (void) begin(f);
        cr_expect_eq(trials_get(trials_of(f), oldest), -ESRCH);
        cr_expect_eq(trials_get(trials_of(f), second), 0);
        fixture_end(f);
}
