/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "writes/write-rule.h"

#include <criterion/criterion.h>

static void expect(DiskTraits disk, WriteEnd after_exit, WriteEnd after_halt) {
        cr_expect_eq(write_end_of(disk, true), after_exit, "medium %d after an exit: %d", disk.medium,
                write_end_of(disk, true));
        cr_expect_eq(write_end_of(disk, false), after_halt, "medium %d after a halt: %d", disk.medium,
                write_end_of(disk, false));
}

enum { N_COMBINATIONS = N_MEDIA << 5 };

static DiskTraits combination(unsigned i) {
        return (DiskTraits){ (DiskMedium) (i >> 5), .is_private = i & 1, .is_direct = i & 2,
                .is_asynchronous = i & 4, .is_awaited = i & 8, .is_leased = i & 16 };
}

Test(write_rule, a_private_disk_needs_no_evidence) {
        for (unsigned i = 0; i < N_COMBINATIONS; i++)
                if (combination(i).is_private)
                        expect(combination(i), WRITE_END_NEEDLESS, WRITE_END_NEEDLESS);
}

Test(write_rule, any_other_disk_without_a_lease_needs_evidence) {
        for (unsigned i = 0; i < N_COMBINATIONS; i++) {
                const DiskTraits disk = combination(i);

                if (!disk.is_private && !disk.is_leased)
                        cr_expect(write_end_of(disk, true) != WRITE_END_NEEDLESS &&
                                          write_end_of(disk, false) != WRITE_END_NEEDLESS,
                                "combination %u", i);
        }
}

Test(write_rule, a_disk_without_known_traits_counts_as_a_network_file) {
        expect((DiskTraits){}, WRITE_END_FILE_SYNCED, WRITE_END_FILE_SYNCED);
}

Test(write_rule, the_exit_never_ends_the_writes_to_a_file_server) {
        expect((DiskTraits){ MEDIUM_NETWORK_FS, .is_awaited = true }, WRITE_END_FILE_SYNCED,
                WRITE_END_FILE_SYNCED);
        expect((DiskTraits){ MEDIUM_NETWORK_FS, .is_direct = true, .is_asynchronous = true,
                       .is_awaited = true },
                WRITE_END_FILE_SYNCED, WRITE_END_FILE_SYNCED);
}

Test(write_rule, a_lease_guards_all_but_the_direct_writes_of_a_thread) {
        expect((DiskTraits){ .is_leased = true }, WRITE_END_NEEDLESS, WRITE_END_NEEDLESS);
        expect((DiskTraits){ .is_leased = true, .is_asynchronous = true }, WRITE_END_NEEDLESS,
                WRITE_END_NEEDLESS);
        expect((DiskTraits){ .is_leased = true, .is_direct = true, .is_asynchronous = true },
                WRITE_END_NEEDLESS, WRITE_END_NEEDLESS);
        expect((DiskTraits){ .is_leased = true, .is_direct = true, .is_awaited = true },
                WRITE_END_FILE_SYNCED, WRITE_END_FILE_SYNCED);
}

Test(write_rule, the_exit_ends_only_the_awaited_direct_writes_to_a_device) {
        expect((DiskTraits){ MEDIUM_DEVICE, .is_direct = true, .is_awaited = true }, WRITE_END_EXIT,
                WRITE_END_DEVICE_IDLE);
        expect((DiskTraits){ MEDIUM_DEVICE, .is_awaited = true }, WRITE_END_WRITEBACK,
                WRITE_END_DEVICE_IDLE);
        expect((DiskTraits){ MEDIUM_DEVICE, .is_direct = true, .is_asynchronous = true },
                WRITE_END_DEVICE_IDLE, WRITE_END_DEVICE_IDLE);
        expect((DiskTraits){ MEDIUM_DEVICE, .is_asynchronous = true }, WRITE_END_DEVICE_IDLE,
                WRITE_END_DEVICE_IDLE);
}

Test(write_rule, the_exit_ends_the_awaited_writes_to_a_cluster_file_system_or_to_fuse) {
        expect((DiskTraits){ MEDIUM_DEVICE_FS, .is_awaited = true }, WRITE_END_EXIT, WRITE_END_FILE_IDLE);
        expect((DiskTraits){ MEDIUM_DEVICE_FS, .is_asynchronous = true }, WRITE_END_FILE_IDLE,
                WRITE_END_FILE_IDLE);
        expect((DiskTraits){ MEDIUM_FUSE, .is_awaited = true }, WRITE_END_EXIT, WRITE_END_FILE_IDLE);
        expect((DiskTraits){ MEDIUM_FUSE, .is_asynchronous = true }, WRITE_END_FILE_IDLE,
                WRITE_END_FILE_IDLE);
}

Test(write_rule, connections_are_judged_only_after_qemu_has_closed_them) {
        expect((DiskTraits){ MEDIUM_CONNECTION, .is_awaited = true }, WRITE_END_CONNECTIONS, WRITE_END_EXIT);
}

Test(write_rule, a_stalled_server_must_answer) {
        expect((DiskTraits){ MEDIUM_STALLED_SERVER, .is_awaited = true }, WRITE_END_SERVER_ANSWERS,
                WRITE_END_SERVER_ANSWERS);
}

Test(write_rule, a_device_that_is_passed_through_needs_the_exit) {
        expect((DiskTraits){ MEDIUM_OTHER }, WRITE_END_EXIT, WRITE_END_EXIT);
}
