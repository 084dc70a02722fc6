/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "cluster-fixture.h"

#include <string.h>

Test(inbound, a_guest_is_fenced_where_it_runs) {
        ClusterFixture t;

        fixture_start(&t);
        cr_expect_eq(ask(&t, ACTION_STATUS, "web2"), REPLY_SUCCESS);
        cr_expect_eq(t.members[1].n_records, 0, "a query leaves no record there");
        cr_expect_eq(ask(&t, ACTION_OFF, "web2"), REPLY_SUCCESS);
        cr_expect_eq(t.members[1].domains[0].power, POWER_OFF);
        for (size_t i = 0; i < 2; i++) {
                expect_record(&t.members[i], "FENCE_REQUEST_ID=ab02");
                expect_record(&t.members[i], "FENCE_RESULT=off-proven\n");
                expect_record(&t.members[i], "FENCE_SOURCE=10.0.0.1\n");
        }
        expect_record(&t.members[0], "FENCE_BACKEND=host\n");
        expect_record(&t.members[1], "FENCE_BACKEND=fake\n");
        cr_expect_eq(ask(&t, ACTION_ON, VM("2")), REPLY_SUCCESS);
        cr_expect_eq(ask(&t, ACTION_REBOOT, VM("2")), REPLY_SUCCESS);
        cr_expect_eq(t.members[1].domains[0].power, POWER_ON);
        fixture_stop(&t);
}

Test(inbound, the_reason_for_a_silent_hypervisor_has_each_clause_once) {
        ClusterFixture t;

        fixture_start(&t);
        t.members[1].domains[0].error = "libvirt hangs";
        cr_expect_eq(ask_in_vain(&t, ACTION_STATUS, "web2"), REPLY_FAILURE);
        expect_record(
                &t.members[0], "libvirt hangs; a hypervisor does not answer, so the domain may be there");
        cr_expect_null(strstr(t.members[0].record, "may be there; "), "%s", t.members[0].record);
        fixture_stop(&t);
}

Test(inbound, a_list_has_each_domain_of_the_cluster_once) {
        Outcome o;
        ClusterFixture t;

        fixture_start(&t);
        request(&t, ACTION_LIST, "", LOOP_LIMIT_USEC, &o);
        loop_until(t.event, o.done);
        cr_expect_eq(o.n_records, 4, "%zu: three that run, and the spare one", o.n_records);
        cr_expect_eq(inventory_count(&t.members[0].dispatcher.inventory, 2, NULL, DOMAIN_RUNNING), 1);
        fixture_stop(&t);
}

Test(inbound, the_owning_host_authorizes_again) {
        ClusterFixture t;

        fixture_start(&t);
        cr_expect_eq(ask(&t, ACTION_OFF, "web3"), REPLY_FAILURE);
        cr_expect_eq(t.members[2].domains[0].power, POWER_ON);
        expect_record(&t.members[2], "FENCE_RESULT=denied\n");
        expect_record(&t.members[0], "the groups of this host do not allow it");
        fixture_stop(&t);
}

Test(inbound, nothing_is_off_before_every_host_has_said_so) {
        ClusterFixture t;

        fixture_start(&t);
        cr_expect_eq(ask(&t, ACTION_STATUS, "nosuch"), REPLY_FAILURE);
        expect_record(&t.members[0], "FENCE_RESULT=not-found\n");
        cr_expect_eq(ask(&t, ACTION_STATUS, "spare"), REPLY_OFF);
        expect_record(&t.members[0], "FENCE_PROOF=absence\n");
        cr_expect_eq(ask(&t, ACTION_OFF, "spare"), REPLY_SUCCESS);

        stop_host(&t.members[1]);
        loop_until(t.event, n_known(&t.members[0]) == 1);
        cr_expect_eq(ask(&t, ACTION_STATUS, "nosuch"), REPLY_FAILURE);
        expect_record(&t.members[0], "FENCE_RESULT=unreachable\n");
        cr_expect_eq(ask(&t, ACTION_STATUS, "web1"), REPLY_SUCCESS, "it runs here");
        cr_expect_eq(ask(&t, ACTION_OFF, "web1"), REPLY_SUCCESS);
        start_host(&t, 2, 2, secret, POLICY_DEFAULT_ALLOW);
        loop_until(t.event, n_known(&t.members[0]) == 2);
        cr_expect_eq(ask(&t, ACTION_OFF, "web2"), REPLY_SUCCESS, "it is back");
        fixture_stop(&t);
}

