/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Each test is a situation on one host. At its start, web1, web2 and web3 run, and are the nodes node1, node2 and node3. */

#include <criterion/criterion.h>

#include "request/sightings-store.h"

/* Entries of a report. The number is the last digit of the MAC address. */
#define SELF(mac, node)   "s52540000000" #mac node ","
#define MEMBER(mac, node) "C52540000000" #mac node "," /* it was alive within nine seconds */
#define ROUTED(node)      "C000000000000" node ","
#define SILENT(node)      "l000000000000" node ","
#define NODE1             SELF(1, "node1")
#define ALL               NODE1 MEMBER(2, "node2") MEMBER(3, "node3")

#define WEB       "Sources=key:web\nMembers=web1 web2 web3\n"
#define RIGHT     WEB "Nodes=web1=node1 web2=node2 web3=node3"
#define EXCHANGED WEB "Nodes=web1=node1 web2=node3 web3=node2"
#define LAB       "Members=lab1 lab2 lab3\nNodes=lab1=node1 lab2=node2 lab3=node3\n"

enum { DOMAINS_MAX = 8 };

static WorkerRecord domains[DOMAINS_MAX];
static DomainStop stops[DOMAINS_MAX];
static size_t n_domains;
static Policy *policy;
static Requester requester = { .key = "web" };
static bool by_names = true;
static Sightings sightings;
static uint64_t now = 1000000 * USEC_PER_SEC;

static size_t find(const char *name) {
        size_t i = 0;

        while (i < n_domains && !streq(domains[i].name, name))
                i++;
        cr_assert_lt(i, n_domains, "%s", name);
        return i;
}

static PolicyDomain domain_of(const char *name) {
        const WorkerRecord *d = &domains[find(name)];

        return (PolicyDomain){ d->name, d->uuid, d->labels };
}

static void pass(unsigned seconds) {
        now += seconds * USEC_PER_SEC;
}

static void start(const char *name) {
        domains[find(name)].state = WORKER_STATE_RUNNING;
        stops[find(name)] = (DomainStop){ .ran_usec = UINT64_MAX };
}

static void stop(const char *name) {
        domains[find(name)].state = WORKER_STATE_SHUTOFF;
        stops[find(name)] = (DomainStop){ true, now, now };
}

static void create(const char *name, uint8_t mac) {
        static unsigned serial;
        WorkerRecord *d = &domains[n_domains++];

        *d = (WorkerRecord){ .macs = { { { 0x52, 0x54, 0, 0, 0, mac } } } };
        COPY_STRING(d->name, name);
        (void) snprintf(d->uuid, sizeof(d->uuid), "%08x-0000-4000-8000-000000000000", ++serial);
        start(name);
}

static void undefine(const char *name) {
        size_t i = find(name);

        domains[i] = domains[--n_domains];
        stops[i] = stops[n_domains];
}

static void configure_two(const char *lines, const char *other_lines) {
        char first[256], second[256];

        (void) snprintf(first, sizeof(first), "[Group]\n%s\n", lines);
        (void) snprintf(second, sizeof(second), "[Group]\n%s\n", other_lines);
        const GroupText groups[] = { { "web", "web.conf", first }, { "other", "other.conf", second } };
        policy_unref(policy);
        cr_assert_eq(
                policy_parse(groups, 2, POLICY_DEFAULT_DENY, NULL, &policy, &(ConfError){}), 0, "%s", lines);
        sightings_review_policy(&sightings, policy);
}

static void configure(const char *lines) {
        configure_two(lines, "Sources=key:db\nMembers=db1");
}

static void ask_by_channel(const char *name) {
        requester = (Requester){};
        requester_set_domain(&requester, name, domain_of(name).uuid, "");
}

static void list(bool is_complete) {
        sightings_review_list(&sightings, policy, domains, n_domains, is_complete, now);
}

