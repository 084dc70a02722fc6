/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "doctor/doctor.h"

#include <criterion/criterion.h>

Test(doctor, arguments_are_not_expanded_and_are_quoted_in_commands) {
        _cleanup_(problems_done) Problems all = {};
        const Problem *p = problem_add(
                &all, "group-file-ignored", "{reload} $(x)", "new_path", "a\nb", "reload", "restart");

        cr_expect_str_eq(p->summary, "{reload} $(x) is ignored");
        cr_assert_eq(p->n_commands, 2);
        cr_expect_str_eq(p->commands[0], "mv -n '{reload} $(x)' $'a\\x0ab'");
        cr_expect_str_eq(p->commands[1], "systemctl restart fence-virt-exec");
}

Test(doctor, a_variant_has_the_id_and_the_other_texts_of_its_base) {
        _cleanup_(problems_done) Problems all = {};
        const Problem *p = problem_add(&all, "socket-stopped/failed", "a.socket", "masked", NULL);

        cr_expect_str_eq(p->id, "socket-stopped");
        cr_expect_str_eq(p->summary, "a.socket is not listening");
        cr_expect_str_eq(p->cause, "it failed to start. See journalctl -u a.socket");
        cr_assert_eq(p->n_commands, 1, "the command without its argument is left out");
        cr_expect_str_eq(p->commands[0], "systemctl start a.socket");
}

Test(doctor, an_unknown_id_is_a_failure) {
        _cleanup_(problems_done) Problems all = {};
        const Problem *p = problem_add(&all, "later/", "kvm2", "id", "later", "detail", "why");

        cr_expect_eq(p->severity, SEVERITY_FAIL);
        cr_expect_str_eq(p->id, "later");
        cr_expect_str_eq(p->summary, "later kvm2");
        cr_expect_str_eq(p->cause, "why");
        cr_expect_eq(problem_add(&all, "hook-inactive/later", "")->severity, SEVERITY_WARN);
}

Test(doctor, rich_rules_open_the_port_or_reject_everything) {
        static const struct {
                const char *rule;
                RichRule effect;
        } rows[] = {
                { "rule priority=\"32767\" reject", RICH_RULE_REJECTS_ALL },
                { "rule family=\"ipv4\" source address=\"10.0.0.9\" drop", RICH_RULE_OTHER },
                { "rule family=\"ipv4\" source address=\"10.0.0.0/8\" accept", RICH_RULE_OPENS },
                { "rule service name=\"fence-virt\" accept", RICH_RULE_OPENS },
                { "rule service name=\"ssh\" accept", RICH_RULE_OTHER },
                { "rule port port=\"1000-2000\" protocol=\"tcp\" accept", RICH_RULE_OPENS },
                { "rule port port=\"1229\" protocol=\"udp\" accept", RICH_RULE_OTHER },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++)
                cr_expect_eq(
                        firewalld_rich_rule(rows[i].rule, "tcp", 1229), rows[i].effect, "%s", rows[i].rule);
}