/* No lookup sees it running: each host is queried before the guest migrates there. */
Test(inbound, a_guest_that_moves_while_all_are_asked_is_not_off) {
        Outcome o;
        ClusterFixture t;

        fixture_start(&t);
        FakeDomain *there = &t.members[1].domains[1];
        t.held_kind = MESSAGE_READY;
        request(&t, ACTION_OFF, "spare", LOOP_LIMIT_USEC, &o);
        loop_until(t.event, t.n_held == 2); /* the first checks are done */
        there->n_starts++; /* it migrates in and out */
        t.held_kind = MESSAGE_GRANT;
        release_and_hold(&t, MESSAGE_RESULT);
        loop_until(t.event, t.n_held > 0);
        cr_expect_not(o.done);
        there->power = POWER_ON; /* it is back */
        release(&t);
        loop_until(t.event, o.done);
        cr_expect_eq(o.reply, REPLY_SUCCESS);
        cr_expect_eq(there->power, POWER_OFF, "found, and killed");
        fixture_stop(&t);
}

Test(inbound, a_guest_of_a_host_that_is_off_is_off) {
        Outcome o;
        ClusterFixture t;

        fixture_start(&t);
        cr_expect_eq(ask(&t, ACTION_STATUS, "web2"), REPLY_SUCCESS);
        stop_host(&t.members[1]);
        loop_until(t.event, n_known(&t.members[0]) == 1);
        cr_expect_eq(ask(&t, ACTION_STATUS, "web2"), REPLY_FAILURE, "it may run on");
        set_outage(&t, 2, OUTAGE_PENDING);
        request(&t, ACTION_OFF, "web2", LOOP_LIMIT_USEC, &o);
        size_t n = t.n_asked;
        loop_until(t.event, t.n_asked > n);
        cr_expect_not(o.done);
        switch_off(&t, 2);
        loop_until(t.event, o.done);
        cr_expect_eq(o.reply, REPLY_SUCCESS);
        cr_expect_eq(inventory_count(&t.members[0].dispatcher.inventory, 2, NULL, DOMAIN_RUNNING), 0);
        expect_record(&t.members[0], "FENCE_TARGET_UUID=" VM("2") "\n");
        cr_expect_eq(ask(&t, ACTION_STATUS, "web2"), REPLY_OFF);
        cr_expect_eq(ask(&t, ACTION_OFF, "nosuch"), REPLY_FAILURE, "no host has ever listed it");
        set_outage(&t, 2, OUTAGE_MEMBER);
        cr_expect_eq(ask(&t, ACTION_STATUS, "web2"), REPLY_FAILURE, "it may be back");
        start_host(&t, 2, 2, secret, POLICY_DEFAULT_ALLOW);
        fixture_stop(&t);
}

Test(inbound, whether_a_guest_runs_is_asked_first_where_it_was) {
        Outcome o;
        ClusterFixture t;

        fixture_start(&t);
        FakeDomain *there = &t.members[1].domains[0], *here = &t.members[0].domains[2];
        cr_expect_eq(ask(&t, ACTION_STATUS, "web2"), REPLY_SUCCESS);
        request_and_hold(&t, MESSAGE_QUERY, ACTION_STATUS, "web2", &o);
        cr_expect_eq(t.n_held, 1, "no other host is queried");
        release(&t);
        loop_until(t.event, o.done);
        cr_expect_eq(o.reply, REPLY_SUCCESS);
        there->power = POWER_NOT_HERE;
        *here = (FakeDomain){ there->name, there->uuid, POWER_ON };
        cr_expect_eq(ask(&t, ACTION_STATUS, "web2"), REPLY_SUCCESS, "it has moved");
        here->power = POWER_NOT_HERE;
        cr_expect_eq(ask(&t, ACTION_STATUS, "web2"), REPLY_OFF, "it runs nowhere");
        fixture_stop(&t);
}