/* As request/node-check.c does it, for a report that was opened at that time. */
static bool monitor_passes_since(const char *text, uint64_t usec) {
        const NodeReport report = node_report_parse(text);
        DomainStop looked_up[DOMAINS_MAX] = {};
        WorkerRecord listed[DOMAINS_MAX];
        const Testimony t = { policy, &requester, by_names, &report, usec, listed, looked_up, n_domains };
        _cleanup_(sightings_done) Sightings found = {};

        list(true);
        memcpy(listed, domains, sizeof(listed));
        for (size_t i = 0; i < n_domains; i++) {
                const PolicyDomain domain = domain_of(domains[i].name);

                if (domains[i].state == WORKER_STATE_RUNNING)
                        continue;
                if (testimony_needs_stop(&t, &sightings, &domains[i])) {
                        looked_up[i] = stops[i];
                        sightings_review_stop(&sightings, &domain, &stops[i]);
                } else
                        memset(listed[i].macs, 0, sizeof(listed[i].macs));
        }
        cr_assert_eq(testimony_judge(&t, &sightings, &found), 0);
        sightings_review_report(&sightings, policy, &requester, &found);
        for (size_t i = 0; i < found.n; i++)
                cr_assert_geq(sightings_add(&sightings, policy, &requester, &found.list[i]), 0);
        const Sighting *s = sightings_fail_monitor(&sightings, &t, now);
        cr_assert(!s || sightings_concern(&sightings, policy, &requester, now));
        return !s;
}

static bool monitor_passes(const char *text) {
        return monitor_passes_since(text, now);
}

static void bridge_sees(const char *name) {
        const PolicyDomain domain = domain_of(name);
        const Sighting s = sighting_of_life(&domain, "", &stops[find(name)], now);

        cr_assert_geq(sightings_add(&sightings, policy, NULL, &s), 0);
}

static void restart_executor(void) {
        _cleanup_free_ char *text = sightings_format(&sightings);

        sightings_done(&sightings);
        cr_assert_eq(sightings_parse(text, &sightings), 0);
}

/* To a request for the node that leads to the domain; "" if there is none. */
static const char *objection(const char *node, const char *name) {
        static char text[SIGHTING_TEXT_SIZE];
        const SightingTarget target = { domain_of(name), node, stops[find(name)], .policy = policy,
                by_names ? &requester : NULL };
        const Sighting *s = sightings_object(&sightings, &target, now);

        if (!s)
                return "";
        sighting_describe(s, text);
        return text;
}

#define expect_allowed(node, name) cr_expect_str_empty(objection(node, name), "%s", objection(node, name))
#define expect_refused(node, name, part) \
        cr_expect(strstr(objection(node, name), part), "\"%s\"", objection(node, name))

static void set_up(void) {
        create("web1", 1);
        create("web2", 2);
        create("web3", 3);
        configure(RIGHT);
}

static void tear_down(void) {
        sightings_done(&sightings);
        policy = policy_unref(policy);
        n_domains = 0;
}

TestSuite(sightings, .init = set_up, .fini = tear_down);

Test(sightings, what_one_report_shows) {
        static const struct {
                const char *situation, *lines, *report;
                bool is_stopped; /* web2, since a minute */
                uint8_t other_mac; /* of the running domain "other", or 0 */
                const char *objection; /* to a request for node2 that leads to web2, or NULL */
        } table[] = {
                { "all agree", RIGHT, ALL },
                { "in another case", RIGHT, NODE1 MEMBER(2, "NODE2") },
                { "no report", EXCHANGED, "" },
                { "no report, and a stopped guest", RIGHT, "", true },
                { "a crashed guest", RIGHT, NODE1 MEMBER(3, "node3"), true },
                { "behind a router", RIGHT, NODE1, true },
                { "a bond or a bridge in the guest", RIGHT, NODE1 MEMBER(9, "node2") },
                { "the agent does not know its address", RIGHT, "s000000000000node2," },
                { "a physical node", RIGHT, NODE1 MEMBER(9, "metal"), true },
                { "a proxy", RIGHT, NODE1 MEMBER(9, "node2") },
                { "the same for a crashed guest", RIGHT, NODE1 ROUTED("node3"), true },
                { "the answers that 0.9.0 reports", RIGHT, NODE1 "n525400000002node2,d525400000002node3,",
                        true },
                { "a running twin on another network", RIGHT, ALL, false, 2 },

                { "exchanged guests", RIGHT, NODE1 MEMBER(3, "node2") MEMBER(2, "node3"), false, 0,
                        "the node node2 is the domain web3, not web2" },
                { "the same while node2 is silent", RIGHT, NODE1 MEMBER(2, "node3"), false, 0,
                        "the domain web2 is the node node3" },
                { "the same while node3 is off", RIGHT, NODE1 MEMBER(3, "node2"), true, 0,
                        "the node node2 is the domain web3, not web2" },
                { "a wrong name", RIGHT, NODE1 MEMBER(2, "second"), false, 0,
                        "the domain web2 is the node second" },
                { "a full name", RIGHT, NODE1 MEMBER(2, "node2.example.com"), false, 0,
                        "the domain web2 is the node node2.example.com" },
                { "no pair", WEB, MEMBER(2, "second"), false, 0, "the domain web2 is the node second" },
                { "a clone", RIGHT, NODE1 MEMBER(9, "node2"), true, 9,
                        "the node node2 is the domain other, not web2" },
                { "a clone beside its running original", RIGHT, NODE1 MEMBER(9, "node2"), false, 9,
                        "the node node2 is the domain other, not web2" },
                { "a clone that asks", RIGHT, SELF(9, "node2"), true, 9,
                        "the node node2 is the domain other, not web2" },
                { "a clone with the same address", RIGHT, ALL, true, 2,
                        "the node node2 is the domain other, not web2" },
                { "an old copy", RIGHT, ALL, true, 0,
                        "was in the cluster while the domain web2 was stopped" },
                { "the same with a new address", RIGHT, NODE1 MEMBER(9, "node2"), true, 0,
                        "was in the cluster" },
                { "the same behind a router", RIGHT, NODE1 ROUTED("node2"), true, 0, "was in the cluster" },
                { "the same when the copy asks", RIGHT, SELF(9, "node2"), true, 0, "was in the cluster" },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                tear_down();
                set_up();
                configure(table[i].lines);
                if (table[i].is_stopped)
                        stop("web2");
                if (table[i].other_mac)
                        create("other", table[i].other_mac);
                pass(60);
                cr_expect_eq(monitor_passes(table[i].report), !table[i].objection, "%zu: %s", i,
                        table[i].situation);
                const char *text = objection("node2", "web2");
                cr_expect(table[i].objection ? !!strstr(text, table[i].objection) : !text[0],
                        "%zu: %s: \"%s\"", i, table[i].situation, text);
                expect_allowed("node1", "web1");
        }
}

