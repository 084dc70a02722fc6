/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Follows the first cure of the status on kvm1 while a fence waits, for each state of the other hosts. tests/cluster/first-cure does the
 * same with real executors. */

#include "facts-fixture.h"

typedef enum Condition { IN_SERVICE, IN_MAINTENANCE, HANGS, HAS_NO_POWER, _CONDITION_MAX } Condition;

typedef struct Machine {
        const char *name;
        Condition condition;
        bool is_confirmed, was_read_off;
} Machine;

typedef struct World {
        Machine peers[2];
        size_t n_peers;
        bool has_devices;
} World;

static bool has_majority(const World *w) {
        return w->n_peers == 1 || w->peers[0].condition == IN_SERVICE || w->peers[1].condition == IN_SERVICE;
}

static bool holds_fence_up(const World *w, const Machine *m) {
        bool has_evidence = m->condition == IN_MAINTENANCE || m->was_read_off;

        return m->condition != IN_SERVICE && !m->is_confirmed && !(has_evidence && has_majority(w));
}

static size_t count_obstacles(const World *w) {
        size_t n = 0;

        for (size_t i = 0; i < w->n_peers; i++)
                n += holds_fence_up(w, &w->peers[i]);
        return n;
}

static void describe_peer(const World *w, const Machine *m) {
        bool is_obstacle = holds_fence_up(w, m);
        HealthHost *host = add_host(m->name, m->condition == IN_SERVICE       ? PEER_UP
                                             : m->condition == IN_MAINTENANCE ? PEER_MAINTENANCE
                                             : is_obstacle                    ? PEER_UNRESPONSIVE
                                                                              : PEER_DOWN);

        host->if_lost = w->has_devices && has_majority(w) ? IF_LOST_POWER_OFF : IF_LOST_NEEDS_PERSON;
        if (m->condition == IN_SERVICE) {
                add_verdict(m->name, "{'ready':true,'fully_ready':true,'summary':'Ready: all','common':{}}");
                return;
        }
        (void) add_finding(is_obstacle ? PROBLEM_PEER_UNREACHABLE : PROBLEM_PEER_DOWN, m->name, "", "");
        if (is_obstacle)
                host->silence = m->condition == IN_MAINTENANCE            ? SILENCE_MAINTENANCE
                                : m->condition == HANGS && w->has_devices ? SILENCE_HAS_POWER
                                                                          : SILENCE_SILENT;
}

static void describe(const World *w) {
        static WaitingFence fence = { "web1", "reboot", "web2", WAIT_ANSWER, "answer", "kvm2", 1, "noon" };

        fixture_set_up();
        (void) connect_peer(BACKEND_CLUSTER, PEER_DOWN);
        f->executor.n_hosts--;
        f->executor.waiting = &fence;
        f->executor.n_waiting = 1;
        for (size_t i = 0; i < w->n_peers; i++)
                describe_peer(w, &w->peers[i]);
}

static const Problem *first_on_screen(const Health *h) {
        for (size_t i = 0; i < h->problems.n; i++)
                if (h->problems.list[i]->severity == SEVERITY_FAIL && !h->problems.list[i]->root)
                        return h->problems.list[i];
        cr_assert_fail("a fence waits, and the status has no failure");
        return NULL;
}

static void let_time_pass(World *w) {
        for (size_t i = 0; w->has_devices && has_majority(w) && i < w->n_peers; i++)
                if (w->peers[i].condition == HANGS || w->peers[i].condition == HAS_NO_POWER)
                        w->peers[i] = (Machine){ w->peers[i].name, HAS_NO_POWER, .was_read_off = true };
}

/* Does what the words say. */
static void follow(Machine *m, const char *cure) {
        if (m->condition == IN_MAINTENANCE && strstr(cure, "fence-virtctl maintenance --end"))
                m->condition = IN_SERVICE;
        if (m->condition == HANGS && strcasestr(cure, "if it hangs, reset it"))
                m->condition = IN_SERVICE;
        if (m->condition == HANGS && strcasestr(cure, "if it hangs, switch it off"))
                m->condition = HAS_NO_POWER;
        if (strstr(cure, "confirm-off")) {
                cr_assert_eq(m->condition, HAS_NO_POWER, "%s has power: %s", m->name, cure);
                m->is_confirmed = true;
        }
}

