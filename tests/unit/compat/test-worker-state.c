/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Workers read the state that other workers and the hook have left. */

#include "golden-tree.h"
#include "qemu/hook-state.h"

#include "intent-file.h"
#include "qemu/domain-log.h"
#include "qemu/helper-record.h"
#include "qemu/migration-state.h"
#include "worker/remote-operation.h"
#include "writes/disk-record.h"

static void set_up(void) {
        scratch_set_up();
        scratch_relocate(DIR_INTENTS, ".");
        scratch_relocate(DIR_COMPLETED, ".");
        scratch_relocate(DIR_DELEGATE, ".");
        scratch_relocate(DIR_EXEC_STATE, ".");
        scratch_relocate(DIR_HOOK_STATE, ".");
        scratch_relocate(DIR_HOOK_RUN, ".");
        scratch_relocate(DIR_ABORTED, ".");
        scratch_relocate(DIR_HELPERS, ".");
}

TestSuite(state, .init = set_up, .fini = scratch_tear_down);

Test(state, a_completed_fence_of_a_remote_backend_is_found) {
        FenceRecord k;

        golden_install("remote-fence", SAMPLE_UUID(1));
        cr_assert(fence_record_find(DIR_DELEGATE, &sample_request, &k));
        cr_expect_eq(k.dead_usec, SAMPLE_CLOCK_SEC * USEC_PER_SEC);
        cr_expect_arr_eq(k.id, sample_request.id, sizeof(k.id));
        cr_expect_arr_eq(k.idempotency_key, sample_request.idempotency_key, sizeof(k.idempotency_key));
}

Test(state, migration_markers_keep_their_meaning) {
        uint64_t usec;

        state_tree_relocate(DIR_HOOK_STATE, GOLDEN_DIR "/hook-markers/hook-lib");
        golden_install_tree("hook-markers/hook-run", ".");
        cr_assert_eq(hook_report_write(DIR_HOOK_RUN, &(HookReport){ HOOK_ACTIVE }), 0);
        cr_expect_eq(migration_state_read(SAMPLE_UUID(1), &usec), MIGRATION_OTHER_HOST);
        cr_expect_eq(migration_state_read(SAMPLE_UUID(2), &usec), MIGRATION_SPLIT_BRAIN);
        cr_expect_eq(migration_state_read(SAMPLE_UUID(3), &usec), MIGRATION_UNKNOWN);
        cr_expect(migration_state_has_migrated(SAMPLE_UUID(3)));
        cr_expect_not(migration_state_has_migrated(SAMPLE_UUID(4)));
}

Test(state, a_departure_is_marked_the_same_way) {
        static const char why[] = "It went to another host.";

        scratch_mkdir("departed");
        cr_assert_eq(migration_marker_write(SAMPLE_UUID(1), MARKER_OTHER_HOST, why), 0);
        cr_assert_eq(migration_marker_write(SAMPLE_UUID(1), MARKER_DEPARTED, why), 0);
        cr_assert_eq(migration_marker_write(SAMPLE_UUID(2), MARKER_OTHER_HOST, why), 0);
        golden_expect_tree("hook-markers/departure", ".");

        state_tree_relocate(DIR_HOOK_STATE, GOLDEN_DIR "/hook-markers/departure");
        golden_install("hook-markers/state", HOOK_REPORT_NAME);
        cr_expect(migration_state_is_unaccounted(SAMPLE_UUID(1)));
        cr_expect_not(migration_state_is_unaccounted(SAMPLE_UUID(2)), "a peer has received it");
        cr_expect_eq(migration_state_read(SAMPLE_UUID(2), NULL), MIGRATION_OTHER_HOST);
}

/* These two markers name inodes, so they cannot be recorded. They are written here in their format. */
Test(state, markers_that_name_inodes_keep_their_format) {
        static const char *const levels[] = { "hooks/qemu.d/script", "hooks/qemu.d", "hooks" };
        _cleanup_free_ char *script = strdup(scratch_path(levels[0]));
        HookReport hook = { HOOK_ACTIVE };
        char text[512] = "5000000";
        struct stat st;
        uint64_t usec;

        scratch_mkdir(levels[2]);
        scratch_mkdir(levels[1]);
        scratch_write_text(levels[0], "");
        cr_assert_eq(chmod(script, 0755), 0);
        for (size_t i = 0; i < ELEMENTSOF(levels); i++) {
                cr_assert_eq(stat(scratch_path(levels[i]), &st), 0);
                (void) snprintf(text + strlen(text), sizeof(text) - strlen(text), " %lx:%lu:%ld.%09ld%s",
                        st.st_dev, st.st_ino, st.st_ctim.tv_sec, st.st_ctim.tv_nsec, i == 2 ? "\n" : "");
        }
        cr_assert_eq(hook_fingerprint(script, hook.fingerprint), 0);
        cr_assert_eq(hook_report_write(DIR_HOOK_RUN, &hook), 0);
        scratch_mkdir("ended");
        scratch_write_text("ended/" SAMPLE_UUID(1), text);
        cr_expect_eq(migration_state_read(SAMPLE_UUID(1), &usec), MIGRATION_STOPPED_HERE);
        cr_expect_eq(usec, 5000000);

        golden_install("hook-markers/hook-lib/" SAMPLE_UUID(1), SAMPLE_UUID(1));
        cr_assert_eq(stat(scratch_path(SAMPLE_UUID(1)), &st), 0);
        (void) snprintf(
                text, sizeof(text), "%lu %ld.%09ld", st.st_ino, st.st_ctim.tv_sec, st.st_ctim.tv_nsec);
        scratch_mkdir("refuted");
        scratch_write_text("refuted/" SAMPLE_UUID(1), text);
        cr_expect(stale_marker_is_recorded(SAMPLE_UUID(1)));
}

