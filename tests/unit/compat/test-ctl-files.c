/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The proofs of "fence-virtctl test --real", and the configuration files that fence-virtctl writes. */

#include "golden.h"

#include "channel/channel.h"
#include "journal/history.h"
#include "setup/connect-plan.h"
#include "setup/group-edit.h"

/* For its static writer. */
#include "setup/host-power.c" /* NOLINT(bugprone-suspicious-include) */

/* With a fixed time. */
#define time(ret) SAMPLE_CLOCK_SEC
#include "journal/history-proofs.c" /* NOLINT(bugprone-suspicious-include) */

#define PROOF "proofs/" SAMPLE_UUID(1)

static void set_up(void) {
        scratch_set_up();
        scratch_relocate(DIR_CTL_STATE, "proofs");
        cr_assert_eq(chdir(scratch), 0);
}

TestSuite(proofs, .init = set_up, .fini = scratch_tear_down);

Test(proofs, a_member_stays_proven) {
        const struct timespec times[] = { { SAMPLE_CLOCK_SEC }, { SAMPLE_CLOCK_SEC } };

        cr_expect_str_eq(state_dir_rules(DIR_CTL_STATE)->path, "/var/lib/fence-virtctl");
        scratch_mkdir("proofs");
        golden_install(PROOF, PROOF);
        cr_assert_eq(utimensat(AT_FDCWD, PROOF, times, 0), 0);
        cr_expect_eq(history_of_member(NULL, SAMPLE_UUID(1)).proven_usec, SAMPLE_CLOCK_SEC * USEC_PER_SEC);
        cr_expect_eq(history_of_member(NULL, SAMPLE_UUID(2)).proven_usec, 0);
}

Test(proofs, new_proofs_have_the_same_lines) {
        char text[256];

        cr_assert_geq(history_add_proof(SAMPLE_UUID(1), "web2"), 0);
        cr_assert_geq(history_add_proof(SAMPLE_UUID(1), "192.0.2.1"), 0);
        cr_assert_gt(read_file_string(AT_FDCWD, PROOF, 0, text, sizeof(text)), 0);
        golden_expect(PROOF, text, strlen(text));
}

/* A command that wrote other bytes would report a change on a host that is set up already. */
TestSuite(setup, .init = set_up, .fini = scratch_tear_down);

Test(setup, add_writes_the_same_group) {
        static const struct {
                GroupKey key;
                const char *word;
        } words[] = { { GROUP_MEMBERS, "web1" }, { GROUP_ALLOW_ABSENT, "web1" },
                { GROUP_NODES, "web1=node1" }, { GROUP_MEMBERS, "web2" }, { GROUP_ALLOW_ABSENT, "web2" },
                { GROUP_NODES, "web2=node2" }, { GROUP_MEMBERS, "web3" }, { GROUP_ALLOW_ABSENT, "web3" },
                { GROUP_SOURCES, "key:web" } };
        _cleanup_(group_file_done) GroupFile written = {}, g = {};
        char text[512] = "";

        cr_assert_eq(group_file_parse("web", "web.conf", "", 0, &written), 0);
        for (size_t i = 0; i < ELEMENTSOF(words); i++)
                cr_assert_geq(group_edit_append(&written, words[i].key, words[i].word), 0);
        golden_expect_text("group", written.text);

        size_t size = golden_read("group", text, sizeof(text));
        cr_assert_eq(group_file_parse("web", "web.conf", text, size, &g), 0);
        cr_expect_str_eq(group_file_node(&g, identity_of_word("web2")) ?: "", "node2");
        cr_expect(group_file_member(&g, identity_of_word("web3")) && group_file_key_source(&g, "web"));
}

Test(setup, the_channel_that_add_has_defined_is_served) {
        const char *reason = "";
        char xml[4096] = "";
        Channels c;

        size_t size = golden_read("channel.xml", xml, sizeof(xml));
        cr_assert_geq(channels_parse(xml, size, NULL, &c, &reason), 0, "%s", reason);
        cr_expect_str_eq(c.uuid, SAMPLE_UUID(1));
        cr_expect(c.has_name && channels_have(&c, CHANNEL_SHARED) && !c.unserved && !c.flaw);
}

