/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl doctor */

#include "doctor/doctor.h"
#include "basic/log.h"
#include "health/causes.h"
#include "health/libvirt-units.h"
#include "verbs.h"

#include <stdio.h>

static bool is_about_another_group(const Doctor *d, const Problem *p) {
        if (!d->group)
                return false;
        if (streq(p->id, "no-requester") || streq(p->id, "group-without-reboot"))
                return !streq(p->subject, d->group);
        if (streq(p->id, "key-missing") || streq(p->id, "key-duplicate")) {
                const GroupFile *g = group_files_find(&d->groups, d->group);

                return g && !group_file_key_source(g, p->subject);
        }
        return (starts_with(p->id, "member-") || streq(p->id, "channel-disconnected")) && *p->subject &&
               !doctor_find_member(d, p->subject);
}

static bool is_superseded(const Doctor *d, const Problem *p) {
        /* Their cure is a reload, which would fail. */
        if (streq(p->id, "configuration-rejected") || streq(p->id, "configuration-outdated"))
                return d->configuration_is_invalid;
        /* Its cure would create a second file. */
        if (streq(p->id, "no-groups"))
                return problems_find(&d->checks, "group-file-ignored", NULL);
        if (streq(p->id, "unit-failed"))
                return problems_find(&d->checks, "socket-stopped", p->subject);
        /* Its cure would enable a transport that this host was not set up for. */
        return streq(p->id, "no-listener") && d->has_stopped_listener;
}

void doctor_add_health_problems(Doctor *d) {
        for (size_t i = 0; i < d->health.problems.n; i++) {
                const Problem *original = d->health.problems.list[i];

                if (is_about_another_group(d, original) || (!original->host && is_superseded(d, original)))
                        continue;

                Problem *p = problem_add_copy(&d->checks, original);
                if (p->host)
                        continue;
                if (streq(p->id, "member-absent"))
                        doctor_amend_absent_member(d, p);
                else if (streq(p->id, "key-missing"))
                        doctor_amend_missing_key(d, p);
                else if (streq(p->id, "backend-timeout"))
                        health_name_libvirt_units(&d->health, p);
                /* It does not keep the members of a group from fencing each other, so test goes on. */
                else if (streq(p->id, "power-device-disabled") && !d->group)
                        p->severity = SEVERITY_FAIL;
        }
}

static void count_fenceable(Doctor *d) {
        for (size_t i = 0, n; i < d->health.n_members; i += n) {
                const HealthMember *members = &d->health.members[i];
                size_t n_fenceable = 0, n_elsewhere = 0;

                n = health_group_size(&d->health, i);
                for (size_t k = 0; k < n; k++) {
                        n_fenceable += members[k].fenceable == HEALTH_YES;
                        n_elsewhere += health_member_is_elsewhere(&members[k]);
                }
                if (n_elsewhere > 0 && n_fenceable + n_elsewhere == n && !d->group)
                        problem_add(
                                &d->checks, "fenceable/here", members->group, "count", DECIMAL(n_fenceable));
                else if (n_fenceable == n && !d->group)
                        problem_add(&d->checks, *members->group ? "fenceable/group" : "fenceable/all",
                                members->group, "count", DECIMAL(n));
        }
}

void doctor_examine(Doctor *d) {
        /* The causes on this host come first, since the problems of the model are often their effects. */
        doctor_check_configuration(d);
        doctor_check_backend(d);
        doctor_check_images(d);
        doctor_check_listeners(d);
        doctor_check_peers(d);
        doctor_check_power(d);
        doctor_check_passwords(d);
        doctor_check_channels(d);
        doctor_add_health_problems(d);
        count_fenceable(d);
        doctor_check_network(d);
        doctor_check_imported(d);
        doctor_check_activity(d);
}

int doctor_load_error(bool json, int error) {
        return error == -EACCES
                       ? output_error(json, "permission-denied",
                                 "Cannot examine the keys, groups and domains of this host. Run this command as root.")
                       : output_error(json, "failed", "Failed to examine this host: %s", strerror(-error));
}

void doctor_print(const Problems *checks) {
        size_t n_failures = problems_count_roots(checks, SEVERITY_FAIL),
               n_warnings = problems_count_roots(checks, SEVERITY_WARN);

        for (size_t i = 0; i < checks->n; i++)
                problem_print(checks->list[i], checks);
        _cleanup_free_ char *limits = problems_describe_limits(checks);
        output_line("%zu failure%s, %zu warning%s%s%s", n_failures, n_failures == 1 ? "" : "s", n_warnings,
                n_warnings == 1 ? "" : "s", limits ? ": " : "", limits ?: "");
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
                log_error("doctor takes no arguments. To check one group, run: fence-virtctl test GROUP");
                return EXIT_USAGE;
        }
        r = doctor_load(&d, NULL);
        if (r < 0)
                return doctor_load_error(json, r);
        r = doctor_refresh_power(&d);
        if (r < 0)
                return doctor_load_error(json, r);
        doctor_examine(&d);
        problems_relate(&d.checks, d.health.host);

        bool ok = problems_count(&d.checks, SEVERITY_FAIL) == 0;
        if (json) {
                json_object *document = output_document();

                put_bool(document, "ok", ok);
                put_bool(document, "fully_ready", ok && health_is_fully_ready(&d.health));
                problems_put(document, "checks", &d.checks);
                output_print(document);
        } else
                doctor_print(&d.checks);
        return ok ? EXIT_SUCCESS : EXIT_FAILURE;
}
