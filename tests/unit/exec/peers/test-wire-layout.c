/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Bodies of peer messages, written out from docs/internals/peer-protocol.md. tests/unit/compat has the header, the MAC and the
 * other bodies. */

#include <criterion/criterion.h>

#include "peers/link/message.h"

#define U32(n) n " 00 00 00 "
#define U64(n) U32(n) U32("00")

/* Compares what was written with the bytes, and leaves it to be read. */
static void expect_bytes(const PeerMessage *m, const char *hex) {
        uint8_t bytes[512];
        size_t n = 0;

        for (char *end; *(hex += strspn(hex, " ")); hex = end)
                bytes[n++] = (uint8_t) strtoul(hex, &end, 16);
        cr_assert_eq(m->n, n);
        cr_expect_arr_eq(m->bytes, bytes, n);
}

Test(wire_layout, the_numbers_of_types_tags_and_flags_are_fixed) {
        static const unsigned numbers[][2] = { { MESSAGE_DECLARATION, 14 }, { PEER_TAG_KEYS, 4 },
                { EVIDENCE_POWERED_OFF, 5 }, { VIEW_HEARS, 1 }, { VIEW_CLAIMS, 2 }, { VIEW_SPENT, 4 },
                { VIEW_READS, 8 }, { VIEW_SWITCHES, 16 } };

        for (size_t i = 0; i < ELEMENTSOF(numbers); i++)
                cr_expect_eq(numbers[i][0], numbers[i][1], "row %zu", i);
}

Test(wire_layout, a_record_ends_with_the_saved_image) {
        static const char hex[] = "02 00 76 6d " /* name */
                                  "01 00 75 " /* UUID */
                                  "05 00 00 01"; /* state, transient, not fenceable, saved */
        WorkerRecord decoded = {};
        PeerMessage m = {}, again = {};

        message_put_record(&m, &(WorkerRecord){ .name = "vm", .uuid = "u", .state = 5, .saved = 1 });
        expect_bytes(&m, hex);
        cr_assert(message_get_record(&m, &decoded));
        message_put_record(&again, &decoded);
        expect_bytes(&again, hex);
}

Test(wire_layout, a_declaration_is_sent_in_pieces) {
        static const char hex[] = U64("01") U64("02") /* epoch, serial */
                U32("09") U32("03") /* size, offset */
                "02 00 61 0a";
        static DeclarationPart part = { .epoch = 1, .serial = 2, .size = 9, .offset = 3, .text = "a\n" },
                               decoded;
        PeerMessage m = {}, again = {};

        message_put(&m, &declaration_part_layout, &part);
        expect_bytes(&m, hex);
        cr_assert(message_get(&m, &declaration_part_layout, &decoded));
        message_put(&again, &declaration_part_layout, &decoded);
        expect_bytes(&again, hex);
}

Test(wire_layout, a_report_has_serial_numbers_and_declarations) {
        static const char hex[] = U32("01") U32("00") U64("11") /* gate open, wants a STATE, generation */
                U32("01") U32("02") /* peer entries, hashes */
                U32("00") U32("01") /* wants the declaration, has lost records */
                U64("12") U64("13") /* serial numbers: its records, the receiver's */
                U32("21") U32("03") U64("22") U64("23")
                        U32("24") /* own entry: node, gate, epoch, boot, version */
                U32("00") U32("00") U64("00") /* evidence, lasts, promise */
                U64("25") U64("26") /* declaration: serial number, hash */
                U32("31") U32("01") U64("32") U64("33") U32("34") /* the peer's entry */
                U32("05") U32("01") U64("35") U64("36") "08 07 06 05 04 03 02 01 "
                                                        "44 43 42 41 " U32("45"); /* fence records */
        const HostReport report = { .gate_open = 1,
                .generation = 0x11,
                .n = 1,
                .fenced_unknown = 1,
                .fenced_serial = 0x12,
                .fenced_cleared = 0x13,
                .own = { .node = 0x21,
                        .gate = GATE_HOOK,
                        .epoch = 0x22,
                        .boot = 0x23,
                        .version = 0x24,
                        .serial = 0x25,
                        .digest = 0x26 },
                .peers = { { .node = 0x31,
                        .gate = GATE_NONE,
                        .epoch = 0x32,
                        .boot = 0x33,
                        .version = 0x34,
                        .evidence = EVIDENCE_POWERED_OFF,
                        .lasting = 1,
                        .until_usec = 0x35,
                        .serial = 0x36,
                        .digest = 0x0102030405060708 } },
                .fenced = { 2, { 0x41424344, 0x45 } } };
        HostReport decoded = {};
        PeerMessage m = {}, again = {};

        message_put_report(&m, &report);
        expect_bytes(&m, hex);
        cr_assert(message_get_report(&m, &decoded));
        message_put_report(&again, &decoded);
        expect_bytes(&again, hex);

        m.at = 0;
        m.bytes[16] = NODES_MAX + 1;
        cr_expect_not(message_get_report(&m, &decoded), "too many entries");
}

Test(wire_layout, a_view_has_flags_for_each_node) {
        static const char hex[] = U32("02") U32("07") U32("19") "04 03 02 01 " U32("06");
        PowerView decoded = {};
        PeerMessage m = {}, again = {};

        message_put_view(&m, &(PowerView){ 2, { { 7, VIEW_HEARS | VIEW_READS | VIEW_SWITCHES },
                                                      { 0x01020304, VIEW_CLAIMS | VIEW_SPENT } } });
        expect_bytes(&m, hex);
        cr_assert(message_get_view(&m, &decoded));
        message_put_view(&again, &decoded);
        expect_bytes(&again, hex);
}

Test(wire_layout, keys_are_described_in_an_extension_field) {
        static const char hex[] = "04 00 1a 00 02 00 " /* tag, length, entries */
                U32("01") U64("02") "14 13 12 11 28 27 26 25 24 23 22 21";
        Digests decoded = {};
        PeerMessage m = {}, again = {};

        message_put_digests(
                &m, PEER_TAG_KEYS, (const Digest[]){ { 1, 2 }, { 0x11121314, 0x2122232425262728 } }, 2);
        expect_bytes(&m, hex);
        message_get_digests(&m, PEER_TAG_KEYS, &decoded);
        message_put_digests(&again, PEER_TAG_KEYS, decoded.list, decoded.n);
        expect_bytes(&again, hex);
        free(decoded.list);
}
