/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "policy/settings.h"
#include "policy/slips.h"
#include "scratch.h"

static void set_up(void) {
        scratch_set_up();
        scratch_mkdir("d");
}

TestSuite(settings, .init = set_up, .fini = scratch_tear_down);

static int load(Settings **ret, ConfError *ret_error) {
        return settings_load(scratch_path("fence-virt.conf"), scratch_path("d"), ret, ret_error);
}

/* The settings of one file, which must be good. */
static Settings *load_text(const char *text) {
        Settings *s = NULL;
        ConfError error = {};

        scratch_write_text("fence-virt.conf", text);
        cr_assert_eq(load(&s, &error), 0, "%s: %s", text, error.message);
        return s;
}

static void expect_refused(const char *text, unsigned line, const char *message) {
        Settings *s = NULL;
        ConfError error = {};

        scratch_write_text("fence-virt.conf", text);
        cr_expect_eq(load(&s, &error), -EBADMSG, "%s", text);
        cr_expect_null(s);
        cr_expect(strstr(error.message, message), "%s: %s", text, error.message);
        cr_expect_str_eq(error.path, scratch_path("fence-virt.conf"));
        cr_expect_eq(error.line, line);
}

static void expect_defaults(const Settings *s) {
        cr_expect_str_eq(s->uris[0], "qemu:///system");
        cr_expect_null(s->uris[1]);
        cr_expect_not(s->only_host);
        cr_expect_eq(s->ended_here_usec, 0);
        cr_expect_eq(s->policy_default, POLICY_DEFAULT_DENY);
        cr_expect_eq(s->minimum_hash, HASH_SHA256);
        cr_expect_eq(s->multicast_challenge, HASH_SHA256);
        cr_expect(s->multicast_local_only);
        cr_expect(!s->tcp_local_only);
        cr_expect(!s->status_unknown_is_off);
        cr_expect_eq(s->operation_timeout_usec, 28 * USEC_PER_SEC);
        cr_expect_eq(s->connect_timeout_usec, 900 * USEC_PER_MSEC);
        cr_expect_eq(s->workers_max, 16);
        cr_expect_eq(s->limits.requester[LIMIT_QUERY].per_second, 50);
        cr_expect_eq(s->limits.requester[LIMIT_QUERY].burst, 200);
        cr_expect_eq(s->limits.requester[LIMIT_ACTION].per_second, 20);
        cr_expect_eq(s->limits.requester[LIMIT_ACTION].burst, 100);
        cr_expect_eq(s->limits.listener.per_second, 5000);
        cr_expect_eq(s->limits.listener.burst, 10000);
        cr_expect_eq(s->limits.in_flight, 64);
        cr_expect_eq(s->fence_limit.requester, 120);
        cr_expect_eq(s->fence_limit.key, 300);
        cr_expect_eq(s->fence_limit.host, 600);
}

Test(settings, without_a_file_everything_is_the_default) {
        _cleanup_(settings_freep) Settings *s = NULL, *none = NULL, *empty = NULL;
        ConfError error;

        cr_assert_eq(load(&s, &error), 0);
        expect_defaults(s);
        cr_assert_eq(settings_load(scratch_path("no"), scratch_path("nothing"), &none, &error), 0);
        expect_defaults(none);
        empty = load_text("");
        expect_defaults(empty);
}

Test(settings, every_key_is_read) {
        _cleanup_(settings_freep) Settings *s = load_text(
                "[Libvirt]\nURI=qemu:///system\nURI=lxc:///\nOnlyHost=yes\nEndedHereSec=90\n[Policy]\nDefault=allow\n"
                "[Authentication]\nMinimumHash=sha512\nMulticastChallenge=sha1\n"
                "[Multicast]\nLocalGuestsOnly=no\n[Tcp]\nLocalGuestsOnly=yes\n[Compatibility]\nUnknownIsOff=yes\n"
                "[Executor]\nOperationTimeoutSec=2min\nConnectTimeoutSec=0.25\nWorkersMax=64\n");

        cr_expect_str_eq(s->uris[0], "qemu:///system");
        cr_expect_str_eq(s->uris[1], "lxc:///");
        cr_expect_null(s->uris[2]);
        cr_expect(s->only_host);
        cr_expect_eq(s->ended_here_usec, 90 * USEC_PER_SEC);
        cr_expect_eq(s->policy_default, POLICY_DEFAULT_ALLOW);
        cr_expect_eq(s->minimum_hash, HASH_SHA512);
        cr_expect_eq(s->multicast_challenge, HASH_SHA1);
        cr_expect(!s->multicast_local_only);
        cr_expect(s->tcp_local_only);
        cr_expect(s->status_unknown_is_off);
        cr_expect_eq(s->operation_timeout_usec, 120 * USEC_PER_SEC);
        cr_expect_eq(s->connect_timeout_usec, 250 * USEC_PER_MSEC);
        cr_expect_eq(s->workers_max, 64);
}

