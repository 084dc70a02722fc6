/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "storage/search.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

static int parse(const char *text, Mounts *ret) {
        char *copy = strdup(text);
        int r = mounts_parse(copy, ret);

        if (r < 0)
                free(copy);
        return r;
}

Test(mounts, reads_every_field_that_it_needs) {
        Mounts m;

        cr_assert_eq(
                parse("28 1 8:1 /sub /srv/a\\040b\\134c rw shared:1 master:2 - fuse.x\\011y \\043src rw,a=\\0541",
                        &m),
                0);
        cr_assert_eq(m.n, 1);
        cr_expect_eq(m.list[0].id, 28);
        cr_expect_eq(m.list[0].parent, 1);
        cr_expect_str_eq(m.list[0].device, "8:1");
        cr_expect_str_eq(m.list[0].point, "/srv/a b\\c");
        cr_expect_str_eq(m.list[0].type, "fuse.x\ty");
        cr_expect_str_eq(m.list[0].source, "#src");
        cr_expect_str_eq(m.list[0].options, "rw,a=,1");
        mounts_done(&m);
        cr_assert_eq(parse("28 1 0:1 / / rw - tmpfs  rw\n", &m), 0, "a source may be empty");
        cr_expect_str_eq(m.list[0].source, "");
        mounts_done(&m);
}

Test(mounts, rejects_a_malformed_line) {
        static const char *const lines[] = { "x", "28", "28 1 8:1 / / rw", "28 1 8:1 / / rw shared:1 -",
                "28 1 8:1 / / rw - ext4", "28 1 8:1 / / rw - ext4 /dev/sda1",
                "x 1 8:1 / / rw - ext4 /dev/sda1 rw", "28 -1 8:1 / / rw - ext4 /dev/sda1 rw",
                "28 99999999999 8:1 / / rw - ext4 /dev/sda1 rw" };

        for (size_t i = 0; i < ELEMENTSOF(lines); i++) {
                Mounts m = { .n = 42 };
                char text[256];

                (void) snprintf(text, sizeof(text), "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n%s\n", lines[i]);
                cr_expect_eq(parse(text, &m), -EBADMSG, "%s", lines[i]);
                cr_expect_eq(m.n, 42);
        }
}

Test(mounts, finds_the_mount_of_a_path_in_any_table_order) {
        static const struct {
                const char *path, *type;
        } rows[] = { { "/", "root" }, { "/srv", "srv" }, { "/srvx", "root" }, { "/srv/a", "srv" },
                { "/srv/vm", "upper" }, { "/srv/vm/a", "upper" }, { "/srv/vm/lost", "upper" },
                { "/sr", "root" } };
        Mounts m;

        cr_assert_eq(parse("5 3 0:5 / /srv/vm/lost rw - lost x rw\n" /* below `upper`: unreachable */
                           "4 3 0:4 / /srv/vm rw - upper x rw\n"
                           "3 2 0:3 / /srv/vm rw - lower x rw\n"
                           "2 1 0:2 / /srv rw - srv x rw\n"
                           "1 0 0:1 / / rw - root x rw\n",
                             &m),
                0);
        for (size_t i = 0; i < ELEMENTSOF(rows); i++)
                cr_expect_str_eq(mounts_find(&m, rows[i].path)->type, rows[i].type, "%s", rows[i].path);
        mounts_done(&m);
}

Test(mounts, terminates_on_a_cyclic_table) {
        Mounts m;

        cr_assert_eq(
                parse("1 0 0:1 / / rw - a x rw\n2 1 0:1 / / rw - a x rw\n1 2 0:1 / / rw - a x rw\n", &m), 0);
        cr_expect_not_null(mounts_find(&m, "/srv/vm"));
        mounts_done(&m);
        cr_assert_eq(parse("1 2 0:1 / / rw - a x rw\n2 1 0:1 / / rw - a x rw\n", &m), 0);
        cr_expect_null(mounts_find(&m, "/srv/vm"));
        mounts_done(&m);
}
