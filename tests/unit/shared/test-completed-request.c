/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "worker/intent-log.h"

#include "scratch.h"

#define FILE_NAME "01000000000000000000000000000000"

static void set_up(void) {
        scratch_set_up();
        scratch_relocate(DIR_COMPLETED, ".");
}

TestSuite(completed_request, .init = set_up, .fini = scratch_tear_down, .timeout = 60);

static const FenceRequest request = { .id = { 7 },
        .idempotency_key = { 1 },
        .name = "web",
        .uuid = "u",
        .backend = "libvirt" },
                          other = { .idempotency_key = { 2 } };
static const WorkerEvent result = { .labels = "a b",
        .act = { .migration = WORKER_MIGRATION_RECENT, .proof = "pidfd" } };

Test(completed_request, is_found_by_its_idempotency_key_alone) {
        CompletedRequest c;

        cr_expect_not(completed_request_find(DIR_COMPLETED, &request, &c));
        completed_request_write(DIR_COMPLETED, &request, &result, false);
        completed_request_write(DIR_COMPLETED, &other, &result, true);
        cr_assert(completed_request_find(DIR_COMPLETED, &(FenceRequest){ .idempotency_key = { 1 } }, &c));
        cr_expect_not(c.is_final);
        cr_expect_eq(c.id[0], 7);
        cr_expect_str_eq(c.backend, "libvirt");
        cr_expect_str_eq(c.result.name, "web");
        cr_expect_str_eq(c.result.labels, "a b");
        cr_expect_str_eq(c.result.proof, "pidfd");
        cr_expect_eq(c.result.migration, WORKER_MIGRATION_RECENT);
        cr_expect_not(
                completed_request_find(DIR_COMPLETED, &(FenceRequest){ .idempotency_key = { 3 } }, &c));
}

Test(completed_request, a_damaged_or_foreign_file_proves_nothing) {
        CompletedRequest good, c;

        completed_request_write(DIR_COMPLETED, &request, &result, true);
        cr_assert(completed_request_find(DIR_COMPLETED, &request, &good));
        CompletedRequest table[] = { good, good, good, good };
        table[0].version[0]++;
        table[1].usec = 0;
        memset(table[2].result.name, 'x', sizeof(table[2].result.name));
        table[3].result.migration = _WORKER_MIGRATION_MAX;
        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                scratch_write(FILE_NAME, &table[i], sizeof(table[i]), 0600);
                cr_expect_not(completed_request_find(DIR_COMPLETED, &request, &c), "row %zu", i);
        }
        scratch_write(FILE_NAME, &good, sizeof(good) - 1, 0600);
        cr_expect_not(completed_request_find(DIR_COMPLETED, &request, &c));
        scratch_write(FILE_NAME, &good, sizeof(good), 0600);
        cr_expect(completed_request_find(DIR_COMPLETED, &request, &c));
}

Test(completed_request, old_files_are_removed) {
        const struct timespec old[2] = { { .tv_sec = time(NULL) - 3600 }, { .tv_sec = time(NULL) - 3600 } };

        completed_request_write(DIR_COMPLETED, &request, &result, true);
        cr_assert_eq(utimensat(AT_FDCWD, scratch_path(FILE_NAME), old, 0), 0);
        completed_request_write(DIR_COMPLETED, &other, &result, true);
        cr_expect_neq(access(scratch_path(FILE_NAME), F_OK), 0);
}
