/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "qemu/hook-state.h"
#include "qemu/migration-state.h"
#include "scratch.h"

#define UUID "6ee9d9e2-43a5-4e8c-a0f6-f4f9bd2e3a11"

static char directory[] = "/tmp/test-migration-state-XXXXXX";
static char state[64], run[64], script[64], report[64];

static const char *in_directory(const char *name) {
        static char path[2][256];
        static unsigned i;

        i = !i;
        (void) snprintf(path[i], sizeof(path[i]), "%s/%s", directory, name);
        return path[i];
}

static void write_file(const char *path, const char *text) {
        int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0755);

        cr_assert_geq(fd, 0, "%s", path);
        cr_assert_eq(write(fd, text, strlen(text)), (ssize_t) strlen(text));
        (void) safe_close(fd);
}

/* As fence-virt-hook --watch does. */
static void update_report(void) {
        HookReport hook = {};

        hook.state = hook_fingerprint(script, hook.fingerprint) < 0 ? HOOK_MISSING : HOOK_ACTIVE;
        cr_assert_eq(hook_report_write(DIR_HOOK_RUN, &hook), 0);
}

static void set_up(void) {
        cr_assert(mkdtemp(directory));
        (void) umask(0022);
        (void) snprintf(state, sizeof(state), "%s", in_directory("state"));
        (void) snprintf(run, sizeof(run), "%s", in_directory("run"));
        (void) snprintf(script, sizeof(script), "%s", in_directory("hooks/qemu.d/50"));
        cr_assert_eq(mkdir(in_directory("hooks"), 0755), 0);
        cr_assert_eq(mkdir(in_directory("hooks/qemu.d"), 0755), 0);
        write_file(script, "#!/bin/sh\n");
        (void) snprintf(report, sizeof(report), "%s", in_directory("run/" HOOK_REPORT_NAME));
        state_tree_relocate(DIR_HOOK_STATE, state);
        state_tree_relocate(DIR_HOOK_RUN, run);
        update_report();
}

static void tear_down(void) {
        scratch_remove(directory);
}

TestSuite(migration_state, .init = set_up, .fini = tear_down);

Test(migration_state, without_the_hook_any_domain_may_have_migrated) {
        cr_expect_not(migration_state_has_migrated(UUID));
        cr_assert_eq(unlink(script), 0);
        update_report();
        cr_expect(migration_state_has_migrated(UUID));
}

static void expect(const char *what, MigrationState want, bool timed) {
        uint64_t usec = 1;

        cr_expect_eq(migration_state_read(UUID, &usec), want, "%s", what);
        cr_expect_eq(usec > 0, timed, "%s", what);
}

Test(migration_state, markers_prove_nothing_unless_the_hook_is_reported_active) {
        cr_assert_eq(migration_marker_write_stop(UUID, script, 0), 0);
        expect("active", MIGRATION_STOPPED_HERE, true);
        cr_expect_not(migration_state_has_migrated(UUID));
        cr_assert_eq(hook_report_write(DIR_HOOK_RUN, &(HookReport){ HOOK_NOT_LOADED }), 0);
        expect("not loaded", MIGRATION_UNKNOWN, false);
        cr_expect(migration_state_has_migrated(UUID));
        cr_assert_eq(unlink(report), 0);
        expect("no report", MIGRATION_UNKNOWN, false);
        cr_expect(migration_state_has_migrated(UUID));
}