Test(settings, the_minimum_hash_can_be_fx2) {
        _cleanup_(settings_freep) Settings *s = load_text("[Authentication]\nMinimumHash=fx2\n");

        cr_expect_eq(s->minimum_hash, HASH_FX2);
        cr_expect_eq(s->multicast_challenge, HASH_SHA256);
}

Test(settings, every_limit_is_read) {
        static const struct {
                const char *key;
                size_t offset;
                unsigned minimum, maximum;
        } table[] = {
                { "QuestionsPerSec", offsetof(Settings, limits.requester[LIMIT_QUERY].per_second), 0,
                        1000000 },
                { "QuestionsBurst", offsetof(Settings, limits.requester[LIMIT_QUERY].burst), 1, 1000000 },
                { "ActionsPerSec", offsetof(Settings, limits.requester[LIMIT_ACTION].per_second), 0,
                        1000000 },
                { "ActionsBurst", offsetof(Settings, limits.requester[LIMIT_ACTION].burst), 1, 1000000 },
                { "ListenerPerSec", offsetof(Settings, limits.listener.per_second), 0, 1000000 },
                { "ListenerBurst", offsetof(Settings, limits.listener.burst), 1, 1000000 },
                { "InFlight", offsetof(Settings, limits.in_flight), 0, 4096 },
                { "FencesPerMinuteRequester", offsetof(Settings, fence_limit.requester), 0, 10000 },
                { "FencesPerMinuteKey", offsetof(Settings, fence_limit.key), 0, 10000 },
                { "FencesPerMinuteHost", offsetof(Settings, fence_limit.host), 0, 10000 },
        };
        char text[128];

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                unsigned values[] = { table[i].minimum, 7, table[i].maximum };

                for (size_t k = 0; k < ELEMENTSOF(values); k++) {
                        _cleanup_(settings_freep) Settings *s = NULL;

                        (void) snprintf(text, sizeof(text), "[Limits]\n%s=%u\n", table[i].key, values[k]);
                        s = load_text(text);
                        cr_expect_eq(*(unsigned *) ((char *) s + table[i].offset), values[k], "%s", text);
                }
                (void) snprintf(text, sizeof(text), "[Limits]\n%s=%u\n", table[i].key, table[i].maximum + 1);
                expect_refused(text, 2, "expected a number");
                (void) snprintf(
                        text, sizeof(text), "[Limits]\n%s=%d\n", table[i].key, (int) table[i].minimum - 1);
                expect_refused(text, 2, "expected a number");
        }
}

Test(settings, what_is_at_the_limit_is_allowed) {
        static const struct {
                const char *text;
                uint64_t operation, connect;
                unsigned workers;
        } table[] = {
                { "OperationTimeoutSec=1\nConnectTimeoutSec=100ms\nWorkersMax=2", USEC_PER_SEC,
                        100 * USEC_PER_MSEC, 2 },
                { "OperationTimeoutSec=10min\nConnectTimeoutSec=1min\nWorkersMax=64", 600 * USEC_PER_SEC,
                        60 * USEC_PER_SEC, 64 },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                _cleanup_(settings_freep) Settings *s = NULL;
                char text[256];

                (void) snprintf(text, sizeof(text), "[Executor]\n%s\n", table[i].text);
                s = load_text(text);
                cr_expect_eq(s->operation_timeout_usec, table[i].operation);
                cr_expect_eq(s->connect_timeout_usec, table[i].connect);
                cr_expect_eq(s->workers_max, table[i].workers);
        }
}

