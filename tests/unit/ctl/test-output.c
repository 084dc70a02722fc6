/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/utf8.h"
#include "health/problem.h"
#include "util/command.h"

#include <criterion/criterion.h>
#include <criterion/redirect.h>
#include <stdio.h>
#include <string.h>

static const char *const names[] = { "web1", "", "my vm", "it's", "\"$(echo x)\"", "`echo x`", "a\\nb",
        "a\nb", "\033[2J", "*", "~", "=ls", "caf\xc3\xa9", "\xc2\x9bm", "a\x7f", "\xe2\x80\xa8", "<b>&",
        "\n'\\" };

static const char *printed(void) {
        static char text[1024];

        (void) fclose(stdout);
        text[fread(text, 1, sizeof(text) - 1, cr_get_redirected_stdout())] = '\0';
        return text;
}

Test(output, a_shell_reads_a_quoted_name_back) {
        for (size_t i = 0; i < ELEMENTSOF(names); i++) {
                _cleanup_free_ char *word = shell_quote(names[i]),
                                    *line = text_format("printf '[%%s]' %s", word),
                                    *want = text_format("[%s]", names[i]);
                char got[64] = "";

                cr_expect(utf8_is_printable((const uint8_t *) word, strlen(word)), "%zu", i);
                cr_assert_eq(setenv("LINE", line, 1), 0);
                FILE *f = popen("exec bash -c \"$LINE\"", "r");
                cr_assert_not_null(f);
                cr_expect_gt(fread(got, 1, sizeof(got) - 1, f), 0);
                cr_expect_eq(pclose(f), 0);
                cr_expect_str_eq(got, want);
        }
}

Test(output, a_posix_shell_reads_a_command_back) {
        for (size_t i = 0; i < ELEMENTSOF(names); i++) {
                _cleanup_free_ char *line = shell_command(COMMAND("printf", "[%s]", names[i])),
                                    *want = text_format("[%s]", names[i]), *got = NULL;

                cr_expect(command_run(COMMAND("sh", "-c", line), &got));
                cr_expect_str_eq(got, want);
        }
}

Test(output, the_add_command_keeps_a_member_from_being_an_option_or_a_node) {
        static const char *const table[][3] = {
                { "web", "web1", "fence-virtctl add web web1" },
                { "web", "-n", "fence-virtctl add -- web -n" },
                { "-g", "web1", "fence-virtctl add -- -g web1" },
                { "web", "a =b", "fence-virtctl add web 'a =b='" },
        };
        _cleanup_(problems_done) Problems all = {};
        Problem *p = problem_add(&all, "channel-missing", "web1");

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                problem_command_add(p, table[i][0], table[i][1]);
                cr_expect_str_eq(p->commands[i], table[i][2]);
        }
}

Test(output, json_keeps_names_and_has_no_control_character, .init = cr_redirect_stdout) {
        json_object *document = output_document(), *array = put_array(document, "names");

        for (size_t i = 0; i < ELEMENTSOF(names); i++)
                put_string(array, NULL, names[i]);
        put_string(document, "invalid", "a\xffz");
        output_print(document);

        const char *text = printed();
        cr_expect(utf8_is_printable((const uint8_t *) text, strlen(text) - 1));
        document = json_tokener_parse(text);
        cr_assert_not_null(document);
        array = json_object_object_get(document, "names");
        for (size_t i = 0; i < ELEMENTSOF(names); i++)
                cr_expect_str_eq(json_object_get_string(json_object_array_get_idx(array, i)), names[i]);
        cr_expect_str_eq(json_object_get_string(json_object_object_get(document, "invalid")), "a?z");
        json_object_put(document);
}

Test(output, columns_count_characters_and_hide_escapes, .init = cr_redirect_stdout) {
        _cleanup_(table_done) Table t = { .n_columns = 2 };

        table_add_row(&t, (const char *const[]){ "NAME", "HOST" });
        table_add_row(&t, (const char *const[]){ "caf\xc3\xa9s", NULL });
        table_add_row(&t, (const char *const[]){ "\033[m", "a\nb" });
        table_print(&t);
        cr_expect_str_eq(printed(), "NAME   HOST\ncaf\xc3\xa9s  -\n?[m    a?b\n");
}

Test(output, a_problem_shows_its_cause_and_cure, .init = cr_redirect_stdout) {
        _cleanup_(problems_done) Problems all = {};

        problem_print(problem_add(&all, "corosync-stopped", "corosync", "masked", "corosync"));
        problem_print(problem_add(&all, "fence-proven", "web\n2", "requester", "web1"));
        cr_expect_str_eq(printed(),
                "FAIL  corosync is not running\n      cause  it carries the messages between the hosts\n"
                "      cure   systemctl unmask corosync\n             systemctl start corosync\n"
                "ok    web1 can fence web?2\n");
        cr_expect_eq(problems_count(&all, SEVERITY_FAIL), 1);
        cr_expect_eq(problems_count(&all, SEVERITY_WARN), 0);
}
