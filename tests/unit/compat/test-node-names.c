/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The node names and pending replies of the guest protocol: docs/internals/fx2.md, section 10. */

#include "golden-tree.h"

#include "policy/nodes.h"
#include "protocol/extension.h"
#include "protocol/node-report.h"

#define SEQNO \
        { 0x0a, 0x1b, 0x2c, 0x3d }

TestSuite(guest, .init = scratch_set_up, .fini = scratch_tear_down);

Test(guest, each_extension_keeps_its_frame) {
        static const struct {
                const char *file;
                Action action;
                Extension extension;
        } rows[] = {
                { "guest-extensions/node-reboot", ACTION_REBOOT, { EXTENSION_NODE, .node = "node2" } },
                { "guest-extensions/node-list", ACTION_LIST, { EXTENSION_NODE } },
                { "guest-extensions/announce", ACTION_NULL, { EXTENSION_ANNOUNCE, SEQNO, "node2" } },
                { "guest-extensions/announce-polls", ACTION_NULL, { EXTENSION_ANNOUNCE_POLLS, SEQNO } },
                { "guest-extensions/poll", ACTION_NULL, { EXTENSION_POLL, SEQNO } },
                { "guest-extensions/cancel", ACTION_NULL, { EXTENSION_CANCEL, SEQNO } },
                { "guest-extensions/report-open", ACTION_NULL, { EXTENSION_REPORT, SEQNO } },
                { "guest-extensions/report-part", ACTION_NULL, { EXTENSION_REPORT, SEQNO, "text", 1 } },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                const Extension *want = &rows[i].extension;
                Request request = { rows[i].action, .seqno = { 1, 2, 3, 4 } }, decoded;
                uint8_t frame[WIRE_SERIAL_SIZE], golden[WIRE_SERIAL_SIZE + 1];

                cr_assert_eq(extension_encode(want, request.action, request.target), 0);
                cr_assert_eq(wire_encode_serial(&request, frame), 0);
                golden_expect(rows[i].file, frame, sizeof(frame));

                (void) golden_read(rows[i].file, golden, sizeof(golden));
                cr_assert_eq(wire_decode_serial(golden, &decoded), 0, "%s", rows[i].file);
                const Extension e = extension_decode(decoded.action, decoded.target);
                cr_expect(decoded.action == request.action && e.kind == want->kind, "%s", rows[i].file);
                cr_expect_arr_eq(e.seqno, want->seqno, sizeof(e.seqno), "%s", rows[i].file);
                cr_expect_str_eq(e.node, want->node);
        }
}

Test(guest, the_replies_for_a_node_keep_their_codes) {
        static const Reply replies[] = { REPLY_SUCCESS, REPLY_FAILURE, REPLY_OFF, REPLY_DENIED, REPLY_LIST };
        uint8_t codes[ELEMENTSOF(replies)], golden[ELEMENTSOF(replies) + 1], reply;

        for (size_t i = 0; i < ELEMENTSOF(replies); i++)
                codes[i] = extension_node_reply(replies[i]);
        golden_expect("guest-extensions/node-replies", codes, sizeof(codes));

        (void) golden_read("guest-extensions/node-replies", golden, sizeof(golden));
        for (size_t i = 0; i < ELEMENTSOF(replies); i++)
                cr_expect(extension_decode_node_reply(golden[i], &reply) && reply == replies[i], "%zu", i);
}

Test(guest, a_pending_reply_keeps_its_frame) {
        uint8_t frame[WIRE_SERIAL_REPLY_SIZE], golden[WIRE_SERIAL_REPLY_SIZE + 1], code;

        wire_encode_serial_reply(REPLY_PENDING, frame);
        golden_expect("guest-extensions/pending", frame, sizeof(frame));
        (void) golden_read("guest-extensions/pending", golden, sizeof(golden));
        cr_expect(wire_decode_serial_reply(golden, &code) == 0 && code == REPLY_PENDING);
}

Test(guest, the_replies_to_a_poll_keep_their_frames) {
        static const uint8_t seqno[] = { 1, 2, 3, 4 };
        static const struct {
                const char *file;
                Reply reply;
        } rows[] = {
                { "guest-extensions/polled-pending", REPLY_PENDING },
                { "guest-extensions/polled-unknown", REPLY_UNKNOWN_REQUEST },
                { "guest-extensions/polled-success", REPLY_SUCCESS },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                uint8_t frame[EXTENSION_POLL_REPLY_SIZE], golden[EXTENSION_POLL_REPLY_SIZE + 1], code;

                extension_encode_poll_reply(seqno, (uint8_t) rows[i].reply, frame);
                golden_expect(rows[i].file, frame, sizeof(frame));
                (void) golden_read(rows[i].file, golden, sizeof(golden));
                cr_expect(extension_decode_poll_reply(golden, seqno, &code) && code == rows[i].reply, "%s",
                        rows[i].file);
        }
}

Test(guest, a_stored_group_gives_its_members_the_same_node_names) {
        _cleanup_(policy_unrefp) Policy *policy = NULL;
        char text[512] = "";
        ConfError e = {};
        Requester requester;
        const char *why;
        NodeTarget target;
        Reason reason;

        (void) golden_read("group", text, sizeof(text));
        cr_assert_geq(policy_parse(&(GroupText){ "web", "web.conf", text }, 1, POLICY_DEFAULT_DENY, NULL,
                              &policy, &e),
                0, "%s", e.message);
        cr_assert_geq(requester_parse("key:web", &requester, &why), 0);
        const NodeNames names = node_names_for(policy, &requester);

        cr_expect_str_eq(node_name_of(&names, &(PolicyDomain){ "web1", SAMPLE_UUID(1), "" }), "node1");
        cr_expect_str_eq(node_name_of(&names, &(PolicyDomain){ "web3", SAMPLE_UUID(3), "" }), "web3");
        cr_assert(node_find_target(&names, "NODE2", &target, &reason));
        cr_expect(target.is_member && streq(target.text, "web2"));
}

Test(guest, of_a_report_of_0_9_0_only_the_own_node_counts) {
        char text[NODE_REPORT_SIZE] = "";

        golden_read("guest-extensions/report-text", text, sizeof(text));
        const NodeReport report = node_report_parse(text);
        node_report_format(&report, text);
        cr_expect_str_eq(text, "s000000000000node1,");
}
