/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The facts of a healthy host, and the rows that change them and run the rules.
 *
 * kvm1 has no peers. Its guests web1 and web2 run with connected channels, and make up the group web, which has no Sources=. */

#include "health/rules/group-test.h"
#include "health/rules/judge.h"

#include <criterion/criterion.h>

#define NOW  (1000000 * USEC_PER_SEC)
#define WEB1 "11111111-1111-1111-1111-111111111111"
#define WEB2 "22222222-2222-2222-2222-222222222222"
#define WEB3 "33333333-3333-3333-3333-333333333333"

enum { FIXTURE_MAX = 16 };

typedef struct Fixture {
        HostFacts facts;
        Settings settings;
        CostlyFacts costly;
        RealTest real;
        bool has_real_test;
        MemberFacts members[FIXTURE_MAX];
        MemberHistory history[FIXTURE_MAX];
        HealthHost hosts[FIXTURE_MAX];
        HealthGroup groups[FIXTURE_MAX];
        Finding findings[FIXTURE_MAX];
        SiteVerdict verdicts[FIXTURE_MAX];
        Link links[FIXTURE_MAX];
        GuestInterface interfaces[FIXTURE_MAX];
        SeenRequest requests[FIXTURE_MAX];
        GroupFile files[FIXTURE_MAX];
        json_object *documents[FIXTURE_MAX];
        size_t n_documents;
} Fixture;

static Fixture fixture;
static HostFacts *const f = &fixture.facts;
static MemberFacts *const web1 = &fixture.members[0], *const web2 = &fixture.members[1];

/* The fixture owns the result. */
static inline json_object *json(const char *text) {
        json_object *document = json_tokener_parse(text);

        cr_assert_not_null(document, "%s", text);
        return fixture.documents[fixture.n_documents++] = document;
}

static inline UnitState *unit(UnitId id) {
        return &f->systemd.units[id];
}

static inline void listen_on(UnitId id) {
        *unit(id) = (UnitState){ UNIT_LOADED, UNIT_ACTIVE, .is_enabled = true };
        if (id == UNIT_TCP)
                unit(id)->address = (ListenAddress){ "::", 1229 };
        if (id == UNIT_MULTICAST) {
                unit(id)->address = (ListenAddress){ "225.0.0.12", 1229 };
                *unit(UNIT_MULTICAST_SERVICE) = (UnitState){ UNIT_LOADED, UNIT_ACTIVE };
        }
}

static inline void disable(UnitId id) {
        *unit(id) = (UnitState){ UNIT_LOADED, UNIT_INACTIVE };
}

static inline MemberFacts *add_member(const char *name, const char *uuid) {
        const DefinitionFacts definition = { .is_read = true, .has_channel = true, .has_controller = true };
        MemberFacts *member = &fixture.members[f->n_members++];

        *member = (MemberFacts){ "web", name, uuid, "kvm1",
                { MEMBER_ON, HEALTH_YES, HEALTH_YES, .detail = "" }, "on", "",
                .domain = { definition, definition, .link = LINK_CONNECTED } };
        return member;
}

static inline HealthHost *add_host(const char *name, PeerState state) {
        HealthHost *host = &fixture.hosts[f->executor.n_hosts];

        f->executor.n_hosts++;
        *host = (HealthHost){ name, state, host == fixture.hosts, .why = "", .switching = "",
                .switch_error = "", .state_text = peer_state_names[state], .if_lost_text = "" };
        return host;
}

static inline Finding *add_finding(
        ProblemKey kind, const char *subject, const char *detail, const char *hint) {
        Finding *finding = &fixture.findings[f->executor.n_findings++];

        *finding = (Finding){ kind, subject, detail, hint };
        return finding;
}

/* Adds the file of a group, or replaces that of web. */
static inline void write_group(const char *name, const char *lines) {
        GroupFile *file = &fixture.files[streq(name, "web") ? 0 : f->configuration.groups.n++];
        _cleanup_free_ char *text = text_format("[Group]\n%s\n", lines);

        group_file_done(file);
        cr_assert_eq(group_file_parse(name, "web.conf", text, strlen(text), file), 0);
}

