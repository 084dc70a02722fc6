/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* What is said of a guest, depending on where it is and on who has answered. The guest is web2, and the first host is asked. */

#include "cluster-fixture.h"

static const Action actions[] = { ACTION_OFF, ACTION_REBOOT, ACTION_ON, ACTION_STATUS };

typedef struct Situation {
        const char *name;
        FakeDomain here, there, third; /* on each of the hosts; all zero: not known there */
        HostStateKind second_host; /* 0: it is there. Else it has died, and this is what is known of it */
        Reply replies[ELEMENTSOF(actions)];
        bool was_transient;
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
        } /* the same, but it was on another host, which may have its disks */
#define OTHER \
        { "web2", VM("7"), POWER_NOT_HERE } /* another domain of that name */

static const Situation situations[] = {
        /*                                                                        off  reboot on   status */
        { "it runs here", RUNS, {}, {}, 0, { YES, YES, YES, YES } },
        { "it runs on another host", {}, RUNS, {}, 0, { YES, YES, YES, YES } },
        { "the same, and all know it", DEFINED, RUNS, DEFINED, 0, { YES, YES, YES, YES } },
        { "it runs nowhere", DEFINED, DEFINED, {}, 0, { YES, YES, YES, OFF } },
        { "it runs nowhere, and only one host could run it", {}, FIXED, {}, 0, { YES, YES, YES, OFF } },
        { "the same, and another host has died", {}, {}, FIXED, HOST_STATE_UNKNOWN, { YES, YES, YES, OFF } },
        { "it runs nowhere, and has moved with its disks", {}, {}, MOVED, 0, { YES, YES, YES, OFF } },
        { "the same, and another host has died", {}, {}, MOVED, HOST_STATE_UNKNOWN, { NO, NO, NO, NO } },
        { "it was transient, and nobody has it any more", {}, {}, {}, 0, { YES, YES, NO, OFF }, true },
        { "somebody has undefined it, and may have renamed it before", {}, {}, {}, 0, { NO, NO, NO, NO } },
        { "it runs on the third host, and the second one has died", {}, {}, RUNS, HOST_STATE_UNKNOWN,
                { YES, YES, YES, YES } },
        { "it may run on a host that has died", DEFINED, {}, {}, HOST_STATE_UNKNOWN, { NO, NO, NO, NO } },
        { "nobody else knows it, and its host has died", {}, {}, {}, HOST_STATE_UNKNOWN,
                { NO, NO, NO, NO } },
        { "its host was fenced", DEFINED, {}, {}, HOST_STATE_DOWN, { YES, YES, NO, OFF } },
        { "nobody else knows it, and its host was fenced", {}, {}, {}, HOST_STATE_DOWN,
                { YES, YES, NO, OFF } },
        { "another domain of that name is off", OTHER, RUNS, {}, 0, { YES, YES, YES, YES } },
        { "another domain of that name is off, and its host has died", OTHER, {}, {}, HOST_STATE_UNKNOWN,
                { NO, NO, NO, NO } },
};

/* h1 has seen the guest before, on the second host. */
static void set_up(ClusterFixture *t, const Situation *s) {
        Member *m = t->members;

        m[1].domains[0].transient = s->was_transient;
        cr_assert_eq(ask(t, ACTION_LIST, ""), REPLY_LIST);
        cr_assert_eq(ask(t, ACTION_STATUS, "web2"), REPLY_SUCCESS);
        if (s->second_host) {
                move_out(&m[1]);
                loop_until(t->event, n_known(&m[0]) == 1);
                t->host_states[2] = s->second_host;
        } else
                m[1].domains[0] = s->there.name ? s->there : (FakeDomain){ "nobody", VM("8"), POWER_OFF };
        m[0].domains[2] = s->here;
        m[2].domains[2] = s->third;
        m[2].dispatcher.rules.policy = policy_unref(m[2].dispatcher.rules.policy);
        cr_assert_eq(policy_load("/nonexistent", POLICY_DEFAULT_ALLOW, NULL, &m[2].dispatcher.rules.policy,
                             &(ConfError){}),
                0);
}

static void check(const Situation *s, size_t i) {
        ClusterFixture t;

        found(&t);
        set_up(&t, s);
        Reply r = ask(&t, actions[i], "web2");
        cr_expect_eq(r, s->replies[i], "%s: %s is answered with %d\n%s", s->name,
                action_to_string(actions[i]), (int) r, t.members[0].record);
        if (s->second_host)
                move_in(&t, 2, 2, secret, POLICY_DEFAULT_ALLOW);
        leave(&t);
}

Test(answers, off) {
        for (size_t i = 0; i < ELEMENTSOF(situations); i++)
                check(&situations[i], 0);
}

Test(answers, reboot) {
        for (size_t i = 0; i < ELEMENTSOF(situations); i++)
                check(&situations[i], 1);
}

Test(answers, on) {
        for (size_t i = 0; i < ELEMENTSOF(situations); i++)
                check(&situations[i], 2);
}

Test(answers, status) {
        for (size_t i = 0; i < ELEMENTSOF(situations); i++)
                check(&situations[i], 3);
}
