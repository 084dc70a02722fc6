/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "golden.h"

#include "node-number.h"
#include "peers.h"

Test(amqp, frame_headers_are_those_of_0303184) {
        static const NoteKind kinds[] = { NOTE_KNOCK, NOTE_ANSWER, NOTE_GOODBYE, NOTE_LETTER };
        uint8_t frames[ELEMENTSOF(kinds)][NOTE_SIZE];

        for (size_t i = 0; i < ELEMENTSOF(kinds); i++) {
                const Note sent = {
                        .kind = kinds[i], .node = node_number("kvm1"), .life = 0x1112131415161718
                };
                Note decoded;

                note_write(&sent, frames[i]);
                cr_assert_eq(note_read(frames[i], NOTE_SIZE, &decoded), 0);
                cr_expect(
                        decoded.kind == sent.kind && decoded.node == sent.node && decoded.life == sent.life);
        }
        golden_expect("peer/amqp-frames", frames, sizeof(frames));
}