/* Returns whether a person had to act. */
static bool follow_screen(World *w) {
        describe(w);
        _cleanup_(health_clear) Health h = judge();
        const Problem *p = first_on_screen(&h);
        bool waits = starts_with(p->cure, "wait");
        size_t before = count_obstacles(w);
        World idle = *w;

        let_time_pass(&idle);
        cr_assert_eq(waits, count_obstacles(&idle) < before, "waiting is right if it helps: %s", p->cure);
        if (waits)
                *w = idle;
        for (size_t i = 0; !waits && i < w->n_peers; i++)
                if (streq(w->peers[i].name, p->subject))
                        follow(&w->peers[i], p->cure);
        cr_assert_lt(count_obstacles(w), before, "this does not help: %s: %s", p->summary, p->cure);
        return !waits;
}

static void resolve(World w) {
        size_t n_absent = 0, n_cures = 0;

        for (size_t i = 0; i < w.n_peers; i++)
                n_absent += w.peers[i].condition != IN_SERVICE;
        while (count_obstacles(&w) > 0)
                n_cures += follow_screen(&w);
        cr_expect_leq(n_cures, n_absent);
        fixture_tear_down();
}

Test(loss_cures, the_first_cure_always_helps_on_two_hosts) {
        for (Condition kvm2 = 0; kvm2 < _CONDITION_MAX; kvm2++)
                for (int has_devices = 0; has_devices <= 1; has_devices++)
                        resolve((World){ { { "kvm2", kvm2 } }, 1, has_devices });
}

Test(loss_cures, the_first_cure_always_helps_on_three_hosts) {
        for (Condition kvm2 = 0; kvm2 < _CONDITION_MAX; kvm2++)
                for (Condition kvm3 = 0; kvm3 < _CONDITION_MAX; kvm3++)
                        for (int has_devices = 0; has_devices <= 1; has_devices++)
                                resolve((World){ { { "kvm2", kvm2 }, { "kvm3", kvm3 } }, 2, has_devices });
}

Test(loss_cures, a_lost_host_keeps_its_own_cure_beside_maintenance) {
        describe(&(World){ { { "kvm2", HAS_NO_POWER }, { "kvm3", IN_MAINTENANCE } }, 2, true });
        _cleanup_(health_clear) Health h = judge();

        cr_expect_eq(first_on_screen(&h)->key, PROBLEM_PEER_UNREACHABLE_MAINTENANCE);
        cr_expect_eq(problems_count_roots(&h.problems, SEVERITY_FAIL), 2);
        fixture_tear_down();
}

Test(loss_cures, no_host_is_blamed_before_corosync_has_noticed_the_loss) {
        describe(&(World){ { { "kvm2", HANGS }, { "kvm3", HANGS } }, 2 });
        fixture.hosts[1].silence = fixture.hosts[2].silence = SILENCE_CONNECTED;
        _cleanup_(health_clear) Health h = judge();

        cr_expect(starts_with(first_on_screen(&h)->cure, "wait"));
        cr_expect_null(problems_find(&h.problems, PROBLEM_HOST_ISOLATED, NULL));
        fixture_tear_down();
}

Test(loss_cures, a_lost_host_that_runs_comes_before_one_in_maintenance) {
        describe(&(World){ { { "kvm2", IN_MAINTENANCE }, { "kvm3", HANGS } }, 2 });
        f->cluster.lost = &(LostPeer){ "kvm3", .evidence = "it answers" };
        f->cluster.n_lost = 1;
        _cleanup_(health_clear) Health h = judge();

        cr_expect_eq(first_on_screen(&h)->key, PROBLEM_PEER_UNREACHABLE_RUNNING);
        fixture_tear_down();
}
