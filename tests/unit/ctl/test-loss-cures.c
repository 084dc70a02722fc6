/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Follows the first lines of the status on kvm1 while a fence waits, for each state of the other hosts. tests/cluster/first-cure does the
 * same with real executors. */

#include "facts-fixture.h"
#include "health/rules/incident.h"
#include "verbs/status-screen.h"

enum { COLUMNS = 100, LINES_MAX = 5 };

/* The kernel of a frozen host still answers TCP. */
typedef enum Condition {
        IN_SERVICE,
        IN_MAINTENANCE,
        HANGS,
        IS_FROZEN,
        HAS_NO_POWER,
        _CONDITION_MAX
} Condition;

/* A read-only BMC refuses the power-off. A spent one has made one in the last ten minutes. */
typedef enum Devices { NO_DEVICES, WORKING, READ_ONLY, SPENT, _DEVICES_MAX } Devices;

typedef struct Machine {
        const char *name;
        Condition condition;
        bool is_confirmed, was_read_off;
} Machine;

typedef struct World {
        Machine peers[2];
        size_t n_peers;
        Devices devices;
} World;

static bool has_majority(const World *w) {
        return w->n_peers == 1 || w->peers[0].condition == IN_SERVICE || w->peers[1].condition == IN_SERVICE;
}

static bool holds_fence_up(const World *w, const Machine *m) {
        bool has_evidence = m->condition == IN_MAINTENANCE || m->was_read_off;

        return m->condition != IN_SERVICE && !m->is_confirmed && !(has_evidence && has_majority(w));
}

static bool ends_by_itself(const World *w, const Machine *m) {
        if (w->devices == NO_DEVICES || !has_majority(w))
                return false;
        return m->condition == HAS_NO_POWER || (m->condition == HANGS && w->devices == WORKING);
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

        host->if_lost = ends_by_itself(w, m) ? IF_LOST_POWER_OFF : IF_LOST_NEEDS_PERSON;
        host->devices[0] =
                (HealthDevice){ "fence_ipmilan", POWER_DEVICE_WORKING, "", .state_text = "working" };
        host->n_devices = w->devices != NO_DEVICES;
        if (m->condition == IN_SERVICE) {
                add_verdict(m->name, "{'ready':true,'fully_ready':true,'summary':'Ready: all','common':{}}");
                return;
        }
        (void) add_finding(is_obstacle ? PROBLEM_PEER_UNREACHABLE : PROBLEM_PEER_DOWN, m->name, "", "");
        if (is_obstacle)
                host->silence = m->condition == IN_MAINTENANCE                      ? SILENCE_MAINTENANCE
                                : m->condition == IS_FROZEN                         ? SILENCE_ANSWERS
                                : m->condition == HANGS && w->devices != NO_DEVICES ? SILENCE_HAS_POWER
                                                                                    : SILENCE_SILENT;
}

static void describe(const World *w) {
        static WaitingFence fence = { "web1", "reboot", "web2", WAIT_ANSWER, "answer", "kvm2", NOW, "noon" };

        fixture_set_up();
        (void) connect_peer(BACKEND_CLUSTER, PEER_DOWN);
        f->executor.n_hosts--;
        f->executor.waiting = &fence;
        f->executor.n_waiting = 1;
        for (size_t i = 0; i < w->n_peers; i++)
                describe_peer(w, &w->peers[i]);
}

static size_t count_lines(const char *label, const char *text) {
        _cleanup_free_ char *wrapped = text_wrap(text, strlen(label), COLUMNS);
        size_t n = 1;

        for (const char *c = wrapped; (c = strchr(c, '\n')); c++)
                n++;
        return n;
}

/* Checks that it is among the first lines. */
static const ScreenLine *find_action(const Screen *s) {
        const ScreenLine *action = s->lines;
        size_t n = 0;

        for (; action->kind < LINE_NEEDS_PERSON; action++)
                n += count_lines("", action->text);
        cr_assert(action->kind == LINE_WAIT || action->kind == LINE_NEEDS_PERSON, "%s", action->text);
        n += count_lines("No action needed; ", action->text) + (action->command ? 1 : 0);
        cr_expect_leq(n, LINES_MAX, "%s", action->text);
        cr_expect_eq(action[1].kind, LINE_BLOCKED);
        for (size_t i = 0; action->kind == LINE_WAIT && i < s->hosts.n_cells; i++)
                cr_expect_null(strstr(s->hosts.cells[i], "needs a person"));
        return action;
}

/* Does what the words say. */
static void follow(const World *w, Machine *m, const ScreenLine *action) {
        bool hangs = m->condition == HANGS || m->condition == IS_FROZEN;

        cr_assert(action->command, "%s", action->text);
        cr_assert(has_majority(w) || !strstr(action->command, "power-off"), "that needs a majority");
        if (m->condition == IN_MAINTENANCE && streq(action->command, "fence-virtctl maintenance --end"))
                m->condition = IN_SERVICE;
        if (hangs && strstr(action->text, "switch it off") &&
                (strstr(action->text, "by hand") ||
                        (strstr(action->command, "power-off") && w->devices != READ_ONLY)))
                m->condition = HAS_NO_POWER;
        if (strstr(action->command, "confirm-off"))
                cr_assert_eq(m->condition, HAS_NO_POWER, "%s has power: %s", m->name, action->text);
        if (strstr(action->command, "confirm-off") || strstr(action->command, "power-off"))
                m->is_confirmed = m->condition == HAS_NO_POWER;
}

