/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Abridged crm_mon output of Pacemaker 2.1.5 for three nodes, of which kvm3 had lost power. */

#include <criterion/criterion.h>

#include <stdio.h>
#include <string.h>

#include "pacemaker.h"

#define QUORUM              "<current_dc present=\"true\" name=\"kvm1\" id=\"1\" with_quorum=\"true\"/>"
#define OPTIONS             "<cluster_options stonith-enabled=\"true\" symmetric-cluster=\"true\"/>"
#define DEVICE              "<resource id=\"power\" resource_agent=\"stonith:fence_ipmilan\" role=\"Started\"/>"
#define NODE                "<node name=\"kvm3\" id=\"3\" online=\"false\" unclean=\"false\" type=\"member\"/>"
#define EVENT(action, rest) "<fence_event action=\"" action "\" target=\"kvm3\" origin=\"kvm1\" " rest "/>"
#define DONE                EVENT("reboot", "status=\"success\" delegate=\"kvm1\" completed=\"2026-12-23 16:09:51Z\"")

#define CIB              "<configuration><resources/></configuration>"
#define REGISTERED(code) "<pacemaker-result><status code=\"" code "\"/></pacemaker-result>"

enum { DONE_SEC = 1798042191 };

static size_t read_all(const char *quorum, const char *options, const char *device, const char *node,
        const char *events, NodeStatus *ret, const char **ret_why) {
        char xml[4096];
        (void) snprintf(xml, sizeof(xml),
                "<pacemaker-result api-version=\"2.25\"><summary>%s%s</summary><nodes><node name=\"kvm1\" id=\"1\" "
                "online=\"true\" unclean=\"false\" type=\"member\"/>%s</nodes><resources>%s</resources>"
                "<fence_history>%s</fence_history><status code=\"0\" message=\"OK\"/></pacemaker-result>",
                quorum, options, node, device, events);

        return pacemaker_parse(&(PacemakerOutput){ xml, CIB, REGISTERED("0") },
                &(OutageQuery){ .local_node = 1 }, DONE_SEC + 5, ret, 8, ret_why);
}

static FenceStatus read_events(const char *node, const char *events) {
        NodeStatus f[8];
        const char *why;

        cr_assert_eq(read_all(QUORUM, OPTIONS, DEVICE, node, events, f, &why), 2);
        cr_assert_null(why);
        cr_assert_eq(f[0].fence.node, 1);
        cr_assert_not(f[0].fence.off);
        cr_assert_eq(f[0].fence.n, 0);
        cr_assert_eq(f[1].fence.node, 3);
        return f[1].fence;
}

Test(pacemaker, reports_fenced_nodes) {
        FenceStatus f = read_events(NODE, DONE);

        cr_expect(f.off);
        cr_expect_not(f.pending);
        cr_expect_eq(f.n, 1);
        cr_expect(f.requested_here && !f.manual);
        cr_expect_eq(f.last_sec, DONE_SEC);
        cr_expect_eq(f.ago_usec, 5 * USEC_PER_SEC);

        f = read_events(
                NODE, DONE EVENT("off", "status=\"success\" completed=\"2026-12-23 16:09:52.123456Z\""));
        cr_expect_eq(f.n, 2);
        cr_expect_eq(f.last_sec, DONE_SEC + 1);
}

Test(pacemaker, has_no_method_for_a_node_that_it_leaves_alone) {
        static const struct {
                const char *options, *state, *events;
                bool has_method;
                const char *resources;
        } rows[] = {
                { "", "online='true' unclean='false'", "", true },
                { "", "online='false' unclean='true'", "", true },
                { "", "online='false' unclean='false'", "", false },
                { "", "online='false' unclean='false'", EVENT("off", "status='pending'"), true },
                { "maintenance-mode='true'", "online='false' unclean='true'", "", false },
                { "", "online='true' unclean='false'", "", false, "<resource managed='false'/>" },
                { "", "online='true' unclean='false'", "", true,
                        "<resource managed='false'/><resource managed='true'/>" },
        };
        const char *
                cib = "<configuration><resources><primitive id='p' class='stonith' type='fence_ipmilan'/></resources></configuration>",
               *why;
        NodeStatus status;
        char xml[1024];

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                (void) snprintf(xml, sizeof(xml),
                        "<pacemaker-result><summary>" QUORUM
                        "<cluster_options %s/></summary><nodes><node name='kvm3' id='3' type='member' %s/></nodes>"
                        "<resources>%s</resources><fence_history>%s</fence_history></pacemaker-result>",
                        rows[i].options, rows[i].state, rows[i].resources ?: "", rows[i].events);
                cr_assert_eq(pacemaker_parse(&(PacemakerOutput){ xml, cib, REGISTERED("0") },
                                     &(OutageQuery){}, 0, &status, 1, &why),
                        1);
                cr_expect_eq(status.has_method, rows[i].has_method, "row %zu", i);
        }
}