static inline void fixture_tear_down(void) {
        for (size_t i = 0; i < f->configuration.groups.n; i++)
                group_file_done(&fixture.files[i]);
        for (size_t i = 0; i < fixture.n_documents; i++)
                json_object_put(fixture.documents[i]);
        memset(&fixture, 0, sizeof(fixture));
}

static inline void fixture_set_up(void) {
        static char uri[] = "qemu:///system", *uris[] = { uri, NULL };
        static const UnitId running[] = { UNIT_EXECUTOR, UNIT_EXECUTOR_SOCKET, UNIT_CHANGE_SOCKET,
                UNIT_START_PATH, UNIT_GATE_PATH };

        fixture_tear_down();
        fixture.settings = (Settings){
                .backend = BACKEND_LIBVIRT, .backend_why = "", .uris = uris, .multicast_local_only = true
        };
        fixture.groups[0].name = "web";
        *f = (HostFacts){
                .scope = SCOPE_SITE,
                .now_usec = NOW,
                .executor = { CALL_ANSWERED, .host = "kvm1", .backend = BACKEND_LIBVIRT,
                        .backend_text = "libvirt", .hosts = fixture.hosts, .groups = fixture.groups,
                        .n_groups = 1, .findings = fixture.findings, .verdicts_call = CALL_ANSWERED,
                        .verdicts = fixture.verdicts },
                .members = fixture.members,
                .systemd.has_answered = true,
                .configuration = { &fixture.settings, true, { fixture.files, 1 } },
                .network = { fixture.links },
                .requests = fixture.requests,
                .hook = HOOK_ACTIVE,
        };
        for (UnitId id = 0; id < _UNIT_MAX; id++)
                disable(id);
        for (size_t i = 0; i < ELEMENTSOF(running); i++)
                listen_on(running[i]);
        listen_on(UNIT_SERIAL);
        (void) add_host("kvm1", PEER_UP);
        (void) add_member("web1", WEB1);
        (void) add_member("web2", WEB2);
        write_group("web", "Members=web1 web2");
}

/* Common changes */

static inline CostlyFacts *ask_doctor(void) {
        f->costly = &fixture.costly;
        return &fixture.costly;
}

static inline void lose_channel(MemberFacts *member) {
        member->domain.live.has_channel = member->domain.stored.has_channel = false;
        member->domain.link = LINK_UNKNOWN;
}

/* The guests have a key in place of their channels. */
static inline void use_key(UnitId listener) {
        for (size_t i = 0; i < f->n_members; i++)
                lose_channel(&fixture.members[i]);
        fixture.groups[0].has_network_sources = true;
        write_group("web", "Members=web1 web2\nSources=key:default");
        disable(UNIT_SERIAL);
        listen_on(listener);
}

static inline void add_verdict(const char *host, const char *text) {
        fixture.verdicts[f->executor.n_verdicts++] = (SiteVerdict){ host, VERDICT_HAS_ARRIVED, json(text) };
}

/* Connects kvm2. If that is up, it finds no problem on itself. */
static inline HealthHost *connect_peer(BackendKind backend, PeerState state) {
        f->executor.backend = fixture.settings.backend = backend;
        f->executor.gate = START_GATE_OPEN;
        listen_on(backend == BACKEND_AMQP ? UNIT_AMQP : UNIT_CLUSTER);
        listen_on(backend == BACKEND_AMQP ? UNIT_AMQP_SERVICE : UNIT_COROSYNC);
        listen_on(UNIT_VERDICT_SOCKET);
        if (state == PEER_UP)
                add_verdict("kvm2", "{'ready':true,'fully_ready':true,'summary':'Ready: all','common':{}}");
        if (state == PEER_UNRESPONSIVE)
                (void) add_finding(PROBLEM_PEER_UNREACHABLE, "kvm2", "no answer", "wait");
        return add_host("kvm2", state);
}

