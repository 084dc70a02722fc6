/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Tests the reply for each location of a domain and each state of the hosts. The target is web2, and the first host
 * gets the request. */

#include "cluster-fixture.h"
#include "policy/policy-data.h"

#include <criterion/parameterized.h>

static const Action actions[] = { ACTION_OFF, ACTION_REBOOT, ACTION_ON, ACTION_STATUS };

typedef enum SecondHost { UP, LOST, FENCED } SecondHost;

typedef struct Situation {
        const char *name;
        FakeDomain here, there, third; /* on each host; all zero: not defined there */
        SecondHost second_host;
        Reply replies[ELEMENTSOF(actions)];
        bool was_transient;
        bool had_left; /* the second host reported that it no longer has the guest */
        bool long_ago; /* and the inventory's entry for that has expired */
} Situation;

#define YES REPLY_SUCCESS
#define NO  REPLY_FAILURE
#define OFF REPLY_OFF
#define RUNS \
        { "web2", VM("2"), POWER_ON }
#define DEFINED \
        { "web2", VM("2"), POWER_NOT_HERE } /* any host could run it */
#define FIXED \
        { "web2", VM("2"), POWER_OFF } /* only this host could run it */
#define MOVED                                    \
        {                                        \
                "web2", VM("2"), POWER_OFF, true \
        } /* the same, but it migrated from a host that may still have its disks */
#define OTHER \
        { "web2", VM("7"), POWER_NOT_HERE } /* a different domain of the same name */

static const Situation situations[] = {
        /*                                                                        off  reboot on   status */
        { "it runs here", RUNS, {}, {}, 0, { YES, YES, YES, YES } },
        { "it runs on another host", {}, RUNS, {}, 0, { YES, YES, YES, YES } },
        { "the same, and all know it", DEFINED, RUNS, DEFINED, 0, { YES, YES, YES, YES } },
        { "it runs nowhere", DEFINED, DEFINED, {}, 0, { YES, YES, YES, OFF } },
        { "it runs nowhere, and only one host could run it", {}, FIXED, {}, 0, { YES, YES, YES, OFF } },
        { "the same, and another host has died", {}, {}, FIXED, LOST, { YES, YES, YES, OFF },
                .had_left = true, .long_ago = true },
        { "the same, but that host had it recently", {}, {}, FIXED, LOST, { NO, NO, NO, NO },
                .had_left = true },
        { "the same, but that host had a copy", {}, {}, FIXED, LOST, { NO, NO, NO, NO } },
        { "the same, and that host was fenced", {}, {}, FIXED, FENCED, { YES, YES, YES, OFF } },
        { "it runs nowhere, and has moved with its disks", {}, {}, MOVED, 0, { YES, YES, YES, OFF } },
        { "the same, and another host has died", {}, {}, MOVED, LOST, { NO, NO, NO, NO }, .had_left = true,
                .long_ago = true },
        { "it was transient, and no host has it any more", {}, {}, {}, 0, { YES, YES, NO, OFF }, true },
        { "it was undefined, and may have been renamed before", {}, {}, {}, 0, { NO, NO, NO, NO } },
        { "it runs on the third host, and the second one has died", {}, {}, RUNS, LOST,
                { YES, YES, YES, YES }, .had_left = true },
        { "the same, but it was last seen running there, too", {}, {}, RUNS, LOST, { NO, NO, YES, YES } },
        { "it may run on a host that has died", DEFINED, {}, {}, LOST, { NO, NO, NO, NO } },
        { "no other host knows it, and its host has died", {}, {}, {}, LOST, { NO, NO, NO, NO } },
        { "its host was fenced", DEFINED, {}, {}, FENCED, { YES, YES, NO, OFF } },
        { "no other host knows it, and its host was fenced", {}, {}, {}, FENCED, { YES, YES, NO, OFF } },
        { "another domain of that name is off", OTHER, RUNS, {}, 0, { YES, YES, YES, YES } },
        { "another domain of that name is off, and its host has died", OTHER, {}, {}, LOST,
                { NO, NO, NO, NO } },
};

