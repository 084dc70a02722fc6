/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Tests that a guest which any host can run is started on one host, and never on two. */

#include "cluster-fixture.h"

/* Every host defines the domain, and none runs it. */
static void share(ClusterFixture *t) {
        fixture_start(t);
        t->members[2].domains[2] = (FakeDomain){ "spare", VM("9"), POWER_NOT_HERE };
}

static unsigned n_running(const ClusterFixture *t) {
        unsigned n = 0;

        for (size_t i = 0; i < HOSTS; i++)
                for (const FakeDomain *d = t->members[i].domains; d->name; d++)
                        n += d->power == POWER_ON && strcmp(d->name, "spare") == 0;
        return n;
}

Test(start, a_guest_that_runs_nowhere_is_started_once) {
        ClusterFixture t;

        share(&t);
        cr_expect_eq(ask(&t, ACTION_ON, "spare"), REPLY_SUCCESS);
        cr_expect_eq(n_running(&t), 1);
        cr_expect_eq(ask(&t, ACTION_ON, "spare"), REPLY_SUCCESS);
        cr_expect_eq(n_running(&t), 1);
        cr_expect_eq(ask(&t, ACTION_OFF, "spare"), REPLY_SUCCESS);
        cr_expect_eq(n_running(&t), 0);
        fixture_stop(&t);
}

Test(start, it_starts_where_it_was_killed) {
        ClusterFixture t;

        share(&t);
        t.members[1].domains[1].power = POWER_ON;
        cr_expect_eq(ask(&t, ACTION_OFF, "spare"), REPLY_SUCCESS);
        for (size_t i = 0; i < HOSTS; i++)
                for (FakeDomain *d = t.members[i].domains; d->name; d++)
                        if (d->power == POWER_OFF)
                                d->power = POWER_NOT_HERE;
        cr_expect_eq(ask(&t, ACTION_STATUS, "spare"), REPLY_OFF);
        cr_expect_eq(ask(&t, ACTION_ON, "spare"), REPLY_SUCCESS);
        cr_expect_eq(t.members[1].domains[1].power, POWER_ON, "%s", t.members[0].record);
        fixture_stop(&t);
}

Test(start, two_hosts_that_are_asked_at_once_start_it_once) {
        Outcome a, b;
        ClusterFixture t;

        share(&t);
        for (unsigned i = 0; i < 20; i++) {
                request_at(&t, i % 2, ACTION_ON, "spare", LOOP_LIMIT_USEC, &a);
                for (unsigned k = 0; k < i; k++)
                        cr_assert_geq(sd_event_run(t.event, 0), 0);
                request_at(&t, (i + 1) % 2, ACTION_ON, "spare", LOOP_LIMIT_USEC, &b);
                while (!a.done || !b.done) {
                        cr_assert_leq(n_running(&t), 1, "round %u", i);
                        cr_assert_geq(sd_event_run(t.event, USEC_PER_SEC), 0);
                }
                cr_expect_eq(a.reply, REPLY_SUCCESS, "round %u", i);
                cr_expect_eq(b.reply, REPLY_SUCCESS, "round %u", i);
                cr_expect_eq(n_running(&t), 1, "round %u", i);
                cr_expect_eq(ask(&t, ACTION_OFF, "spare"), REPLY_SUCCESS);
        }
        fixture_stop(&t);
}

/* The domain is started by other means after the first check. */
Test(start, a_guest_that_starts_meanwhile_is_not_started_again) {
        Outcome o;
        ClusterFixture t;

        share(&t);
        request_and_hold(&t, MESSAGE_READY, ACTION_ON, "spare", &o);
        for (size_t i = 1; i < HOSTS; i++)
                if (t.members[i].domains[1].holder) {
                        t.members[i].domains[1].power = POWER_ON;
                        break;
                }
        release(&t);
        while (!o.done) {
                cr_assert_eq(n_running(&t), 1);
                cr_assert_geq(sd_event_run(t.event, USEC_PER_SEC), 0);
        }
        cr_expect_eq(o.reply, REPLY_SUCCESS, "it runs");
        fixture_stop(&t);
}

