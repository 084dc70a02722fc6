/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/change.h"

#include <criterion/criterion.h>

#define DOMAIN(disks) "<domain><name>web</name><devices>" disks "</devices></domain>"
#define OVERLAY(name) "<driver type=\"qcow2\"/><source file=\"/a.TRANSIENT-" name "\"/>"
#define STORE(format, below)                                                                   \
        "<backingStore type=\"file\"><format type=\"" format "\"/><source file=\"/a\"/>" below \
        "</backingStore>"
#define BASE "<backingStore type=\"file\"><format type=\"raw\"/><source file=\"/base\"/></backingStore>"

Test(restart_definition, only_the_overlay_of_a_transient_disk_is_removed) {
        static const struct {
                const char *live, *expected; /* NULL: unchanged */
        } table[] = {
                { DOMAIN("<disk>" OVERLAY("web") STORE("raw", "") "<transient/></disk>"),
                        DOMAIN("<disk><driver type=\"raw\"/><source file=\"/a\"/><transient/></disk>") },
                { DOMAIN("<disk>" OVERLAY("web") STORE("qcow2", BASE) "<transient/></disk>"),
                        DOMAIN("<disk><driver type=\"qcow2\"/><source file=\"/a\"/>" BASE
                               "<transient/></disk>") },
                { DOMAIN("<disk>" OVERLAY("web") STORE("raw", "") "</disk>") },
                { DOMAIN("<disk>" OVERLAY("db") STORE("raw", "") "<transient/></disk>") },
                { DOMAIN("<disk><source file=\"/a\"/><transient/></disk>") },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                _cleanup_free_ char *xml = definition_for_restart(table[i].live);

                cr_assert_not_null(xml, "row %zu", i);
                cr_expect_not_null(strstr(xml, table[i].expected ? table[i].expected : table[i].live),
                        "row %zu: %s", i, xml);
        }
        cr_expect_null(definition_for_restart("<domain>"));
}
