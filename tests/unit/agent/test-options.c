/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <string.h>
#include <sys/socket.h>

#include "options.h"
#include "transport.h"

enum { ARGUMENTS_MAX = 40 };

/* The arguments are separated by spaces. */
static unsigned parse(Options *o, const char *program, const char *words) {
        static char text[4096]; /* the options point into this text */
        char *argv[ARGUMENTS_MAX] = { (char[]){ "agent" } };
        int argc = 1;

        cr_assert_lt(strlen(words), sizeof(text));
        strcpy(text, words);
        for (char *w = strtok(text, " "); w && argc < ARGUMENTS_MAX - 1; w = strtok(NULL, " "))
                argv[argc++] = w;
        options_init(o, program_by_path(program));
        return options_parse_arguments(o, argc, argv);
}

static unsigned parse_input(Options *o, const char *program, const char *lines) {
        static char text[4096];

        cr_assert_lt(strlen(lines), sizeof(text));
        strcpy(text, lines);
        options_init(o, program_by_path(program));
        return options_parse_input(o, text);
}

Test(options, has_the_defaults_that_help_names) {
        Options o;

        cr_assert_eq(parse(&o, "fence_virt", ""), 0);
        cr_expect_eq(o.task, TASK_REQUEST);
        cr_expect_eq(o.action, ACTION_REBOOT);
        cr_expect_null(o.target);
        cr_expect_eq(o.timeout_sec, 30);
        cr_expect_eq(o.delay_sec, 0);
        cr_expect_eq(o.retransmit_tenths, 20);
        cr_expect_eq(o.port, 1229);
        cr_expect_eq(o.hash, HASH_SHA256);
        cr_expect_eq(o.auth, HASH_SHA256);
        cr_expect_str_eq(o.key_file, "/etc/cluster/fence_xvm.key");
        cr_expect_not(o.has_key_file);
        cr_expect_eq(o.family, AF_UNSPEC);
        cr_expect_str_eq(o.line_parameters, "115200,8N1");
        cr_expect_null(o.channel_address);
        cr_expect_not(o.help || o.version || o.use_uuid);
        cr_expect_eq(o.debug, 0);
}

static char *describe(const char *program, const char *words) {
        char *text;
        Options o;

        cr_assert_eq(parse(&o, program, words), 0, "%s", words);
        cr_assert_gt(asprintf(&text, "%d %s %s %u %d %s %u %u %u %d %d", o.action, o.target ?: "",
                             o.host ?: "", o.port, o.family, o.key_file, o.delay_sec, o.timeout_sec, o.debug,
                             o.help, o.version),
                0);
        return text;
}

Test(options, a_long_option_means_the_same_as_its_letter) {
        static const char *const table[][3] = {
                { "fence_virt", "--action=off --plug=vm1", "-o off -n vm1" },
                { "fence_virt", "--action status --plug -vm", "-o status -n -vm" },
                { "fence_virt", "--ip 10.0.0.1 --ipport=1230", "-T 10.0.0.1 -p 1230" },
                { "fence_xvm", "--ip=10.0.0.1", "-T 10.0.0.1" },
                { "fence_xvm", "--inet4-only", "-i ipv4" },
                { "fence_xvm", "--inet6-only", "-i ipv6" },
                { "fence_virt", "--key-file /k --delay 5", "-k /k -w 5" },
                { "fence_virt", "--power-timeout=7", "-t 7" },
                { "fence_virt", "--timeout 7", "-t 7" },
                { "fence_virt", "--verbose --verbose", "-d -d" },
                { "fence_virt", "--verbose-level=3", "-ddd" },
                { "fence_virt", "--help", "-?" },
                { "fence_virt", "--version", "-V" },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                _cleanup_free_ char *by_name = describe(table[i][0], table[i][1]),
                                    *by_letter = describe(table[i][0], table[i][2]);

                cr_expect_str_eq(by_name, by_letter, "%s", table[i][1]);
        }
}

