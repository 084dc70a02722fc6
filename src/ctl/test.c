/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl test: checks one group without touching a domain, and with --real then watches a fence. */

#include "doctor/doctor.h"
#include "log.h"
#include "test-real.h"
#include "verbs.h"

#include <stdio.h>
#include <string.h>

#define TIMEOUT_DEFAULT_USEC (120 * USEC_PER_SEC)
#define TIMEOUT_MAX_USEC     (3600 * USEC_PER_SEC)

typedef struct Arguments {
        const char *group;
        bool real;
        RealTest test;
} Arguments;

static int parse_timeout(const char *text, void *value) {
        uint64_t *usec = value;
        const char *reason;

        if (conf_parse_sec(text, usec, &reason) < 0 || *usec < USEC_PER_SEC || *usec > TIMEOUT_MAX_USEC) {
                log_error("Invalid --timeout \"%s\". Give 1 to 3600 seconds.", text);
                return -EINVAL;
        }
        return 0;
}

static int parse(int argc, char *argv[], Arguments *a) {
        const Option options[] = {
                { "real", NULL, "then has you fence a member through its cluster, and watches that",
                        .flag = &a->real },
                { "yes", NULL, "does not ask for confirmation", .flag = &a->test.confirmed },
                { "timeout", "SECONDS", "for the request, and again for the guest's return. Default: 120",
                        .parse = parse_timeout, .value = &a->test.timeout_usec },
                OPTION_JSON(&a->test.json),
                {},
        };
        const Syntax syntax = {
                .usage =
                        "test GROUP [--json]\n"
                        "       fence-virtctl test GROUP --real [DOMAIN] [--yes] [--timeout=SECONDS] [--json]",
                .description =
                        "Checks that every member of a group could be fenced. No domain is touched.\n"
                        "DOMAIN is the member for a real test. Default: the one whose last proof is oldest.",
                .options = options,
                .examples = "Example:\n  fence-virtctl test web --real web2",
        };
        char **operands;
        size_t n_operands;

        int r = options_parse(&syntax, argc, argv, &operands, &n_operands);
        if (r != OPTIONS_PARSED)
                return r;
        if (n_operands == 0 || !*operands[0] || n_operands > (a->real ? 2 : 1)) {
                log_error("Usage: fence-virtctl test GROUP [--real [DOMAIN]]");
                return EXIT_USAGE;
        }
        a->group = operands[0];
        a->test.target = operands[1];
        return OPTIONS_PARSED;
}

static void check_member(Doctor *d, const HealthMember *m) {
        if (m->fenceable == HEALTH_YES)
                problem_add(&d->checks, SEVERITY_OK, "fenceable", m->name, "%s is %s, and can be fenced",
                        m->name, m->state);
        else
                problem_cause(problem_add(&d->checks, SEVERITY_FAIL, "not-fenceable", m->name,
                                      "%s cannot be fenced", m->name),
                        "%s", m->reason);
}

static void report_no_members(Doctor *d) {
        Problem *p = problem_add(&d->checks, SEVERITY_FAIL, "not-fenceable", d->group,
                "the executor knows no member of group %s", d->group);

        problem_cause(
                p, "it does not answer, has not loaded the group, or no domain has the group's labels");
}

static void print_real(const Problems *checks, size_t first) {
        for (size_t i = first; i < checks->n; i++)
                if (checks->list[i]->severity == SEVERITY_OK)
                        output_labelled(COLOUR_GREEN, "PROVEN  ", "%s", checks->list[i]->summary);
                else
                        problem_print(checks->list[i]);
}

int verb_test(int argc, char *argv[]) {
        Arguments a = { .test.timeout_usec = TIMEOUT_DEFAULT_USEC };
        _cleanup_(doctor_done) Doctor d = {};
        size_t first = 0;

        int r = parse(argc, argv, &a);
        if (r != OPTIONS_PARSED)
                return r;
        r = doctor_load(&d, a.group);
        if (r < 0)
                return doctor_load_error(a.test.json, r);
        while (first < d.health.n_members && !doctor_wants_group(&d, d.health.members[first].group))
                first++;
        size_t n = doctor_group_size(&d, first);
        if (n == 0 && !group_files_find(&d.groups, a.group))
                return output_error(a.test.json, "failed",
                        "There is no group \"%s\". fence-virtctl status lists the groups.", a.group);

        doctor_examine(&d);
        for (size_t i = 0; i < n; i++)
                check_member(&d, &d.health.members[first + i]);
        if (n == 0)
                report_no_members(&d);

        size_t n_harmless = d.checks.n;
        bool watches = a.real && problems_count(&d.checks, SEVERITY_FAIL) == 0;
        if (watches)
                test_real(&d, &d.health.members[first], n, &a.test);

        bool ok = problems_count(&d.checks, SEVERITY_FAIL) == 0;
        if (a.test.json) {
                json_object *document = output_document();

                put_bool(document, "ok", ok);
                put_string(document, "group", a.group);
                problems_put(document, "checks", &d.checks);
                output_print(document);
        } else if (watches)
                print_real(&d.checks, n_harmless);
        else {
                doctor_print(&d.checks);
                if (a.real)
                        output_line("The real test was not started. Correct the failures first.");
        }
        return ok ? EXIT_SUCCESS : EXIT_FAILURE;
}
