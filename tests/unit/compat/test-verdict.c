/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The JSON in a VERDICT of release 844a3ec2. */

#include "golden.h"

#include "health/health.h"
#include "health/site.h"
#include "util/common-settings.h"

TestSuite(verdict, .init = scratch_set_up, .fini = scratch_tear_down);

Test(verdict, that_of_844a3ec2_is_accepted) {
        _cleanup_(health_done) Health h = { .storage = must(calloc(1, sizeof(*h.storage))) };
        char text[1024] = "";

        (void) golden_read(V844A3EC2 "site/verdict", text, sizeof(text));
        health_add_verdict(&h, "kvm1", "received", text);
        cr_expect(health_peer_has_removed_key(&h, "kvm1", "old"));
        cr_expect_not(health_peer_has_removed_key(&h, "kvm1", "default"));
}

/* Otherwise hosts of different releases report that their identical settings differ. */
Test(verdict, the_common_settings_keep_their_digests) {
        _cleanup_(settings_freep) Settings *settings = NULL;
        _cleanup_(group_file_done) GroupFile group = {};
        json_object *digests = must(json_object_new_object());
        char text[1024] = "";
        ConfError e = {};

        golden_install(V844A3EC2 "state/common-settings", "fence-virt.conf");
        cr_assert_geq(settings_load_directory(scratch, &settings, &e), 0, "%s", e.message);
        size_t size = golden_read(AF47F23F "site/group", text, sizeof(text));
        cr_assert_eq(group_file_parse("web", "web.conf", text, size, &group), 0);
        common_settings_put(digests, settings);
        common_nodes_put(digests, &group);
        golden_expect_text(V844A3EC2 "state/common", health_verdict_text(digests));
        json_object_put(digests);
}