Test(options, the_name_decides_which_program_it_is) {
        static const struct {
                const char *path, *name;
        } table[] = {
                { "/usr/sbin/fence_xvm", "fence_xvm" },
                { "fence_xvm", "fence_xvm" },
                { "./fence_virt", "fence_virt" },
                { "", "fence_virt" },
                { "/usr/sbin/fence_xvm/fence_virt", "fence_virt" },
                { "fence_xvm2", "fence_virt" },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++)
                cr_expect_str_eq(program_by_path(table[i].path)->name, table[i].name, "%s", table[i].path);
}

Test(options, every_letter_is_taken) {
        Options o;

        cr_assert_eq(parse(&o, "fence_virt",
                             "-d -d -D /dev/x -P 9600,7E2 -A 1.2.3.4 -p 7 -n vm1 -o OFF -t 5 -T h "
                             "-S 3 -C sha1 -c SHA512 -k /k -w 9 -u"),
                0);
        cr_expect_eq(o.debug, 2);
        cr_expect_str_eq(o.device, "/dev/x");
        cr_expect_str_eq(o.line_parameters, "9600,7E2");
        cr_expect_str_eq(o.channel_address, "1.2.3.4");
        cr_expect_eq(o.port, 7);
        cr_expect_str_eq(o.target, "vm1");
        cr_expect_eq(o.action, ACTION_OFF);
        cr_expect_eq(o.timeout_sec, 5);
        cr_expect_str_eq(o.host, "h");
        cr_expect_eq(o.cid, 3);
        cr_expect_eq(o.auth, HASH_SHA1);
        cr_expect_eq(o.hash, HASH_SHA512);
        cr_expect_str_eq(o.key_file, "/k");
        cr_expect(o.has_key_file);
        cr_expect_eq(o.delay_sec, 9);
        cr_expect(o.use_uuid);

        cr_assert_eq(parse(&o, "fence_xvm", "-i ipv6 -a ff05::7 -r 5 -H vm2"), 0);
        cr_expect_eq(o.family, AF_INET6);
        cr_expect_str_eq(o.group, "ff05::7");
        cr_expect_eq(o.retransmit_tenths, 5);
        cr_expect_str_eq(o.target, "vm2");
        cr_assert_eq(parse(&o, "fence_xvm", "-?"), 0);
        cr_expect(o.help);
        cr_assert_eq(parse(&o, "fence_xvm", "-h"), 0);
        cr_expect(o.help);
        cr_assert_eq(parse(&o, "fence_xvm", "-V"), 0);
        cr_expect(o.version);
}

Test(options, every_action_in_the_help_is_taken) {
        static const struct {
                const char *name;
                AgentTask task;
                Action action;
        } table[] = {
                { "null", TASK_REQUEST, ACTION_NULL },
                { "off", TASK_REQUEST, ACTION_OFF },
                { "on", TASK_REQUEST, ACTION_ON },
                { "reboot", TASK_REQUEST, ACTION_REBOOT },
                { "status", TASK_REQUEST, ACTION_STATUS },
                { "list", TASK_REQUEST, ACTION_LIST },
                { "list-status", TASK_REQUEST, ACTION_LIST },
                { "monitor", TASK_REQUEST, ACTION_MONITOR },
                { "validate-all", TASK_VALIDATE, ACTION_NULL },
                { "metadata", TASK_METADATA, ACTION_NULL },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                char words[64];
                Options o;

                cr_expect(strstr(option_by_letter(program_by_path("fence_virt"), 'o')->text, table[i].name));
                (void) snprintf(words, sizeof(words), "-o %s", table[i].name);
                cr_assert_eq(parse(&o, "fence_virt", words), 0);
                cr_expect_eq(o.task, table[i].task, "%s", table[i].name);
                cr_expect_eq(o.action, table[i].action, "%s", table[i].name);
        }
}

