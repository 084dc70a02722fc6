/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The text of a report, and its way in null requests to the host's announcements. */

#include <criterion/criterion.h>
#include <stdio.h>

#include "guests/announcement.h"

#define MAC "525400a1b2c3"

static const uint8_t seqno[4] = { 1, 2, 3, 0xab };

static NodeReport largest_report(void) {
        NodeReport report = { NODE_REPORT_NODES_MAX, .end = REPORT_END_NO_FENCING };

        for (int i = 0; i < NODE_REPORT_NODES_MAX; i++) {
                ReportedNode *node = &report.nodes[i];

                *node = (ReportedNode){ i == 0 ? NODE_SIGN_SELF : NODE_SIGN_MEMBER,
                        { { 0xfe, 0x54, 0, 0xff, 0x0a, (uint8_t) i } }, i == 0 ? 0 : 9 };
                (void) snprintf(node->name, sizeof(node->name), "%0*d", EXTENSION_NODE_MAX, i);
        }
        return report;
}

/* Through the wire's encoding. */
static void send_part(Announcements *all, const char *owner, uint8_t number, const char *text) {
        Extension part = { EXTENSION_REPORT, .part = number };
        char target[WIRE_TARGET_MAX + 1];

        memcpy(part.seqno, seqno, sizeof(seqno));
        (void) snprintf(part.node, sizeof(part.node), "%.*s", EXTENSION_PART_MAX, text);
        cr_assert_eq(extension_encode(&part, ACTION_NULL, target), 0);
        const Extension decoded = extension_decode(ACTION_NULL, target);
        announcement_add(all, owner, &decoded, 0);
}

static const char *received(Announcements *all, const char *owner) {
        const Announcement *a = announcement_find(all, owner, seqno, 0);

        return a && a->report ? a->report : "";
}

Test(node_report, parsing_keeps_what_is_valid_up_to_the_first_fault) {
        static const struct {
                const char *text, *kept;
        } table[] = {
                { "", "" },
                { "s" MAC "a,C" MAC "b,Z" MAC "c,", "s" MAC "a,C" MAC "b,Z" MAC "c," },
                { "s" MAC "a,C" MAC "node2", "s" MAC "a," }, /* it may be the beginning of node22 */
                { "l" MAC "a,.", "l" MAC "a,." },
                { "l" MAC "a,!", "l" MAC "a,!" },
                { "l" MAC "a,l" MAC "b.", "l" MAC "a," },
                { "l" MAC "a,l" MAC "b c,.", "l" MAC "a," },
                { "x" MAC "a,C" MAC "b,", "C" MAC "b," }, /* of a later version */
                { "d" MAC "a,n" MAC "b,s" MAC "c,", "s" MAC "c," }, /* the answers that 0.9.0 reports */
                { "C" MAC "a,Z" MAC "A,C" MAC "b,", "C" MAC "a,C" MAC "b," },
                { "C" MAC "a,,C" MAC "b,", "C" MAC "a," },
                { "C" MAC ",C" MAC "b,", "" },
                { "C525400A1B2C3a,", "" },
                { "C525400a1b2,C" MAC "b,", "" },
                { "C" MAC "a b,", "" },
                { "C" MAC "a\tb,", "" },
                { "C" MAC "\xc3\xa4,", "" },
        };
        char text[NODE_REPORT_SIZE];

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                const NodeReport report = node_report_parse(table[i].text);

                node_report_format(&report, text);
                cr_expect_str_eq(text, table[i].kept, "%s", table[i].text);
        }
}

Test(node_report, an_age_is_rounded_up) {
        for (unsigned age = 1; age <= NODE_REPORT_AGE_MAX; age++) {
                char text[NODE_REPORT_SIZE];

                node_report_format(
                        &(NodeReport){ 1, { { NODE_SIGN_MEMBER, .age_sec = age, .name = "a" } } }, text);
                unsigned read = node_report_parse(text).nodes[0].age_sec;
                cr_expect(read >= age && read < 3 * age, "%u: %u", age, read);
        }
}

Test(node_report, names_and_nodes_have_a_limit) {
        const NodeReport largest = largest_report();
        char text[NODE_REPORT_SIZE + NODE_REPORT_ENTRY_MAX];

        (void) snprintf(text, sizeof(text), "C" MAC "%0*d,", EXTENSION_NODE_MAX + 1, 0);
        cr_expect_eq(node_report_parse(text).n, 0);
        node_report_format(&largest, text);
        cr_assert_eq(strlen(text), NODE_REPORT_SIZE - 1);
        (void) snprintf(text + NODE_REPORT_SIZE - 2, NODE_REPORT_ENTRY_MAX, "C" MAC "more,.");
        cr_expect_eq(node_report_parse(text).n, NODE_REPORT_NODES_MAX);
        cr_expect_eq(node_report_parse(text).end, REPORT_END_NONE);
}

