/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <string.h>

#include "gate/gate.h"
#include "gate/image-rule.h"
#include "gate/inventory-text.h"
#include "gate/start-lock.h"
#include "scratch.h"
#include "state/files.h"

#define UUID "4dea22b3-1d52-d8f3-2516-782e98ab3fa0"
#define XML                                                                       \
        "<domain><uuid>" UUID "</uuid><metadata><f:labels xmlns:f='" METADATA_URI \
        "'> web\n db </f:labels><labels>other</labels></metadata></domain>"

#define LABELLED(text) \
        "<domain><metadata><f:labels xmlns:f='" METADATA_URI "'>" text "</f:labels></metadata></domain>"

Test(gate, holds_only_fenceable_domains) {
        static const struct {
                const char *list, *name, *xml;
                bool fenceable;
        } rows[] = {
                { "", "web1", XML, false },
                { "all\n", "web1", XML, true },
                { "member all\nmember web10\n", "web1", XML, false },
                { "member my vm\n", "my vm", XML, true },
                { "member " UUID "\n", "web1", "<domstatus>" XML "</domstatus>", true },
                { "member metadata:db\n", "web1", XML, true },
                { "member metadata:other\n", "metadata:other", XML, false },
                { "member web1\nnever metadata:web\n", "web1", XML, false },
                { "all\nnever web1\n", "web1", XML, false },
                { "member web1\n", "web1", "<dom", true },
                { "member web1\nnever metadata:web\n", "web1", "<dom", true },
                { "member metadata:db\n", "web1", LABELLED("db, web"), true },
                { "member web1\nnever metadata:db\n", "web1", LABELLED("db, web"), false },
                { "member web1\nnever metadata:db\n", "web1", LABELLED("web<x/>"), false },
                { "member web1\nnever metadata:db\n", "web1", "<domain/>", true },
                { "member web1\nmember metadata:db\nnever dns\n", "web1", LABELLED("web<x/>"), true },
                { "member metadata:web\n", "web1", LABELLED("web<x/>"), false },
                { "member web1\n", "dns", "<dom", false },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                _cleanup_(gate_done) Gate gate = {};

                cr_assert_eq(policy_parse_fenceable(rows[i].list, &gate.groups), 0);
                cr_expect_eq(gate_match(&gate, rows[i].name, rows[i].xml, strlen(rows[i].xml)).fenceable,
                        rows[i].fenceable, "row %zu", i);
        }
}

Test(gate, holds_a_declared_domain_whatever_the_groups_say) {
        _cleanup_(gate_done) Gate gate = {};

        cr_assert_eq(policy_parse_fenceable("never renamed\nnever web1\n", &gate.groups), 0);
        cr_assert_eq(declaration_parse(
                             "fence-virt declaration 1\nuuid " UUID "\nname web1\nend\n", &gate.declaration),
                0);
        cr_expect(gate_match(&gate, "renamed", XML, strlen(XML)).fenceable);
        cr_expect(gate_match(&gate, "web1", "<dom", 4).fenceable);
        cr_expect_not(gate_match(&gate, "dns", "<dom", 4).fenceable);
}

static void set_up(void) {
        scratch_set_up();
        scratch_relocate_state();
}

#define VM(last) "00000000-0000-4000-8000-00000000000" last

Test(gate, the_inventory_shows_other_instances_by_uuid_and_by_name, .init = set_up,
        .fini = scratch_tear_down) {
        static const char inventory[] =
                "fence-virt inventory 1\n" UUID " 5 3 2\t\tweb1\n" VM("a") " 5 3 0\t\tlocal\n" VM(
                        "b") " 5 1 2\tdb\tstopped\n" VM("c") " 5 3 2\tdb\tmy vm\ncomplete 2 \n";

        cr_assert_eq(state_write(DIR_EXEC_STATE, INVENTORY_NAME, inventory, 0), 0);
        cr_expect(held_was_seen_elsewhere(UUID, "renamed"));
        cr_expect(held_was_seen_elsewhere(VM("d"), "my vm"));
        cr_expect_not(held_was_seen_elsewhere(VM("a"), "local"));
        cr_expect_not(held_was_seen_elsewhere(VM("b"), "stopped"));
}

