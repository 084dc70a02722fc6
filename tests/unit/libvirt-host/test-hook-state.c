/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/hook-state.h"

#include "scratch.h"

#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#define SCRIPT        "libvirt/hooks/qemu.d/50"
#define DAEMON_SCRIPT "libvirt/hooks/daemon.d/50"

static const HookPaths paths = { SCRIPT, DAEMON_SCRIPT, "program", "driver.pid" };

static void set_up(void) {
        scratch_set_up();
        scratch_relocate(DIR_HOOK_RUN, ".");
        cr_assert_eq(chdir(scratch), 0);
        scratch_mkdir("libvirt");
        scratch_mkdir("libvirt/hooks");
        scratch_mkdir("libvirt/hooks/qemu.d");
        scratch_mkdir("libvirt/hooks/daemon.d");
        scratch_write("wrapper", "", 0, 0755);
        scratch_write("program", "", 0, 0755);
        cr_assert_eq(symlink(scratch_path("wrapper"), SCRIPT), 0);
        cr_assert_eq(symlink(scratch_path("wrapper"), DAEMON_SCRIPT), 0);
}

TestSuite(hook_state, .init = set_up, .fini = scratch_tear_down, .timeout = 60);

static pid_t start_daemon(const char *name, bool has_driver) {
        int ready[2];
        char byte = 0;

        cr_assert_eq(pipe2(ready, O_CLOEXEC), 0);
        pid_t pid = fork();
        cr_assert_geq(pid, 0);
        if (pid == 0) {
                int fd = open(paths.driver_lock, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);

                if (prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && prctl(PR_SET_NAME, name) == 0 &&
                        (!has_driver || lockf(fd, F_TLOCK, 1) == 0) && write(ready[1], &byte, 1) == 1)
                        pause();
                _exit(EXIT_FAILURE);
        }
        safe_close(ready[1]);
        cr_assert_eq(read(ready[0], &byte, 1), 1);
        safe_close(ready[0]);
        return pid;
}

static void kill_daemon(pid_t pid) {
        cr_assert_eq(kill(pid, SIGKILL), 0);
        cr_assert_eq(waitpid(pid, NULL, 0), pid);
}

static void call(pid_t daemon) {
        cr_assert_eq(hook_record_call(&paths, daemon), 0);
        (void) poll(NULL, 0, 20); /* file timestamps have the resolution of a kernel tick */
}

Test(hook_state, only_selinux_contexts_have_a_type) {
        static const struct {
                const char *context;
                bool any, ours;
        } rows[] = {
                { "system_u:object_r:our_t:s0", true, true },
                { "system_u:object_r:our_t", true, true },
                { "system_u:object_r:our_t\n", true, true },
                { "system_u:system_r:init_t:s0-s0:c0.c1023", true, false },
                { "system_u:object_r:our_tt:s0", true, false },
                { "our_t:our_t:unlabeled_t:our_t", true, false },
                { "kernel", false, false }, /* SELinux without a policy */
                { "unconfined\n", false, false },
                { "libvirtd (enforce)\n", false, false },
                { ":lxd-host:unconfined\n", false, false },
                { "lxd-host//&:lxd-host:unconfined (enforce)\n", false, false },
                { "", false, false },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                const char *context = rows[i].context;

                cr_expect_eq(selinux_context_has_type(context, NULL), rows[i].any, "%s", context);
                cr_expect_eq(selinux_context_has_type(context, "our_t"), rows[i].ours, "%s", context);
        }
}

