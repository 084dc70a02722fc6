/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Nodes that the cluster has shown to be other domains, and the commands that correct them. */

#include "facts-fixture.h"

static void see(const char *node, const char *domain, const char *taken) {
        (void) add_finding(PROBLEM_WRONG_NODE, node, domain, taken);
}

static void set_up(void) {
        fixture_set_up();
        write_group("web", "Members=web1 web2\nNodes=web1=node1 web2=node2");
}

/* However many nodes are wrong, there is one failure to cure. */
static void expect_commands(const char *wanted) {
        _cleanup_(health_clear) Health h = judge();
        const Problem *p = problems_find(&h.problems, PROBLEM_WRONG_NODE, NULL);
        _cleanup_free_ char *commands = NULL, *all = describe_problems(&h.problems);

        cr_assert(p && !h.ready && problems_count_roots(&h.problems, SEVERITY_FAIL) == 1, "%s", all);
        for (size_t i = 0; i < p->n_commands; i++)
                text_append(&commands, "; ", p->commands[i]);
        cr_expect(streq(commands ?: "", wanted), "%s", commands ?: "no commands");
}

TestSuite(names, .init = set_up, .fini = fixture_tear_down);

FINDS(a_node_is_another_domain, PROBLEM_WRONG_NODE, FAILS, "the node web1 is the domain web2, not web1",
        see("web1", "web2", "web1"))
FINDS(without_groups_it_needs_a_map, PROBLEM_WRONG_NODE_UNKNOWN, FAILS, "including node2:web2",
        f->executor.n_groups = 0;
        web1->group = web2->group = ""; see("node2", "web2", ""))

Test(names, exchanged_names_are_corrected_together) {
        see("node1", "web2", "web1");
        see("node2", "web1", "web2");
        expect_commands("fence-virtctl add web web2=node1 web1=node2 --no-channel");
}

Test(names, a_guest_that_was_not_seen_gets_no_pair) {
        stop(web2);
        see("node2", "web1", "web2");
        expect_commands("fence-virtctl add web web1=node2 --replace --no-channel");
}

Test(names, a_full_name_goes_to_all_hosts_with_the_word_of_the_file) {
        write_group("web", "Members=web1 " WEB2);
        (void) connect_peer(BACKEND_CLUSTER, PEER_UP);
        see("node2.example.com", "web2", "");
        expect_commands("fence-virtctl add web " WEB2 "=node2.example.com --no-channel --all-hosts");
}

Test(names, a_domain_is_named_once) {
        see("node2", "web1", "web2");
        see("node2", "web1", "");
        expect_commands("fence-virtctl add web web1=node2 --replace --no-channel");
}

Test(names, a_clone_replaces_a_stopped_member) {
        stop(web2);
        see("node2", "web2-new", "web2");
        expect_commands("fence-virtctl add web web2-new=node2 --replace");
}

Test(names, a_clone_of_a_guest_with_a_key_gets_no_channel) {
        use_key(UNIT_TCP);
        stop(web2);
        see("web2", "web2-new", "web2");
        expect_commands("fence-virtctl add web web2-new=web2 --replace --no-channel");
}

Test(names, a_further_group_of_the_domain_stays_as_it_is) {
        add_member("web1", WEB1)->group = "world";
        add_member("web2", WEB2)->group = "world";
        write_group("world", "Members=web1 web2");
        see("node2.example.com", "web2", "");
        expect_commands("fence-virtctl add web web2=node2.example.com --no-channel");
}

Test(names, the_name_of_a_domain_stays_text) {
        see("node2", "-$(reboot)", "web2");
        expect_commands("fence-virtctl add --replace -- web '-$(reboot)=node2'");
}

Test(names, a_node_that_add_would_refuse_gets_no_command) {
        see("$(reboot)", "web2", "");
        expect_commands("");
}

FINDS(a_node_was_not_added, PROBLEM_NODE_NOT_ADDED, LIMITS, "run: fence-virtctl add web web3=node3",
        add_finding(PROBLEM_NODE_NOT_ADDED, "node3", "web3", "web1"))
FINDS(a_renamed_member_is_replaced, PROBLEM_NODE_NOT_ADDED, LIMITS, "add web shop2=web2 --replace",
        add_finding(PROBLEM_NODE_NOT_ADDED, "web2", "shop2", "web1"))
FINDS(a_node_that_was_never_heard_gets_no_pair, PROBLEM_NODE_NOT_ADDED_UNSEEN, WARNS, "a wrong pair",
        add_finding(PROBLEM_NODE_NOT_ADDED, "node3", "", "web1"))
FINDS(a_cluster_does_not_fence, PROBLEM_FENCING_DISABLED, LIMITS, "the cluster of group web",
        add_finding(PROBLEM_FENCING_DISABLED, "node1", "", "web1"))

Test(names, the_verdict_counts_physical_nodes) {
        f->executor.n_foreign_nodes = 1;
        _cleanup_(health_clear) Health h = judge();
        cr_expect_str_eq(h.summary,
                "Ready: 2 of 2 guests can be fenced; 1 more node is left to another fence device");
}
