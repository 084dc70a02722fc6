/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>

#include "peers/states/clocks.h"

#define SEC USEC_PER_SEC

/* The peer's clock is 100 s ahead. */
Test(clocks, faster_round_trips_tighten_the_bounds) {
        Clocks c = {};

        clocks_compare(&c, 1000, 100 * SEC + 1500, 100 * SEC + 1600, 2100); /* 500 us each way */
        cr_expect_eq(clocks_earliest(&c, 5000), 100 * SEC + 4500);
        cr_expect_eq(clocks_latest(&c, 5000), 100 * SEC + 5500);
        clocks_compare(&c, 3000, 100 * SEC + 3100, 100 * SEC + 3200, 3900); /* 100 us out, 700 us back */
        cr_expect_eq(clocks_earliest(&c, 5000), 100 * SEC + 4500);
        cr_expect_eq(clocks_latest(&c, 5000), 100 * SEC + 5100);
        clocks_compare(&c, 70 * SEC, 170 * SEC + 900, 170 * SEC + 900, 70 * SEC + 1800);
        cr_expect_eq(
                clocks_latest(&c, 5000), 100 * SEC + 5900, "clocks drift: old measurements do not count");
}

Test(clocks, there_is_no_time_before_the_host_has_booted) {
        Clocks c = {};

        clocks_compare(&c, 100 * SEC, SEC, SEC, 100 * SEC);
        cr_expect_eq(clocks_latest(&c, 50 * SEC), 0);
}

Test(clocks, a_delay_only_shortens_a_lease) {
        Lease t = { .incarnation = 7, .written_usec = 500000, .left_usec = 300 };

        cr_expect_eq(lease_deadline(&t, 7), 500300);
        cr_expect_eq(lease_deadline(&t, 8), 0, "the executor has started again");
        t.left_usec = 0;
        cr_expect_eq(lease_deadline(&t, 7), 0, "there is no time left");
}
