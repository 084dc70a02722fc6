/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "io.h"
#include "transport.h"

/* The transports that are available, and those that were probed. */
static bool has[3];
static char probed[4];

static bool detect(int i, Options *o) {
        probed[strlen(probed)] = (char) ('0' + i);
        if (has[i])
                o->device = i == 0 ? "zero" : i == 1 ? "one" : "two";
        return has[i];
}

static bool detect_0(Options *o, uint64_t deadline) {
        return detect(0, o);
}

static bool detect_1(Options *o, uint64_t deadline) {
        return detect(1, o);
}

static bool detect_2(Options *o, uint64_t deadline) {
        return detect(2, o);
}

static const TransportProbe probes[] = { { "0", "no 0", detect_0 }, { "1", "no 1", detect_1 },
        { "2", "no 2", detect_2 } };

Test(discover, stops_at_the_first_available_transport) {
        static const struct {
                bool has[3];
                int taken;
                const char *probed, *device;
        } table[] = {
                { { true, true, true }, 0, "0", "zero" },
                { { false, true, true }, 1, "01", "one" },
                { { false, false, true }, 2, "012", "two" },
                { {}, -1, "012", NULL },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                const TransportProbe *w;
                Options o;

                memcpy(has, table[i].has, sizeof(has));
                memset(probed, 0, sizeof(probed));
                options_init(&o, program_by_path("fence_virt"));
                w = discover(probes, ELEMENTSOF(probes), &o, now_monotonic() + USEC_PER_SEC);
                cr_expect_eq(w, table[i].taken < 0 ? NULL : probes + table[i].taken, "row %zu", i);
                cr_expect_str_eq(probed, table[i].probed);
                cr_expect_eq(transport_choose(&o) != NULL, table[i].device != NULL);
                if (table[i].device)
                        cr_expect_str_eq(o.device, table[i].device);
        }
}

Test(discover, the_order_is_the_documented_one) {
        static const char *const names[] = { "virtio port org.fencevirt.0", "serial device /dev/ttyS1",
                "vsock", "multicast", "serial device /dev/ttyS1 (retry)" };

        cr_assert_eq(discover_n_probes, ELEMENTSOF(names));
        for (size_t i = 0; i < ELEMENTSOF(names); i++)
                cr_expect_str_eq(discover_probes[i].name, names[i]);
}

Test(discover, multicast_requires_a_key) {
        const TransportProbe *multicast = discover_probes + 3;

        for (unsigned has_key = 0; has_key < 2; has_key++) {
                Options o;

                options_init(&o, program_by_path("fence_virt"));
                o.has_key_file = has_key;
                cr_expect_eq(multicast->detect(&o, now_monotonic() + USEC_PER_SEC), has_key);
                cr_expect_eq(transport_choose(&o) != NULL, has_key);
        }
}