Test(settings, what_is_out_of_range_is_refused_with_what_would_do) {
        static const struct {
                const char *text;
                const char *message;
        } table[] = {
                { "[Policy]\nDefault=", "expected deny or allow" },
                { "[Policy]\nDefault=Allow", "expected deny or allow" },
                { "[Policy]\nDefault=DENY", "write Default=deny, in lower case" },
                { "[Executor]\nBackend=AMQP", "write Backend=amqp, in lower case" },
                { "[Executor]\nDefault=deny", "it belongs in [Policy]" },
                { "[Policy]\nDefault=yes", "expected deny or allow" },
                { "[Authentication]\nMinimumHash=none", "expected sha1, sha256, sha512 or fx2" },
                { "[Authentication]\nMinimumHash=", "expected sha1, sha256, sha512 or fx2" },
                { "[Authentication]\nMinimumHash=FX2", "expected sha1, sha256, sha512 or fx2" },
                { "[Authentication]\nMulticastChallenge=fx2", "expected sha1, sha256 or sha512" },
                { "[Authentication]\nMulticastChallenge=none", "expected sha1, sha256 or sha512" },
                { "[Authentication]\nMulticastChallenge=md5", "expected sha1, sha256 or sha512" },
                { "[Compatibility]\nUnknownIsOff=maybe", "expected yes or no" },
                { "[Executor]\nOperationTimeoutSec=0.999999", "expected 1s to 10min" },
                { "[Executor]\nOperationTimeoutSec=600.000001", "expected 1s to 10min" },
                { "[Executor]\nOperationTimeoutSec=soon", "expected a number of seconds" },
                { "[Executor]\nConnectTimeoutSec=99ms", "expected 100ms to 1min" },
                { "[Executor]\nConnectTimeoutSec=61", "expected 100ms to 1min" },
                { "[Power]\nTurnSec=9", "expected 10s to 1min" },
                { "[Executor]\nConnectTimeoutSec=0", "expected 100ms to 1min" },
                { "[Executor]\nWorkersMax=1", "expected a number from 2 to 64" },
                { "[Executor]\nWorkersMax=65", "expected a number from 2 to 64" },
                { "[Executor]\nWorkersMax=many", "expected a number from 2 to 64" },
                { "[Libvirt]\nURI=qemu:///system lxc:///", "a URI cannot contain spaces" },
                { "[Libvirt]\nOnlyHost=perhaps", "expected yes or no" },
                { "[Libvirt]\nEndedHereSec=601", "expected 0 to 10min" },
                { "[Libvirt]\nEndedHereSec=infinity", "expected a number of seconds" },
                { "[Libvirt]\nUri=qemu:///system", "unknown key" },
                { "[Executor]\nWorkersMax=3\nWorkersMax=4", "given twice" },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++)
                expect_refused(table[i].text, strstr(table[i].text, "=4") ? 3 : 2, table[i].message);
}

Test(settings, only_host_conflicts_with_peer_backends) {
        expect_refused("[Libvirt]\nOnlyHost=yes\n[Executor]\nBackend=cluster\n", 0, "remove one of the two");
        expect_refused("[Libvirt]\nOnlyHost=yes\n[Executor]\nBackend=amqp\n", 0, "remove one of the two");
        expect_refused("[Executor]\nBackend=all\n", 2,
                "expected auto, rhevm, ovirt, cluster, amqp, delegate or libvirt");
}

Test(settings, drop_ins_are_read_in_order_and_later_values_win) {
        _cleanup_(settings_freep) Settings *s = NULL;

        scratch_write_text("d/20-b.conf", "[Executor]\nWorkersMax=20\n");
        scratch_write_text("d/10-a.conf",
                "[Executor]\nWorkersMax=10\nConnectTimeoutSec=2\n[Authentication]\nMinimumHash=sha512\n");
        scratch_write_text("d/30-c.conf~", "no configuration");
        s = load_text("[Executor]\nWorkersMax=5\nOperationTimeoutSec=5\n[Policy]\nDefault=allow\n");
        cr_expect_eq(s->workers_max, 20);
        cr_expect_eq(s->connect_timeout_usec, 2 * USEC_PER_SEC);
        cr_expect_eq(s->operation_timeout_usec, 5 * USEC_PER_SEC);
        cr_expect_eq(s->minimum_hash, HASH_SHA512);
        cr_expect_eq(s->policy_default, POLICY_DEFAULT_ALLOW);
}

