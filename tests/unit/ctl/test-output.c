/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/utf8.h"
#include "problems/problem.h"
#include "util/command.h"
#include "util/host-map.h"
#include "util/waiting.h"

#include <criterion/criterion.h>
#include <criterion/redirect.h>
#include <pty.h>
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

Test(output, a_column_that_is_empty_in_every_row_is_dropped, .init = cr_redirect_stdout) {
        _cleanup_(table_done) Table t = { .n_columns = 5 };

        table_add_row(&t, (const char *const[]){ "A", "B", "C", "D", "E" });
        table_add_row(&t, (const char *const[]){ NULL, "1", NULL, NULL, NULL });
        table_add_row(&t, (const char *const[]){ NULL, "2", NULL, "3", NULL });
        table_drop_empty_columns(&t);
        table_print(&t);
        cr_expect_str_eq(printed(), "B  D\n1  -\n2  3\n");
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
        Problem *p = problem_add(&all, PROBLEM_CHANNEL_MISSING, "web1");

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

Test(output, columns_align_for_wide_and_combining_characters, .init = cr_redirect_stdout) {
        _cleanup_(table_done) Table t = { .n_columns = 2 };

        table_add_row(&t, (const char *const[]){ "web", "a" });
        table_add_row(&t, (const char *const[]){ "\u6771\u4eac", "b" });
        table_add_row(&t, (const char *const[]){ "e\u0301", "c" });
        table_print(&t);
        cr_expect_str_eq(printed(), "web   a\n\u6771\u4eac  b\ne\u0301     c\n");
}

Test(output, prose_wraps_at_spaces_and_a_command_stays_whole) {
        static const struct {
                const char *text;
                size_t indent, width;
                const char *wrapped;
        } table[] = {
                { "", 0, 20, "" },
                { "the host has no such domain", 0, 0, "the host has no such domain" },
                { "the host has no such domain", 0, 27, "the host has no such domain" },
                { "the host has no such domain", 0, 20, "the host has no such\ndomain" },
                { "the host has no such domain", 2, 22, "the host has no such\n  domain" },
                { " the host has no such domain", 2, 23, " the host has no such\n   domain" },
                { "the host has no such domain", 10, 25, "the host has no such domain" },
                { "/etc/fence-virt/groups.d/web.conf is empty", 0, 20,
                        "/etc/fence-virt/groups.d/web.conf\nis empty" },
                { "the host has no \u6771\u4eac \u6771", 0, 20, "the host has no \u6771\u4eac\n\u6771" },
                { "It is off. Run: systemctl start fence-virt-exec", 0, 20,
                        "It is off. Run:\nsystemctl start fence-virt-exec" },
                { "Then run: a 'b  c'", 0, 20, "Then run: a 'b  c'" },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                _cleanup_free_ char *wrapped = text_wrap(table[i].text, table[i].indent, table[i].width);

                cr_expect_str_eq(wrapped, table[i].wrapped);
        }
}

#define SENTENCE "this host has no such domain"

static void print_each_kind(void) {
        _cleanup_(table_done) Table t = { .n_columns = 2, .ends_with_prose = true };

        output_line(SENTENCE);
        output_prose(SENTENCE);
        output_labelled(COLOUR_NONE, "ok  ", SENTENCE);
        table_add_row(&t, (const char *const[]){ "a", SENTENCE });
        table_print(&t);
}

Test(output, a_pipe_gets_whole_lines, .init = cr_redirect_stdout) {
        print_each_kind();
        cr_expect_str_eq(printed(), SENTENCE "\n" SENTENCE "\nok  " SENTENCE "\na  " SENTENCE "\n");
}

Test(output, a_terminal_gets_prose_in_its_width) {
        char text[256] = "";
        int master, slave;

        cr_assert_eq(openpty(&master, &slave, NULL, &(struct termios){}, &(struct winsize){ 24, 25 }), 0);
        cr_assert_eq(dup2(slave, STDOUT_FILENO), STDOUT_FILENO);
        print_each_kind();
        output_line("$");
        for (size_t n = 0; !strchr(text, '$'); n = strlen(text))
                cr_assert_gt(read(master, text + n, sizeof(text) - 1 - n), 0);
        *strchr(text, '$') = '\0';
        cr_expect_str_eq(text,
                SENTENCE "\nthis host has no such\ndomain\nok  this host has no such\n    domain\n"
                         "a  this host has no such\n   domain\n");
}

Test(output, a_terminal_has_one_line_for_nested_waits_and_loses_it_afterwards, .timeout = 60) {
        char text[256] = "";
        int master, slave;

        cr_assert_eq(openpty(&master, &slave, NULL, &(struct termios){}, NULL), 0);
        cr_assert_eq(dup2(slave, STDERR_FILENO), STDERR_FILENO);
        cr_assert_eq(setenv("TERM", "xterm", 1), 0);
        Waiting outer = waiting_begin(0, "kvm2"), inner = waiting_begin(0, "ssh");
        cr_expect_eq(inner.pid, 0);
        for (size_t n = 0; !strchr(text, '\r'); n = strlen(text))
                cr_assert_gt(read(master, text + n, sizeof(text) - 1 - n), 0);
        waiting_done(&inner);
        waiting_done(&outer);
        cr_assert_eq(write(slave, "$", 1), 1);
        for (size_t n = strlen(text); !strchr(text, '$'); n = strlen(text))
                cr_assert_gt(read(master, text + n, sizeof(text) - 1 - n), 0);
        cr_expect_str_eq(text, "\033[K\033[?7lWaiting for kvm2.\033[?7h\r\033[K$");
}

#define WEB1_UUID "6ee9d9e2-43a5-4e8c-a0f6-f4f9bd2e3a11"

static Identity identify(const void *userdata, const char *word) {
        if (streq(word, "web1") || streq(word, WEB1_UUID))
                return (Identity){ "web1", WEB1_UUID };
        return streq(word, "other") ? (Identity){ word, "0" } : identity_of_word(word);
}

Test(host_map, a_node_stands_for_its_domain_unless_that_is_ambiguous) {
        static const char *const files[][2] = {
                { "web", "[Group]\nMembers=web1 web2 web3 a=b\nNodes=web1=n1 web2=n2 web3=other a=b=db1\n" },
                { "db", "[Group]\nMembers=db1 db2 " WEB1_UUID "\nNodes=db1=n2 db2=n4 " WEB1_UUID
                        "=n1 =x y= z\n" },
        };
        static const struct {
                const char *group, *word;
                int result;
                const char *text;
        } table[] = {
                { NULL, "web2", 0, "web2" },
                { NULL, "unknown", 0, "unknown" },
                { NULL, "", 0, "" },
                { NULL, "x", 0, "x" },
                { NULL, "n4", 1, "db2" },
                { NULL, "N4", 1, "db2" },
                { "web", "n4", 0, "n4" },
                { NULL, "n1", 1, "web1" },
                { "db", "n1", 1, WEB1_UUID },
                { NULL, "other", 0, "other" },
                { NULL, "db1", 0, "db1" },
                { "web", "db1", 1, "a=b" },
                { "db", "n2", 1, "db1" },
                { NULL, "n2", -ENOTUNIQ,
                        "The node n2 is web2 in the group web, and db1 in the group db. Give the domain instead." },
        };
        _cleanup_(group_files_done) GroupFiles all = { must(calloc(ELEMENTSOF(files), sizeof(GroupFile))) };

        for (; all.n < ELEMENTSOF(files); all.n++)
                cr_assert_eq(group_file_parse(files[all.n][0], "path", files[all.n][1],
                                     strlen(files[all.n][1]), &all.list[all.n]),
                        0);
        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                _cleanup_free_ char *domain = NULL, *error = NULL;
                int r = host_map_resolve(
                        &(NodeScope){ &all, table[i].group, identify }, table[i].word, &domain, &error);

                cr_expect_eq(r, table[i].result, "%s", table[i].word);
                cr_expect_str_eq(r < 0 ? error : domain, table[i].text);
        }
}

