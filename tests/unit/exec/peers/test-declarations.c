/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Declarations and fence records between executors. kvm3 has no groups at first. */

#include "cluster-fixture.h"

#include "basic/hash.h"
#include "basic/text-file.h"
#include "gate/gate.h"

static void set_groups(Member *m, const char *list) {
        Rules *rules = &m->dispatcher.rules;

        rules->policy = policy_unref(rules->policy);
        cr_assert_eq(policy_parse_fenceable(list, &rules->policy), 0);
        hosts_configure(m->hosts);
        settle(m->fixture);
}

static bool holds(const Member *m, const char *uuid, const char *name) {
        _cleanup_(declaration_done) Declaration stored = {};
        _cleanup_free_ char *text = NULL;

        cr_assert_eq(text_file_read(path_join(m->state_directory, GATE_DECLARATION).text, &text), 0);
        cr_assert_eq(declaration_parse(text, &stored), 0);
        return declaration_lists(&stored, uuid, name);
}

static void lose(ClusterFixture *t, uint32_t node) {
        stop_host(&t->members[node - 1]);
        settle(t);
        switch_off(t, node);
}

static HostState *state_of(ClusterFixture *t, uint32_t node) {
        return host_states_find(&t->members[0].hosts->states, node);
}

Test(declarations, down_covers_only_the_declared_members_also_after_a_restart) {
        ClusterFixture t;

        fixture_start(&t);
        set_groups(&t.members[2], "member web3\n");
        lose(&t, 3);
        stop_host(&t.members[0]);
        start_host(&t, 1, 1, secret, POLICY_DEFAULT_ALLOW);
        loop_until(t.event, peer_backend(known_peer(t.members[0].hosts, 3))->off);
        cr_expect_eq(ask(&t, ACTION_STATUS, "web3"), REPLY_OFF, "%s", t.members[0].record);
        t.members[0].domains[2] = (FakeDomain){ "new", VM("7"), POWER_NOT_HERE };
        cr_expect_eq(ask(&t, ACTION_STATUS, "new"), REPLY_FAILURE, "although it was never seen there");
        expect_record(&t.members[0], "kvm3: it has not declared");
        fixture_stop(&t);
}

Test(declarations, a_removed_member_is_held_until_every_peer_has_stored_that) {
        ClusterFixture t;

        fixture_start(&t);
        set_groups(&t.members[2], "member web3\n");
        stop_host(&t.members[1]);
        set_groups(&t.members[2], "");
        cr_expect(holds(&t.members[2], VM("3"), "renamed"));
        start_host(&t, 2, 2, secret, POLICY_DEFAULT_ALLOW);
        loop_until(t.event, !holds(&t.members[2], VM("3"), "web3"));
        cr_expect_not(peer_down_covers(known_peer(t.members[1].hosts, 3), VM("3")));
        fixture_stop(&t);
}

Test(declarations, a_declaration_of_several_messages_arrives_whole) {
        _cleanup_free_ char *list = NULL;
        size_t size;
        ClusterFixture t;
        FILE *f = open_memstream(&list, &size);

        for (unsigned i = 0; i < 4000; i++)
                (void) fprintf(f, "member a-long-name-%u\n", i);
        (void) fputs("member web3\n", f);
        cr_assert_eq(text_stream_close(f), 0);
        fixture_start(&t);
        set_groups(&t.members[2], list);
        const Peer *p = known_peer(t.members[0].hosts, 3);
        cr_expect_gt(strlen(p->declaration.text), 2 * (size_t) DECLARATION_PART_MAX);
        cr_expect(peer_down_covers(p, VM("3")));
        fixture_stop(&t);
}

Test(declarations, a_fence_does_not_count_if_the_hosts_count_differently) {
        ClusterFixture t;

        fixture_start(&t);
        Hosts *hosts = t.members[1].hosts;
        hosts->cluster->nodes.list[hosts->cluster->nodes.n++] = (Node){ .id = 4, .name = "kvm4" };
        hosts_configure(hosts);
        settle(&t);
        cr_expect(strstr(hosts_warning(t.members[0].hosts), "kvm2 counts other hosts"));
        lose(&t, 2);
        cr_expect_not(host_states_is_down(&t.members[0].hosts->states, state_of(&t, 2), now_boottime()));
        fixture_stop(&t);
}