Test(hook_state, all_three_files_must_be_executable) {
        static const char *const files[] = { SCRIPT, DAEMON_SCRIPT, "program", "wrapper" };

        for (size_t i = 0; i < ELEMENTSOF(files); i++) {
                cr_expect_eq(hook_state(&paths), HOOK_ACTIVE);
                cr_assert_eq(rename(files[i], "away"), 0);
                cr_expect_eq(hook_state(&paths), HOOK_MISSING, "%s", files[i]);
                scratch_mkdir(files[i]);
                cr_expect_eq(hook_state(&paths), HOOK_MISSING, "%s", files[i]);
                cr_assert_eq(rmdir(files[i]), 0);
                scratch_write(files[i], "", 0, 0644);
                cr_expect_eq(hook_state(&paths), HOOK_NOT_EXECUTABLE, "%s", files[i]);
                cr_assert_eq(rename("away", files[i]), 0);
        }
}

Test(hook_state, each_daemon_must_call_the_hook_itself) {
        static const char *const names[] = { "libvirtd", "libvirtd", "virtqemud" };

        for (size_t i = 0; i < ELEMENTSOF(names); i++) {
                pid_t daemon = start_daemon(names[i], true);

                cr_expect_eq(hook_state(&paths), HOOK_NOT_LOADED);
                call(daemon);
                cr_expect_eq(hook_state(&paths), HOOK_ACTIVE);
                kill_daemon(daemon);
                cr_expect_eq(hook_state(&paths), HOOK_ACTIVE, "the next daemon will find it");
        }
}

Test(hook_state, calls_of_other_daemons_change_nothing) {
        pid_t daemon = start_daemon("virtqemud", true),
              others[] = { start_daemon("virtnetworkd", false), start_daemon("libvirtd", false) };

        for (size_t i = 0; i < ELEMENTSOF(others); i++)
                call(others[i]);
        cr_expect_eq(hook_state(&paths), HOOK_NOT_LOADED);
        call(daemon);
        for (size_t i = 0; i < ELEMENTSOF(others); i++) {
                call(others[i]);
                kill_daemon(others[i]);
        }
        cr_expect_eq(hook_state(&paths), HOOK_ACTIVE);
        kill_daemon(daemon);
}

Test(hook_state, a_call_expires_if_a_reload_could_have_missed_the_script) {
        static const char *const moved[] = { "wrapper", SCRIPT, "libvirt/hooks/qemu.d", "libvirt/hooks" };
        pid_t daemon = start_daemon("libvirtd", true);

        for (size_t i = 0; i < ELEMENTSOF(moved); i++) {
                call(daemon);
                cr_expect_eq(hook_state(&paths), HOOK_ACTIVE);
                cr_assert_eq(rename(moved[i], "away"), 0);
                cr_assert_eq(rename("away", moved[i]), 0);
                cr_expect_eq(hook_state(&paths), HOOK_NOT_LOADED, "%s", moved[i]);
        }

        call(daemon);
        cr_assert_eq(chmod(SCRIPT, 0644), 0);
        cr_assert_eq(chmod(SCRIPT, 0755), 0);
        cr_expect_eq(hook_state(&paths), HOOK_NOT_LOADED);

        call(daemon);
        cr_assert_eq(rename("libvirt", "away"), 0);
        hook_expire_calls(&paths);
        cr_assert_eq(rename("away", "libvirt"), 0);
        cr_expect_eq(hook_state(&paths), HOOK_NOT_LOADED);
        kill_daemon(daemon);
}

Test(hook_state, the_daemon_hook_proves_nothing_without_the_script) {
        pid_t daemon = start_daemon("libvirtd", true);

        cr_assert_eq(chmod(SCRIPT, 0644), 0);
        call(daemon);
        cr_assert_eq(chmod(SCRIPT, 0755), 0);
        cr_expect_eq(hook_state(&paths), HOOK_NOT_LOADED);

        cr_assert_eq(rename(SCRIPT, "away"), 0);
        cr_expect_eq(hook_record_call(&paths, daemon), -ENOENT);
        cr_assert_eq(rename("away", SCRIPT), 0);
        cr_expect_eq(hook_state(&paths), HOOK_NOT_LOADED);
        kill_daemon(daemon);
}

