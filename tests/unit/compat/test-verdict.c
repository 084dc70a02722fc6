/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The JSON in a VERDICT. */

#include "golden.h"

#include "health/rules/site.h"
#include "util/common-settings.h"

TestSuite(verdict, .init = scratch_set_up, .fini = scratch_tear_down);

Test(verdict, it_names_the_removed_keys) {
        char text[8192] = "";

        (void) golden_read("verdict/site", text, sizeof(text));
        SiteVerdict verdict = { "kvm1", VERDICT_HAS_ARRIVED, verdict_parse(text) };
        const HostFacts f = { .executor = { .verdicts = &verdict, .n_verdicts = 1 } };
        cr_expect(site_peer_has_removed_key(&f, "kvm1", "old"));
        cr_expect_not(site_peer_has_removed_key(&f, "kvm1", "default"));
        json_object_put(verdict.document);
}

/* Otherwise hosts of different releases report that their identical settings differ. */
Test(verdict, the_common_settings_keep_their_digests) {
        _cleanup_(settings_freep) Settings *settings = NULL;
        _cleanup_(group_file_done) GroupFile group = {};
        json_object *digests = must(json_object_new_object());
        char text[1024] = "";
        ConfError e = {};

        golden_install("verdict/common-settings", "fence-virt.conf");
        cr_assert_geq(settings_load_directory(scratch, &settings, &e), 0, "%s", e.message);
        size_t size = golden_read("group", text, sizeof(text));
        cr_assert_eq(group_file_parse("web", "web.conf", text, size, &group), 0);
        common_settings_put(digests, settings);
        common_nodes_put(digests, &group);
        golden_expect_text("verdict/common", health_verdict_text(digests));
        json_object_put(digests);
}

static void add_problems(Problems *all, const char *vector) {
        char text[8192] = "";

        (void) golden_read(vector, text, sizeof(text));
        json_object *verdict = verdict_parse(text), *problems = json_object_object_get(verdict, "problems");
        cr_assert_not_null(verdict);
        for (size_t i = 0; i < json_object_array_length(problems); i++)
                problem_add_remote(all, "h1", json_object_array_get_idx(problems, i));
        json_object_put(verdict);
}

static void expect_warning(const Problems *all, const char *id, Limit limit) {
        size_t k = 0;

        while (k < all->n && !streq(all->list[k]->id, id))
                k++;
        cr_assert_lt(k, all->n, "%s", id);
        cr_expect_eq(all->list[k]->severity, SEVERITY_WARN, "%s", id);
        cr_expect_eq(problem_limit(all->list[k]), limit, "%s", id);
}

Test(verdict, its_warnings_keep_their_limits) {
        _cleanup_(problems_done) Problems all = {};

        add_problems(&all, "verdict/site");
        expect_warning(&all, "gate-inactive", LIMIT_STOPPED_GUEST);
        expect_warning(&all, "socket-not-enabled", LIMIT_NONE);
}
