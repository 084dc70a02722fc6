/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/findings.h"
#include "health/health.h"
#include "health/site.h"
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

/* What a host finds by itself, before it has heard of the others. It lists itself first. */
static Health examine(const Case *c, size_t own) {
        Health h = { .executor_answered = true,
                .host = names[own],
                .backend = "amqp",
                .gate = "open",
                .n_hosts = N_HOSTS,
                .n_members = N_HOSTS,
                .hosts = must(calloc(N_HOSTS, sizeof(*h.hosts))),
                .members = must(calloc(N_HOSTS, sizeof(*h.members))),
                .storage = must(calloc(1, sizeof(*h.storage))) };

        h.storage->groups = must(calloc(++h.storage->n_groups, sizeof(HealthGroup)));
        h.storage->groups->name = "web";
        for (size_t i = 0; i < N_HOSTS; i++) {
                h.hosts[i] = (HealthHost){ names[(own + i) % N_HOSTS], "up", i == 0 };
                h.members[i] = (HealthMember){ "web", guests[i], guests[i], "", names[i], "on", HEALTH_YES,
                        .is_mute = i == own && c->is_mute[i] };
        }
        const Problem *p = c->problems[own]
                                   ? problem_add(&h.problems, c->problems[own], "x", "detail", "silent")
                                   : NULL;
        h.ready = !p || p->severity != SEVERITY_FAIL;
        h.summary = h.ready ? text_format("Ready: as %s counts", h.host)
                            : text_format(STATUS_NOT_READY "%s", p->summary);
        return h;
}

static Health combine(const Case *c, size_t own) {
        Health h = examine(c, own);

        for (size_t i = 0; i < N_HOSTS; i++) {
                _cleanup_(health_done) Health peer = examine(c, i);
                json_object *verdict = health_own_verdict(&peer);

                if (i != own)
                        health_add_verdict(&h, names[i], "received", health_verdict_text(verdict));
                json_object_put(verdict);
        }
        health_combine_site(&h);
        return h;
}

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
                        _cleanup_(health_done) Health h = combine(&cases[i], own);

                        cr_expect_str_eq(
                                h.summary, cases[i].want, "case %zu on %s: %s", i, h.host, h.summary);
                        cr_expect_eq(h.ready, problems_count(&h.problems, SEVERITY_FAIL) == 0,
                                "case %zu on %s", i, h.host);
                }
}

Test(health_site, a_warning_of_an_older_host_has_the_limit_of_its_id) {
        static const struct {
                const char *entry;
                Limit limit;
        } rows[] = {
                { "{'id':'start-dropped','severity':'warn'}", LIMIT_RESTART },
                { "{'id':'hook-inactive','severity':'warn'}", LIMIT_NONE },
                { "{'id':'unheard-of','severity':'warn'}", LIMIT_NONE },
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
        _cleanup_(health_done) Health h = combine(&(Case){ { NULL, "no-listener", "no-listener" } }, 0);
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

Test(health_site, a_host_without_a_readable_verdict_is_not_ready_unless_it_is_older) {
        static const struct {
                const char *state, *text;
                bool is_ready;
        } rows[] = {
                { "received",
                        "{\"ready\":true,\"summary\":\"Ready\",\"common\":{},\"problems\":7,\"mute\":[1,null]}",
                        true },
                { "unsupported", "", true },
                { "timeout", "" },
                { "unreachable", "" },
                { "received", "" },
                { "received", "[]" },
                { "received", "{\"ready\":\"true\",\"summary\":\"Ready\",\"common\":{}}" },
                { "received", "{\"ready\":true,\"summary\":\"Ready\",\"common\":[]}" },
                { "received", "{\"ready\":false,\"summary\":\"Ready\",\"common\":{}}" },
                { "received", "{\"ready\":false,\"summary\":\"Not ready: x\",\"common\":{}}" },
                { "received", "{\"ready\":true,\"summary\":\"Ready\",\"common\":{},\"problems\":[null]}" },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                _cleanup_(health_done) Health h = examine(&(Case){}, 0);

                h.n_hosts = 2;
                health_add_verdict(&h, "kvm2", rows[i].state, rows[i].text);
                health_combine_site(&h);
                cr_expect_eq(h.ready, rows[i].is_ready, "row %zu: %s", i, h.summary);
        }
}

Test(health_site, a_verdict_with_many_problems_fits_its_message_and_keeps_the_first) {
        _cleanup_(health_done) Health h = examine(&(Case){ { "no-groups" } }, 0);

        for (unsigned i = 0; i < 2000; i++)
                problem_add(&h.problems, "unit-failed", DECIMAL(i));
        json_object *verdict = health_own_verdict(&h);
        cr_expect_leq(strlen(health_verdict_text(verdict)), VERDICT_TEXT_MAX);
        cr_expect_str_eq(
                get_string(json_object_array_get_idx(json_object_object_get(verdict, "problems"), 0), "id"),
                "no-groups");
        json_object_put(verdict);
}
