/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl doctor */

#include "doctor/doctor.h"
#include "basic/log.h"
#include "health/sources/sources.h"
#include "problems/causes.h"
#include "verbs.h"

/* Longer than that of status: a fence agent may need several seconds. */
#define MODEL_TIMEOUT_USEC (15 * USEC_PER_SEC)
#define PROBE_TIMEOUT_USEC (10 * USEC_PER_SEC)

static void release_probe(void *probe) {
        domain_probe_free(probe);
}

static void gather_libvirt(Gathering *g, CostlyFacts *costly) {
        bool is_down =
                executor_find_finding(&g->facts.executor, PROBLEM_BACKEND_UNREACHABLE, "qemu:///system");

        if (g->facts.n_members > 0 && !is_down)
                costly->libvirt = gathering_keep_with(g, domain_probe(PROBE_TIMEOUT_USEC), release_probe);
}

static void gather_histories(Gathering *g, CostlyFacts *costly) {
        History *history = gathering_history(g);
        const HostFacts *f = &g->facts;

        if (!history)
                return;
        MemberHistory *all = gathering_keep(g, must(calloc(f->n_members + 1, sizeof(*all))));
        for (size_t i = 0; i < f->n_members; i++)
                if (facts_want_group(f, f->members[i].group))
                        all[i] = history_of_member(history, f->members[i].uuid);
        costly->history = all;
}

int doctor_load(Doctor *d, const char *group) {
        static CostlySource *const sources[] = { gather_libvirt, gather_configuration_check, gather_images,
                gather_link_names, gather_histories };
        const HostFacts wanted = {
                .scope = SCOPE_SITE, .trial_extent = TRY_EVERYTHING, .group = group, .costly = &d->costly
        };
        Gathering *g = NULL;

        if (geteuid() != 0)
                return -EACCES;
        int r = health_gather(MODEL_TIMEOUT_USEC, &wanted, &g);
        if (r >= 0 && !group && power_checks_run(&g->facts.executor, &d->power_checks)) {
                g = gathering_free(g);
                r = health_gather(MODEL_TIMEOUT_USEC, &wanted, &g);
        }
        if (r < 0)
                return r;
        d->costly.failed_power_checks = d->power_checks.failed;
        d->costly.n_failed_power_checks = d->power_checks.n_failed;
        gather_fence_virtd(g);
        for (size_t i = 0; i < ELEMENTSOF(sources); i++)
                sources[i](g, &d->costly);
        d->health = health_judge_gathering(g);
        d->checks = doctor_select(&d->health);
        return 0;
}

void doctor_done(Doctor *d) {
        problems_done(&d->checks);
        health_done(&d->health);
        power_checks_done(&d->power_checks);
}

static bool is_about_another_group(const HostFacts *f, const Problem *p) {
        if (!f->group)
                return false;
        if (p->kind == PROBLEM_NO_REQUESTER || p->kind == PROBLEM_GROUP_WITHOUT_REBOOT)
                return !streq(p->subject, f->group);
        if (p->kind == PROBLEM_KEY_MISSING || p->kind == PROBLEM_KEY_DUPLICATE) {
                const GroupFile *file = group_files_find(&f->configuration.groups, f->group);

                return file && !group_file_key_source(file, p->subject);
        }
        /* By the ID, which may be one of a later release. */
        bool is_about_member = starts_with(p->id, "member-") || starts_with(p->id, "channel-") ||
                               p->kind == PROBLEM_REQUESTS_NOT_SERVED;
        return is_about_member && *p->subject && !facts_find_member(f, p->subject);
}

/* A program may run the commands of all checks. */
static bool is_superseded(const Health *h, const Problem *p) {
        if (p->host)
                return false;
        switch (p->kind) {
        /* Their cure is a reload, which would fail. */
        case PROBLEM_CONFIGURATION_REJECTED:
        case PROBLEM_CONFIGURATION_OUTDATED:
                return h->facts->costly->configuration.rejection;
        /* Its cure would create a second file. */
        case PROBLEM_NO_GROUPS:
                return problems_find(&h->problems, PROBLEM_GROUP_FILE_IGNORED, NULL);
        /* Their cures would repeat that of the socket, or enable a transport that this host was not set up for. */
        case PROBLEM_UNIT_FAILED:
        case PROBLEM_NO_LISTENER:
                return p->root;
        default:
                return false;
        }
}

Problems doctor_select(const Health *h) {
        Problems checks = {};

        for (size_t i = 0; i < h->problems.n; i++) {
                const Problem *original = h->problems.list[i];

                if (is_about_another_group(h->facts, original) || is_superseded(h, original))
                        continue;
                Problem *p = problem_add_copy(&checks, original);
                /* It does not keep the members of a group from fencing each other, so the status and test go on. */
                if (p->kind == PROBLEM_POWER_DEVICE_DISABLED && !p->host && !h->facts->group)
                        p->severity = SEVERITY_FAIL;
        }
        problems_relate(&checks, h->host);
        return checks;
}

int doctor_load_error(bool json, int error) {
        return error == -EACCES
                       ? output_error(json, "permission-denied",
                                 "Cannot examine the keys, groups and domains of this host. Run this command as root.")
                       : output_error(json, "failed", "Failed to examine this host: %s", strerror(-error));
}

static char *format_total(const Problems *checks) {
        size_t n_failures = problems_count_roots(checks, SEVERITY_FAIL),
               n_warnings = problems_count_roots(checks, SEVERITY_WARN);
        _cleanup_free_ char *limits = problems_describe_limits(checks);

        return text_format("%zu failure%s, %zu warning%s%s%s", n_failures, n_failures == 1 ? "" : "s",
                n_warnings, n_warnings == 1 ? "" : "s", limits ? ": " : "", limits ?: "");
}

void doctor_print(const Problems *checks) {
        _cleanup_free_ char *total = format_total(checks);

        for (size_t i = 0; i < checks->n; i++)
                problem_print(checks->list[i], checks);
        output_line("%s", total);
}

int verb_doctor(int argc, char *argv[]) {
        _cleanup_(doctor_done) Doctor d = {};
        bool json = false;
        const Syntax syntax = {
                .usage = "doctor [--json]",
                .description =
                        "Looks for every known reason why fencing would fail, and prints its cause and cure.\n"
                        "Changes nothing. Exits with 1 if a check fails.",
                .options = (const Option[]){ OPTION_JSON(&json), {} },
        };
        char **operands;
        size_t n_operands;

        int r = options_parse(&syntax, argc, argv, &operands, &n_operands);
        if (r != OPTIONS_PARSED)
                return r;
        if (n_operands > 0) {
                log_error(
                        "doctor takes no arguments. To check one group, give its name to fence-virtctl test.");
                return EXIT_USAGE;
        }
        r = doctor_load(&d, NULL);
        if (r < 0)
                return doctor_load_error(json, r);

        bool ok = problems_count(&d.checks, SEVERITY_FAIL) == 0;
        if (json) {
                json_object *document = output_document();
                _cleanup_free_ char *total = format_total(&d.checks);

                put_bool(document, "ok", ok);
                put_bool(document, "fully_ready", ok && d.health.fully_ready);
                problems_put(document, "checks", &d.checks);
                json_object *screen = put_object(document, "screen");
                put_clock(screen, "time");
                put_string(screen, "total", total);
                problems_put_shown(screen, &d.checks);
                output_print(document);
        } else
                doctor_print(&d.checks);
        return ok ? EXIT_SUCCESS : EXIT_FAILURE;
}