Test(pacemaker, other_events_cut_no_power) {
        static const char *const events[] = { "",
                EVENT("on", "status=\"success\" completed=\"2026-12-23 16:09:51Z\""),
                EVENT("off",
                        "status=\"failed\" exit-reason=\"No route\" completed=\"2026-12-23 16:09:51Z\""),
                EVENT("off", "status=\"success\" completed=\"2026-12-23 17:09:51 +01:00\""),
                EVENT("off", "status=\"success\" completed=\"yesterday\""),
                EVENT("off", "status=\"success\"") };

        for (size_t i = 0; i < ELEMENTSOF(events); i++)
                cr_expect_eq(read_events(NODE, events[i]).n, 0, "%s", events[i]);
        cr_expect(read_events(NODE, EVENT("reboot", "status=\"pending\" extended-status=\"1\"")).pending);
}

Test(pacemaker, a_host_that_ought_to_be_fenced_is_not_off) {
        cr_expect_not(read_events(
                "<node name=\"kvm3\" id=\"3\" online=\"false\" unclean=\"true\" type=\"member\"/>", DONE)
                              .off);
        cr_expect_not(read_events(
                "<node name=\"kvm3\" id=\"3\" online=\"true\" unclean=\"false\" type=\"member\"/>", DONE)
                              .off);
}

Test(pacemaker, reports_why_the_output_is_unusable) {
        static const struct {
                const char *quorum, *options, *device, *why;
        } cases[] = {
                { "<current_dc present=\"true\" with_quorum=\"false\"/>", OPTIONS, DEVICE, "quorum" },
                { "<current_dc present=\"false\"/>", OPTIONS, DEVICE, "quorum" },
                { QUORUM, "<cluster_options stonith-enabled=\"false\"/>", DEVICE, "stonith-enabled" },

        };
        const char *why;
        NodeStatus f[8];

        for (size_t i = 0; i < ELEMENTSOF(cases); i++) {
                cr_expect_eq(
                        read_all(cases[i].quorum, cases[i].options, cases[i].device, NODE, DONE, f, &why),
                        0);
                cr_expect(why && strstr(why, cases[i].why), "%s", why);
        }
        cr_expect_eq(pacemaker_parse(&(PacemakerOutput){ "<pacemaker-res", "", "" }, &(OutageQuery){}, 0, f,
                             8, &why),
                0);
        cr_expect(why);
}

Test(pacemaker, an_unreadable_list_of_devices_proves_nothing) {
        static const char *const lists[] = { "", "<pacemaker-res", "<pacemaker-result/>",
                REGISTERED("102") };
        static const char status[] = "<pacemaker-result><summary>" QUORUM OPTIONS "</summary><nodes>" NODE
                                     "</nodes></pacemaker-result>";
        const char *why;
        NodeStatus f[8];

        for (size_t i = 0; i < ELEMENTSOF(lists); i++) {
                cr_expect_eq(pacemaker_parse(&(PacemakerOutput){ status, CIB, lists[i] }, &(OutageQuery){},
                                     0, f, 8, &why),
                        0);
                cr_expect(why && strstr(why, "--list-registered"), "%s", lists[i]);
        }
}

Test(pacemaker, only_a_node_that_was_expected_up_has_failed) {
        static const struct {
                const char *attributes;
                bool failed;
        } rows[] = {
                { "online='false' unclean='true' expected_up='true'", true },
                { "online='false' unclean='true' expected_up='false'", false },
                { "online='false' unclean='true'", false },
                { "online='false' unclean='false' expected_up='true'", false },
                { "online='true' unclean='true' expected_up='true'", false },
        };
        const char *why;
        NodeStatus nodes[8];
        char node[256];

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                (void) snprintf(node, sizeof(node), "<node name='kvm3' id='3' type='member' %s/>",
                        rows[i].attributes);
                cr_assert_eq(read_all(QUORUM, OPTIONS, DEVICE, node, "", nodes, &why), 2);
                cr_expect_eq(nodes[1].failed, rows[i].failed, "%s", rows[i].attributes);
        }
}