/* Returns whether a person had to act. */
static bool follow_screen(World *w) {
        describe(w);
        _cleanup_(health_clear) Health h = judge();
        _cleanup_free_ MemberHistory *history = calloc(h.n_members + 1, sizeof(*history));
        _cleanup_(screen_done) Screen s = screen_compose(&h, history);
        Machine *m = &w->peers[!streq(incident_find(&h.problems)->subject, w->peers[0].name)];
        const ScreenLine *action = find_action(&s);
        bool waits = action->kind == LINE_WAIT;
        size_t before = count_obstacles(w);

        cr_assert_eq(waits, ends_by_itself(w, m), "waiting is right if it helps: %s", action->text);
        if (waits)
                *m = (Machine){ m->name, HAS_NO_POWER, .was_read_off = true };
        else
                follow(w, m, action);
        cr_assert_lt(count_obstacles(w), before, "this does not help: %s: %s", h.summary, action->text);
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
                for (Devices devices = 0; devices < _DEVICES_MAX; devices++)
                        resolve((World){ { { "kvm2", kvm2 } }, 1, devices });
}

Test(loss_cures, the_first_cure_always_helps_on_three_hosts) {
        for (Condition kvm2 = 0; kvm2 < _CONDITION_MAX; kvm2++)
                for (Condition kvm3 = 0; kvm3 < _CONDITION_MAX; kvm3++)
                        for (Devices devices = 0; devices < _DEVICES_MAX; devices++)
                                resolve((World){ { { "kvm2", kvm2 }, { "kvm3", kvm3 } }, 2, devices });
}

Test(loss_cures, a_lost_host_keeps_its_own_cure_beside_maintenance) {
        describe(&(World){ { { "kvm2", HAS_NO_POWER }, { "kvm3", IN_MAINTENANCE } }, 2, WORKING });
        _cleanup_(health_clear) Health h = judge();

        cr_expect_eq(incident_find(&h.problems)->key, PROBLEM_PEER_UNREACHABLE_MAINTENANCE);
        cr_expect_eq(problems_count_roots(&h.problems, SEVERITY_FAIL), 2);
        fixture_tear_down();
}

Test(loss_cures, no_host_is_blamed_before_corosync_has_noticed_the_loss) {
        describe(&(World){ { { "kvm2", HANGS }, { "kvm3", HANGS } }, 2 });
        fixture.hosts[1].silence = fixture.hosts[2].silence = SILENCE_CONNECTED;
        _cleanup_(health_clear) Health h = judge();

        cr_expect(starts_with(incident_find(&h.problems)->cure, "wait"));
        cr_expect_null(problems_find(&h.problems, PROBLEM_HOST_ISOLATED, NULL));
        fixture_tear_down();
}

Test(loss_cures, a_device_that_has_failed_to_switch_is_not_offered_again) {
        describe(&(World){ { { "kvm2", HANGS } }, 1, WORKING });
        fixture.hosts[1].switching = "off";
        fixture.hosts[1].switch_error = "No BMC answers";
        _cleanup_(health_clear) Health h = judge();

        cr_expect_not_null(
                strstr(incident_find(&h.problems)->action, "fence-virtctl host kvm2 confirm-off"));
        fixture_tear_down();
}

Test(loss_cures, nor_is_one_that_has_lost_its_power_too) {
        describe(&(World){ { { "kvm2", HAS_NO_POWER } }, 1, WORKING });
        fixture.hosts[1].if_lost = IF_LOST_NEEDS_PERSON;
        fixture.hosts[1].has_device_failed = true;
        _cleanup_(health_clear) Health h = judge();

        cr_expect_not_null(
                strstr(incident_find(&h.problems)->action, "fence-virtctl host kvm2 confirm-off"));
        fixture_tear_down();
}

Test(loss_cures, a_failed_fence_comes_first_only_while_its_cause_lasts) {
        Problem cause = { .kind = PROBLEM_GROUPS_DIFFER, .severity = SEVERITY_FAIL },
                failed = { .kind = PROBLEM_LAST_FENCE_FAILED, .severity = SEVERITY_WARN };
        const Problems all = { .list = (Problem *[]){ &cause, &failed }, .n = 2 };

        cr_expect_null(incident_find(&all));
        failed.root = &cause;
        cr_expect_eq(incident_find(&all), &cause);
}

Test(loss_cures, a_lost_host_that_runs_comes_before_one_in_maintenance) {
        describe(&(World){ { { "kvm2", IN_MAINTENANCE }, { "kvm3", HANGS } }, 2 });
        f->cluster.lost = &(LostPeer){ "kvm3", .evidence = "it answers" };
        f->cluster.n_lost = 1;
        _cleanup_(health_clear) Health h = judge();

        cr_expect_eq(incident_find(&h.problems)->key, PROBLEM_PEER_UNREACHABLE_RUNNING);
        fixture_tear_down();
}
