/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The locks by which old and new processes exclude each other during an upgrade. */

#include "gate-files.h"
#include "golden-tree.h"

#include "qemu/destroy.h"

#define CHANGE_FILES "change-run"
#define EXEC_FILES   "exec-run"
#define LOCK_DIR     EXEC_FILES "/orders"

/* The byte of /run/fence-virt-change/destroys that stands for web1. */
enum { DESTROY_OFFSET = 1740119761 };

static void set_up_locks(void) {
        set_up();
        scratch_relocate(DIR_CHANGE_RUN, CHANGE_FILES);
        scratch_relocate(DIR_EXEC_RUN, EXEC_FILES);
        scratch_mkdir(CHANGE_FILES);
        scratch_mkdir(EXEC_FILES);
        scratch_mkdir(LOCK_DIR);
}

TestSuite(locks, .init = set_up_locks, .fini = scratch_tear_down);

Test(locks, a_start_lock_and_a_renewal_are_written_the_same_way) {
        cr_assert_eq(start_lock_take(SAMPLE_UUID(1)), 0);
        start_lease_renew(SAMPLE_UUID(2), 1010 * USEC_PER_SEC);
        golden_expect_tree("locks", EXEC_FILES);
}

Test(locks, a_start_lock_has_its_time_in_the_file) {
        golden_install_tree("locks", EXEC_FILES);
        golden_set_time(LOCK_DIR "/" SAMPLE_UUID(1) ".claimed", 1);
        cr_expect_eq(start_lock_time(SAMPLE_UUID(1)), SAMPLE_CLOCK_SEC * USEC_PER_SEC);
        cr_expect(start_lock_is_held(SAMPLE_UUID(1)) && !start_lock_is_held(SAMPLE_UUID(2)));
}

Test(locks, a_renewal_extends_an_expired_lease) {
        scratch_mkdir(GATE_LEASE_DIR);
        golden_install("leases/expired", GATE_LEASE_DIR "/" SAMPLE_UUID(2));
        cr_expect_eq(
                start_lease_read(DIR_LEASES, SAMPLE_UUID(2)).expiry_usec, SAMPLE_CLOCK_SEC * USEC_PER_SEC);
        golden_install_tree("locks", EXEC_FILES);
        const StartLease lease = start_lease_read(DIR_LEASES, SAMPLE_UUID(2));
        cr_expect(lease.exists && lease.expiry_usec == 1010 * USEC_PER_SEC);
}

Test(locks, a_destroy_locks_the_same_byte) {
        _cleanup_close_ int own = destroy_announce(SAMPLE_UUID(1)),
                            other = open_readonly(AT_FDCWD, CHANGE_FILES "/destroys", 0);
        struct flock range = { .l_type = F_WRLCK, .l_whence = SEEK_SET };

        cr_assert(own >= 0 && other >= 0);
        cr_assert_eq(fcntl(other, F_OFD_GETLK, &range), 0);
        cr_expect(range.l_type == F_RDLCK && range.l_start == DESTROY_OFFSET && range.l_len == 1);

        own = safe_close(own);
        cr_expect_not(destroy_is_pending(SAMPLE_UUID(1)));
        range = (struct flock){
                .l_type = F_RDLCK, .l_whence = SEEK_SET, .l_start = DESTROY_OFFSET, .l_len = 1
        };
        cr_assert_eq(fcntl(other, F_OFD_SETLK, &range), 0);
        cr_expect(destroy_is_pending(SAMPLE_UUID(1)) && !destroy_is_pending(SAMPLE_UUID(3)));
}