Test(options, counts_command_line_errors) {
        static const struct {
                const char *program, *words;
                unsigned n_errors;
        } table[] = {
                { "fence_virt", "-t x", 1 },
                { "fence_virt", "-t 5x", 1 },
                { "fence_virt", "-t 0", 1 },
                { "fence_virt", "-t -3", 1 },
                { "fence_virt", "-t 86401", 1 },
                { "fence_virt", "-t 99999999999999999999", 1 },
                { "fence_virt", "-p 0 -t x", 2 },
                { "fence_virt", "-p 65536", 1 },
                { "fence_virt", "-w -1", 1 },
                { "fence_virt", "-w x", 1 },
                { "fence_xvm", "-r 0", 1 },
                { "fence_xvm", "-i ipx", 1 },
                { "fence_xvm", "-a 10.0.0.1", 1 },
                { "fence_xvm", "-a fe80::1", 1 },
                { "fence_xvm", "-a group", 1 },
                { "fence_virt", "-o frob", 1 },
                { "fence_virt", "-o devstatus", 1 },
                { "fence_virt", "-c md5", 1 },
                { "fence_virt", "-C md5", 1 },
                { "fence_virt", "-S 1", 1 },
                { "fence_virt", "-S 0", 1 },
                { "fence_virt", "-S -1", 1 },
                { "fence_virt", "-S 4294967295", 1 },
                { "fence_virt", "-S 4294967294", 0 },
                { "fence_virt", "-P 115200", 1 },
                { "fence_virt", "-n a -n b", 1 },
                { "fence_virt", "-n a -H b", 1 },
                { "fence_virt", "-n web 1", 1 },
                { "fence_virt", "-Q", 1 },
                { "fence_virt", "-o", 1 },
                { "fence_virt", "-i ipv4", 1 }, /* the value of an unknown option is not reported */
                { "fence_xvm", "-D /dev/x", 1 },
                { "fence_xvm", "-S 2", 1 },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                Options o;

                cr_expect_eq(parse(&o, table[i].program, table[i].words), table[i].n_errors, "%s %s",
                        table[i].program, table[i].words);
        }
}

Test(options, a_domain_is_1_to_63_bytes_of_printable_utf8) {
        static const struct {
                const char *name;
                unsigned n_errors;
        } table[] = {
                { "x", 0 },
                { "nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn", 0 },
                { "nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn", 1 },
                { "k\xc3\xb6ln", 0 },
                { "k\xf6ln", 1 },
                { "a\033b", 1 },
                { "", 1 },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                char name[128], *argv[] = { (char[]){ "agent" }, (char[]){ "-n" }, name, NULL };
                Options o;

                strcpy(name, table[i].name);
                options_init(&o, program_by_path("fence_virt"));
                cr_expect_eq(options_parse_arguments(&o, 3, argv), table[i].n_errors, "row %zu", i);
                cr_expect_eq(o.target != NULL, table[i].n_errors == 0, "row %zu", i);
        }
}

Test(options, standard_input_is_lines_of_name_and_value) {
        Options o;

        cr_assert_eq(
                parse_input(&o, "fence_virt",
                        "# comment\n\n  action = off  \nPORT=vm1\nipaddr=10.0.0.1\nipport=7\nkey_file=/k\n"
                        "hash=sha512\nauth=sha1\ntimeout=9\ndelay=2\nvsock=3\nserial_device=/dev/x\n"
                        "serial_params=9600,8N1\nchannel_address=1.2.3.4\ndebug=3\nuse_uuid=1"),
                0);
        cr_expect_eq(o.action, ACTION_OFF);
        cr_expect_str_eq(o.target, "vm1");
        cr_expect_str_eq(o.host, "10.0.0.1");
        cr_expect_eq(o.port, 7);
        cr_expect_str_eq(o.key_file, "/k");
        cr_expect_eq(o.hash, HASH_SHA512);
        cr_expect_eq(o.auth, HASH_SHA1);
        cr_expect_eq(o.timeout_sec, 9);
        cr_expect_eq(o.delay_sec, 2);
        cr_expect_eq(o.cid, 3);
        cr_expect_str_eq(o.device, "/dev/x");
        cr_expect_str_eq(o.line_parameters, "9600,8N1");
        cr_expect_str_eq(o.channel_address, "1.2.3.4");
        cr_expect_eq(o.debug, 3);
        cr_expect(o.use_uuid);

        cr_assert_eq(
                parse_input(&o, "fence_xvm", "ip_family=ipv4\nmulticast_address=225.0.0.13\nretrans=7\r\n"),
                0);
        cr_expect_eq(o.family, AF_INET);
        cr_expect_str_eq(o.group, "225.0.0.13");
        cr_expect_eq(o.retransmit_tenths, 7);
}

