/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The program fence-virt-hook. */

#include "host-fixture.h"

#include "basic/unix-connect.h"
#include "gate/saved-image.h"
#include "gate/start-lock.h"
#include "qemu/domain-files.h"
#include "qemu/hook-state.h"
#include "qemu/migration-state.h"

#include <sys/socket.h>
#include <sys/un.h>

#define JOURNAL_STREAM "/run/systemd/journal/stdout"
#define JOB_FILE       HOOK_JOB_PREFIX WEB_UUID

TestSuite(hook, .init = host_set_up, .fini = host_tear_down, .timeout = 60);

static void expect_refusal(const char *operation, const char *reason) {
        const HookResult result = hook_call(operation, "begin");

        cr_expect_eq(result.status, HOOK_REFUSED);
        cr_expect(strstr(result.errors, reason), "%s", result.errors);
}

Test(hook, a_start_is_visible_to_the_workers_from_prepare_until_started) {
        cr_expect_eq(hook_call("prepare", "begin").status, 0);
        cr_expect(state_exists(DIR_HOOK_RUN, JOB_FILE));
        put_status("start");
        cr_expect_eq(hook_call("started", "begin").status, 0);
        cr_expect_not(state_exists(DIR_HOOK_RUN, JOB_FILE));
        cr_expect_neq(held_instance_age(WEB_UUID, "web"), UINT64_MAX);
}

Test(hook, the_lock_of_a_peer_refuses_a_start_until_the_domain_migrates_here) {
        cr_assert_eq(start_lock_take(WEB_UUID), 0);
        cr_expect_eq(hook_call("prepare", "begin").status, HOOK_LOCKED);
        cr_expect_not(state_exists(DIR_HOOK_RUN, JOB_FILE));
        cr_expect_eq(hook_call("migrate", "begin").status, 0);
        cr_expect_eq(hook_call("prepare", "begin").status, 0);
}

Test(hook, an_expired_lock_refuses_every_start_on_a_connected_host_but_ours) {
        const HeldStart held = open_reboot();

        start_lock_restore(WEB_UUID, now_boottime() - START_LOCK_USEC);
        cr_expect_eq(hook_call("prepare", "begin").status, 0, "a single host");
        host_connect("db");
        for (int i = 0; i < 2; i++) {
                const HookResult result = hook_call("prepare", "begin");

                cr_expect_eq(result.status, HOOK_LOCKED);
                cr_expect(strstr(result.errors, "rm " INTENT_LOG_DIR "/" WEB_UUID START_LOCK_SUFFIX), "%s",
                        result.errors);
        }
        cr_assert_eq(held_add(&held), 0);
        _cleanup_close_ int lease = start_lease_begin(DIR_LEASES, WEB_UUID, 0);
        cr_assert_geq(lease, 0);
        cr_expect_eq(hook_call("prepare", "begin").status, 0);
}

/* A listener whose queue is full. */
static void stall_journal(void) {
        const struct sockaddr_un address = { AF_UNIX, JOURNAL_STREAM };
        int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0), r;

        put_directory("/run/systemd/journal");
        cr_assert(bind(fd, (const void *) &address, sizeof(address)) == 0 && listen(fd, 0) == 0);
        while ((r = unix_connect(JOURNAL_STREAM, SOCK_STREAM | SOCK_NONBLOCK)) >= 0)
                continue;
        cr_assert_eq(r, -EAGAIN);
}

Test(hook, the_lock_of_a_peer_holds_while_the_journal_stalls) {
        stall_journal();
        cr_expect_eq(hook_call("prepare", "begin").status, EXIT_FAILURE, "the time limit admits a start");
        cr_expect(state_exists(DIR_HOOK_RUN, JOB_FILE), "which a later lock must see");
        cr_assert_eq(start_lock_take(WEB_UUID), 0);
        cr_expect_eq(hook_call("prepare", "begin").status, HOOK_LOCKED);
}

Test(hook, a_closed_gate_refuses_a_member_with_the_reason_of_the_executor) {
        host_connect("web");
        cr_assert_eq(state_write(DIR_GATE, GATE_REASON, "waiting for\033 kvm2", 0), 0);
        expect_refusal("prepare", "the start gate is closed: waiting for? kvm2");
        cr_expect_not(state_exists(DIR_STARTING, WEB_UUID));
        cr_assert_eq(state_write(DIR_GATE, GATE_OPEN, "", 0), 0);
        cr_expect_eq(hook_call("prepare", "begin").status, 0);
        cr_expect(state_exists(DIR_STARTING, WEB_UUID));
}