/* During a migration, the same domain runs on two hosts. */
Test(inbound, a_guest_that_migrates_is_followed) {
        Outcome o;
        ClusterFixture t;

        fixture_start(&t);
        FakeDomain *from = &t.members[0].domains[0], *to = &t.members[1].domains[0];
        to->name = from->name;
        to->uuid = from->uuid;
        request_and_hold(&t, MESSAGE_RESULT, ACTION_OFF, "web1", &o);
        release(&t);
        cr_expect_not(o.done);
        from->power = POWER_NOT_HERE; /* the migration completes */
        loop_until(t.event, o.done);
        cr_expect_eq(o.reply, REPLY_SUCCESS);
        cr_expect_eq(to->power, POWER_OFF);
        fixture_stop(&t);
}

Test(inbound, a_guest_that_migrates_during_the_kill_is_killed_at_the_destination) {
        static const Action actions[] = { ACTION_OFF, ACTION_REBOOT };
        ClusterFixture t;

        fixture_start(&t);
        for (size_t i = 0; i < 2 * ELEMENTSOF(actions); i++) {
                FakeDomain *from = &t.members[i / 2].domains[0], *to = &t.members[1 - i / 2].domains[2];
                Action action = actions[i % 2];

                from->power = POWER_ON;
                *to = (FakeDomain){ from->name, from->uuid, POWER_NOT_HERE };
                from->migrates_to = to;
                cr_expect_eq(ask(&t, action, from->name), REPLY_SUCCESS, "%s", t.members[0].record);
                cr_expect_eq(
                        to->power, action == ACTION_OFF ? POWER_OFF : POWER_ON, "%s", t.members[0].record);
                to->power = POWER_NOT_HERE;
        }
        fixture_stop(&t);
}

/* libvirt has resumed the instance that a migration left behind. */
Test(inbound, a_duplicate_left_by_a_migration_is_killed_too) {
        Outcome o;
        ClusterFixture t;

        fixture_start(&t);
        FakeDomain *copy = &t.members[0].domains[2];
        t.members[1].domains[0].arrived = true;
        request_and_hold(&t, MESSAGE_REQUEST, ACTION_OFF, "web2", &o);
        *copy = (FakeDomain){ "web2", VM("2"), POWER_ON };
        release(&t);
        loop_until(t.event, o.done);
        cr_expect_eq(o.reply, REPLY_SUCCESS);
        cr_expect_eq(t.members[1].domains[0].power, POWER_OFF);
        cr_expect_eq(copy->power, POWER_OFF);
        fixture_stop(&t);
}

/* The domain has local disks and was restored from a file, which looks like a migration. It once had another UUID. */
Test(inbound, a_proven_termination_suffices_if_an_unrelated_host_is_unresponsive) {
        ClusterFixture t;

        fixture_start(&t);
        t.members[1].domains[0].arrived = true;
        inventory_record_lookup(
                &t.members[0].dispatcher.inventory, &(Lookup){ .name = "web2", .uuid = VM("7") }, 0);
        stop_host(&t.members[2]);
        loop_until(t.event, n_known(&t.members[0]) == 1);
        cr_expect_eq(ask(&t, ACTION_OFF, "web2"), REPLY_SUCCESS, "%s", t.members[0].record);
        cr_expect_eq(t.members[1].domains[0].power, POWER_OFF);
        start_host(&t, 3, 3, secret, POLICY_DEFAULT_DENY);
        fixture_stop(&t);
}

/* An administrator has started it on both hosts. That looks like a migration at first, so this takes a while. */
static void start_twice(Action action) {
        ClusterFixture t;

        fixture_start(&t);
        FakeDomain *other = &t.members[0].domains[2];
        *other = (FakeDomain){ "web2", VM("2"), POWER_ON };
        cr_expect_eq(ask(&t, action, "web2"), REPLY_SUCCESS);
        cr_expect_eq(t.members[1].domains[0].power, POWER_OFF);
        cr_expect_eq(other->power, POWER_OFF);
        fixture_stop(&t);
}

Test(inbound, off_kills_both_instances) {
        start_twice(ACTION_OFF);
}

Test(inbound, reboot_restarts_neither_of_two_instances) {
        start_twice(ACTION_REBOOT);
}

Test(inbound, a_stale_namesake_does_not_answer_for_a_guest_that_cannot_be_seen) {
        ClusterFixture t;

        fixture_start(&t);
        t.members[0].domains[2] = (FakeDomain){ "web2", VM("7"), POWER_OFF };
        cr_expect_eq(ask(&t, ACTION_STATUS, "web2"), REPLY_SUCCESS, "the one that runs is meant");
        stop_host(&t.members[1]);
        loop_until(t.event, n_known(&t.members[0]) == 1);
        cr_expect_eq(ask_in_vain(&t, ACTION_OFF, "web2"), REPLY_FAILURE);
        start_host(&t, 2, 2, secret, POLICY_DEFAULT_ALLOW);
        fixture_stop(&t);
}