Test(sightings, a_channel_shows_the_asking_node_without_any_address) {
        configure(EXCHANGED);
        ask_by_channel("web2");
        cr_expect_not(monitor_passes("s000000000000node2,"));
        expect_refused("node2", "web3", "the node node2 is the domain web2, not web3");
        expect_refused("node3", "web2", "the domain web2 is the node node2");
}

Test(sightings, an_old_copy_is_refused_whatever_the_request_calls_it) {
        stop("web2");
        pass(60);
        bridge_sees("web2");
        expect_refused("node2", "web2", "was in use on its bridge");
        expect_refused("", "web2", "was in use on its bridge");
        cr_expect_not(monitor_passes(""));
}

Test(sightings, a_wrong_map_is_refused_and_so_is_a_wrong_name_without_a_map) {
        by_names = false;
        configure(WEB);
        cr_expect(monitor_passes(ALL));
        expect_refused("node2", "web3", "the domain web3 is the node node3");
        expect_allowed("node3", "web3");
        expect_refused("web3", "web3", "the domain web3 is the node node3");
        expect_allowed("", "web3");
}

Test(sightings, a_map_may_have_the_full_names) {
        by_names = false;
        cr_expect(monitor_passes(SELF(1, "node1.example.com") MEMBER(2, "node2.example.com")));
        expect_allowed("node2.example.com", "web2");
}

/* No needless refusal */

Test(sightings, a_guest_may_crash_just_after_it_has_answered) {
        const uint64_t opened_usec = now;

        pass(1);
        stop("web2");
        pass(30); /* the rest of the report is slow */
        cr_expect(monitor_passes_since(ALL, opened_usec));
        expect_allowed("node2", "web2");
}

Test(sightings, corosync_may_not_have_noticed_the_crash_yet) {
        stop("web2");
        pass(11);
        cr_expect(monitor_passes(ALL));
        pass(1);
        cr_expect_not(monitor_passes(ALL));
}

Test(sightings, a_guest_that_resumes_first_remembers_the_other_as_a_member) {
        stop("web2");
        domains[find("web2")].saved = true;
        pass(600);
        cr_expect(monitor_passes(ALL));
}

Test(sightings, a_stranger_with_two_cards_may_be_a_router) {
        create("other", 9);
        domains[find("other")].macs[1].ether_addr_octet[0] = 2;
        cr_expect(monitor_passes(NODE1 MEMBER(9, "node2")));
        stop("web2");
        pass(60);
        cr_expect_not(monitor_passes(NODE1 MEMBER(9, "node2")));
        expect_refused("node2", "web2", "was in the cluster");
}

