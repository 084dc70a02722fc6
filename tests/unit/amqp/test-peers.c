/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <string.h>

#include "basic/hash.h"
#include "peers.h"

Test(peers, a_frame_header_round_trips) {
        const FrameHeader n = {
                .kind = FRAME_HELLO_REPLY, .node = 0x89abcdef, .incarnation = 0x0123456789abcdef
        };
        uint8_t bytes[FRAME_HEADER_SIZE];
        FrameHeader read = {};

        frame_header_write(&n, bytes);
        cr_assert_eq(frame_header_read(bytes, sizeof(bytes), &read), 0);
        cr_expect_eq(read.kind, n.kind);
        cr_expect_eq(read.node, n.node);
        cr_expect_eq(read.incarnation, n.incarnation);
}

Test(peers, invalid_frame_headers_are_rejected) {
        const FrameHeader n = { .kind = FRAME_MESSAGE, .node = 1, .incarnation = 2 },
                          no_node = { .kind = FRAME_HELLO };
        uint8_t bytes[FRAME_HEADER_SIZE];
        FrameHeader read = { .node = 77 };

        frame_header_write(&n, bytes);
        cr_expect_eq(frame_header_read(bytes, sizeof(bytes) - 1, &read), -EBADMSG, "too short");
        for (size_t i = 0; i < 3; i++) {
                bytes[i] ^= 1;
                cr_expect_eq(frame_header_read(bytes, sizeof(bytes), &read), -EBADMSG, "another version");
                bytes[i] ^= 1;
        }
        bytes[3] = 0;
        cr_expect_eq(frame_header_read(bytes, sizeof(bytes), &read), -EBADMSG);
        bytes[3] = _FRAME_TYPE_MAX;
        cr_expect_eq(frame_header_read(bytes, sizeof(bytes), &read), -EBADMSG);
        frame_header_write(&no_node, bytes);
        cr_expect_eq(frame_header_read(bytes, sizeof(bytes), &read), -EBADMSG, "node 0");
        cr_expect_eq(read.node, 77, "nothing was read");
}

Test(peers, a_new_incarnation_counts_as_a_join) {
        Peers p = {};

        cr_expect(peers_add(&p, 1, 10));
        cr_expect_not(peers_add(&p, 1, 10));
        cr_expect(peers_contains(&p, 1, 10));
        cr_expect(peers_add(&p, 1, 11));
        cr_expect_not(peers_contains(&p, 1, 10));
        cr_expect_eq(p.n, 1);
}

Test(peers, a_removed_peer_is_unknown) {
        Peers p = {};

        cr_expect_not(peers_remove(&p, 1));
        for (uint32_t i = 1; i <= 3; i++)
                cr_expect(peers_add(&p, i, i));
        cr_expect(peers_remove(&p, 1));
        cr_expect_not(peers_remove(&p, 1));
        cr_expect_not(peers_contains(&p, 1, 1));
        cr_expect(peers_contains(&p, 2, 2));
        cr_expect(peers_contains(&p, 3, 3));
}

Test(peers, there_is_a_limit) {
        Peers p = {};

        for (uint32_t i = 1; i <= PEERS_MAX; i++)
                cr_expect(peers_add(&p, i, 1));
        cr_expect_not(peers_add(&p, PEERS_MAX + 1, 1));
        cr_expect(peers_add(&p, 5, 2), "a known peer can have a new incarnation");
}

Test(peers, each_host_computes_the_same_number_of_a_name) {
        cr_expect_eq(node_number("kvm1"), 0xbb4ba7feU, "%x", node_number("kvm1"));
        cr_expect_neq(node_number("kvm1"), node_number("kvm2"));
        cr_expect_neq(node_number(""), 0);
}
