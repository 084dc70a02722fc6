/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "facts-fixture.h"
#include "health/rules/site.h"
#include "ipc/verdict-protocol.h"

#include <criterion/criterion.h>

enum { N_HOSTS = 3 };

static const char *const names[N_HOSTS] = { "kvm1", "kvm2", "kvm3" }, *const guests[N_HOSTS] = { "web1",
        "web2", "web3" };

typedef struct Case {
        const char *problems[N_HOSTS]; /* a key of the table, or NULL */
        bool is_mute[N_HOSTS];
        const char *want;
} Case;

/* The facts of a host before it has heard of the others. It lists itself first. The group has a key, but no host a listener for that. */
static void set_up_host(const Case *c, size_t own) {
        fixture_set_up();
        f->scope = SCOPE_HOST;
        f->executor.host = names[own];
        f->executor.n_hosts = f->n_members = 0;
        fixture.groups[0].has_network_sources = true;
        listen_on(UNIT_VERDICT_SOCKET);
        for (size_t i = 0; i < N_HOSTS; i++) {
                MemberFacts *member = add_member(guests[i], guests[i]);

                (void) add_host(names[(own + i) % N_HOSTS], PEER_UP);
                member->host = names[i];
                if (i != own)
                        member->domain = (DomainFacts){};
                else if (c->is_mute[i])
                        lose_channel(member);
        }
        if (c->problems[own])
                (void) add_finding(problem_key_from_string(c->problems[own]), "x", "silent", "");
}

/* The caller frees it. */
static char *verdict_of(const Case *c, size_t own) {
        set_up_host(c, own);
        _cleanup_(health_clear) Health h = judge();

        if (starts_with(h.summary, "Ready:"))
                free(TAKE(h.summary, text_format("Ready: as %s counts", h.host)));
        json_object *verdict = health_own_verdict(&h);
        char *text = must(strdup(health_verdict_text(verdict)));
        json_object_put(verdict);
        return text;
}

static Health combine(const Case *c, size_t own) {
        char *verdicts[N_HOSTS];

        for (size_t i = 0; i < N_HOSTS; i++)
                verdicts[i] = verdict_of(c, i);
        set_up_host(c, own);
        for (size_t i = 0; i < N_HOSTS; i++) {
                if (i != own)
                        add_verdict(names[i], verdicts[i]);
                free(verdicts[i]);
        }
        Health h = judge();
        if (starts_with(h.summary, "Ready:"))
                free(TAKE(h.summary, text_format("Ready: as %s counts", h.host)));
        health_combine_site(&h);
        return h;
}

TestSuite(health_site, .fini = fixture_tear_down);

Test(health_site, every_host_prints_the_same_first_line) {
        static const Case cases[] = {
                { .want = "Ready: as kvm1 counts" },
                { { NULL, "hook-inactive" }, .want = "Ready: as kvm1 counts" },
                { { NULL, "starter-inactive" }, .want = "Ready, but a rebooted guest may not come back" },
                { { "resource-inactive", NULL, "gate-inactive" },
                        .want = "Ready, but a stopped guest could not be fenced, and a rebooted guest may not come back" },
                { { "start-dropped", "no-groups" },
                        .want = "Not ready: no group is configured (reported by kvm2)" },
                { { NULL, NULL, "no-listener" },
                        .want = "Not ready: no listener is active (reported by kvm3)" },
                { { NULL, "no-groups", "no-listener" },
                        .want = "Not ready: no group is configured (reported by kvm2)" },
                { { "no-groups", "no-groups", "no-groups" }, .want = "Not ready: no group is configured" },
                { { "peer-unreachable", "peer-unreachable", "unit-failed" },
                        .want = "Not ready: x has failed (reported by kvm3)" },
                { { NULL, "peer-unreachable" }, .want = "Not ready: x: silent (reported by kvm2)" },
                { .is_mute = { false, false, true }, "Ready: as kvm1 counts" },
                { .is_mute = { true, false, true }, "Not ready: no requester of group web can fence web2" },
                { .is_mute = { true, true, true },
                        "Not ready: no requester of group web can fence its members" },
        };

        for (size_t i = 0; i < ELEMENTSOF(cases); i++)
                for (size_t own = 0; own < N_HOSTS; own++) {
                        _cleanup_(health_clear) Health h = combine(&cases[i], own);

                        cr_expect_str_eq(
                                h.summary, cases[i].want, "case %zu on %s: %s", i, h.host, h.summary);
                        cr_expect_eq(h.ready, problems_count(&h.problems, SEVERITY_FAIL) == 0,
                                "case %zu on %s", i, h.host);
                }
}