Test(inbound, of_two_guests_that_fence_each_other_one_lives) {
        Outcome a, b;
        ClusterFixture t;

        fixture_start(&t);
        for (unsigned i = 0; i < 20; i++) {
                PowerState *powers[] = { &t.members[0].domains[0].power, &t.members[1].domains[0].power };

                *powers[0] = *powers[1] = POWER_ON;
                request_at(&t, i % 2, ACTION_OFF, i % 2 ? "web1" : "web2", LOOP_LIMIT_USEC, &a);
                if (i % 3 > 0)
                        cr_assert_geq(sd_event_run(t.event, 0), 0);
                request_at(&t, !(i % 2), ACTION_OFF, i % 2 ? "web2" : "web1", LOOP_LIMIT_USEC, &b);
                loop_until(t.event, a.done && b.done);
                cr_expect_neq(*powers[0], *powers[1], "round %u", i);
                cr_expect_neq(a.reply, b.reply, "round %u", i);
        }
        fixture_stop(&t);
}

/* Both hosts have granted their request, and neither has received the other's yet. */
Test(inbound, one_guest_survives_when_both_requests_cross) {
        Outcome a, b;
        ClusterFixture t;

        fixture_start(&t);
        t.held_kind = MESSAGE_REQUEST;
        request_at(&t, 0, ACTION_OFF, "web2", LOOP_LIMIT_USEC, &a);
        request_at(&t, 1, ACTION_OFF, "web1", LOOP_LIMIT_USEC, &b);
        loop_until(t.event, t.n_held == 2);
        release(&t);
        loop_until(t.event, a.done && b.done);
        cr_expect_eq(t.members[0].domains[0].power, POWER_ON, "the lower UUID lives");
        cr_expect_eq(t.members[1].domains[0].power, POWER_OFF);
        cr_expect_eq(a.reply, REPLY_SUCCESS);
        cr_expect_eq(b.reply, REPLY_FAILURE);
        fixture_stop(&t);
}

Test(inbound, an_unresponsive_host_delays_no_other) {
        uint64_t begin;
        ClusterFixture t;

        fixture_start(&t);
        t.members[1].deaf = true;
        begin = now_monotonic();
        cr_expect_eq(ask(&t, ACTION_STATUS, "web1"), REPLY_SUCCESS);
        cr_expect_lt(now_monotonic() - begin, 5 * USEC_PER_SEC);
        cr_expect_eq(ask(&t, ACTION_STATUS, "web2"), REPLY_FAILURE);
        expect_record(&t.members[0], "FENCE_RESULT=unreachable\n");
        t.members[1].deaf = false;
        cr_expect_eq(ask(&t, ACTION_STATUS, "web2"), REPLY_SUCCESS);
        fixture_stop(&t);
}

Test(inbound, a_query_waits_for_a_host_that_restarts) {
        Outcome o;
        ClusterFixture t;

        fixture_start(&t);
        stop_host(&t.members[1]);
        loop_until(t.event, n_known(&t.members[0]) == 1);
        request(&t, ACTION_OFF, "web2", LOOP_LIMIT_USEC, &o);
        start_host(&t, 2, 2, secret, POLICY_DEFAULT_ALLOW);
        loop_until(t.event, o.done);
        cr_expect_eq(o.reply, REPLY_SUCCESS);
        fixture_stop(&t);
}

/* Agents retry as soon as the executor is back, before it has heard from any peer. */
Test(inbound, an_executor_that_has_just_started_waits_for_the_others) {
        Outcome o;
        ClusterFixture t;

        fixture_start(&t);
        stop_host(&t.members[0]);
        start_host(&t, 1, 1, secret, POLICY_DEFAULT_ALLOW);
        cr_assert_geq(sd_event_source_set_enabled(t.members[0].accepting, SD_EVENT_OFF), 0);
        size_t n = t.n_asked;
        request(&t, ACTION_OFF, "web2", LOOP_LIMIT_USEC, &o);
        loop_until(t.event, t.n_asked > n); /* the peers' states are unknown */
        for (unsigned i = 0; i < 20; i++)
                cr_assert_geq(sd_event_run(t.event, 0), 0);
        cr_expect_not(o.done);
        cr_assert_geq(sd_event_source_set_enabled(t.members[0].accepting, SD_EVENT_ON), 0);
        loop_until(t.event, o.done);
        cr_expect_eq(o.reply, REPLY_SUCCESS, "%s", t.members[0].record);
        fixture_stop(&t);
}