Test(sightings, but_is_a_clone_if_a_stopped_member_has_as_many) {
        create("other", 9);
        domains[find("other")].macs[1].ether_addr_octet[0] = 2;
        domains[find("web2")].macs[1].ether_addr_octet[0] = 4;
        stop("web2");
        pass(60);
        cr_expect_not(monitor_passes(NODE1 MEMBER(9, "node2")));
        start("web2");
        cr_expect_not(monitor_passes(NODE1 MEMBER(9, "node2")));
        expect_refused("node2", "web2", "is the domain other");
}

Test(sightings, a_node_is_not_given_to_another_member_while_its_domain_runs) {
        create("web4", 4);
        stop("web4");
        cr_expect(monitor_passes(ALL));
        configure(WEB "Members=web4\nNodes=web1=node1 web4=node2 web3=node3");
        expect_refused("node2", "web4", "the domain web2 is the node node2");
        stop("web2");
        list(true);
        expect_allowed("node2", "web4");
}

Test(sightings, its_twin_on_another_network_is_then_no_clone) {
        const uint64_t opened_usec = now;

        create("twin", 2);
        pass(1);
        stop("web2");
        cr_expect(monitor_passes_since(ALL, opened_usec));
        expect_allowed("node2", "web2");
}

Test(sightings, a_switch_may_reflect_the_last_frames) {
        stop("web2");
        now += SIGHTING_MARGIN_USEC;
        bridge_sees("web2");
        expect_allowed("node2", "web2");
        now++;
        bridge_sees("web2");
        expect_refused("node2", "web2", "bridge");
}

Test(sightings, a_domain_that_may_run_on_a_silent_host_is_no_old_copy) {
        stop("web2");
        stops[find("web2")].since_usec = 0;
        pass(60);
        cr_expect(monitor_passes(ALL));
        expect_allowed("node2", "web2");
}

Test(sightings, nor_is_one_that_this_host_would_not_report_as_off) {
        stop("web2");
        stops[find("web2")].counts_as_off = false;
        pass(60);
        cr_expect(monitor_passes(ALL));
        cr_expect_eq(sightings.n, 2); /* web1 and web3 */
}

static void create_lab(const char *lines) {
        create("lab1", 1);
        create("lab2", 2);
        create("lab3", 3);
        configure_two(RIGHT, lines);
}

Test(sightings, two_labs_with_a_key_each_may_have_the_same_names_and_addresses) {
        create_lab(LAB "Sources=key:lab");
        cr_expect(monitor_passes(ALL));
        stop("web2");
        pass(60);
        cr_expect(monitor_passes(NODE1 MEMBER(3, "node3")));
        requester = (Requester){ .key = "lab" };
        cr_expect(monitor_passes(ALL));
        expect_allowed("node2", "web2");
        expect_allowed("node2", "lab2");
}

Test(sightings, so_may_two_labs_with_one_key_and_maps) {
        by_names = false;
        create_lab(LAB "Sources=key:web");
        cr_expect(monitor_passes(ALL));
        stop("web2");
        pass(60);
        cr_expect(monitor_passes(ALL)); /* from lab1 */
        expect_allowed("node2", "web2");
        expect_allowed("node2", "lab2");
}

Test(sightings, so_may_two_labs_with_one_key_and_maps_if_a_guest_crashes_after_its_answer) {
        by_names = false;
        create_lab(LAB "Sources=key:web");
        stop("web2");
        pass(60);
        stop("lab2");
        cr_expect(monitor_passes(ALL)); /* from lab1 */
        expect_allowed("node2", "web2");
}

Test(sightings, two_labs_with_one_key_and_maps_may_have_the_same_addresses_and_other_names) {
        by_names = false;
        create_lab("Members=lab1 lab2 lab3\nSources=key:web");
        cr_expect(monitor_passes(SELF(1, "test1") MEMBER(2, "test2"))); /* from lab1 */
        expect_allowed("node2", "web2");
        expect_allowed("test2", "lab2");
}

Test(sightings, the_old_copy_in_one_lab_does_not_fail_the_monitor_of_the_other) {
        by_names = false;
        create_lab(LAB "Sources=key:web");
        stop("web2");
        pass(60);
        bridge_sees("web2");
        ask_by_channel("lab1");
        COPY_STRING(requester.key, "web");
        cr_expect(monitor_passes(""));
        ask_by_channel("web1");
        COPY_STRING(requester.key, "web");
        cr_expect_not(monitor_passes(""));
}