Test(migration_state, markers_combine_to_one_state) {
        static const struct {
                MigrationMarker markers;
                MigrationState want;
                bool timed;
        } table[] = {
                { 0, MIGRATION_UNKNOWN, false },
                { MARKER_STOPPED, MIGRATION_STOPPED_HERE, true },
                { MARKER_OTHER_HOST, MIGRATION_OTHER_HOST, false },
                { MARKER_OTHER_HOST | MARKER_STOPPED, MIGRATION_OTHER_HOST, true },
                { MARKER_OTHER_HOST | MARKER_SPLIT_BRAIN, MIGRATION_SPLIT_BRAIN, false },
                { MARKER_SPLIT_BRAIN, MIGRATION_SPLIT_BRAIN, false },
        };
        static const MigrationMarker each[] = { MARKER_OTHER_HOST, MARKER_SPLIT_BRAIN, MARKER_STOPPED };
        char what[32];

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                for (size_t j = 0; j < ELEMENTSOF(each); j++)
                        if (table[i].markers & each[j])
                                cr_assert_eq(each[j] == MARKER_STOPPED
                                                     ? migration_marker_write_stop(UUID, script, 0)
                                                     : migration_marker_write(UUID, each[j], "why"),
                                        0);
                (void) snprintf(what, sizeof(what), "row %zu", i);
                expect(what, table[i].want, table[i].timed);
                cr_assert_eq(migration_marker_remove(
                                     UUID, MARKER_OTHER_HOST | MARKER_SPLIT_BRAIN | MARKER_STOPPED),
                        0);
                expect("removed", MIGRATION_UNKNOWN, false);
        }
}

Test(migration_state, the_migrated_marker_is_permanent) {
        cr_assert_eq(
                migration_marker_remove(UUID, MARKER_OTHER_HOST | MARKER_SPLIT_BRAIN | MARKER_STOPPED), 0);
        cr_expect_not(migration_state_has_migrated(UUID));
        for (unsigned i = 0; i < 2; i++) {
                cr_assert_eq(migration_marker_write(UUID, MARKER_OTHER_HOST, "why"), 0);
                cr_assert_eq(migration_marker_remove(UUID, MARKER_OTHER_HOST), 0);
                cr_expect(migration_state_has_migrated(UUID));
                cr_assert_eq(migration_marker_remove(
                                     UUID, MARKER_OTHER_HOST | MARKER_SPLIT_BRAIN | MARKER_STOPPED),
                        0);
                cr_expect(migration_state_has_migrated(UUID));
                expect("removed", MIGRATION_UNKNOWN, false);
        }
}

Test(migration_state, a_stop_marker_records_the_time) {
        uint64_t before = now_boottime(), usec = 0;

        cr_assert_eq(migration_marker_write_stop(UUID, script, 0), 0);
        cr_assert_eq(migration_state_read(UUID, &usec), MIGRATION_STOPPED_HERE);
        cr_expect_geq(usec, before);
        cr_expect_leq(usec, now_boottime());
}

static void replace_script(void) {
        write_file(in_directory("new"), "#!/bin/sh\n");
        cr_assert_eq(rename(in_directory("new"), script), 0);
}

static void switch_script_off_and_on(void) {
        cr_assert_eq(chmod(script, 0644), 0);
        cr_assert_eq(chmod(script, 0755), 0);
}

static void move_and_back(const char *name) {
        cr_assert_eq(rename(in_directory(name), in_directory("away")), 0);
        cr_assert_eq(rename(in_directory("away"), in_directory(name)), 0);
}

static void move_script_and_back(void) {
        move_and_back("hooks/qemu.d/50");
}

static void move_directory_and_back(void) {
        move_and_back("hooks/qemu.d");
}

static void move_all_hooks_and_back(void) {
        move_and_back("hooks");
}

static void remove_script(void) {
        cr_assert_eq(unlink(script), 0);
}

Test(migration_state, a_stop_marker_is_invalid_after_the_hook_has_changed) {
        static const struct {
                const char *what;
                void (*happens)(void);
        } table[] = {
                { "replaced", replace_script },
                { "switched off and on", switch_script_off_and_on },
                { "moved away and back", move_script_and_back },
                { "its directory moved away and back", move_directory_and_back },
                { "all hooks moved away and back", move_all_hooks_and_back },
                { "removed", remove_script },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                cr_assert_eq(migration_marker_write_stop(UUID, script, 0), 0);
                expect("untouched", MIGRATION_STOPPED_HERE, true);
                /* file timestamps have the resolution of a kernel tick */
                for (uint64_t t = now_boottime(); now_boottime() < t + 20 * USEC_PER_MSEC;)
                        ;
                table[i].happens();
                update_report();
                expect(table[i].what, MIGRATION_UNKNOWN, false);
        }
        cr_expect_eq(migration_marker_write_stop(UUID, script, 0), -ENOENT, "a stop marker needs the hook");
}

