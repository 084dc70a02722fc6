/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fences that have failed. Those that a firewall or LocalGuestsOnly= stops are in test-rules-network.c. */

#include "facts-fixture.h"

#define WHY "the reason of the record"

/* Each is older than those before it. */
static SeenRequest *see(RequestOutcome outcome, FenceCause cause, const char *target) {
        uint64_t usec = NOW - (f->n_requests + 1) * 10 * USEC_PER_SEC;
        SeenRequest *request = &fixture.requests[f->n_requests++];

        *request = (SeenRequest){ outcome, UNIT_SERIAL, usec, 0, "", WEB1, "", target, WHY, cause, "web1",
                "reboot", streq(target, "web2") ? WEB2 : "", usec, .is_fence = true };
        return request;
}

static SeenRequest *ask_for_unknown_node(void) {
        return see(REQUEST_DENIED, FENCE_CAUSE_UNKNOWN_NODE, "web2.example.com");
}

static void give_pairs(void) {
        write_group("web", "Members=web1 web2\nNodes=web1=node1 web2=node2");
}

static SeenRequest *fail_attempt(void) {
        return see(REQUEST_SERVED, FENCE_CAUSE_UNREACHABLE, "web2");
}

static void fence(const MemberFacts *requester, const MemberFacts *target) {
        SeenRequest *request = see(REQUEST_SERVED, FENCE_CAUSE_NONE, target->name);

        request->uuid = requester->uuid;
        request->source = requester->name;
        request->target_uuid = target->uuid;
        request->has_fenced = true;
}

static RequestOutcome outcome_of(FenceCause cause) {
        return cause < FENCE_CAUSE_NO_GROUP       ? REQUEST_REFUSED
               : cause < FENCE_CAUSE_UNIDENTIFIED ? REQUEST_DENIED
                                                  : REQUEST_SERVED;
}

Test(requests, doctor_has_the_reason_and_a_cure_of_its_own_for_every_cause) {
        for (FenceCause cause = FENCE_CAUSE_NONE + 1; cause < _FENCE_CAUSE_MAX; cause++) {
                const char *name = fence_cause_names[cause];

                cr_assert_not_null(name, "cause %d has no name", cause);
                fixture_set_up();
                (void) ask_doctor();
                (void) see(outcome_of(cause), cause, "db1");
                _cleanup_(health_clear) Health h = judge();
                size_t n = 0;

                for (size_t i = 0; i < h.problems.n; i++) {
                        const Problem *p = h.problems.list[i];

                        if (!p->cause || !strstr(p->cause, WHY))
                                continue;
                        n++;
                        cr_assert(p->cure && !streq(p->cure, problem_type(p->key)->cure ?: "") &&
                                          !strstr(p->cure, "explain shows"),
                                "%s has no cure", name);
                        cr_expect(!strstr(p->cure, "DOMAIN") && !strstr(p->cure, "NODE") &&
                                          !strstr(p->cure, "GROUP"),
                                "%s has a placeholder: %s", name, p->cure);
                }
                cr_expect_eq(n, 1, "%s is reported %zu times", name, n);
                expect_status_to_agree(h.ready);
        }
        fixture_tear_down();
}

/* A wrong name */
FINDS(the_node_has_a_full_name, PROBLEM_LAST_FENCE_FAILED, FAILS,
        "fence-virtctl add web web2=web2.example.com --no-channel", ask_for_unknown_node())
FINDS(that_member_is_given_by_uuid, PROBLEM_LAST_FENCE_FAILED, FAILS,
        "add web " WEB2 "=web2.example.com --no-channel --all-hosts",
        write_group("web", "Members=web1 " WEB2);
        connect_peer(BACKEND_CLUSTER, PEER_UP); ask_for_unknown_node())
FINDS(a_map_needs_a_group, PROBLEM_LAST_FENCE_FAILED_ATTEMPT, LIMITS, "Unless another host has wbe2",
        see(REQUEST_SERVED, FENCE_CAUSE_NOT_FOUND, "wbe2")->uuid = "")
