/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/sources/obstacles.h"

#include <criterion/criterion.h>

#define GONE "/nonexistent/"

/* The roles and paths of what is missing, and then the resource that is inactive. */
static void assert_found(const char *xml, const char *expected) {
        _cleanup_(gathering_freep) Gathering *g = must(calloc(1, sizeof(*g)));
        _cleanup_(xmlFreeDocp) xmlDocPtr document = xml_parse(xml, strlen(xml));
        _cleanup_(mounts_done) Mounts mounts = {};
        _cleanup_free_ char *text = NULL;

        cr_assert_not_null(document);
        cr_assert_eq(mounts_parse(must(strdup("2 1 0:1 / / rw - tmpfs none rw\n")), &mounts), 0);
        const StartObstacles found = obstacles_find(g, &mounts, document, NULL);
        for (size_t i = 0; i < found.n_missing; i++) {
                text_append(&text, ", ", found.missing[i].role);
                text_append(&text, " ", found.missing[i].path);
        }
        if (found.resource.kind != RESOURCE_NONE)
                text_append(&text, ", ", found.resource.name);
        cr_assert_str_eq(text ?: "", expected);
}

Test(obstacles, each_kind_of_missing_file_is_found) {
        if (access("/proc/1/root/", F_OK) < 0)
                return; /* then no file counts as missing */
        assert_found("<domstatus><domain><os><type>hvm</type><loader>" GONE "a</loader><nvram>" GONE
                     "b</nvram></os><devices>"
                     "<filesystem type='mount'><source dir='" GONE "c'/></filesystem>"
                     "<filesystem type='template'><source dir='" GONE "d'/></filesystem>"
                     "<disk device='cdrom'><source file='" GONE "e'/></disk>"
                     "<disk><source file='" GONE "f' startupPolicy='optional'/></disk>"
                     "<disk><source file='/'/><backingStore><source file='/'/>"
                     "<backingStore><source file='" GONE
                     "g'/><backingStore/></backingStore></backingStore></disk>"
                     "<disk><source dev='" GONE "h'/></disk><disk device='cdrom'/>"
                     "<interface type='bridge'><source bridge='nonexistent0'/><virtualport/></interface>"
                     "</devices></domain></domstatus>",
                "medium " GONE "e, backing file " GONE "g, disk " GONE "h, loader " GONE
                "a, shared directory " GONE "c");
}

Test(obstacles, only_a_needed_network_or_pool_counts) {
        assert_found(
                "<domain><devices><interface type='user'><source network='nonexistent1'/></interface>"
                "<interface type='network'><source network='nonexistent2'/></interface></devices></domain>",
                "nonexistent2");
        assert_found(
                "<domain><devices><disk type='volume'><source pool='nonexistent1' startupPolicy='optional'/></disk>"
                "<disk type='volume'><source pool='nonexistent2'/></disk></devices></domain>",
                "nonexistent2");
        assert_found("<domain/>", "");
}