Test(migration_state, a_malformed_stop_marker_is_ignored) {
        char path[256], record[512] = {}, changed[600];
        int fd;

        cr_assert_eq(migration_marker_write_stop(UUID, script, 0), 0);
        (void) snprintf(path, sizeof(path), "%s/ended/" UUID, run);
        fd = open(path, O_RDONLY | O_CLOEXEC);
        cr_assert_gt(read(fd, record, sizeof(record) - 1), 0);
        (void) safe_close(fd);

        for (size_t n = 0; n < strlen(record); n++) {
                (void) snprintf(changed, sizeof(changed), "%.*s", (int) n, record);
                write_file(path, changed);
                expect("cut", MIGRATION_UNKNOWN, false);
        }
        (void) snprintf(changed, sizeof(changed), "%s\n", record);
        write_file(path, changed);
        expect("longer", MIGRATION_UNKNOWN, false);
        (void) snprintf(changed, sizeof(changed), "9%s", record);
        write_file(path, changed);
        expect("in the future", MIGRATION_UNKNOWN, false);
        write_file(path, record);
        expect("as it was", MIGRATION_STOPPED_HERE, true);
}

Test(migration_state, restrictive_markers_hold_on_io_errors) {
        const struct rlimit nothing = { 0, RLIM_INFINITY };
        struct rlimit before;

        (void) signal(SIGXFSZ, SIG_IGN);
        cr_assert_eq(getrlimit(RLIMIT_FSIZE, &before), 0);
        cr_assert_eq(setrlimit(RLIMIT_FSIZE, &nothing), 0);
        cr_expect_eq(migration_marker_write(UUID, MARKER_OTHER_HOST | MARKER_DURABLE, "why"), 0);
        cr_expect_lt(migration_marker_write_stop(UUID, script, 0), 0);
        cr_assert_eq(setrlimit(RLIMIT_FSIZE, &before), 0);
        expect("nothing can be written", MIGRATION_OTHER_HOST, false);

        cr_assert_eq(migration_marker_remove(UUID, MARKER_OTHER_HOST | MARKER_STOPPED), 0);
        cr_assert_eq(rename(state, in_directory("away")), 0);
        write_file(state, "no directory");
        expect("nothing can be read", MIGRATION_OTHER_HOST, false);
}

Test(migration_state, markers_are_world_readable_and_owner_writable) {
        static const char *const directories[] = { "state", "run", "run/torn", "run/ended" };
        static const char *const files[] = { "state/" UUID, "run/torn/" UUID, "run/ended/" UUID };
        struct stat st;

        cr_assert_eq(migration_marker_write(UUID, MARKER_OTHER_HOST | MARKER_DURABLE, "why"), 0);
        cr_assert_eq(migration_marker_write(UUID, MARKER_SPLIT_BRAIN, "why"), 0);
        cr_assert_eq(migration_marker_write_stop(UUID, script, 0), 0);
        for (size_t i = 0; i < ELEMENTSOF(directories); i++) {
                cr_assert_eq(stat(in_directory(directories[i]), &st), 0, "%s", directories[i]);
                cr_expect_eq(st.st_mode & 07777, 0755);
        }
        for (size_t i = 0; i < ELEMENTSOF(files); i++) {
                cr_assert_eq(stat(in_directory(files[i]), &st), 0, "%s", files[i]);
                cr_expect_eq(st.st_mode & 07777, 0644);
        }
}

Test(migration_state, only_uuids_name_files) {
        static const char *const names[] = { "", ".", "..", "../state", UUID "0", UUID "/x" };
        uint64_t usec = 1;

        for (size_t i = 0; i < ELEMENTSOF(names); i++) {
                cr_expect_eq(migration_marker_write(names[i], MARKER_OTHER_HOST, "why"), -EINVAL);
                cr_expect_eq(migration_marker_remove(names[i], MARKER_OTHER_HOST), -EINVAL);
                cr_expect_neq(migration_state_read(names[i], &usec), MIGRATION_STOPPED_HERE);
                cr_expect_eq(usec, 0);
        }
}