Test(settings, a_bad_drop_in_is_refused_and_named) {
        Settings *s = NULL;
        ConfError error = {};

        scratch_write_text("fence-virt.conf", "[Executor]\nWorkersMax=5\n");
        scratch_write_text("d/a.conf", "[Executor]\n\nWorkersMax=0\n");
        cr_expect_eq(load(&s, &error), -EBADMSG);
        cr_expect_str_eq(error.path, scratch_path("d/a.conf"));
        cr_expect_eq(error.line, 3);
        scratch_remove(scratch_path("d/a.conf"));
        scratch_mkdir("d/a.conf");
        cr_expect_eq(load(&s, &error), -EBADMSG);
        cr_expect_str_eq(error.path, scratch_path("d/a.conf"));
        scratch_remove(scratch_path("d"));
        scratch_write_text("d", "");
        cr_expect_eq(load(&s, &error), -EBADMSG);
        cr_expect_str_eq(error.message, "the directory cannot be read: Not a directory");
        cr_expect_null(s);
}

Test(settings, uris_add_up_over_files_until_an_empty_one_resets_them) {
        static const struct {
                const char *file, *dropin;
                const char *uris[4];
        } table[] = {
                { "URI=a:///\nURI=b:///", "URI=c:///", { "a:///", "b:///", "c:///" } },
                { "URI=a:///\nURI=b:///", "URI=\nURI=c:///", { "c:///" } },
                { "URI=a:///\nURI=\nURI=b:///", "", { "b:///" } },
                { "URI=a:///", "URI=", { "qemu:///system" } },
                { "URI=a:///\nURI=b:///\nURI=a:///", "URI=b:///", { "a:///", "b:///" } },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                _cleanup_(settings_freep) Settings *s = NULL;
                char file[256], dropin[256];
                size_t n = 0;

                (void) snprintf(dropin, sizeof(dropin), "[Libvirt]\n%s\n", table[i].dropin);
                (void) snprintf(file, sizeof(file), "[Libvirt]\n%s\n", table[i].file);
                scratch_write_text("d/a.conf", dropin);
                s = load_text(file);
                for (; table[i].uris[n]; n++) {
                        cr_assert_not_null(s->uris[n], "row %zu", i);
                        cr_expect_str_eq(s->uris[n], table[i].uris[n], "row %zu", i);
                }
                cr_expect_null(s->uris[n], "row %zu", i);
        }
}

Test(settings, never_adds_up_and_is_checked_word_by_word) {
        _cleanup_(settings_freep) Settings *s = load_text("[Policy]\nNever=a  metadata:x\nNever=b\n"),
                                           *none = load_text("");
        static const char *const want[] = { "a", "metadata:x", "b" };

        for (size_t i = 0; i < ELEMENTSOF(want); i++)
                cr_expect_str_eq(s->never.entries.words[i], want[i]);
        cr_expect_null(s->never.entries.words[3]);
        cr_expect_null(none->never.entries.words);
        expect_refused("[Policy]\nNever=a\nNever=b metadata:\n", 3, "needs a label");
}

Test(settings, takes_16_uris_and_refuses_the_next) {
        char text[2048] = "[Libvirt]\n";

        for (unsigned i = 0; i < 16; i++) {
                size_t n = strlen(text);

                (void) snprintf(text + n, sizeof(text) - n, "URI=qemu+ssh://host%u/system\n", i);
        }
        _cleanup_(settings_freep) Settings *s = load_text(text);
        cr_expect_str_eq(s->uris[15], "qemu+ssh://host15/system");
        strcat(text, "URI=one:///more\n");
        expect_refused(text, 18, "there are 16 URIs already");
}

Test(settings, free_takes_null) {
        cr_expect_null(settings_free(NULL));
}

Test(settings, single_values_and_lists_take_comments_and_quotes) {
        _cleanup_(settings_freep) Settings *s = load_text(
                "\ufeff[Policy]\r\nDefault='allow' # for now\r\n[Executor]\nOperationTimeoutSec=5 s ; short\n"
                "[Libvirt]\nURI=\"lxc:///\"\u00a0\n[Cluster]\nPowerAgents=fence_a, fence_b # fence_c\nVotingOnly='q'\n");

        cr_expect_eq(s->policy_default, POLICY_DEFAULT_ALLOW);
        cr_expect_eq(s->operation_timeout_usec, 5 * USEC_PER_SEC);
        cr_expect_str_eq(s->uris[0], "lxc:///");
        cr_assert_eq(s->power_agents.n, 2);
        cr_expect_str_eq(s->power_agents.words[0], "fence_a");
        cr_expect_str_eq(s->voting_only.words[0], "q");
}