/* The first host has seen the guest on the second one before. */
static void set_up(ClusterFixture *t, const Situation *s) {
        Member *m = t->members;

        m[1].domains[0].transient = s->was_transient;
        hosts_domain_changed(m[1].hosts, NULL);
        allow_all(&m[2]);
        cr_assert_eq(ask(t, ACTION_STATUS, "web2"), REPLY_SUCCESS);
        if (s->had_left) {
                m[1].domains[0] = (FakeDomain){ "nobody", VM("8"), POWER_OFF };
                hosts_domain_changed(m[1].hosts, NULL);
                settle(t);
        }
        if (s->long_ago) {
                Inventory *inventory = &m[0].dispatcher.inventory;

                for (size_t i = 0; i < inventory->n; i++)
                        inventory->list[i].seen_sec = 1;
                hosts_domain_changed(m[1].hosts, NULL);
                settle(t);
        }
        if (s->second_host) {
                stop_host(&m[1]);
                loop_until(t->event, n_known(&m[0]) == 1);
                if (s->second_host == FENCED)
                        switch_off(t, 2);
        } else
                m[1].domains[0] = s->there.name ? s->there : (FakeDomain){ "nobody", VM("8"), POWER_OFF };
        m[0].domains[2] = s->here;
        m[2].domains[2] = s->third;
}

static bool is_listed(ClusterFixture *t) {
        Outcome o;

        request(t, ACTION_LIST, "", LOOP_LIMIT_USEC * 2 / 3, &o);
        loop_until(t->event, o.done);
        cr_assert_eq(o.reply, REPLY_LIST);
        cr_assert_leq(o.n_records, ELEMENTSOF(o.records));
        for (size_t i = 0; i < o.n_records; i++)
                if (streq(o.records[i].name, "web2"))
                        return true;
        return false;
}

static void check(const Situation *s, size_t i) {
        ClusterFixture t;

        fixture_start(&t);
        set_up(&t, s);
        Reply r =
                (s->second_host == LOST && s->replies[i] == NO ? ask_in_vain : ask)(&t, actions[i], "web2");
        cr_expect_eq(r, s->replies[i], "%s: %s is answered with %d\n%s", s->name,
                action_to_string(actions[i]), (int) r, t.members[0].record);
        if (s->second_host)
                start_host(&t, 2, 2, secret, POLICY_DEFAULT_ALLOW);
        fixture_stop(&t);
}

/* One test for each cell, so that their waits for a lost host overlap. */
ParameterizedTestParameters(answers, table) {
        static size_t cells[ELEMENTSOF(situations) * ELEMENTSOF(actions)];

        for (size_t i = 0; i < ELEMENTSOF(cells); i++)
                cells[i] = i;
        return cr_make_param_array(size_t, cells, ELEMENTSOF(cells));
}

ParameterizedTest(size_t *cell, answers, table) {
        check(&situations[*cell / ELEMENTSOF(actions)], *cell % ELEMENTSOF(actions));
}

ParameterizedTestParameters(answers, a_list_shows_what_can_be_fenced) {
        static size_t rows[ELEMENTSOF(situations)];

        for (size_t i = 0; i < ELEMENTSOF(rows); i++)
                rows[i] = i;
        return cr_make_param_array(size_t, rows, ELEMENTSOF(rows));
}

/* Pacemaker uses a device only for the nodes that it lists. It may also list those whose fence waits for a lost host. */
ParameterizedTest(size_t *row, answers, a_list_shows_what_can_be_fenced) {
        const Situation *s = &situations[*row];
        bool exists = s->here.name || s->there.name || s->third.name || s->second_host;
        ClusterFixture t;

        fixture_start(&t);
        set_up(&t, s);
        cr_expect_eq(is_listed(&t), s->replies[0] == YES || exists, "%s", s->name);
        if (s->second_host)
                start_host(&t, 2, 2, secret, POLICY_DEFAULT_ALLOW);
        fixture_stop(&t);
}

Test(answers, monitor_succeeds_if_the_only_member_is_a_stopped_transient_domain) {
        static const char group[] = "[Group]\nMembers=web2\nSources=key:default\n";
        ClusterFixture t;
        Policy *policy = policy_new(POLICY_DEFAULT_DENY);

        cr_assert_eq(policy_parse_group(policy, "g", "g.conf", group, strlen(group), &(ConfError){}), 0);
        policy_sort(policy);
        fixture_start(&t);
        set_up(&t, &(Situation){ .was_transient = true });
        policy_unref(TAKE(t.members[0].dispatcher.rules.policy, policy));
        hosts_domain_changed(t.members[1].hosts, NULL);
        settle(&t);
        cr_expect(is_listed(&t));
        cr_expect_eq(ask(&t, ACTION_MONITOR, ""), REPLY_SUCCESS, "%s", t.members[0].record);
        fixture_stop(&t);
}