Test(state, a_completed_request_is_not_repeated) {
        static const char file[] = "6964656d706f74656e63792d6b657931"; /* the idempotency key */
        FenceRequest request = sample_request;
        CompletedRequest written, c;

        COPY_STRING(request.name, "web1");
        COPY_STRING(request.backend, "libvirt");
        completed_request_write(DIR_COMPLETED, &request, &sample_result, true);
        cr_assert(completed_request_find(DIR_COMPLETED, &sample_request, &written));

        golden_install("completed-request-1", file);
        cr_assert(completed_request_find(DIR_COMPLETED, &sample_request, &c));
        cr_expect(c.is_final && c.usec == SAMPLE_CLOCK_SEC * USEC_PER_SEC);
        cr_expect_arr_eq(c.id, sample_request.id, sizeof(c.id));
        cr_expect_str_eq(c.backend, "libvirt");
        cr_expect(c.result.result == WORKER_OFF_PROVEN && c.result.migration == WORKER_MIGRATION_RECENT);
        cr_expect_str_eq(c.result.name, "web1");
        cr_expect_str_eq(c.result.uuid, SAMPLE_UUID(1));
        cr_expect_str_eq(c.result.labels, "a b");
        cr_expect_str_eq(c.result.proof, "pidfd");

        /* The padding after these two members is not defined. */
        cr_expect_arr_eq((const char *) &written, (const char *) &c,
                offsetof(CompletedRequest, backend) + sizeof(c.backend));
        written.result.reserved_3[1] = sample_stored_result().reserved_3[1];
        cr_expect_arr_eq((const char *) &written.result, (const char *) &c.result,
                offsetof(StoredResult, message) + sizeof(c.result.message));
}

/* A mark counts only while the same log gives the same number. */
Test(state, a_log_keeps_the_same_marks) {
        static const char *const files[] = { "started", "migrating" };

        for (size_t i = 0; i < ELEMENTSOF(files); i++) {
                const GoldenFile log = golden_load(GOLDEN_DIR "/log-marks/logs", files[i]);
                const LogInstance instance = log_last_instance((const char *) log.bytes, log.size);

                cr_assert_neq(log_mark(&instance), 0);
                cr_assert_eq(log_mark_record(DIR_ABORTED, files[i], log_mark(&instance)), 0);
                golden_expect_file(golden_join("log-marks/marks", files[i]).text, scratch_path(files[i]));
                golden_install(golden_join("log-marks/marks", files[i]).text, files[i]);
                cr_expect_eq(log_mark_read(DIR_ABORTED, files[i]), log_mark(&instance));
        }
}

Test(state, a_helper_process_is_recorded_the_same_way) {
        const QemuDomain qemu = { PROC_DIR, .name = "web1", .uuid = SAMPLE_UUID(1), .helpers = DIR_HELPERS };
        /* No process can have this PID. */
        const Helper helper = { .pid = 4194305, .started_usec = 5000000, .qemu_pid = 4711 };

        cr_assert_eq(helper_record_add(&qemu, &helper), 0);
        golden_expect_tree("helpers", ".");
        helper_record_prune(&qemu);
        cr_expect_lt(access(scratch_path(SAMPLE_UUID(1)), F_OK), 0, "it has been found to have exited");
}

static int add_to_second_domain(const QemuDomain *qemu, const RecordedDisk *disk, void *userdata) {
        return disk_record_add(userdata, disk);
}

Test(state, a_disk_with_pending_writes_is_recorded_the_same_way) {
        const QemuDomain first = { .uuid = SAMPLE_UUID(1), .helpers = DIR_HELPERS };
        QemuDomain second = { .uuid = SAMPLE_UUID(2), .helpers = DIR_HELPERS };
        const RecordedDisk disk = { { 4711, 0xabc, 1 }, { MEDIUM_CONNECTION, .is_direct = true }, 64055, 994,
                0x801, 10809, 10810, "vdb", "192.0.2.9" };
        char text[PATH_MAX] = "";

        cr_assert(disk_record_add(&first, &disk) == 0 && disk_record_set_final(&first, 4711) == 0);
        cr_assert_eq(disk_record_each(&first, add_to_second_domain, &second), 0);
        cr_assert_gt(readlink(scratch_path(SAMPLE_UUID(2) "/disk.4711.abc.1"), text, sizeof(text) - 1), 0);
        golden_expect_text("disk-record", text);
        cr_expect_eq(lstat(scratch_path(SAMPLE_UUID(1) "/final.4711"), &(struct stat){}), 0);
}