Test(settings, hosts_are_read_like_earlier_versions_and_anything_but_names_is_objected_to) {
        static const struct {
                const char *text, *first;
                unsigned line; /* of the objection */
        } table[] = {
                { "[Amqp]\nHosts=a\tb.test \\\n c\n", "a", 0 },
                { "[Amqp]\nHosts=a, b\n", "a,", 2 },
                { "[Amqp]\nHosts=\"a b\"\n", "\"a", 2 },
                { "[Amqp]\nHosts=a\nHosts=b # rack 4\n", "a", 3 },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                _cleanup_(settings_freep) Settings *s = load_text(table[i].text);

                cr_expect_str_eq(s->amqp_hosts.words[0], table[i].first);
                cr_expect_eq(s->objection.line, table[i].line, "%s", table[i].text);
        }
}

#define UUID  "6ee9d9e2-43a5-4e8c-a0f6-f4f9bd2e3a11"
#define GROUP "[Group]\nMembers=web2 web1\n"

static void print_slip(const ConfError *slip, void *userdata) {
        (void) fprintf(userdata, "%u: %s\n", slip->line, slip->message);
}

Test(settings, a_likely_slip_loads_with_one_warning) {
        static const struct {
                const char *file, *text, *warning; /* NULL: none */
        } table[] = {
                { "groups.d/web.conf", GROUP "Nodes=web1=node1 web2=node2" },
                { "groups.d/web.conf", GROUP "Nodes=web1=web2 web2=web1" },
                { "groups.d/web.conf", GROUP "Nodes=web1=n web1=N " UUID "=n" },
                { "groups.d/web.conf", "[Group]\nMembers=metadata:a=b " UUID "\nNodes=web1=node1" },
                { "groups.d/web.conf", GROUP "Nodes=node1=web1",
                        "3: Nodes=: the order is DOMAIN=NODE, unlike in pcmk_host_map; write web1=node1" },
                { "groups.d/web.conf", "[Group]\nMembers=" UUID "\nNodes=node1=" UUID,
                        "write " UUID "=node1" },
                { "groups.d/web.conf", GROUP "Nodes=wbe1=node1", "wbe1 is not in Members=" },
                { "groups.d/web.conf", GROUP "Nodes=web1=n web2=N", "web1 and web2 are both the node N" },
                { "groups.d/web.conf", GROUP "Nodes=web1=a web2=b web1=c", "web1 is both the node a and c" },
                { "groups.d/web.conf", GROUP "Members=key:web", "3: Members=: key:web is taken as" },
                { "groups.d/web.conf", GROUP "Members=web3=node3", "DOMAIN=NODE belongs in Nodes=" },
                { "groups.d/web", GROUP, "rename it to web.conf" },
                { "groups.d/web.CONF", "# web\n" GROUP, "rename it to web.conf" },
                { "groups.d/web.conf.txt", GROUP, "rename it to web.conf" },
                { "groups.d/a.b.cfg", GROUP, "rename it to a.b.conf" },
                { "groups.d/db", GROUP },
                { "groups.d/web~", GROUP },
                { "groups.d/web.conf.rpmsave", GROUP },
                { "groups.d/web.disabled", GROUP },
                { "groups.d/README", "One file for each [Group]." },
                { "fence-virt.conf.d/never", "[Policy]\nNever=db1", "rename it to never.conf" },
                { "web.conf", GROUP, "groups belong in groups.d" },
                { "fence_virt.conf", "[Policy]", "did you mean fence-virt.conf?" },
                { "channels.conf", "[Channels]" },
        };

        scratch_mkdir("groups.d");
        scratch_mkdir("fence-virt.conf.d");
        scratch_write_text("groups.d/db.conf", "[Group]\nMembers=db1\n");
        scratch_write_text("fence-virt.conf", "[Executor]\nBackend=libvirt\n");
        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                _cleanup_(rules_done) Rules rules = {};
                char said[1024] = "";
                FILE *f = fmemopen(said, sizeof(said), "w");

                scratch_write_text(table[i].file, table[i].text);
                cr_expect_eq(
                        rules_load(scratch, INVALID_GROUPS_FAIL, &rules, &(ConfError){}), 0, "row %zu", i);
                slips_find(scratch, print_slip, f);
                cr_assert_eq(fclose(f), 0);
                cr_expect(
                        table[i].warning ? strstr(said, table[i].warning) && !strchr(said, '\n')[1] : !*said,
                        "row %zu: %s", i, said);
                cr_assert_eq(unlink(scratch_path(table[i].file)), 0);
        }
}