Test(hook, a_closed_gate_admits_other_domains) {
        host_connect("db");
        cr_expect_eq(hook_call("prepare", "begin").status, 0);
}

Test(hook, an_image_from_before_a_fence_is_not_restored) {
        put_file(LIBVIRT_SAVE_DIR "/web.save", "memory");
        cr_expect_eq(hook_call("prepare", "begin").status, 0);
        cr_assert_eq(fence_time_store(WEB_UUID, clock_usec(CLOCK_REALTIME)), 0);
        expect_refusal("prepare", "older than a fence");
}

static void put_peer_run(uint64_t usec) {
        char text[200];

        (void) snprintf(text, sizeof(text),
                "fence-virt inventory 2\n" WEB_UUID " 5 1 2 %llu\t\tweb\ncomplete 2 \n",
                (unsigned long long) usec);
        put_file(STATE_DIR "/inventory", text);
}

Test(hook, virsh_restore_needs_a_run_on_any_host_since_the_last_fence) {
        uint64_t fenced_usec = clock_usec(CLOCK_REALTIME) - 60 * USEC_PER_SEC;

        cr_expect_eq(hook_call("restore", "begin").status, 0, "it was never fenced");
        cr_assert_eq(fence_time_store(WEB_UUID, fenced_usec), 0);
        expect_refusal("restore", "is not known to have run since");
        put_peer_run(fenced_usec - 1);
        cr_assert_eq(state_advance(DIR_STARTED, WEB_UUID, fenced_usec - 1), 0);
        expect_refusal("restore", "touch " HOOK_STATE_DIR "/started/" WEB_UUID);

        put_peer_run(fenced_usec + 1);
        cr_expect_eq(hook_call("restore", "begin").status, 0);
        put_peer_run(0);
        cr_assert_eq(state_touch(DIR_STARTED, WEB_UUID, 0), 0);
        cr_expect_eq(hook_call("restore", "begin").status, 0);
}

Test(hook, a_restart_is_refused_if_its_domain_is_undefined_meanwhile) {
        const HeldStart held = open_reboot();

        cr_assert_eq(held_add(&held), 0);
        cr_assert_eq(state_write(DIR_PERSISTENT, WEB_UUID, "<domain/>", 0), 0);
        _cleanup_close_ int lease = start_lease_begin(DIR_LEASES, WEB_UUID, 0);
        cr_assert_geq(lease, 0);
        (void) unlink(LIBVIRT_DEFINITION_DIR "/web.xml");
        expect_refusal("prepare", "changed or undefined");
        put_file(LIBVIRT_DEFINITION_DIR "/web.xml", "<domain/>");
        expect_refusal("prepare", "changed or undefined");
}

Test(hook, an_attempt_is_refused_once_its_lease_has_expired) {
        const HeldStart held = open_reboot();

        cr_assert_eq(held_add(&held), 0);
        _cleanup_close_ int lease = start_lease_begin(DIR_LEASES, WEB_UUID, now_boottime());
        cr_assert_geq(lease, 0);
        expect_refusal("start", "its request cannot wait any longer");
        start_lease_renew(WEB_UUID, held.permit_end_usec);
        cr_expect_eq(hook_call("start", "begin").status, 0);
}

Test(hook, an_instance_under_the_lease_of_a_dead_starter_ends_the_record_unless_its_call_is_unanswered) {
        const HeldStart held = open_reboot();

        put_status("start");
        for (int is_unanswered = 1; is_unanswered >= 0; is_unanswered--) {
                cr_assert_eq(held_add(&held), 0);
                held_report_write(&held, &(HeldReport){ { held.id, START_STAGE_ATTEMPTING, .n_attempts = 1,
                                                 .is_unanswered = is_unanswered } });
                safe_close(start_lease_begin(DIR_LEASES, WEB_UUID, 0));
                cr_expect_eq(hook_call("started", "begin").status, 0);
                cr_expect_eq(held_exists(WEB_UUID), is_unanswered);
        }
}

Test(hook, a_migration_leaves_a_marker_until_the_next_boot_here) {
        put_status("migration out");
        cr_expect_eq(hook_call("stopped", "end").status, 0);
        cr_expect_eq(migration_state_read(WEB_UUID, NULL), MIGRATION_OTHER_HOST);
        cr_expect(migration_state_is_unaccounted(WEB_UUID));
        put_status("start");
        cr_expect_eq(hook_call("started", "begin").status, 0);
        cr_expect_eq(migration_state_read(WEB_UUID, NULL), MIGRATION_UNKNOWN);
        cr_expect(state_exists(DIR_MIGRATED, WEB_UUID));
}