/* Who counts as a witness */

Test(sightings, a_requester_that_may_not_fence_the_domain_causes_none) {
        static const char *const others[] = {
                "Sources=key:db\nMembers=db1\nNodes=db1=db",
                "Sources=key:db\nMembers=web2 web3\nNodes=web2=node2 web3=node3\nActions=status list on",
        };

        stop("web2");
        pass(60);
        requester = (Requester){ .key = "db" };
        for (size_t i = 0; i < ELEMENTSOF(others); i++) {
                configure_two(RIGHT, others[i]);
                cr_expect(monitor_passes(MEMBER(3, "node2") MEMBER(1, "node3")));
                cr_expect(monitor_passes(ALL));
                cr_expect_eq(sightings.n, 0);
        }
}

/* A peer's word is checked against this host's own groups. */
Test(sightings, nor_does_it_through_a_peer) {
        const PolicyDomain domain = domain_of("web2");

        stop("web2");
        pass(60);
        const Sighting s = sighting_of_life(&domain, "node2", &stops[find("web2")], now);
        cr_expect_eq(sightings_add(&sightings, policy, &(Requester){ .key = "db" }, &s), 0);
        expect_allowed("node2", "web2");
        cr_expect_eq(sightings_add(&sightings, policy, &requester, &s), 1);
        cr_expect_eq(sightings_add(&sightings, policy, &requester, &s), 0, "it is new only once");
        expect_refused("node2", "web2", "was in the cluster");
}

Test(sightings, it_ends_none_and_its_monitor_passes) {
        create("db1", 7);
        configure_two(EXCHANGED, "Sources=key:db\nMembers=db1\nNodes=db1=node3");
        cr_expect_not(monitor_passes(NODE1 MEMBER(3, "node3")));
        requester = (Requester){ .key = "db" };
        cr_expect(monitor_passes(SELF(7, "node3") MEMBER(3, "node2")));
        expect_refused("node2", "web3", "the domain web3 is the node node3");
        expect_refused("node3", "web2", "the node node3 is the domain web3, not web2");
}

/* How a sighting ends */

static void see_exchange(void) {
        configure(EXCHANGED);
        cr_assert_not(monitor_passes(ALL));
}

static void see_clone(void) {
        stop("web2");
        create("clone", 9);
        pass(60);
        cr_assert_not(monitor_passes(NODE1 MEMBER(9, "node2")));
}

static void see_old_copy(void) {
        stop("web2");
        pass(60);
        cr_assert_not(monitor_passes(ALL));
        pass(1);
}

/* node2 has fallen silent, and much happens before its fence. */
static void wait_for_fence(void) {
        cr_expect_not(monitor_passes(NODE1));
        restart_executor();
        pass(24 * 3600);
        configure_two(RIGHT, "Members=new");
        cr_expect_not(monitor_passes(NODE1));
}

Test(sightings, a_wrong_pair_outlasts_the_crash) {
        cr_assert_not(monitor_passes(NODE1 MEMBER(3, "node2") MEMBER(2, "node3")));
        stop("web3");
        wait_for_fence();
        expect_refused("node2", "web2", "the cluster has shown");
        expect_refused("node3", "web3", "the cluster has shown");
}

Test(sightings, a_wrong_pair_outlasts_the_crash_although_the_other_guest_has_started) {
        stop("web2");
        pass(60);
        cr_assert_not(monitor_passes(NODE1 MEMBER(3, "node2")));
        start("web2");
        stop("web3");
        wait_for_fence();
        expect_refused("node2", "web2", "the node node2 is the domain web3, not web2");
}

Test(sightings, a_clone_outlasts_its_crash) {
        see_clone();
        stop("clone");
        wait_for_fence();
        expect_refused("node2", "web2", "the domain clone, not web2");
}

Test(sightings, an_old_copy_outlasts_the_silence_of_its_guest) {
        see_old_copy();
        wait_for_fence();
        expect_refused("node2", "web2", "was in the cluster");
}