Test(node_report, only_the_first_part_has_no_text) {
        static const struct {
                const char *target;
                bool is_valid;
        } table[] = {
                { "//R010203ab00", true },
                { "//R010203ab01d", true },
                { "//R010203abffd", true },
                { "//R010203ab00d", false },
                { "//R010203ab01", false },
                { "//R010203ab0", false },
                { "//R010203ab", false },
                { "//R010203ab0Ad", false },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                cr_expect_eq(extension_decode(ACTION_NULL, table[i].target).kind,
                        table[i].is_valid ? EXTENSION_REPORT : EXTENSION_NONE, "%s", table[i].target);
                cr_expect_eq(extension_decode(ACTION_MONITOR, table[i].target).kind, EXTENSION_NONE);
        }
}

Test(node_report, a_part_has_a_limit) {
        Extension part = { EXTENSION_REPORT, .part = 1 };
        char target[WIRE_TARGET_MAX + 1];

        memset(part.node, 'x', EXTENSION_PART_MAX);
        cr_expect_eq(extension_encode(&part, ACTION_NULL, target), 0);
        part.node[EXTENSION_PART_MAX] = 'x';
        cr_expect_eq(extension_encode(&part, ACTION_NULL, target), -EINVAL);
}

Test(node_report, the_largest_arrives_whole_and_nothing_more) {
        _cleanup_(announcements_done) Announcements all = {};
        const NodeReport sent = largest_report();
        char text[NODE_REPORT_SIZE];
        uint8_t number = 0;

        node_report_format(&sent, text);
        send_part(&all, "a", number, "");
        for (size_t at = 0; at < strlen(text); at += EXTENSION_PART_MAX)
                send_part(&all, "a", ++number, text + at);
        send_part(&all, "a", ++number, "d");
        cr_assert_str_eq(received(&all, "a"), text);
        const NodeReport report = node_report_parse(received(&all, "a"));
        cr_assert_eq(report.n, sent.n);
        for (size_t i = 0; i < sent.n; i++) {
                cr_expect_eq(report.nodes[i].sign, sent.nodes[i].sign);
                cr_expect(mac_equal(&report.nodes[i].mac, &sent.nodes[i].mac));
                cr_expect_str_eq(report.nodes[i].name, sent.nodes[i].name);
        }
}

Test(node_report, a_part_counts_only_if_it_is_the_next) {
        static const struct {
                const char *order, *wanted;
        } table[] = {
                { "0123", "123" },
                { "00112233", "123" },
                { "01023", "123" },
                { "013", "1" },
                { "0132", "12" },
                { "0321", "1" },
                { "123", "" }, /* the host could not tell when the nodes have answered */
                { "1023", "" },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                _cleanup_(announcements_done) Announcements all = {};

                for (const char *p = table[i].order; *p; p++)
                        send_part(&all, "a", (uint8_t) (*p - '0'), *p == '0' ? "" : (char[]){ *p, '\0' });
                cr_expect_str_eq(received(&all, "a"), table[i].wanted, "%s", table[i].order);
        }
}

Test(node_report, a_part_belongs_to_a_report_of_its_sender) {
        _cleanup_(announcements_done) Announcements all = {};

        send_part(&all, "a", 0, "");
        send_part(&all, "b", 1, "other");
        send_part(&all, "a", 1, "own");
        cr_expect_str_eq(received(&all, "a"), "own");
        announcement_add(&all, "b", &(Extension){ EXTENSION_ANNOUNCE, { 1, 2, 3, 0xab }, "node1" }, 0);
        send_part(&all, "b", 1, "other");
        cr_expect_str_empty(received(&all, "b"));
}

Test(node_report, its_time_is_that_of_the_first_part) {
        _cleanup_(announcements_done) Announcements all = {};
        Extension part = { EXTENSION_REPORT, { 1, 2, 3, 0xab } };

        announcement_add(&all, "a", &part, 1);
        announcement_add(&all, "a", &part, 2);
        part.part = 1;
        part.node[0] = 'd';
        announcement_add(&all, "a", &part, 3);
        cr_expect_eq(announcement_find(&all, "a", seqno, 3)->opened_usec, 1);
        cr_expect_null(announcement_find(&all, "a", seqno, 3 + ANNOUNCEMENT_USEC));
}