FINDS(the_device_has_no_map, PROBLEM_LAST_FENCE_FAILED, FAILS, "node1:web1;node2:web2", give_pairs();
        see(REQUEST_DENIED, FENCE_CAUSE_UNKNOWN_DOMAIN, "node2"))
FINDS(the_map_has_an_old_uuid, PROBLEM_LAST_FENCE_FAILED, FAILS, "pcs stonith update",
        see(REQUEST_DENIED, FENCE_CAUSE_UNKNOWN_DOMAIN, WEB3))
FINDS_NOTHING(another_node_has_used_the_corrected_map, give_pairs(); fence(web2, web1);
              see(REQUEST_SERVED, FENCE_CAUSE_WRONG_NODE, "web2"))
FINDS(the_map_contradicts_the_pairs, PROBLEM_LAST_FENCE_FAILED, FAILS,
        "run: pcs stonith update fence-web pcmk_host_map=\"node1:web1;node2:web2\"", give_pairs();
        see(REQUEST_SERVED, FENCE_CAUSE_WRONG_NODE, "web2"))
FINDS(the_map_has_a_wrong_domain, PROBLEM_LAST_FENCE_FAILED, FAILS,
        "pcs stonith update fence-web pcmk_host_map=\"node1:web1;node2:web2\"", give_pairs();
        see(REQUEST_DENIED, FENCE_CAUSE_UNKNOWN_DOMAIN, "wbe2"))
FINDS(a_key_has_asked_for_it, PROBLEM_LAST_FENCE_FAILED, FAILS, "10.0.0.1 has failed to fence",
        write_group("web", "Members=web1 web2\nSources=key:web");
        SeenRequest *r = ask_for_unknown_node(); r->uuid = ""; r->source = "10.0.0.1"; r->key = "web")
FINDS(a_restart_corrects_no_name, PROBLEM_LAST_FENCE_FAILED, FAILS, "web1", ask_for_unknown_node();
        f->executor.loaded_usec = NOW)
FINDS(nor_does_time, PROBLEM_LAST_FENCE_FAILED, FAILS, "web1",
        ask_for_unknown_node()->end_usec = USEC_PER_SEC)
FINDS(nor_a_fence_in_the_other_direction, PROBLEM_LAST_FENCE_FAILED, FAILS, "web1", fence(web2, web1);
        ask_for_unknown_node())
FINDS(nor_an_earlier_fence, PROBLEM_LAST_FENCE_FAILED, FAILS, "web1", ask_for_unknown_node();
        fence(web1, web2))
FINDS_NOTHING(the_group_has_changed_since, ask_for_unknown_node(); f->configuration.changed_usec = NOW)
FINDS_NOTHING(the_requester_has_fenced_since, fence(web1, web2); ask_for_unknown_node())
FINDS_NOTHING(a_third_node_has_fenced_the_guest_that_was_meant, fence(add_member("web3", WEB3), web2);
              ask_for_unknown_node())
FINDS_NOTHING(the_domain_has_got_that_name, see(REQUEST_DENIED, FENCE_CAUSE_UNKNOWN_DOMAIN, "web2"))

/* An attempt */
FINDS(an_attempt_has_failed, PROBLEM_LAST_FENCE_FAILED_ATTEMPT, LIMITS,
        "web1 has failed to fence web2 | 10 s ago: " WHY, fail_attempt())
FINDS(no_group_has_the_key, PROBLEM_LAST_FENCE_FAILED_ATTEMPT, LIMITS,
        "into Sources=", SeenRequest *r = see(REQUEST_DENIED, FENCE_CAUSE_NO_GROUP, "web2");
        r->uuid = ""; r->key = "default")
FINDS(that_key_asks_for_a_node, PROBLEM_LAST_FENCE_FAILED_ATTEMPT, LIMITS, "Sources= of group web",
        give_pairs();
        SeenRequest *r = see(REQUEST_DENIED, FENCE_CAUSE_UNKNOWN_NODE, "node2"); r->uuid = "";
        r->key = "default")
