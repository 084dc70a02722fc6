/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>

#include "protocol/extension.h"
#include "vectors.h"

Test(extension, the_vectors_decode_and_encode_again) {
        static const struct {
                ExtensionKind kind;
                const char *node;
        } wanted[] = { { EXTENSION_ANNOUNCE_POLLS, "node2" }, { EXTENSION_NODE, "node2" },
                { EXTENSION_POLL, "" }, { EXTENSION_CANCEL, "" } };
        static const uint8_t id[4] = { 0x0a, 0x1b, 0x2c, 0x3d };

        cr_assert_eq(ELEMENTSOF(wanted), ELEMENTSOF(vector_extensions));
        for (size_t i = 0; i < ELEMENTSOF(wanted); i++) {
                char text[WIRE_TARGET_MAX + 1];
                Request r;

                cr_assert_eq(wire_decode_serial(vector_extensions[i].frame, &r), 0);
                const Extension e = extension_decode(r.action, r.target);
                cr_expect_eq(e.kind, wanted[i].kind);
                cr_expect_str_eq(e.node, wanted[i].node);
                cr_expect_arr_eq(e.kind == EXTENSION_NODE ? r.seqno : e.seqno, id, sizeof(id));
                cr_assert_eq(extension_encode(&e, r.action, text), 0);
                cr_expect_str_eq(text, r.target);
        }
}

Test(extension, only_its_own_reply_answers_a_poll) {
        const struct VectorFrame *poll = &vector_extensions[2];
        uint8_t code, reply;
        Request r;

        cr_assert_eq(wire_decode_serial(poll->frame, &r), 0);
        cr_assert_eq(poll->reply_size, EXTENSION_POLL_REPLY_SIZE);
        cr_assert(extension_decode_poll_reply(poll->reply, r.seqno, &code));
        cr_assert(extension_decode_node_reply(code, &reply));
        cr_expect_eq(reply, REPLY_SUCCESS);
        r.seqno[3]++;
        cr_expect_not(extension_decode_poll_reply(poll->reply, r.seqno, &code));
}

Test(extension, other_texts_are_names_of_domains) {
        static const struct {
                Action action;
                const char *text;
        } table[] = { { ACTION_OFF, "web1" }, { ACTION_OFF, "/dc/vm/web1" }, { ACTION_OFF, "//" },
                { ACTION_OFF, "//N" }, { ACTION_OFF, "//P0a1b2c3d" }, { ACTION_NULL, "//Nnode1" },
                { ACTION_NULL, "//P0a1b2c3" }, { ACTION_NULL, "//P0A1B2C3D" },
                { ACTION_NULL, "//P0a1b2c3dx" }, { ACTION_NULL, "//X0a1b2c3d" } };

        for (size_t i = 0; i < ELEMENTSOF(table); i++)
                cr_expect_eq(extension_decode(table[i].action, table[i].text).kind, EXTENSION_NONE, "%s",
                        table[i].text);
        cr_expect_eq(extension_decode(ACTION_LIST, "//N").kind, EXTENSION_NODE);
}

Test(extension, no_code_of_an_old_host_is_a_reply_about_a_node) {
        static const Reply old[] = { REPLY_SUCCESS, REPLY_FAILURE, REPLY_OFF, REPLY_DENIED, REPLY_LIST };
        uint8_t reply;

        for (size_t i = 0; i < ELEMENTSOF(old); i++) {
                cr_expect_not(extension_decode_node_reply((uint8_t) old[i], &reply));
                cr_assert(extension_decode_node_reply(extension_node_reply(old[i]), &reply));
                cr_expect_eq(reply, old[i]);
        }
}