Test(health_site, the_fields_of_a_verdict_decide_and_not_its_words) {
        static const struct {
                const char *fields;
                bool ready, fully_ready;
        } rows[] = {
                { "'ready':true,'fully_ready':true,'summary':'Other words'", true, true },
                { "'ready':true,'fully_ready':false,'summary':'Other words'", true, false },
                { "'ready':false,'fully_ready':false,'summary':'Other words'", false, false },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                _cleanup_free_ char *text = text_format("{%s,'common':{}}", rows[i].fields);

                set_up_host(&(Case){}, 0);
                f->scope = SCOPE_SITE;
                f->executor.n_hosts = 2;
                fixture.documents[fixture.n_documents++] = verdict_parse(text);
                fixture.verdicts[f->executor.n_verdicts++] =
                        (SiteVerdict){ "kvm2", VERDICT_HAS_ARRIVED, fixture.documents[0] };
                _cleanup_(health_clear) Health h = judge();
                cr_expect_eq(h.ready, rows[i].ready, "row %zu: %s", i, h.summary);
                cr_expect_eq(h.fully_ready, rows[i].fully_ready, "row %zu: %s", i, h.summary);
        }
}

Test(health_site, a_warning_of_a_peer_has_the_limit_that_the_peer_names) {
        static const struct {
                const char *entry;
                Limit limit;
        } rows[] = {
                { "{'id':'unheard-of','severity':'warn','limit':'restart'}", LIMIT_RESTART },
                { "{'id':'start-dropped','severity':'warn','limit':null}", LIMIT_NONE },
                { "{'id':'unheard-of','severity':'warn','limit':'of-a-later-release'}", LIMIT_REQUEST },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                json_object *entry = json_tokener_parse(rows[i].entry);
                Problems all = {};

                cr_assert_not_null(entry);
                cr_expect_eq(
                        problem_limit(problem_add_remote(&all, "kvm2", entry)), rows[i].limit, "row %zu", i);
                problems_done(&all);
                json_object_put(entry);
        }
}

Test(health_site, a_cure_is_given_for_each_host_that_needs_it_and_never_as_a_local_command) {
        _cleanup_(health_clear) Health h = combine(&(Case){ { NULL, "no-listener", "no-listener" } }, 0);
        json_object *document = output_document();

        problems_put(document, "problems", &h.problems);
        json_object *all = json_object_object_get(document, "problems");
        cr_assert_eq(array_length(all), 2);
        for (size_t i = 0; i < 2; i++) {
                json_object *p = json_object_array_get_idx(all, i);

                cr_expect_str_eq(get_string(p, "host"), names[i + 1]);
                cr_expect_eq(array_length(json_object_object_get(p, "commands")), 0);
                cr_expect_eq(array_length(json_object_object_get(p, "host_commands")), 1);
        }
        json_object_put(document);
}

Test(health_site, a_host_without_a_readable_verdict_is_not_ready) {
        static const struct { /* NOLINT(clang-analyzer-optin.performance.Padding): ordered by meaning */
                VerdictDelivery delivery;
                const char *text;
                bool is_ready;
        } rows[] = {
                { VERDICT_HAS_ARRIVED,
                        "{\"ready\":true,\"fully_ready\":true,\"summary\":\"Ready\",\"common\":{},\"problems\":7,\"mute\":[1,null]}",
                        true },
                { VERDICT_IS_MISSING, "" },
                { VERDICT_HAS_ARRIVED, "" },
                { VERDICT_HAS_ARRIVED, "[]" },
                { VERDICT_HAS_ARRIVED, "{\"ready\":\"true\",\"summary\":\"Ready\",\"common\":{}}" },
                { VERDICT_HAS_ARRIVED,
                        "{\"ready\":true,\"fully_ready\":true,\"summary\":\"Ready\",\"common\":[]}" },
                { VERDICT_HAS_ARRIVED,
                        "{\"ready\":false,\"fully_ready\":false,\"summary\":\"Ready\",\"common\":{}}" },
                { VERDICT_HAS_ARRIVED,
                        "{\"ready\":false,\"fully_ready\":false,\"summary\":\"Not ready: x\",\"common\":{}}" },
                { VERDICT_HAS_ARRIVED,
                        "{\"ready\":true,\"fully_ready\":true,\"summary\":\"Ready\",\"common\":{},\"problems\":[null]}" },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                set_up_host(&(Case){}, 0);
                f->scope = SCOPE_SITE;
                f->executor.n_hosts = 2;
                fixture.documents[fixture.n_documents++] = verdict_parse(rows[i].text);
                fixture.verdicts[f->executor.n_verdicts++] =
                        (SiteVerdict){ "kvm2", rows[i].delivery, fixture.documents[0] };
                _cleanup_(health_clear) Health h = judge();
                cr_expect_eq(h.ready, rows[i].is_ready, "row %zu: %s", i, h.summary);
        }
}

Test(health_site, a_verdict_with_many_problems_fits_its_message_and_keeps_the_first) {
        set_up_host(&(Case){ { "no-groups" } }, 0);
        _cleanup_(health_clear) Health h = judge();

        for (unsigned i = 0; i < 2000; i++)
                problem_add(&h.problems, PROBLEM_UNIT_FAILED, DECIMAL(i));
        json_object *verdict = health_own_verdict(&h);
        cr_expect_leq(strlen(health_verdict_text(verdict)), VERDICT_TEXT_MAX);
        cr_expect_str_eq(
                get_string(json_object_array_get_idx(json_object_object_get(verdict, "problems"), 0), "id"),
                "no-groups");
        json_object_put(verdict);
}