/* The rows */

static inline Health judge(void) {
        Health h = health_judge(f);

        if (f->group)
                judge_group_test(f->group, h.members, h.n_members, &h.problems);
        if (fixture.has_real_test) {
                fixture.real.members = h.members;
                fixture.real.n_members = h.n_members;
                fixture.real.target = &h.members[1];
                judge_real_test(&fixture.real, &h.problems);
        }
        return h;
}

/* All their texts. The caller frees it. */
static inline char *describe_problems(const Problems *all) {
        char *text = must(strdup(""));

        for (size_t i = 0; i < all->n; i++) {
                const Problem *p = all->list[i];
                _cleanup_free_ char *line = text_format("%s: %s | %s | %s", problem_type(p->key)->name,
                        p->summary, p->cause ?: "", p->cure ?: "");

                text_append(&text, "\n", line);
                for (size_t k = 0; k < p->n_commands; k++)
                        text_append(&text, " $ ", p->commands[k]);
        }
        return text;
}

/* What a problem does to the first line. */
typedef enum Effect { FAILS, LIMITS, WARNS, PASSES } Effect;

static inline Effect effect_of(const Problem *p) {
        if (p->severity == SEVERITY_WARN)
                return p->limit == LIMIT_NONE ? WARNS : LIMITS;
        return p->severity == SEVERITY_FAIL ? FAILS : PASSES;
}

static inline void expect_no_problem(void) {
        _cleanup_(health_clear) Health h = judge();
        _cleanup_free_ char *text = describe_problems(&h.problems);

        cr_expect(h.problems.n == 0 && h.fully_ready, "%s", text);
}

static inline void expect_status_to_agree(bool is_ready) {
        const CostlyFacts *costly = TAKE(f->costly, NULL);
        _cleanup_(health_clear) Health status = health_judge(f);

        cr_expect_eq(status.ready, is_ready, "doctor knows better than the status: %s", status.summary);
        f->costly = costly;
}

static inline void expect_problem(ProblemKey key, Effect effect, const char *words) {
        _cleanup_(health_clear) Health h = judge();
        _cleanup_(problems_done) Problems found = {};

        for (size_t i = 0; i < h.problems.n; i++)
                if (h.problems.list[i]->key == key && effect_of(h.problems.list[i]) == effect)
                        (void) problem_add_copy(&found, h.problems.list[i]);
        _cleanup_free_ char *text = describe_problems(&found), *all = describe_problems(&h.problems);
        cr_expect(found.n > 0 && strstr(text, words), "no such %s with \"%s\" in:%s",
                problem_type(key)->name, words, all);
        if (effect == FAILS && !f->group)
                cr_expect_not(h.ready);
        if (effect == LIMITS && !f->group)
                cr_expect_not(h.fully_ready);
        if (f->costly)
                expect_status_to_agree(h.ready);
}

/* The healthy host has no problem. After the statements, the rules find this one, and its texts have these words. Lint demands such a row for
 * each ID. */
#define FINDS(name, key, effect, words, ...)        \
        Test(rules, name) {                         \
                fixture_set_up();                   \
                expect_no_problem();                \
                __VA_ARGS__;                        \
                expect_problem(key, effect, words); \
                fixture_tear_down();                \
        }

#define FINDS_NOTHING(name, ...)     \
        Test(rules, name) {          \
                fixture_set_up();    \
                __VA_ARGS__;         \
                expect_no_problem(); \
                fixture_tear_down(); \
        }

/* An array of facts with one element. */
#define ONE(array, n, ...) ((array) = &(__VA_ARGS__), (n) = 1)

static inline void stop(MemberFacts *member) {
        member->answer.state = MEMBER_OFF;
        member->domain.live = (DefinitionFacts){};
        member->domain.link = LINK_UNKNOWN;
}
