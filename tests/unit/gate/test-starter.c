/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The process that fence-virt-start.service runs for a domain, together with the hook. */

#include "libvirt-fixture.h"

#include "basic/wait.h"
#include "gate/gate.h"
#include "gate/start-lock.h"
#include "start.h"

#include <pthread.h>
#include <sys/inotify.h>

TestSuite(starter, .init = libvirt_set_up, .fini = libvirt_tear_down, .timeout = 60);

static void add(HeldStart held) {
        cr_assert_eq(held_add(&held), 0);
}

static void serve(void) {
        timed_call_free(start_serve_domain(WEB_UUID));
        cr_expect_not(held_exists(WEB_UUID));
        cr_expect_not(start_lease_read(DIR_LEASES, WEB_UUID).exists);
}

typedef struct Event {
        StartCause cause;
        void (*happen)(void);
} Event;

static void *await_cause(void *userdata) {
        const Event *event = userdata;

        while (held_last_progress(WEB_UUID).cause != event->cause)
                sleep_usec(USEC_PER_MSEC);
        event->happen();
        return NULL;
}

/* The event happens once the starter reports that it waits for this cause. */
static void serve_until(StartCause cause, void (*happen)(void)) {
        pthread_t thread;

        Event event = { cause, happen };
        cr_assert_eq(pthread_create(&thread, NULL, await_cause, &event), 0);
        serve();
        cr_assert_eq(pthread_join(thread, NULL), 0);
}

static void expect_end(StartStage stage, StartCause cause, unsigned n_launches) {
        const StartProgress progress = held_last_progress(WEB_UUID);

        cr_expect(progress.stage == stage && progress.cause == cause, "stage %d, cause %d", progress.stage,
                progress.cause);
        cr_expect_eq(libvirt.n_launches, n_launches);
}

Test(starter, a_rebooted_domain_is_started_once) {
        add(open_reboot());
        serve();
        expect_end(START_STAGE_DONE, START_CAUSE_NONE, 1);
        cr_expect_gt(held_last_progress(WEB_UUID).pid, 0);
        cr_expect_not(standby_exists(WEB_UUID) || state_exists(DIR_DROPPED, WEB_UUID));
}

Test(starter, an_old_libvirt_gets_a_standby_record_which_an_ordinary_stop_removes) {
        libvirt.version = 9000000;
        add(open_reboot());
        serve();
        cr_expect(standby_exists(WEB_UUID));
        cr_expect_eq(hook_call("stopped", "end").status, 0);
        cr_expect_not(standby_exists(WEB_UUID) || held_exists(WEB_UUID));
}

Test(starter, a_restart_whose_request_has_ended_is_dropped_and_shown) {
        HeldStart held = open_reboot();

        held.permit_end_usec = now_boottime();
        add(held);
        serve();
        expect_end(START_STAGE_DROPPED, START_CAUSE_REQUEST_ENDED, 0);
        cr_expect(state_exists(DIR_DROPPED, WEB_UUID));
}

static const char *off_arrives_before;

static void send_off(const char *operation) {
        if (streq(operation, off_arrives_before))
                cr_assert_eq(held_cancel(WEB_UUID), 0);
}

Test(starter, an_off_during_a_hook_of_the_site_stops_the_attempt) {
        static const char *const operations[] = { "prepare", "start" };

        libvirt.before_hook = send_off;
        for (size_t i = 0; i < ELEMENTSOF(operations); i++) {
                off_arrives_before = operations[i];
                add(open_reboot());
                serve();
                cr_expect(libvirt.n_attempts == i + 1 && libvirt.n_launches == 0, "%s", operations[i]);
        }
}

static void release_lock(void) {
        cr_expect_eq(libvirt.n_attempts, 0);
        start_lock_remove(WEB_UUID, UINT64_MAX);
}

Test(starter, the_lock_of_a_peer_delays_the_start) {
        cr_assert_eq(start_lock_take(WEB_UUID), 0);
        add(open_reboot());
        serve_until(START_CAUSE_LOCKED, release_lock);
        expect_end(START_STAGE_DONE, START_CAUSE_NONE, 1);
}

Test(starter, a_start_by_someone_else_replaces_the_record) {
        add(open_reboot());
        cr_assert(libvirt_start());
        serve();
        cr_expect_eq(libvirt.n_attempts, 1);
}

Test(starter, libvirt_supplies_the_name_for_a_record_with_a_path) {
        HeldStart held = open_reboot();

        COPY_STRING(held.name, "../../db");
        add(held);
        serve();
        expect_end(START_STAGE_DONE, START_CAUSE_NONE, 1);
}

Test(starter, an_autostart_ends_with_its_flag) {
        cr_assert_eq(held_add_automatic(WEB_UUID, "web", false), 0);
        serve();
        expect_end(START_STAGE_DROPPED, START_CAUSE_NO_AUTOSTART, 0);
        cr_expect_not(state_exists(DIR_DROPPED, WEB_UUID), "that is no warning");
}

static int configuration_events = -1;

static void override_gate(void) {
        char event[sizeof(struct inotify_event) + 256];

        cr_expect_eq(libvirt.n_attempts, 0);
        cr_expect_lt(read(configuration_events, event, sizeof(event)), 0, "the groups were read");
        cr_expect_eq(state_write(DIR_GATE, GATE_OPEN, GATE_OVERRIDDEN, 0), 0);
}

Test(starter, an_autostart_waits_for_the_gate_without_reading_the_groups) {
        host_connect("web");
        libvirt_set_autostart();
        put_file(CONFDIR "/groups.d/web.conf", "[Group]\nMembers=web\n");
        configuration_events = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
        cr_assert_geq(inotify_add_watch(configuration_events, CONFDIR "/groups.d", IN_OPEN), 0);
        cr_assert_eq(held_add_automatic(WEB_UUID, "web", false), 0);
        serve_until(START_CAUSE_GATE_CLOSED, override_gate);
        expect_end(START_STAGE_DONE, START_CAUSE_NONE, 1);
}

Test(starter, an_autostart_is_dropped_if_a_peer_last_ran_the_domain) {
        host_connect("web");
        libvirt_set_autostart();
        put_file(STATE_DIR "/inventory", "fence-virt inventory 1\n" WEB_UUID " 5 3 2\t\tweb\ncomplete 2 \n");
        cr_assert_eq(state_write(DIR_GATE, GATE_OPEN, GATE_OVERRIDDEN, 0), 0);
        cr_assert_eq(held_add_automatic(WEB_UUID, "web", false), 0);
        serve();
        expect_end(START_STAGE_DROPPED, START_CAUSE_SEEN_ELSEWHERE, 0);
}