Test(output, a_problem_shows_its_cause_and_cure, .init = cr_redirect_stdout) {
        _cleanup_(problems_done) Problems all = {};

        problem_print(problem_add(&all, PROBLEM_COROSYNC_STOPPED, "corosync", "host", "kvm1", "masked",
                              "corosync"),
                NULL);
        problem_print(problem_add(&all, PROBLEM_FENCE_PROVEN, "web\n2", "requester", "web1"), NULL);
        cr_expect_str_eq(printed(),
                "FAIL  corosync is not running on kvm1\n      cause  it carries the messages between the hosts\n"
                "      cure   systemctl unmask corosync\n             systemctl start corosync\n"
                "ok    web1 can fence web?2\n");
        cr_expect_eq(problems_count(&all, SEVERITY_FAIL), 1);
        cr_expect_eq(problems_count(&all, SEVERITY_WARN), 0);
}

Test(output, a_command_in_prose_ends_with_its_sentence) {
        static const struct {
                const char *text, *command;
        } table[] = {
                { "wait: it is rerun", NULL },
                { "Run: a && b", "a && b" },
                { "copy it: fence-virtctl key new web", "fence-virtctl key new web" },
                { "if it is off, run: virsh start web. If not, run: true", "virsh start web" },
                { "run: virsh start 'a. B'\\''. C' \"d. E\". Then wait",
                        "virsh start 'a. B'\\''. C' \"d. E\"" },
                { "run: fence-virtctl host kvm2. confirm-off", "fence-virtctl host kvm2. confirm-off" },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                size_t n = 0;
                const char *found = text_find_command(table[i].text, &n);
                _cleanup_free_ char *command = strndup(found ?: "", n);

                cr_expect_str_eq(command, table[i].command ?: "");
        }
}

Test(output, a_shown_cure_has_each_command_apart) {
        _cleanup_(problems_done) Problems all = {};
        Problem *p = problem_add(&all, PROBLEM_COROSYNC_STOPPED, "corosync", "host", "kvm1");
        json_object *screen = output_document();

        free(TAKE(p->cure, strdup("run: a. Otherwise run: b. Then start it")));
        problems_put_shown(screen, &all);
        json_object *shown = json_object_array_get_idx(json_object_object_get(screen, "problems"), 0);
        cr_expect_str_eq(json_object_to_json_string_ext(
                                 json_object_object_get(shown, "cure"), JSON_C_TO_STRING_PLAIN),
                "[{\"text\":\"run:\",\"command\":\"a\"},{\"text\":\"Otherwise run:\",\"command\":\"b\"},"
                "{\"text\":\"Then start it\",\"command\":null},{\"text\":\"\",\"command\":\"systemctl start corosync\"}]");
        json_object_put(screen);
}