Test(declarations, a_fence_does_not_count_if_the_host_has_joined_without_reporting) {
        ClusterFixture t;

        fixture_start(&t);
        lose(&t, 2);
        cr_expect(host_states_is_down(&t.members[0].hosts->states, state_of(&t, 2), now_boottime()));
        set_outage(&t, 2, OUTAGE_MEMBER);
        switch_off(&t, 2);
        cr_expect_not(host_states_is_down(&t.members[0].hosts->states, state_of(&t, 2), now_boottime()));
        fixture_stop(&t);
}

static void rename_kvm2(ClusterFixture *t) {
        stop_host(&t->members[1]);
        settle(t);
        (void) snprintf(t->members[0].hosts->cluster->nodes.list[1].name, NODE_NAME_SIZE, "other");
        hosts_configure(t->members[0].hosts);
        cr_assert(state_of(t, node_number("kvm2")));
}

Test(declarations, a_machine_whose_node_id_is_reused_stays_in_the_set) {
        ClusterFixture t;

        fixture_start(&t);
        rename_kvm2(&t);
        start_host(&t, 2, 99, secret, POLICY_DEFAULT_ALLOW);
        t.members[1].domains[0] = (FakeDomain){ "new", VM("7"), POWER_OFF };
        loop_until(t.event, n_known(&t.members[0]) == 2);
        settle(&t);
        cr_expect_eq(ask(&t, ACTION_STATUS, "web2"), REPLY_FAILURE);
        expect_record(&t.members[0], "fence-virtctl host kvm2 forget");
        fixture_stop(&t);
}

Test(declarations, a_machine_that_was_only_renamed_is_recognized) {
        ClusterFixture t;

        fixture_start(&t);
        rename_kvm2(&t);
        start_host(&t, 2, 2, secret, POLICY_DEFAULT_ALLOW);
        loop_until(t.event, !state_of(&t, node_number("kvm2")));
        cr_expect_eq(ask(&t, ACTION_STATUS, "spare"), REPLY_OFF, "%s", t.members[0].record);
        fixture_stop(&t);
}

Test(declarations, a_kill_stays_recorded_until_the_peer_has_dealt_with_its_images) {
        _cleanup_free_ char *text = NULL;
        ClusterFixture t;
        char hash[16];

        fixture_start(&t);
        const Path fenced = path_join(t.members[1].directory, GATE_FENCED);
        t.members[0].domains[1].power = POWER_ON;
        cr_assert_eq(ask(&t, ACTION_OFF, "spare"), REPLY_SUCCESS);
        settle(&t);
        cr_assert_eq(text_file_read(fenced.text, &text), 0);
        (void) snprintf(hash, sizeof(hash), "%u", node_number(VM("9")));
        cr_expect(text_has_line(text, "fenced ", hash), "%s", text);
        cr_expect(fence_records_have(state_of(&t, 2), VM("9")));
        cr_assert_eq(unlink(fenced.text), 0);
        loop_until(t.event, !fence_records_have(state_of(&t, 2), VM("9")));
        fixture_stop(&t);
}

Test(declarations, a_domain_that_the_down_host_knows_under_an_undeclared_name_is_not_covered) {
        ClusterFixture t;

        fixture_start(&t);
        set_groups(&t.members[2], "member renamed\n");
        lose(&t, 3);
        t.members[0].domains[1] = (FakeDomain){ "renamed", VM("9"), POWER_NOT_HERE };
        cr_expect_eq(ask(&t, ACTION_STATUS, "renamed"), REPLY_FAILURE);
        expect_record(&t.members[0], "kvm3: it has not declared");
        fixture_stop(&t);
}

static int ask_to_start(ClusterFixture *t, const char *domain) {
        _cleanup_(fclosep) FILE *reply = fopen("/dev/null", "we");
        Hosts *hosts = t->members[0].hosts;
        HostCommand command = { HOST_START };
        int error;

        COPY_STRING(command.name, domain);
        loop_until(t->event, (error = start_permission_poll(hosts, &command, reply)) != EAGAIN);
        return error;
}

Test(declarations, a_held_start_waits_for_a_down_host_that_has_the_domain_but_has_not_declared_it) {
        ClusterFixture t;

        fixture_start(&t);
        set_groups(&t.members[2], "member web3\n");
        lose(&t, 3);
        cr_expect_eq(ask_to_start(&t, VM("9") " spare"), EBUSY);
        cr_expect_eq(ask_to_start(&t, VM("3") " web3"), 0);
        fixture_stop(&t);
}