Test(options, standard_input_knows_the_old_names) {
        static const char *const lines[] = { "plug=vm1\noption=status", "port=vm1\naction=status",
                "domain=vm1\naction=status",
                "nodename=a\nself=b\nagent=fence_xvm\nplug=vm1\naction=status" };

        for (size_t i = 0; i < ELEMENTSOF(lines); i++) {
                Options o;

                cr_assert_eq(parse_input(&o, "fence_xvm", lines[i]), 0, "%s", lines[i]);
                cr_expect_str_eq(o.target, "vm1");
                cr_expect_eq(o.action, ACTION_STATUS);
        }
}

Test(options, ignores_unknown_names_on_standard_input) {
        Options o;

        cr_assert_eq(
                parse_input(&o, "fence_xvm", "foo=bar\nbaz\nserial_device=/dev/x\n=\nport=vm1\naction=off"),
                0);
        cr_expect_str_eq(o.target, "vm1");
        cr_expect_null(o.device, "fence_xvm has no serial device");
}

Test(options, counts_errors_on_standard_input) {
        static const struct {
                const char *lines;
                unsigned n_errors;
        } table[] = {
                { "port=vm1\nplug=vm2\n", 1 },
                { "port\n", 1 },
                { "action=\n", 1 },
                { "action=\"off\"\n", 1 },
                { "timeout=x\nipport=0\n", 2 },
                { "vsock=1\n", 1 },
                { "debug\nuse_uuid\n", 0 },
                { "", 0 },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                Options o;

                cr_expect_eq(parse_input(&o, "fence_virt", table[i].lines), table[i].n_errors, "%s",
                        table[i].lines);
        }
}

#define BOM  "\xef\xbb\xbf"
#define NBSP "\xc2\xa0"

Test(options, a_question_never_becomes_a_reboot) {
        enum { REFUSED = _ACTION_MAX };
        static const struct {
                const char *lines;
                unsigned action;
        } table[] = {
                { BOM "action=status\nplug=vm1\n", ACTION_STATUS },
                { "plug=vm1\n" BOM "action=status\n", ACTION_STATUS },
                { "plug=vm1\r\nAction = STATUS \r\n", ACTION_STATUS },
                { "plug=vm1\raction=status\r", ACTION_STATUS },
                { NBSP "action" NBSP "=\tstatus" NBSP "\nplug=vm1" NBSP, ACTION_STATUS },
                { "action=status\naction=STATUS\nplug=vm1", ACTION_STATUS },
                { "action=monitor\noption=off\nplug=vm1", ACTION_MONITOR },
                { "option=off\naction=monitor\nplug=vm1", ACTION_MONITOR },
                { "plug=vm1\n# action=status\nlogin=root\n", ACTION_REBOOT },
                { "action: status\nplug=vm1", REFUSED },
                { "action status\nplug=vm1", REFUSED },
                { "action\nplug=vm1", REFUSED },
                { "action=\nplug=vm1", REFUSED },
                { "action==status\nplug=vm1", REFUSED },
                { "status\nplug=vm1", REFUSED },
                { "-o status\nplug=vm1", REFUSED },
                { "--action=status\nplug=vm1", REFUSED },
                { "\"action=status\"\nplug=vm1", REFUSED },
                { "\xe2\x80\x8b"
                  "action=status\nplug=vm1",
                        REFUSED },
                { "acton=stats\nplug=vm1", REFUSED },
                { "operation=status\nplug=vm1", REFUSED },
                { "debug=1 action=status\nplug=vm1", REFUSED },
                { "action=status\naction=reboot\nplug=vm1", REFUSED },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                Options o;
                unsigned n_errors = parse_input(&o, "fence_virt", table[i].lines);

                cr_expect_eq(n_errors > 0 ? REFUSED : o.action, table[i].action, "%s", table[i].lines);
                cr_expect_str_eq(o.target, "vm1", "%s", table[i].lines);
        }
}

