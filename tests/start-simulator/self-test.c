/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Shows that a gap excuses only its own attempt. In each case, an attempt of the first host enters a gap, and a violation follows. */

#include "world.h"

#include <stdio.h>

static void pass_time(void *userdata, void *data) {}

static void wait_a_moment(World *w) {
        events_add(w->events, MSEC, pass_time, w, NULL);
        (void) events_step(w->events);
}

static void begin_attempt(Host *h) {
        Call call = { .exists = true, .record_id = h->record.id, .began_usec = world_now(h->world) };

        check_attempt(h, &call);
        h->call = call;
        h->phase = PHASE_START_AFTER;
        note_new_round(h);
        wait_a_moment(h->world);
}

static void launch(Host *h) {
        check_launch(h);
        h->launched_usec = world_now(h->world);
        h->phase = PHASE_RUNNING;
        wait_a_moment(h->world);
}

static void own_launch(Host *first, Host *second, Host *third) {
        second->phase = PHASE_RUNNING;
        launch(first);
}

static void crossing_launch(Host *first, Host *second, Host *third) {
        begin_attempt(second);
        launch(first);
        launch(second);
}

static void next_attempt(Host *first, Host *second, Host *third) {
        begin_attempt(first);
        own_launch(first, second, third);
}

static void later_attempt_of_peer(Host *first, Host *second, Host *third) {
        launch(first);
        begin_attempt(second);
        launch(second);
}

static void other_hosts(Host *first, Host *second, Host *third) {
        begin_attempt(second);
        own_launch(second, third, first);
}

static void launch_after_off(Host *first, Host *second, Host *third) {
        first->wish.was_switched_off = true;
        launch(first);
}

bool self_test(void) {
        static const struct {
                const char *name;
                void (*run)(Host *first, Host *second, Host *third);
                bool is_excused;
        } cases[] = {
                { "its own launch", own_launch, true },
                { "a start on a peer that crosses its launch", crossing_launch, true },
                { "the next attempt", next_attempt },
                { "a start on a peer after its launch", later_attempt_of_peer },
                { "two instances on other hosts", other_hosts },
                { "a launch after an off request", launch_after_off },
        };
        bool has_passed = true;

        for (size_t i = 0; i < ELEMENTSOF(cases); i++) {
                World w = { events_new(1), SITE_CONNECTED, HOSTS_MAX, .explaining_gap = -1 };

                for (unsigned k = 0; k < w.n_hosts; k++)
                        w.hosts[k] = (Host){ &w, k, .is_up = true, .definition = DEFINITION_STORED,
                                .record = { HELD_RESTART, .id = k + 1 }, .wish = { k + 1 } };
                gap_enter_attempt(w.hosts, GAP_FOREIGN_RELEASE);
                begin_attempt(w.hosts);
                cases[i].run(&w.hosts[0], &w.hosts[1], &w.hosts[2]);
                bool is_right = w.has_failed && w.violation != VIOLATION_FUTILE_CALL &&
                                (w.explaining_gap >= 0) == cases[i].is_excused;
                (void) printf("%s a gap %s %s\n", is_right ? "PASS" : "FAIL",
                        cases[i].is_excused ? "excuses" : "does not excuse", cases[i].name);
                has_passed = has_passed && is_right;
                events_free(w.events);
        }
        return has_passed;
}