/* The hosts share a clock here, so the peer must get nearly the time of the guest's request. */
Test(inbound, the_other_host_knows_when_the_guest_asked) {
        Outcome o;
        ClusterFixture t;

        fixture_start(&t);
        request_and_hold(&t, MESSAGE_REQUEST, ACTION_OFF, "web2", &o);
        uint64_t begin = now_monotonic();
        loop_until(t.event, now_monotonic() > begin + USEC_PER_SEC); /* the request is delayed */
        release(&t);
        loop_until(t.event, o.done);
        cr_expect_eq(o.reply, REPLY_SUCCESS);
        cr_expect_eq(ask(&t, ACTION_ON, "web2"), REPLY_SUCCESS);
        const char *field = strstr(t.members[1].record, "FENCE_DURATION_USEC=");
        cr_assert_not_null(field);
        cr_expect_lt(strtoull(strchr(field, '=') + 1, NULL, 10), LOOP_LIMIT_USEC, "%s", field);
        fixture_stop(&t);
}

/* The request is granted, but another operation holds the domain on the peer. */
static void request_blocked(ClusterFixture *t, Outcome *o) {
        static Task other;

        fixture_start(t);
        t->members[1].domains[0].holder = &other;
        request(t, ACTION_OFF, "web2", LOOP_LIMIT_USEC, o);
        loop_until(t->event, !LIST_EMPTY(&t->members[1].dispatcher.requests));
        cr_expect(request_has_started(o->context));
}

static void expect_nothing(ClusterFixture *t, const Outcome *o) {
        loop_until(t->event, o->done);
        cr_expect_eq(o->reply, REPLY_FAILURE);
        expect_record(&t->members[0], "cancelled before it started");
        expect_record(&t->members[1], "FENCE_RESULT=cancelled\n");
        t->members[1].domains[0].holder = NULL;
        cr_expect_eq(t->members[1].hosts->inbound.n, 0);
        cr_expect_eq(t->members[1].domains[0].power, POWER_ON);
        fixture_stop(t);
}

Test(inbound, a_disconnect_cancels_a_forwarded_request) {
        Outcome o;
        ClusterFixture t;

        request_blocked(&t, &o);
        request_revoke(o.context);
        expect_nothing(&t, &o);
}

Test(inbound, fencing_the_requester_cancels_a_forwarded_request) {
        Outcome o, own;
        ClusterFixture t;

        request_blocked(&t, &o);
        request(&t, ACTION_OFF, "web1", LOOP_LIMIT_USEC, &own);
        loop_until(t.event, own.done);
        cr_expect_eq(own.reply, REPLY_SUCCESS);
        expect_nothing(&t, &o);
}

Test(inbound, a_disconnect_cancels_a_request_in_transit) {
        Outcome o;
        ClusterFixture t;

        fixture_start(&t);
        request_and_hold(&t, MESSAGE_REQUEST, ACTION_OFF, "web2", &o);
        uint64_t begin = now_monotonic();
        t.members[1].deaf = true;
        request_revoke(o.context);
        loop_until(t.event, now_monotonic() > begin + 2 * USEC_PER_SEC);
        t.members[1].deaf = false;
        release(&t);
        loop_until(t.event, o.done);
        cr_expect_eq(o.reply, REPLY_FAILURE);
        expect_record(&t.members[0], "cancelled before it started");
        cr_expect_eq(t.members[1].domains[0].power, POWER_ON);
        fixture_stop(&t);
}

Test(inbound, a_request_expires_in_transit) {
        Outcome o;
        ClusterFixture t;

        fixture_start(&t);
        t.held_kind = MESSAGE_REQUEST;
        request(&t, ACTION_OFF, "web2", 600 * USEC_PER_MSEC, &o); /* long enough for a ping to follow it */
        loop_until(t.event, o.done && sd_event_run(t.event, 0) == 0);
        cr_assert_gt(t.n_held, 0);
        cr_expect_eq(o.reply, REPLY_FAILURE);
        expect_record(&t.members[0], "kvm2 did not answer in time");
        release(&t);
        loop_until(t.event, strstr(t.members[0].record, "the request expired in transit"));
        cr_expect_eq(ask(&t, ACTION_STATUS, "web2"), REPLY_SUCCESS, "it lives");
        cr_expect_eq(t.members[1].n_records, 0);
        fixture_stop(&t);
}