Test(options, the_configured_domain_wins_over_the_one_that_pacemaker_added) {
        static const struct {
                const char *lines[3];
                const char *target; /* NULL: refused */
        } table[] = {
                { { "nodename=node2", "port=node2", "plug=web2" }, "web2" }, /* up to 3.0.0 */
                { { "nodename=node2", "plug=node2", "port=web2" }, "web2" }, /* since 3.0.1 */
                { { "nodename=node2", "port=node2", "domain=web2" }, "web2" },
                { { "nodename=node2", "plug=node2", "domain=web2" }, "web2" },
                { { "nodename=node2", "port=node2", "plug=node2" }, "node2" },
                { { "nodename=node2", "port=node2", "plug=" }, "node2" },
                { { "nodename=node2", "port=web2", "plug=web2" }, "web2" }, /* also in pcmk_host_map */
                { { "nodename=node2", "port=web2", "" }, "web2" },
                { { "nodename=node2", "port=web3", "plug=web2" }, NULL },
                { { "nodename=node2", "port=web2", "domain=node2" }, NULL },
                { { "nodename=node2", "port=node2", "port=web2" }, NULL },
                { { "nodename=node2\nport=node2", "plug=node2", "domain=web2" }, NULL },
                { { "", "port=node2", "plug=web2" }, NULL },
                { { "nodename=a-node-whose-name-is-longer-than-that-of-any-domain.cluster.example.org",
                          "port=a-node-whose-name-is-longer-than-that-of-any-domain.cluster.example.org",
                          "plug=web2" },
                        "web2" },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++)
                for (size_t order = 0; order < 6; order++) {
                        const char *const *l = table[i].lines;
                        size_t step = 1 + order / 3;
                        char text[512];
                        Options o;

                        (void) snprintf(text, sizeof(text), "%s\n%s\n%s\n", l[order % 3],
                                l[(order + step) % 3], l[(order + 2 * step) % 3]);
                        cr_expect_eq(parse_input(&o, "fence_virt", text), !table[i].target, "%s", text);
                        if (table[i].target)
                                cr_expect_str_eq(o.target, table[i].target, "%s", text);
                }
}

Test(options, an_empty_value_means_the_default) {
        Options o, defaults;

        cr_assert_eq(parse_input(&defaults, "fence_virt", ""), 0);
        for (const OptionRow *row = option_rows; row < option_rows + OPTIONS_MAX; row++) {
                char text[64];

                if (!row->name || row->parse == parse_action)
                        continue;
                (void) snprintf(text, sizeof(text), "%s= \r\n", row->name);
                cr_expect_eq(parse_input(&o, "fence_xvm", text), 0, "%s", row->name);
                cr_expect_eq(parse_input(&o, "fence_virt", text), 0, "%s", row->name);
                cr_expect(!o.target && !o.debug && !o.use_uuid && !o.has_key_file && !transport_choose(&o) &&
                                  o.timeout_sec == defaults.timeout_sec && o.port == defaults.port,
                        "%s", row->name);
        }
}

Test(options, booleans_are_spelt_as_in_pacemaker) {
        static const char *const words[2][5] = { { "0", "n", "no", "Off", "FALSE" },
                { "1", "y", "yes", "On", "TRUE" } };

        for (unsigned on = 0; on < 2; on++)
                for (size_t i = 0; i < ELEMENTSOF(words[on]); i++) {
                        char text[64];
                        Options o;

                        (void) snprintf(
                                text, sizeof(text), "debug=%s\nuse_uuid=%s", words[on][i], words[on][i]);
                        cr_expect_eq(parse_input(&o, "fence_xvm", text), 0);
                        cr_expect(o.debug == on && o.use_uuid == on, "%s", text);
                }
}

Test(options, ipaddr_alone_does_not_take_fence_xvm_off_multicast) {
        Options o;

        cr_assert_eq(parse_input(&o, "fence_xvm", "ipaddr=10.0.0.1\n"), 0);
        cr_expect_str_eq(transport_choose(&o)->name, "multicast");
        cr_expect_str_eq(o.optional_host, "10.0.0.1");
}

