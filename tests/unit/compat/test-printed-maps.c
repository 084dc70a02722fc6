/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The maps that "fence-virtctl add" has printed for fence devices, and its record of them. */

#include "golden-tree.h"

#include "util/output.h"
#include "util/printed-map.h"

static const HostMapEntry samples[] = { { "node1", "web1", SAMPLE_UUID(1) },
        { "node2", "my vm", SAMPLE_UUID(2) }, { "node3", "web3" } };

static void set_up(void) {
        scratch_set_up();
        scratch_mkdir("maps");
        scratch_relocate(DIR_CTL_STATE, "maps");
}

TestSuite(maps, .init = set_up, .fini = scratch_tear_down);

static void append_entry(const char *group, const char *name, const char *uuid, void *userdata) {
        _cleanup_free_ char *entry = text_format("%s/%s/%s", group, name, uuid);

        text_append(userdata, ",", entry);
}

static void expect_entries(const char *want) {
        _cleanup_free_ char *entries = NULL;

        printed_maps_each(append_entry, &entries);
        cr_expect_str_eq(entries ?: "", want);
}

Test(maps, they_are_stored_the_same_way) {
        cr_assert_geq(printed_map_store("web", samples, ELEMENTSOF(samples)), 0);
        golden_expect_tree("printed-maps/sample", "maps");
}

Test(maps, each_domain_keeps_its_group_and_its_uuid) {
        golden_install_tree("printed-maps/sample", "maps");
        expect_entries("web/web1/" SAMPLE_UUID(1) ",web/my vm/" SAMPLE_UUID(2));
}

Test(maps, that_of_the_installed_program_is_read) {
        golden_install("printed-maps/site", "maps/map-web");
        expect_entries("web/web1/" SAMPLE_UUID(1) ",web/web2/" SAMPLE_UUID(2));
}

/* A printed update names the device by its ID, and replaces its map. */
Test(maps, a_device_in_the_cib_keeps_its_id_and_its_map) {
        static const HostMapEntry by_name[] = { { "node1", "web1" }, { "node2", "web2" } },
                                  by_uuid[] = { { "node1", NULL, SAMPLE_UUID(1) },
                                          { "node2", NULL, SAMPLE_UUID(2) } };
        _cleanup_free_ char *names = host_map_format(by_name, 2), *uuids = host_map_format(by_uuid, 2);
        char id[DEVICE_ID_SIZE], devices[2048] = "";

        host_map_device_id("web", id);
        (void) golden_read("fence-devices", devices, sizeof(devices));
        _cleanup_free_ char *create = text_format("pcs stonith create %s ", id),
                            *with_names = text_format(" pcmk_host_map=\"%s\" ", names),
                            *with_uuids = text_format(" pcmk_host_map=\"%s\" ", uuids);
        cr_expect(starts_with(devices, create), "%s", create);
        cr_expect(strstr(devices, with_names), "%s", with_names);
        cr_expect(strstr(devices, with_uuids), "%s", with_uuids);
}