Test(sightings, one_of_0_9_0_ends_with_a_monitor_that_does_not_confirm_it) {
        see_old_copy();
        for (int is_confirmed = 1; is_confirmed >= 0; is_confirmed--) {
                for (size_t i = 0; i < sightings.n; i++)
                        if (sightings.list[i].life == SIGHTING_KEPT)
                                sightings.list[i].life = SIGHTING_UNCONFIRMED;
                restart_executor();
                expect_refused("node2", "web2", "was in the cluster");
                cr_expect_eq(monitor_passes(is_confirmed ? ALL : ""), !is_confirmed);
                cr_expect_eq(monitor_passes(NODE1), !is_confirmed);
        }
}

Test(sightings, a_wrong_pair_ends_with_its_correction) {
        see_exchange();
        sightings.has_changed = false;
        configure(RIGHT);
        cr_expect(sightings.has_changed);
        expect_allowed("node2", "web2");
        expect_allowed("node3", "web3");
        cr_expect(monitor_passes(""));
        restart_executor();
        now += 2 * SIGHTING_USEC;
        list(true);
        cr_expect_eq(sightings.n, 0);
}

Test(sightings, so_does_what_it_has_made_of_a_crash_after_an_answer) {
        configure(EXCHANGED);
        stop("web3");
        pass(60);
        stop("web2");
        cr_assert_not(monitor_passes(NODE1 MEMBER(2, "node2")));
        configure(RIGHT);
        expect_allowed("node3", "web3");
}

Test(sightings, a_wrong_pair_ends_when_the_guests_change_their_names) {
        see_exchange();
        cr_expect(monitor_passes(NODE1 MEMBER(2, "node3") MEMBER(3, "node2")));
        expect_allowed("node3", "web2");
        expect_allowed("node2", "web3");
}

Test(sightings, a_clone_ends_when_it_gets_the_pair) {
        see_clone();
        configure(WEB "Members=clone\nNodes=web1=node1 clone=node2 web3=node3");
        cr_expect(monitor_passes(NODE1 MEMBER(9, "node2")));
        expect_allowed("node2", "clone");
}

Test(sightings, a_clone_ends_when_it_gets_the_name) {
        see_clone();
        undefine("web2");
        COPY_STRING(domains[find("clone")].name, "web2");
        expect_allowed("node2", "web2");
        cr_expect(monitor_passes(""));
}

Test(sightings, a_clone_ends_when_the_original_answers_in_its_place) {
        see_clone();
        start("web2");
        stop("clone");
        cr_expect_not(monitor_passes(NODE1));
        expect_refused("node2", "web2", "the domain clone");
        cr_expect(monitor_passes(ALL));
        expect_allowed("node2", "web2");
}

Test(sightings, a_clone_ends_when_no_host_defines_the_original) {
        see_clone();
        undefine("web2");
        list(true);
        cr_expect_not(sightings_concern(&sightings, policy, &requester, now));
}

Test(sightings, an_old_copy_ends_when_it_runs) {
        see_old_copy();
        start("web2");
        expect_allowed("node2", "web2");
        list(false);
        cr_expect_not(sightings_concern(&sightings, policy, &requester, now));
}

Test(sightings, an_old_copy_ends_when_it_has_run_unnoticed) {
        see_old_copy();
        start("web2");
        stop("web2");
        expect_allowed("node2", "web2");
        cr_expect(monitor_passes(""));
        cr_expect_not(sightings_concern(&sightings, policy, &requester, now));
}

Test(sightings, an_old_copy_ends_when_no_host_defines_it) {
        see_old_copy();
        undefine("web2");
        list(false);
        cr_expect(sightings_concern(&sightings, policy, &requester, now));
        list(true);
        cr_expect_not(sightings_concern(&sightings, policy, &requester, now));
}

Test(sightings, an_old_copy_ends_when_it_leaves_the_group) {
        see_old_copy();
        configure("Sources=key:web\nMembers=web1 web3\nNodes=web1=node1 web3=node3");
        configure(RIGHT);
        expect_allowed("node2", "web2");
}

Test(sightings, one_that_agrees_expires) {
        cr_assert(monitor_passes(ALL));
        restart_executor();
        now += SIGHTING_USEC;
        expect_refused("node3", "web2", "the domain web2 is the node node2");
        now++;
        expect_allowed("node3", "web2");
        now -= 3 * SIGHTING_USEC; /* the clock is set back */
        expect_allowed("node3", "web2");
}

Test(sightings, one_that_agrees_is_not_written_at_each_monitor) {
        cr_assert(monitor_passes(ALL));
        sightings.has_changed = false;
        now += SIGHTING_RENEW_USEC - 1;
        cr_assert(monitor_passes(ALL));
        cr_expect_not(sightings.has_changed);
        now++;
        cr_assert(monitor_passes(ALL));
        cr_expect(sightings.has_changed);
}