FINDS_NOTHING(the_next_attempt_has_succeeded, fence(web1, web2); fail_attempt())
FINDS_NOTHING(
        another_host_has_fenced_the_target, fail_attempt(); connect_peer(BACKEND_CLUSTER, PEER_UP);
        add_verdict("kvm2",
                "{'ready':true,'fully_ready':true,'summary':'Ready: all','common':{},'history':{'fenced':{'" WEB2
                "':9000000000000000}}}"))
FINDS_NOTHING(the_requester_has_lost_the_split, fence(web2, web1); fail_attempt())
FINDS_NOTHING(the_requester_has_rebooted, fail_attempt(); web1->domain.files.log.start_usec = NOW)
FINDS_NOTHING(the_domain_exists_now, see(REQUEST_SERVED, FENCE_CAUSE_NOT_FOUND, "web2"))
FINDS_NOTHING(the_executor_was_reloaded, fail_attempt(); f->executor.loaded_usec = NOW)

/* Not this cluster's fault */
FINDS_NOTHING(a_query_is_mistyped, ask_for_unknown_node()->is_fence = false)
FINDS_NOTHING(a_physical_node_is_denied, give_pairs(); ask_for_unknown_node()->target = "compute-7")
FINDS_NOTHING(so_it_is_beside_guests_without_pairs, ask_for_unknown_node()->target = "web3")
FINDS_NOTHING(so_it_is_by_a_device_with_a_map, see(REQUEST_DENIED, FENCE_CAUSE_UNKNOWN_DOMAIN, "web3"))
FINDS_NOTHING(a_domain_is_typed_for_its_node, give_pairs(); ask_for_unknown_node()->target = "web2")
FINDS_NOTHING(its_full_name_is_typed, give_pairs(); ask_for_unknown_node())
FINDS_NOTHING(no_pair_can_have_the_name, ask_for_unknown_node()->target = "web2.$(reboot)")
FINDS_NOTHING(a_stranger_sends_packets, see(REQUEST_REFUSED, FENCE_CAUSE_UNKNOWN_KEY, ""))
FINDS_NOTHING(the_node_is_in_another_group, give_pairs(); add_member("db1", WEB3)->group = "db";
              ask_for_unknown_node()->target = "db1")
FINDS_NOTHING(the_key_of_another_cluster_asks, write_group("db", "Members=db1\nSources=key:db");
              SeenRequest *r = see(REQUEST_DENIED, FENCE_CAUSE_NO_GROUP, "web2"); r->uuid = "";
              r->key = "db")
FINDS_NOTHING(a_group_denies_another_domain, see(REQUEST_DENIED, FENCE_CAUSE_NO_GROUP, "db1"))
FINDS_NOTHING(a_domain_is_protected, see(REQUEST_DENIED, FENCE_CAUSE_PROTECTED, "web2"))

/* For doctor alone */
FINDS(a_request_was_denied, PROBLEM_REQUEST_DENIED, WARNS, "from web1 for reboot db1 was denied 10 s ago",
        ask_doctor();
        see(REQUEST_DENIED, FENCE_CAUSE_NO_GROUP, "db1"))
FINDS(a_node_was_unknown, PROBLEM_REQUEST_DENIED, WARNS, "nothing, if web2 is a physical node, or no node",
        ask_doctor();
        give_pairs(); ask_for_unknown_node()->target = "web2")
FINDS(a_request_was_refused, PROBLEM_REQUEST_REFUSED, WARNS, "copy the key", ask_doctor();
        see(REQUEST_REFUSED, FENCE_CAUSE_UNKNOWN_KEY, ""))

FINDS(the_fence_of_a_node_that_was_not_added_is_denied, PROBLEM_LAST_FENCE_FAILED, FAILS,
        "add web web3=node3", add_finding(PROBLEM_NODE_NOT_ADDED, "node3", "web3", "web1");
        see(REQUEST_DENIED, FENCE_CAUSE_UNKNOWN_NODE, "node3"))
FINDS(so_is_that_of_its_domain_in_a_map, PROBLEM_LAST_FENCE_FAILED, FAILS, "add web web3=node3",
        add_finding(PROBLEM_NODE_NOT_ADDED, "node3", "web3", "web1");
        see(REQUEST_DENIED, FENCE_CAUSE_NO_GROUP, "web3"))