Test(options, a_domain_is_needed_where_one_is_acted_upon) {
        static const struct {
                const char *words;
                unsigned n_errors;
        } table[] = {
                { "-o off", 1 },
                { "-o on", 1 },
                { "-o reboot", 1 },
                { "-d", 1 },
                { "-o status", 1 },
                { "-o validate-all", 1 },
                { "-o list", 0 },
                { "-o list-status", 0 },
                { "-o monitor", 0 },
                { "-o null", 0 },
                { "-o metadata", 0 },
                { "-o off -n vm1", 0 },
                { "-o validate-all -n vm1", 0 },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                Options o;

                cr_assert_eq(parse(&o, "fence_xvm", table[i].words), 0);
                cr_expect_eq(options_check(&o), table[i].n_errors, "%s", table[i].words);
        }
}

Test(options, keyed_transports_require_a_hash) {
        static const struct {
                const char *program, *words;
                unsigned n_errors;
        } table[] = {
                { "fence_xvm", "-o list -c none", 1 },
                { "fence_xvm", "-o list -C none", 1 },
                { "fence_virt", "-o list -T h -c none -C none", 1 },
                { "fence_virt", "-o list -S 2 -C none", 1 },
                { "fence_virt", "-o list -D /dev/x -c none -C none", 0 },
                { "fence_virt", "-o list -c none -C none", 0 },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                Options o;

                cr_assert_eq(parse(&o, table[i].program, table[i].words), 0);
                cr_expect_eq(
                        options_check(&o), table[i].n_errors, "%s %s", table[i].program, table[i].words);
        }
}

Test(options, family_and_group_have_to_agree) {
        Options o;

        cr_assert_eq(parse(&o, "fence_xvm", "-o list -i ipv4 -a ff05::3:1"), 0);
        cr_expect_eq(options_check(&o), 1);
        cr_assert_eq(parse(&o, "fence_xvm", "-o list -i ipv6 -a 225.0.0.12"), 0);
        cr_expect_eq(options_check(&o), 1);
        cr_assert_eq(parse(&o, "fence_xvm", "-o list -i auto -a ff05::3:1"), 0);
        cr_expect_eq(options_check(&o), 0);
}

Test(options, select_the_transport) {
        static const struct {
                const char *program, *words, *transport;
        } table[] = {
                { "fence_virt", "-A 10.0.2.180", "VM channel" },
                { "fence_virt", "-A 10.0.2.179 -D /dev/x", "serial device" },
                { "fence_virt", "-T h", "tcp" },
                { "fence_virt", "-S 2", "vsock" },
                { "fence_virt", "-D /dev/x", "serial device" },
                { "fence_virt", "-D /dev/x -T h", "tcp" },
                { "fence_virt", "-S 2 -T h", "tcp" },
                { "fence_xvm", "", "multicast" },
                { "fence_xvm", "-T h", "tcp" },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                Options o;

                cr_assert_eq(parse(&o, table[i].program, table[i].words), 0);
                cr_expect_str_eq(transport_choose(&o)->name, table[i].transport, "%s %s", table[i].program,
                        table[i].words);
        }
}

/* The VM channel must not be a default, because anybody with its address could answer. */
Test(options, select_no_transport_by_default) {
        static const struct {
                const char *program, *words;
                bool chosen;
        } table[] = {
                { "fence_virt", "-o list", false },
                { "fence_virt", "-k /x -p 1 -P 9600,8N1 -c none", false },
                { "fence_virt", "-T h", true },
                { "fence_virt", "-S 2", true },
                { "fence_virt", "-D /dev/x", true },
                { "fence_virt", "-A 10.0.2.179", true },
                { "fence_xvm", "-o list", true },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                Options o;

                cr_assert_eq(parse(&o, table[i].program, table[i].words), 0);
                cr_expect_eq(transport_choose(&o) != NULL, table[i].chosen, "%s %s", table[i].program,
                        table[i].words);
        }
}
