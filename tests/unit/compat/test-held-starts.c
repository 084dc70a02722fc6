/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The held starts that release 844a3ec2 has left are still made, and an "off" still cancels them. */

#include "gate-files.h"
#include "golden-tree.h"

#define REASON "libvirt does not answer."

static const HeldStart samples[] = {
        { HELD_AUTOSTART, SAMPLE_UUID(1), "web1" },
        { HELD_ONCE, SAMPLE_UUID(2), "web2" },
        { HELD_RESTART, SAMPLE_UUID(3), "my vm" },
        { HELD_RESTART, SAMPLE_UUID(4), "web4" }, /* stored */
        { HELD_RESTART, SAMPLE_UUID(5), "web5", 1060 * USEC_PER_SEC },
        { HELD_RESTART, SAMPLE_UUID(6), "web6", UINT64_MAX, REASON },
        { HELD_AUTOSTART, SAMPLE_UUID(7), "web7", 0, REASON },
};

TestSuite(held, .init = set_up, .fini = scratch_tear_down);

Test(held, every_kind_is_written_as_by_844a3ec2) {
        for (const HeldStart *h = samples; h < samples + ELEMENTSOF(samples); h++) {
                int r = h->kind == HELD_RESTART ? held_add_restart(h->uuid, h->name, h->alone_until_usec)
                                                : held_add(h->uuid, h->name, h->kind == HELD_ONCE);

                cr_assert_eq(r, 0, "%s", h->name);
                if (h->reason[0])
                        held_set_reason(h);
                if (!streq(h->uuid, SAMPLE_UUID(3)))
                        cr_assert_eq(held_store(h), 0, "%s", h->name);
        }
        held_note_start(SAMPLE_UUID(8), true);
        golden_expect_tree(V844A3EC2 "held", ".");
}

static void count(const HeldStart *held, void *userdata) {
        ++*(size_t *) userdata;
}

static size_t count_held(void) {
        size_t n = 0;

        held_each(count, &n);
        return n;
}

Test(held, every_kind_is_read) {
        golden_install_tree(V844A3EC2 "held", ".");
        cr_expect_eq(count_held(), ELEMENTSOF(samples));
        for (const HeldStart *want = samples; want < samples + ELEMENTSOF(samples); want++) {
                const HeldStart held = held_read(want->uuid);

                cr_expect(held.kind == want->kind && held.alone_until_usec == want->alone_until_usec, "%s",
                        want->name);
                cr_expect_str_eq(held.name, want->name);
                cr_expect_str_eq(held.reason, want->reason);
                cr_expect_not(held_made_last_start(want->uuid), "%s", want->name);
        }
        cr_expect(held_made_last_start(SAMPLE_UUID(8)) && !held_exists(SAMPLE_UUID(8)));
}

Test(held, only_the_single_start_and_the_stored_restart_survive_a_boot) {
        golden_install_tree(V844A3EC2 "held/hook-lib", "hook-lib");
        cr_expect_eq(count_held(), 2);
        cr_expect_eq(held_read(SAMPLE_UUID(2)).kind, HELD_ONCE);
        const HeldStart held = held_read(SAMPLE_UUID(4));
        cr_expect(held.kind == HELD_RESTART && held.alone_until_usec == 0);
        cr_expect_str_eq(held.name, "web4");
}

Test(held, a_start_was_held_at_the_time_of_its_file) {
        golden_install_tree(V844A3EC2 "held/hook-lib", "hook-lib");
        golden_set_time("hook-lib/held/" SAMPLE_UUID(4), 910);
        cr_expect_eq(held_time(SAMPLE_UUID(4)), 910 * USEC_PER_SEC);
        golden_install_tree(V844A3EC2 "held/hook-run", "hook-run");
        golden_set_time("hook-run/held/" SAMPLE_UUID(4), 900);
        cr_expect_eq(held_time(SAMPLE_UUID(4)), 900 * USEC_PER_SEC);
}

Test(held, every_kind_can_be_cancelled) {
        golden_install_tree(V844A3EC2 "held", ".");
        for (size_t i = 0; i < ELEMENTSOF(samples); i++) {
                cr_assert_eq(held_remove(samples[i].uuid), 0);
                cr_expect_eq(count_held(), ELEMENTSOF(samples) - i - 1, "%s", samples[i].name);
        }
}
