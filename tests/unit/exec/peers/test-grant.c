/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* A forwarded request begins within one second after the forwarding host has granted it, or not at all. */

#include "cluster-fixture.h"

#include <string.h>

/* What is sent to kvm2 meanwhile is lost. */
static void outlast_grant(ClusterFixture *t) {
        uint64_t end = now_monotonic() + 1100 * USEC_PER_MSEC;

        t->members[1].deaf = true;
        loop_until(t->event, now_monotonic() > end);
        t->members[1].deaf = false;
}

/* The grant inside the request expires, and kvm2 asks for a new one. Returns with that one held in transit. */
static void hold_second_grant(ClusterFixture *t, Outcome *o) {
        fixture_start(t);
        request_and_hold(t, MESSAGE_REQUEST, ACTION_OFF, "web2", o);
        outlast_grant(t);
        release_and_hold(t, MESSAGE_GRANT);
        loop_until(t->event, t->n_held > 0);
        cr_assert_eq(t->members[1].domains[0].power, POWER_ON);
}

Test(grant, a_delayed_request_begins_with_a_new_grant) {
        Outcome o;
        ClusterFixture t;

        hold_second_grant(&t, &o);
        release(&t);
        loop_until(t.event, o.done);
        cr_expect_eq(o.reply, REPLY_SUCCESS);
        cr_expect_eq(t.members[1].domains[0].power, POWER_OFF);
        fixture_stop(&t);
}

Test(grant, expires_in_transit) {
        Outcome o;
        ClusterFixture t;

        hold_second_grant(&t, &o);
        request_revoke(o.context); /* the requester disconnects, and the cancellation is lost */
        outlast_grant(&t);
        release(&t);
        loop_until(t.event, o.done);
        cr_expect_eq(o.reply, REPLY_FAILURE);
        cr_expect_eq(t.members[1].domains[0].power, POWER_ON);
        expect_record(&t.members[1], "FENCE_RESULT=cancelled\n");
        fixture_stop(&t);
}

static void on_ready(void *userdata) {
        ++*(unsigned *) userdata;
}

static bool on_done(const RequestResult *result, void *userdata) {
        on_ready(userdata);
        return true;
}

Test(grant, expires_while_the_requester_is_being_fenced) {
        const FenceRequest request = { .idempotency_key = { 0xff },
                .received_usec = now_boottime(),
                .deadline_usec = now_monotonic() + LOOP_LIMIT_USEC,
                .action = ACTION_OFF,
                .target = VM("1"),
                .requester = { .transport = "tcp", .key = "default", .uuid = VM("2") } };
        unsigned n_callbacks = 0;
        RequestContext *forwarded;
        Outcome o;
        ClusterFixture t;

        fixture_start(&t);
        cr_assert_eq(request_new_forwarded(&t.members[0].dispatcher, &request, on_done, on_ready,
                             &n_callbacks, &forwarded),
                0);
        loop_until(t.event, n_callbacks == 1);
        request_and_hold(&t, MESSAGE_REQUEST, ACTION_OFF, "web2", &o);
        request_grant(forwarded, now_boottime() + USEC_PER_SEC);
        outlast_grant(&t);
        hang_up(&t.members[1]); /* fencing the requester fails */
        loop_until(t.event, o.done);
        cr_assert_not(request_has_started(forwarded));

        request_grant(forwarded, UINT64_MAX);
        loop_until(t.event, n_callbacks == 2);
        cr_expect_eq(t.members[0].domains[0].power, POWER_OFF, "only the grant was missing");
        fixture_stop(&t);
}