Test(sightings, one_that_agrees_ends_with_the_run_of_its_domain) {
        cr_assert(monitor_passes(ALL));
        stop("web2");
        list(true);
        expect_allowed("node3", "web2"); /* it may be installed anew */
}

Test(sightings, repeated_reports_do_not_grow_the_table) {
        see_exchange();
        const size_t n = sightings.n;
        cr_expect_not(monitor_passes(ALL));
        cr_expect_eq(sightings.n, n);
}

Test(sightings, a_clone_that_gets_the_name_of_the_old_domain_is_accepted) {
        see_clone();
        COPY_STRING(domains[find("web2")].name, "web2-old");
        COPY_STRING(domains[find("clone")].name, "web2");
        cr_expect(monitor_passes(""));
        expect_allowed("node2", "web2");
}

Test(sightings, a_renamed_clone_is_called_by_its_new_name) {
        see_clone();
        COPY_STRING(domains[find("clone")].name, "web4");
        list(true);
        expect_refused("node2", "web2", "is the domain web4");
}

Test(sightings, once_the_clone_is_undefined_only_a_running_domain_is_protected) {
        see_clone();
        undefine("clone");
        start("web2");
        list(true);
        expect_refused("node2", "web2", "is the domain clone");
        stop("web2");
        list(true);
        expect_allowed("node2", "web2");
}

Test(sightings, a_member_gets_its_new_node_before_that_has_joined) {
        cr_assert(monitor_passes(ALL));
        configure(WEB "Nodes=web1=node1 web2=node2 web3=node4");
        expect_refused("node4", "web3", "the domain web3 is the node node3");
        cr_expect(monitor_passes(NODE1 MEMBER(2, "node2")));
        expect_allowed("node4", "web3");
}

Test(sightings, a_domain_that_loses_its_label_is_forgotten) {
        configure(WEB "Members=metadata:web\nNodes=web1=node1 web2=node2 web3=node3");
        create("web4", 4);
        COPY_STRING(domains[find("web4")].labels, "web");
        cr_assert_not(monitor_passes(ALL MEMBER(4, "node4")));
        COPY_STRING(domains[find("web4")].labels, "");
        cr_expect(monitor_passes(ALL));
}

Test(sightings, a_guest_that_names_no_node_means_the_one_of_the_pair) {
        see_exchange();
        SightingTarget target = { domain_of("web3"), "", .is_from_guest = true };
        cr_expect(sightings_object(&sightings, &target, now));
        target.is_from_guest = false;
        cr_expect_not(sightings_object(&sightings, &target, now));
}

/* Remarks on the cluster */

/* As "KIND NODE DOMAIN;" for each. */
static const char *remarks(void) {
        static const char *const kinds[] = { [SIGHTING_UNADDED] = "unadded",
                [SIGHTING_FOREIGN] = "foreign",
                [SIGHTING_NO_FENCING] = "no-fencing" };
        static char text[1024];
        size_t n = 0;

        text[0] = '\0';
        for (const Sighting *s = sightings.list; s && s < sightings.list + sightings.n; s++)
                if (sighting_is_remark(s))
                        n += (size_t) snprintf(text + n, sizeof(text) - n, "%s %s %s;", kinds[s->kind],
                                s->node, s->other_name);
        return text;
}

static void expect_remarks_after(const char *report, const char *wanted) {
        cr_expect(monitor_passes(report), "%s", report);
        cr_expect_str_eq(remarks(), wanted, "%s: \"%s\"", report, remarks());
}

#define expect_remarks(nodes, wanted) expect_remarks_after(nodes ".", wanted)

static void see_unadded(void) {
        create("web4", 4);
        expect_remarks(ALL MEMBER(4, "node4"), "unadded node4 web4;");
}

Test(sightings, members_cause_no_remark) {
        stop("web3");
        pass(60);
        expect_remarks(NODE1 MEMBER(9, "node2") SILENT("node3"), "");
        undefine("web3");
        expect_remarks(NODE1 ROUTED("node2") MEMBER(9, "node3"), "");
}

Test(sightings, a_guest_that_was_not_added_is_remembered_after_its_crash) {
        see_unadded();
        stop("web4");
        expect_remarks(ALL MEMBER(4, "node4"), "unadded node4 web4;");
        restart_executor();
        pass(24 * 3600);
        configure(RIGHT);
        expect_remarks(ALL SILENT("node4"), "unadded node4 web4;");
        expect_allowed("node1", "web1");
}

