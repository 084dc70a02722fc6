/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "golden.h"

#include "basic/hash.h"
#include "peers.h"
#include "settings.h"

Test(amqp, frame_headers_keep_their_bytes) {
        static const FrameType kinds[] = { FRAME_HELLO, FRAME_HELLO_REPLY, FRAME_LEAVE, FRAME_MESSAGE };
        uint8_t frames[ELEMENTSOF(kinds)][FRAME_HEADER_SIZE];

        for (size_t i = 0; i < ELEMENTSOF(kinds); i++) {
                const FrameHeader sent = {
                        .kind = kinds[i], .node = node_number("kvm1"), .incarnation = 0x1112131415161718
                };
                FrameHeader decoded;

                frame_header_write(&sent, frames[i]);
                cr_assert_eq(frame_header_read(frames[i], FRAME_HEADER_SIZE, &decoded), 0);
                cr_expect(decoded.kind == sent.kind && decoded.node == sent.node &&
                          decoded.incarnation == sent.incarnation);
        }
        golden_expect("peer-5/amqp-frames", frames, sizeof(frames));
}

Test(amqp, its_configuration_keeps_the_broker_and_the_login, .init = scratch_set_up,
        .fini = scratch_tear_down) {
        Settings s = {};
        ConfError e = {};

        golden_install("amqp.conf", "amqp.conf");
        cr_assert_eq(settings_read(scratch, &s, &e), 0, "%s", e.message);
        cr_expect_str_eq(s.url, "amqps://mq.example.com/fence-virt");
        cr_expect_str_eq(s.user, "fence-virt");
        cr_expect_str_eq(s.password.text, "PASSWORD");
        cr_expect_str_eq(s.ca_file, "/etc/fence-virt/amqp-ca.pem");
        settings_done(&s);
}