Test(hook_state, a_call_outlasts_other_files_of_libvirt) {
        static const char *const added[] = { "libvirt/hooks/qemu.d/60", "libvirt/hooks/network",
                "libvirt/qemu.conf" };
        pid_t daemon = start_daemon("libvirtd", true);

        for (size_t i = 0; i < ELEMENTSOF(added); i++) {
                call(daemon);
                scratch_write(added[i], "", 0, 0755);
                hook_expire_calls(&paths);
                cr_expect_eq(hook_state(&paths), HOOK_ACTIVE, "%s", added[i]);
        }
        kill_daemon(daemon);
}

Test(hook_state, a_lock_that_cannot_be_read_proves_nothing) {
        cr_assert_eq(symlink(paths.driver_lock, paths.driver_lock), 0);
        cr_expect_eq(hook_state(&paths), HOOK_NOT_LOADED);
}

Test(hook_state, every_user_can_read_the_report) {
        const HookReport made = hook_report_make(&paths);
        struct stat first, second;

        (void) umask(0077);
        cr_assert_eq(hook_report_write(DIR_HOOK_RUN, &made), 0);
        cr_assert_eq(stat(HOOK_REPORT_NAME, &first), 0);
        cr_expect_eq(first.st_mode & 07777, 0644);
        const HookReport found = hook_report_read(DIR_HOOK_RUN);
        cr_expect_eq(found.state, HOOK_ACTIVE);
        cr_expect_str_not_empty(found.fingerprint);
        cr_expect_str_eq(found.fingerprint, made.fingerprint);

        cr_assert_eq(hook_report_write(DIR_HOOK_RUN, &made), 0);
        cr_assert_eq(stat(HOOK_REPORT_NAME, &second), 0);
        cr_expect_eq(first.st_ino, second.st_ino, "an unchanged report wakes no reader");

        for (HookState state = HOOK_UNKNOWN; state <= HOOK_ACTIVE; state++) {
                cr_assert_eq(hook_report_write(DIR_HOOK_RUN, &(HookReport){ state }), 0);
                cr_expect_eq(hook_report_read(DIR_HOOK_RUN).state, state);
        }
}

static HookReport publish(void) {
        const HookReport made = hook_report_make(&paths);

        cr_assert_eq(hook_report_write(DIR_HOOK_RUN, &made), 0);
        return hook_report_read(DIR_HOOK_RUN);
}

Test(hook_state, the_report_names_a_script_that_runs_after_ours) {
        scratch_write("libvirt/hooks/qemu.d/40", "", 0, 0755);
        scratch_write("libvirt/hooks/qemu.d/README", "", 0, 0644);
        scratch_mkdir("libvirt/hooks/qemu.d/old");
        cr_expect(streq(publish().later_script, ""));

        scratch_write("libvirt/hooks/qemu.d/60", "", 0, 0755);
        const HookReport report = publish();
        cr_expect_str_eq(report.later_script, "60");
        cr_expect_eq(report.state, HOOK_ACTIVE);
}

Test(hook_state, a_missing_or_malformed_report_proves_nothing) {
        static const char *const texts[] = { "", "\n", "active", "active 1:2:3", "actively\n", " active\n" };
        char text[sizeof("active \n") + HOOK_FINGERPRINT_SIZE];

        cr_expect_eq(hook_report_read(DIR_HOOK_RUN).state, HOOK_UNKNOWN);
        for (size_t i = 0; i < ELEMENTSOF(texts); i++) {
                scratch_write_text(HOOK_REPORT_NAME, texts[i]);
                cr_expect_eq(hook_report_read(DIR_HOOK_RUN).state, HOOK_UNKNOWN, "%s", texts[i]);
        }
        (void) snprintf(text, sizeof(text), "active %0*d\n", HOOK_FINGERPRINT_SIZE - 1, 0);
        scratch_write_text(HOOK_REPORT_NAME, text);
        cr_expect_eq(hook_report_read(DIR_HOOK_RUN).state, HOOK_UNKNOWN);
}