Test(sightings, but_not_if_its_node_runs_on_without_it) {
        see_unadded();
        stop("web4");
        pass(60);
        expect_remarks(ALL MEMBER(4, "node4"), "foreign node4 ;");
}

Test(sightings, its_remark_ends_with_the_add_or_when_it_leaves_the_cluster) {
        see_unadded();
        expect_remarks(ALL, "");
        expect_remarks(ALL MEMBER(4, "node4"), "unadded node4 web4;");
        configure(RIGHT " web4=node4\nMembers=web4");
        cr_expect_str_empty(remarks());
}

Test(sightings, but_not_with_a_report_that_was_cut_short) {
        see_unadded();
        expect_remarks_after(ALL "C5254", "unadded node4 web4;");
        expect_remarks_after(ALL, "unadded node4 web4;");
}

Test(sightings, nor_does_it_outlast_the_member_that_it_names) {
        see_unadded();
        undefine("web1");
        expect_remarks(SELF(2, "node2") MEMBER(4, "node4"), "unadded node4 web4;");
}

Test(sightings, neither_a_router_nor_a_twin_is_offered) {
        create("router", 9);
        domains[find("router")].macs[1].ether_addr_octet[0] = 2;
        expect_remarks(ALL MEMBER(9, "metal"), "unadded metal ;");
        create("db4", 4);
        create("web4", 4);
        expect_remarks(ALL MEMBER(4, "node4"), "unadded node4 ;");
}

Test(sightings, a_clone_with_several_cards_gets_a_warning) {
        create("clone", 9);
        domains[find("clone")].macs[1].ether_addr_octet[0] = 2;
        expect_remarks(NODE1 MEMBER(9, "node2"), "");
        domains[find("web2")].macs[1].ether_addr_octet[0] = 4;
        expect_remarks(NODE1 MEMBER(9, "node2"), "unadded node2 clone;");
}

Test(sightings, a_deleted_domain_is_not_offered) {
        see_unadded();
        undefine("web4");
        list(true);
        cr_expect_str_eq(remarks(), "unadded node4 ;");
}

Test(sightings, nor_is_a_transient_one_taken_for_a_physical_node) {
        see_unadded();
        undefine("web4");
        expect_remarks(ALL MEMBER(4, "node4"), "unadded node4 ;");
        pass(60);
        expect_remarks(ALL SILENT("node4"), "unadded node4 ;");
        expect_remarks(ALL MEMBER(4, "node4"), "foreign node4 ;");
}

Test(sightings, a_physical_node_stays_one_while_it_is_down) {
        expect_remarks(ALL SILENT("metal"), "unadded metal ;");
        expect_remarks(ALL MEMBER(9, "metal"), "foreign metal ;");
        sightings.has_changed = false;
        expect_remarks(MEMBER(1, "node1") SELF(2, "node2") SILENT("metal"), "foreign metal ;");
        cr_expect_not(sightings.has_changed);
}

Test(sightings, with_a_map_only_a_domain_that_was_seen_counts) {
        by_names = false;
        expect_remarks(ALL MEMBER(9, "metal") SILENT("node4"), "");
        see_unadded();
}

Test(sightings, another_cluster_in_the_same_group_ends_no_remark) {
        by_names = false;
        create("lab1", 5);
        configure(RIGHT "\nMembers=lab1");
        see_unadded();
        expect_remarks(SELF(5, "first") SILENT("second"), "unadded node4 web4;");
}

Test(sightings, fencing_is_off_until_a_report_says_otherwise) {
        expect_remarks_after(ALL "!", "no-fencing node1 ;");
        expect_remarks_after(ALL, "no-fencing node1 ;");
        expect_remarks("s000000000000node1," ROUTED("node2"), "");
}

Test(sightings, the_operator_dismisses_an_objection) {
        see_clone();
        cr_expect_eq(sightings_dismiss(&sightings, "", false), 0);
        cr_expect_eq(sightings_dismiss(&sightings, "node2", false), 0, "another cluster may have a node2");
        cr_expect_eq(sightings_dismiss(&sightings, "clone", true), 1);
        expect_refused("node2", "web2", "the domain clone");
        cr_expect_eq(sightings_dismiss(&sightings, "web2", false), 1);
        expect_allowed("node2", "web2");
}