Test(inbound, a_host_that_is_lost_leaves_no_success_behind) {
        Outcome o;
        ClusterFixture t;

        fixture_start(&t);
        request_and_hold(&t, MESSAGE_REQUEST, ACTION_OFF, "web2", &o);
        stop_host(&t.members[1]);
        loop_until(t.event, o.done);
        cr_expect_eq(o.reply, REPLY_FAILURE);
        expect_record(&t.members[0], "FENCE_CAUSE=unreachable");
        t.held_kind = 0;
        start_host(&t, 2, 2, secret, POLICY_DEFAULT_ALLOW);
        fixture_stop(&t);
}

Test(inbound, a_request_is_repeated_after_a_restart_of_the_executor_that_had_it) {
        static const MessageType lost[] = { MESSAGE_REQUEST, MESSAGE_RESULT };

        for (size_t i = 0; i < ELEMENTSOF(lost); i++) {
                Outcome o;
                ClusterFixture t;

                fixture_start(&t);
                request_and_hold(&t, MESSAGE_REQUEST, ACTION_OFF, "web2", &o);
                if (lost[i] == MESSAGE_RESULT) {
                        release_and_hold(&t, MESSAGE_RESULT);
                        loop_until(t.event, t.n_held > 0);
                }
                cr_expect_eq(
                        t.members[1].domains[0].power == POWER_OFF, lost[i] == MESSAGE_RESULT, "row %zu", i);
                const PowerState power = t.members[1].domains[0].power;
                stop_host(&t.members[1]);
                t.n_queued = t.n_held = 0;
                t.held_kind = 0;
                start_host(&t, 2, 2, secret, POLICY_DEFAULT_ALLOW);
                t.members[1].domains[0].power = power;
                loop_until(t.event, o.done);
                cr_expect_eq(o.reply, REPLY_SUCCESS, "row %zu: %s", i, t.members[0].record);
                cr_expect_eq(t.members[1].domains[0].power, POWER_OFF, "row %zu", i);
                fixture_stop(&t);
        }
}

Test(inbound, hosts_with_a_wrong_key_or_a_cloned_machine_id_are_rejected) {
        ClusterFixture t;

        fixture_start(&t);
        stop_host(&t.members[1]);
        start_host(&t, 2, 2, "another key, which is long enough", POLICY_DEFAULT_ALLOW);
        loop_until(t.event, t.members[1].relay >= 0 && n_known(&t.members[0]) == 1);
        cr_expect_eq(ask(&t, ACTION_STATUS, "web2"), REPLY_FAILURE);
        expect_record(&t.members[0], "FENCE_RESULT=unreachable\n");

        stop_host(&t.members[1]);
        start_host(&t, 2, 1, secret, POLICY_DEFAULT_ALLOW);
        loop_until(t.event, n_known(&t.members[2]) == 1);
        cr_expect_eq(ask(&t, ACTION_STATUS, "web2"), REPLY_FAILURE);
        expect_record(&t.members[0], "FENCE_RESULT=unreachable\n");
        fixture_stop(&t);
}

Test(inbound, the_relay_reports_why_the_peers_are_unreachable) {
        const struct {
                LinkHeader header;
                char reason[19];
        } gone = { link_header(LINK_LEFT, 0), "the broker is full" };
        const size_t size = sizeof(gone.header) + strlen(gone.reason);
        Outcome o = {};
        ClusterFixture t;

        fixture_start(&t);
        cr_assert_eq(send(t.members[0].relay, &gone, size, 0), (ssize_t) size);
        loop_until(t.event, n_known(&t.members[0]) == 0);
        request(&t, ACTION_STATUS, "web2", 100 * USEC_PER_MSEC, &o);
        loop_until(t.event, o.done);
        cr_expect_eq(o.reply, REPLY_FAILURE);
        cr_expect(strstr(t.members[0].record, "kvm2: the broker is full") ||
                          strstr(t.members[0].record, "kvm3: the broker is full"),
                "%s", t.members[0].record);
        fixture_stop(&t);
}