Test(setup, connect_writes_the_same_corosync_conf) {
        char arguments[][32] = { "kvm1=10.77.0.11", "kvm2=" SAMPLE_ADDRESS }, text[1024] = "";
        _cleanup_(connect_plan_done) ConnectPlan p = {};
        Nodes nodes = {};
        unsigned line;

        for (size_t i = 0; i < ELEMENTSOF(arguments); i++)
                cr_assert_null(connect_plan_add_host(&p, arguments[i], WISH_CONNECTED));
        cr_assert_null(connect_plan_make(&p));
        golden_expect_text("corosync.conf", p.conf);

        (void) golden_read("corosync.conf", text, sizeof(text));
        cr_assert_null(nodes_parse(text, &nodes, NULL, &line));
        cr_expect(nodes.n == 2 && !nodes.objection);
        cr_expect(nodes_find(&nodes, "kvm1") == 1 && nodes_find(&nodes, SAMPLE_ADDRESS) == 2);
}

/* Does to the text what "host kvm2 power" does to power.conf, with the password "secret". */
static void add_device(PowerFile *f, const Arguments *a) {
        const PowerJob job = { .host = "kvm2", .system_uuid = SAMPLE_SYSTEM_UUID };
        Transaction t = {};
        ConfError e = {};

        scratch_write_text("password", "secret\n");
        cr_assert(freopen("password", "re", stdin));
        f->conf = power_conf_free(f->conf);
        cr_assert_eq(
                power_conf_parse("power.conf", f->text, strlen(f->text), &f->conf, &e), 0, "%s", e.message);
        _cleanup_free_ char *settings = format_settings(a, NULL);
        _cleanup_(candidate_done) Candidate c = {};
        cr_assert_eq(make_candidate(&t, a, f, &job, settings, &c), 0, "%s", t.error);
        _cleanup_free_ char *device = format_candidate(&c), *before = f->text;
        f->text = must(power_conf_replace(before, NULL, device));
}

Test(setup, host_power_writes_the_same_power_conf) {
        char ip[] = "ip=10.78.0.112", user[] = "username=fence", lanplus[] = "lanplus=1",
             cipher[] = "cipher=3", plug[] = "plug=1";
        _cleanup_(power_file_done) PowerFile f = { .text = must(strdup("")) };

        add_device(&f, &(Arguments){ .flags.may_power_off = true,
                               .host = "kvm2",
                               .agent = "fence_ipmilan",
                               .options = (char *[]){ ip, user, lanplus, cipher, NULL } });
        add_device(&f, &(Arguments){ .flags = { .test = true, .probe = SAMPLE_ADDRESS ":2222" },
                               .host = "kvm2",
                               .agent = "fence_netio",
                               .options = (char *[]){ ip, user, plug, NULL } });
        golden_expect_text("power.conf/two-devices", f.text);
}

Test(setup, the_test_of_a_device_with_a_uuid_keeps_its_text) {
        char settings[] = "[Power]\nHost=kvm2\nAgent=fence_ipmilan\nOption=ip=10.78.0.112\n", text[512] = "";
        _cleanup_(power_conf_freep) PowerConf *untested = NULL, *c = NULL;
        ConfError e = {};

        cr_assert_eq(power_conf_parse("power.conf", settings, strlen(settings), &untested, &e), 0, "%s",
                e.message);
        _cleanup_free_ char *written = format_candidate(&(Candidate){ .settings = settings,
                .tested = host_device_test_mark(
                        power_conf_find(untested, "kvm2", 0), SAMPLE_SYSTEM_UUID, true),
                .delay_msec = 6500 });
        golden_expect_text("power.conf/tested", written);

        size_t size = golden_read("power.conf/tested", text, sizeof(text));
        cr_assert_eq(power_conf_parse("power.conf", text, size, &c, &e), 0, "%s", e.message);
        const HostDevice *bmc = power_conf_find(c, "kvm2", 0);
        cr_assert(bmc);
        cr_expect(host_device_is_tested(bmc, SAMPLE_SYSTEM_UUID) && bmc->tested_delay_msec == 6500);
        cr_expect_not(host_device_is_tested(bmc, SAMPLE_UUID(1)), "the host was replaced");
}
