/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "command.h"
#include "doctor/firewall-rules.h"
#include "doctor/sed-command.h"
#include "file-io.h"
#include "output.h"

#include <criterion/criterion.h>
#include <string.h>

Test(doctor, sed_replaces_exactly_one_word) {
        static const struct {
                const char *before, *word, *after, *replacement;
        } rows[] = {
                { "# wbe2\n[Group]\nMembers=web1 ", "wbe2", "\n# wbe2\n", "web2" },
                { "Members=web22 xweb2 ", "web2", " web2x", "web3" },
                { "Members=aXb ", "a.b", "\r\n", "c" },
                { "Members=", "\"web1 web2\"", "\n", "web1 web2" },
                { "Members=", "'$(touch x)'/[a]*^\\1&;w y", "\n", "a/&\\1'" },
                { "Members=\xc3\xa4 ", "\xc3\xa4", "\n", "<b>" },
        };
        char path[] = "/tmp/it's a file.XXXXXX", result[256];

        cr_assert(safe_close(mkstemp(path)) == -1 && access(path, F_OK) == 0);
        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                size_t start = strlen(rows[i].before);
                _cleanup_free_ char *text = text_format(
                                            "%s%s%s", rows[i].before, rows[i].word, rows[i].after),
                                    *wanted = text_format(
                                            "%s%s%s", rows[i].before, rows[i].replacement, rows[i].after),
                                    *command = sed_command(path, text, start, start + strlen(rows[i].word),
                                            rows[i].replacement),
                                    *output = NULL;

                cr_assert_not_null(command, "row %zu", i);
                cr_assert_eq(
                        write_file_atomic(path, &(FileContents){ .bytes = text, .size = strlen(text) }), 0);
                cr_expect(command_run(COMMAND("sh", "-c", command), &output), "%s", command);
                cr_assert_geq(read_file_string(AT_FDCWD, path, 0, result, sizeof(result)), 0);
                cr_expect_str_eq(result, wanted, "%s", command);
        }
        cr_assert_eq(unlink(path), 0);
}

Test(doctor, sed_is_not_offered_for_what_it_cannot_address) {
        cr_expect_null(sed_command("f", "a\nb", 0, 3, "c"));
        cr_expect_null(sed_command("f", "a\033b", 0, 3, "c"));
        cr_expect_null(sed_command("f", "a", 0, 1, "c\nd"));
        cr_expect_null(sed_command("f", "a", 0, 0, "c"));
        cr_expect_null(sed_command("f", "aaa", 1, 3, "c"), "the word overlaps an earlier match");
}

#define OPEN   "-P INPUT ACCEPT\n-P FORWARD DROP\n"
#define CLOSED "-P INPUT DROP\n"

Test(doctor, iptables_rules_are_read_in_order) {
        static const struct {
                const char *rules;
                bool blocks;
        } rows[] = {
                { "", false },
                { OPEN, false },
                { CLOSED, true },
                { OPEN "-A INPUT -j REJECT --reject-with icmp-host-prohibited", true },
                { OPEN "-A INPUT -p tcp -m tcp --dport 1229 -j DROP", true },
                { OPEN "-A INPUT -p udp -m udp --dport 1229 -j DROP", false },
                { OPEN "-A INPUT -p tcp -m tcp --dport 12290 -j DROP", false },
                { OPEN "-A INPUT -s 10.0.0.9/32 -j DROP", false },
                { OPEN "-A INPUT -j DROP\n-A INPUT -p tcp -m tcp --dport 1229 -j ACCEPT", true },
                { OPEN "-A INPUT -p tcp -m tcp --dport 1229 -j ACCEPT\n-A INPUT -j DROP", false },
                { CLOSED "-A INPUT -p tcp -m multiport --dports 22,1200:1300 -j ACCEPT", false },
                { CLOSED "-A INPUT -p tcp -m tcp --dport 22 -j ACCEPT\n-A INPUT -p icmp -j ACCEPT", true },
                { CLOSED
                        "-A INPUT -i lo -j ACCEPT\n-A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT",
                        true },
                { CLOSED "-A INPUT -i virbr0 -j ACCEPT", false },
                { CLOSED "-A INPUT -j mine\n-A mine -p tcp -m tcp --dport 1229 -j ACCEPT", false },
                { CLOSED "-A FORWARD -p tcp -m tcp --dport 1229 -j ACCEPT", true },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++)
                cr_expect_eq(
                        iptables_blocks(rows[i].rules, "tcp", 1229), rows[i].blocks, "%s", rows[i].rules);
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
