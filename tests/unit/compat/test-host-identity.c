/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* What a host has stored about its own hardware, the system UUIDs and devices of its peers, and corosync's ring. */

#include "golden-tree.h"

#include "basic/names.h"
#include "peers/states/uuid-owners.h"

#include "peers/hosts-store.c" /* NOLINT(bugprone-suspicious-include) */

/* /sys is below the working directory. */
#define fopen(path, mode) fopen(&(path)[1], mode)
#include "peers/link/own-uuid.c" /* NOLINT(bugprone-suspicious-include) */

#define OTHER_SYSTEM_UUID "0a1b2c3d-4e5f-4061-8273-000000000013"
#define OTHER_MACHINE     "fedcba9876543210fedcba9876543210"

static void set_up(void) {
        scratch_set_up();
        scratch_relocate(DIR_EXEC_STATE, ".");
        scratch_relocate(DIR_EXEC_RUN, ".");
        cr_assert_eq(chdir(scratch), 0);
}

TestSuite(identity, .init = set_up, .fini = scratch_tear_down);

Test(identity, an_override_stays_bound_to_its_hardware) {
        golden_install_tree("hardware/sys", "sys");
        cr_expect(was_written_here(SAMPLE_SYSTEM_UUID));
        golden_expect_file("hardware/digest", HARDWARE_NAME);

        golden_install("hardware/digest", HARDWARE_NAME);
        cr_expect(was_written_here(SAMPLE_SYSTEM_UUID));
        scratch_write_text("sys/class/dmi/id/board_serial", "another\n");
        cr_expect_not(was_written_here(SAMPLE_SYSTEM_UUID));
}

Test(identity, a_system_uuid_keeps_its_owner) {
        const Declaration first = { SAMPLE_KEY, SAMPLE_SYSTEM_UUID },
                          second = { OTHER_MACHINE, OTHER_SYSTEM_UUID },
                          borrower = { OTHER_MACHINE, SAMPLE_SYSTEM_UUID };
        static UuidOwners written, owners;
        char text[512] = "";

        cr_assert(uuid_owners_set(&written, &first) && uuid_owners_set(&written, &second));
        cr_assert_eq(write_uuid_owners(&(HostsPaths){ .state_dir = DIR_EXEC_STATE }, &written), 0);
        golden_expect_file("system-uuids-1", "system-uuids");

        (void) golden_read("system-uuids-1", text, sizeof(text));
        cr_assert(uuid_owners_parse(text, &owners));
        cr_expect_eq(owners.n, 2);
        cr_expect(!uuid_is_borrowed(&owners, &first) && !uuid_is_borrowed(&owners, &second));
        cr_expect(uuid_is_borrowed(&owners, &borrower));
}

Test(identity, a_declaration_says_that_its_uuid_is_from_the_firmware) {
        const Declaration sample = { SAMPLE_KEY, SAMPLE_SYSTEM_UUID, .uuid_is_from_firmware = true };
        _cleanup_(declaration_done) Declaration d = {};
        _cleanup_free_ char *written = NULL;
        char text[512] = "";

        cr_assert_eq(declaration_format(&sample, &written), 0);
        golden_expect_text("declaration-1/firmware", written);

        (void) golden_read("declaration-1/firmware", text, sizeof(text));
        cr_assert_eq(declaration_parse(text, &d), 0);
        cr_expect_str_eq(d.system_uuid, SAMPLE_SYSTEM_UUID);
        cr_expect(d.uuid_is_from_firmware);
}

Test(identity, the_ring_is_read) {
        golden_install("ring", "ring");
        cr_expect_eq(state_read_number(DIR_EXEC_RUN, RING_NAME), 0x100000002a);
}

Test(identity, the_device_that_has_powered_a_peer_off_keeps_its_digest) {
        golden_install("tested-device.2", "tested-device.2");
        cr_expect_eq(state_read_number(DIR_EXEC_STATE, tested_device_name(2).text), 0x8182838485868788);
}