Test(gate, damage_to_the_inventory_hides_no_other_instance, .init = set_up, .fini = scratch_tear_down) {
        static const char inventory[] =
                "fence-virt inventory 1\ndamage\n" UUID " 5 3 2\t\tweb1\ncomplete 2 \n";

        cr_assert_eq(state_write(DIR_EXEC_STATE, INVENTORY_NAME, inventory, 0), 0);
        cr_expect(held_was_seen_elsewhere(UUID, "web1"));
        cr_expect_eq(inventory_count_running(2), -ENODATA);
}

Test(gate, a_lease_lasts_as_long_as_its_starter_or_else_for_one_start, .init = set_up,
        .fini = scratch_tear_down) {
        cr_expect_not(start_lease_read(DIR_LEASES, UUID).exists);
        start_lease_end(DIR_LEASES, UUID, start_lease_begin(DIR_LEASES, UUID, 0));
        cr_expect_not(start_lease_read(DIR_LEASES, UUID).exists);
        int fd = start_lease_begin(DIR_LEASES, UUID, 7);
        cr_expect_not(start_lease_read(DIR_LEASES, "").exists);
        start_lease_tidy(DIR_LEASES, UUID);
        StartLease lease = start_lease_read(DIR_LEASES, UUID);
        cr_expect(lease.exists && lease.is_held && lease.expiry_usec == 7);
        safe_close(fd);
        lease = start_lease_read(DIR_LEASES, UUID);
        cr_expect(lease.exists && !lease.is_held && lease.expiry_usec == 7, "the start of a lost starter");
        start_lease_tidy(DIR_LEASES, UUID);
        cr_expect_not(start_lease_read(DIR_LEASES, UUID).exists);
}

Test(gate, a_removal_keeps_the_lock_of_a_later_start, .init = set_up, .fini = scratch_tear_down) {
        uint64_t before_usec = now_boottime() - 1;

        cr_assert_eq(start_lock_take(UUID), 0);
        start_lock_remove(UUID, before_usec);
        cr_expect(start_lock_is_held(UUID));
        start_lock_remove(UUID, now_boottime());
        cr_expect_not(start_lock_is_held(UUID));
}

Test(gate, a_failed_attempt_leaves_the_lock_as_it_was, .init = set_up, .fini = scratch_tear_down) {
        cr_assert_eq(start_lock_take(UUID), 0);
        uint64_t earlier_usec = start_lock_time(UUID) - USEC_PER_SEC;
        start_lock_restore(UUID, earlier_usec);
        cr_expect_eq(start_lock_time(UUID), earlier_usec);
        cr_expect(start_lock_is_held(UUID));
        start_lock_restore(UUID, 0);
        cr_expect_not(start_lock_is_held(UUID));
}

Test(gate, an_image_is_judged_by_the_last_fence_and_the_last_doubt) {
        static const struct {
                ImageTimes times;
                ImageState want;
        } rows[] = {
                { { 0, 5, 5 }, IMAGE_NONE },
                { { 5, 0, 0 }, IMAGE_CURRENT },
                { { 5, 4, 4 }, IMAGE_CURRENT },
                { { 5, 5, 0 }, IMAGE_OUTDATED },
                { { 5, 6, 7 }, IMAGE_OUTDATED },
                { { 5, 4, 5 }, IMAGE_IN_DOUBT },
                { { 5, UINT64_MAX, 0 }, IMAGE_IN_DOUBT },
                { { UINT64_MAX, 4, 0 }, IMAGE_IN_DOUBT },
                { { UINT64_MAX, 0, 0 }, IMAGE_CURRENT },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++)
                cr_expect_eq(image_judge(&rows[i].times), rows[i].want, "row %zu", i);
}
