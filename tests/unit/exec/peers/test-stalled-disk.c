/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* What goes on and what waits while a durable write blocks. */

#include "cluster-fixture.h"

/* A test kills the process that writes. */
#include "peers/hosts-store.c" /* NOLINT(bugprone-suspicious-include) */

#include <signal.h>
#include <string.h>

static HostState *state_of(ClusterFixture *t, size_t at, uint32_t node) {
        return host_states_find(&t->members[at].hosts->states, node);
}

/* A query to the peer and its answer pass every report that was sent before. */
static void round_trip(ClusterFixture *t) {
        cr_assert_eq(ask(t, ACTION_STATUS, "web2"), REPLY_SUCCESS);
        loop_until(t->event, sd_event_run(t->event, 0) == 0);
}

/* kvm2 begins an epoch, as it does at boot. */
static uint64_t begin_epoch(ClusterFixture *t) {
        Hosts *hosts = t->members[1].hosts;

        host_states_begin_epoch(&hosts->states, hosts->states.own.boot);
        hosts_changed(hosts);
        return hosts->states.own.epoch;
}

Test(stalled_disk, an_epoch_is_acknowledged_only_once_it_is_stored_but_fencing_goes_on) {
        ClusterFixture t;

        fixture_start(&t);
        int stall = stall_disk(&t.members[0]);
        uint64_t epoch = begin_epoch(&t);
        loop_until(t.event, state_of(&t, 0, 2)->record.epoch == epoch && state_of(&t, 1, 3)->acked);
        round_trip(&t);
        cr_expect_eq(ask(&t, ACTION_OFF, "web1"), REPLY_SUCCESS);
        cr_expect_eq(ask(&t, ACTION_OFF, "web2"), REPLY_SUCCESS);
        Outcome o;
        request_at(&t, 1, ACTION_STATUS, "spare", LOOP_LIMIT_USEC / 2, &o);
        loop_until(t.event, o.done);
        cr_expect_eq(o.reply, REPLY_OFF, "the stalled host takes part in proofs");
        cr_expect_not(state_of(&t, 1, 1)->acked);

        close(stall);
        loop_until(t.event, state_of(&t, 1, 1)->acked);
        fixture_stop(&t);
}

Test(stalled_disk, an_epoch_is_announced_only_once_it_is_stored) {
        ClusterFixture t;
        Outcome o;

        fixture_start(&t);
        int stall = stall_disk(&t.members[1]);
        uint64_t epoch = begin_epoch(&t);
        request(&t, ACTION_STATUS, "spare", LOOP_LIMIT_USEC / 2, &o);
        loop_until(t.event, t.members[1].domains[1].holder);
        round_trip(&t);
        cr_expect_lt(state_of(&t, 0, 2)->record.epoch, epoch);
        cr_expect_not(o.done, "READY contains a report");

        close(stall);
        loop_until(t.event, o.done);
        cr_expect_eq(o.reply, REPLY_OFF);
        cr_expect_eq(state_of(&t, 0, 2)->record.epoch, epoch);
        fixture_stop(&t);
}

Test(stalled_disk, a_guest_of_a_down_host_is_off_only_once_that_is_stored_even_if_the_writer_dies) {
        ClusterFixture t;
        Outcome o;
        pid_t pid;

        fixture_start(&t);
        stop_host(&t.members[1]);
        settle(&t);
        switch_off(&t, 2);
        const HostsStore *store = t.members[0].hosts->store;
        int stall = stall_disk(&t.members[0]);
        request(&t, ACTION_OFF, "web2", LOOP_LIMIT_USEC / 2, &o);
        loop_until(t.event, store->job.states && fence_records_have(state_of(&t, 0, 2), VM("2")));
        cr_assert_geq(sd_event_source_get_child_pid(t.members[0].hosts->disk_child, &pid), 0);
        cr_assert_eq(kill(pid, SIGKILL), 0);
        loop_until(t.event, store->stalled && t.members[0].hosts->disk_child);
        cr_expect_not(o.done);
        cr_expect(strstr(hosts_warning(t.members[0].hosts), "cannot be written"));

        close(stall);
        loop_until(t.event, o.done);
        cr_expect_eq(o.reply, REPLY_SUCCESS, "%s", t.members[0].record);
        fixture_stop(&t);
}

Test(stalled_disk, a_new_member_is_declared_only_once_that_is_stored) {
        ClusterFixture t;

        fixture_start(&t);
        Member *m = &t.members[2];
        const Peer *p = known_peer(t.members[0].hosts, 3);
        int stall = stall_disk(m);
        policy_unref(m->dispatcher.rules.policy);
        cr_assert_eq(policy_load("/nonexistent", POLICY_DEFAULT_ALLOW, NULL, INVALID_GROUPS_FAIL,
                             &m->dispatcher.rules.policy, &(ConfError){}),
                0);
        hosts_configure(m->hosts);
        loop_until(t.event,
                p->generation == m->hosts->generation && !p->inventory.stale && !p->inventory.query);
        cr_expect_not(peer_down_covers(p, VM("3")));

        close(stall);
        loop_until(t.event, peer_down_covers(p, VM("3")));
        fixture_stop(&t);
}

Test(stalled_disk, a_restarted_executor_prefers_the_inventory_that_had_not_reached_the_disk) {
        ClusterFixture t;

        fixture_start(&t);
        Member *m = &t.members[0];
        const Path pending = path_join(m->directory, PENDING_INVENTORY_NAME),
                   kept = path_join(m->directory, "kept");
        hosts_save_inventory(m->hosts);
        hosts_flush(m->hosts);
        cr_expect_lt(access(pending.text, F_OK), 0);
        inventory_event(&m->dispatcher.inventory, 2, &(WorkerRecord){ .name = "new", .uuid = VM("7") });
        hosts_save_inventory(m->hosts);
        /* Leaves the files as a crash would. */
        cr_assert_eq(rename(pending.text, kept.text), 0);
        const Path stored = path_join(m->state_directory, "inventory"), old = path_join(m->directory, "old");
        cr_assert_eq(rename(stored.text, old.text), 0);
        stop_host(m);
        cr_assert(rename(kept.text, pending.text) == 0 && rename(old.text, stored.text) == 0);

        start_host(&t, 1, 1, secret, POLICY_DEFAULT_ALLOW);
        cr_expect_eq(inventory_count(&m->dispatcher.inventory, 2, VM("7"), DOMAIN_PRESENT), 1);
        fixture_stop(&t);
}