/* That host may autostart the guest when it boots. */
Test(start, a_host_that_is_off_must_be_back_first) {
        ClusterFixture t;

        share(&t);
        allow_all(&t.members[2]);
        stop_host(&t.members[2]);
        loop_until(t.event, n_known(&t.members[0]) == 1);
        switch_off(&t, 3);
        cr_expect_eq(ask(&t, ACTION_STATUS, "spare"), REPLY_OFF);
        cr_expect_eq(ask(&t, ACTION_ON, "spare"), REPLY_FAILURE);
        cr_expect_eq(n_running(&t), 0);
        expect_record(&t.members[0], "kvm3");
        start_host(&t, 3, 3, secret, POLICY_DEFAULT_ALLOW);
        loop_until(t.event, n_known(&t.members[0]) == 2);
        cr_expect_eq(ask(&t, ACTION_ON, "spare"), REPLY_SUCCESS);
        fixture_stop(&t);
}

Test(start, a_reboot_does_not_start_what_another_host_has_started_meanwhile) {
        ClusterFixture t;
        Outcome o;

        share(&t);
        t.members[0].domains[1].power = POWER_ON;
        request_and_hold(&t, MESSAGE_GRANT, ACTION_REBOOT, "spare", &o);
        cr_expect_eq(n_running(&t), 0, "the start waits for the lock");
        t.members[1].domains[1].power = POWER_ON;
        release(&t);
        loop_until(t.event, o.done);
        cr_expect_eq(o.reply, REPLY_SUCCESS);
        cr_expect_eq(n_running(&t), 1);
        expect_record(&t.members[0], "FENCE_RESULT=off-start-failed\n");
        fixture_stop(&t);
}

Test(start, a_held_start_is_obsolete_if_a_peer_runs_the_guest_between_its_answer_and_the_lock) {
        FILE *reply = fopen("/dev/null", "we");
        const HostCommand command = { HOST_START, .name = VM("9") " spare" };
        WorkerRecord event = { .name = "spare", .uuid = VM("9"), .state = WORKER_STATE_RUNNING };
        ClusterFixture t;
        int error;

        share(&t);
        t.held_kind = MESSAGE_GRANT;
        cr_assert_eq(start_permission_poll(t.members[0].hosts, &command, reply), EAGAIN);
        loop_until(t.event, t.n_held > 0);
        hosts_domain_changed(t.members[1].hosts, &event);
        event.state = WORKER_STATE_SHUTOFF;
        hosts_domain_changed(t.members[1].hosts, &event);
        release(&t);
        loop_until(t.event, (error = start_permission_poll(t.members[0].hosts, &command, reply)) != EAGAIN);
        cr_expect_eq(error, EEXIST);
        (void) fclose(reply);
        fixture_stop(&t);
}

Test(start, down_does_not_cover_a_domain_that_the_gate_of_that_host_lets_start) {
        ClusterFixture t;

        fixture_start(&t); /* the groups of kvm3 are empty */
        stop_host(&t.members[2]);
        switch_off(&t, 3);
        cr_expect_eq(ask(&t, ACTION_OFF, "web3"), REPLY_FAILURE);
        expect_record(&t.members[0], "it has not declared that its start gate holds this domain");
        expect_record(&t.members[0], "fence-virtctl host kvm3 confirm-off");
        fixture_stop(&t);
}

Test(start, an_instance_under_another_name_vetoes_local_disks) {
        ClusterFixture t;

        fixture_start(&t);
        t.members[1].domains[0].power = POWER_OFF;
        t.members[0].domains[2] = (FakeDomain){ "renamed", VM("2"), POWER_ON };
        hosts_domain_changed(t.members[0].hosts, NULL);
        settle(&t);
        cr_expect_eq(ask(&t, ACTION_STATUS, "web2"), REPLY_FAILURE);
        fixture_stop(&t);
}

Test(start, a_domain_that_was_defined_again_does_not_depend_on_an_unrelated_host) {
        ClusterFixture t;

        fixture_start(&t);
        stop_host(&t.members[2]);
        t.members[0].domains[0] = (FakeDomain){ "web1", VM("7"), POWER_OFF };
        hosts_domain_changed(t.members[0].hosts, NULL);
        settle(&t);
        cr_expect_eq(ask(&t, ACTION_STATUS, "web1"), REPLY_OFF);
        t.members[0].domains[2] = (FakeDomain){ "renamed", VM("1"), POWER_ON };
        hosts_domain_changed(t.members[0].hosts, NULL);
        settle(&t);
        cr_expect_eq(ask(&t, ACTION_STATUS, "web1"), REPLY_OFF, "nor on the old one under its new name");
        fixture_stop(&t);
}
