/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes the body of a peer message. The first byte selects the layout. Whatever decodes must encode to the same bytes
 * again. */

#include <string.h>

#include "peers/link/message.h"

#define check(x) ((x) ? (void) 0 : __builtin_trap())

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

typedef union Object {
        PeerQuery query;
        ForwardedRequest request;
        WorkerEvent event;
        WorkerRecord record;
        DeclarationPart part;
} Object;

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        const Layout *const layouts[] = { &query_layout, &forwarded_request_layout, &event_layout,
                &record_layout, &declaration_part_layout, &check_layout, &verdict_layout };
        static PeerMessage in, out;

        if (size == 0 || size > sizeof(in.bytes))
                return 0;
        const Layout *layout = layouts[*data % ELEMENTSOF(layouts)];
        in.n = size - 1;
        in.at = 0;
        in.bad = false;
        memcpy(in.bytes, data + 1, in.n);
        HostReport report = {};
        check(!message_get_report(&in, &report) || report.n <= NODES_MAX);
        in.at = 0;
        in.bad = false;
        int version = negotiation_accept(&in);
        check(version == -EPROTONOSUPPORT || (version >= PEER_VERSION_MIN && version <= PEER_VERSION_MAX));
        in.at = 0;
        in.bad = false;
        while (!message_is_read(&in)) {
                size_t at = in.at;
                Object o = {};

                if (!message_get(&in, layout, &o))
                        return 0;
                check(in.at > at && in.at <= in.n);
                out.n = 0;
                out.bad = false;
                message_put(&out, layout, &o);
                check(out.n == in.at - at && memcmp(out.bytes, in.bytes + at, out.n) == 0);
        }
        return 0;
}
