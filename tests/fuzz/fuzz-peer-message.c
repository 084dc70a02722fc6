/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes the body of a peer message. The first byte selects the layout. Whatever decodes must encode to the same bytes
 * again. */

#include <string.h>

#include "peers/link/message.h"

#define check(x) ((x) ? (void) 0 : __builtin_trap())

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

typedef union Object {
        ForwardedRequest request;
        DeclarationPart part;
        HostVerdict verdict;
} Object;

static PeerMessage *rewound(PeerMessage *m) {
        m->at = 0;
        m->bad = false;
        return m;
}

static void check_query(PeerMessage *in) {
        static PeerMessage out;
        PeerQuery query;

        if (!message_get_query(in, &query))
                return;
        out.n = 0;
        message_put_query(&out, &query);
        check(out.n == in->at && memcmp(out.bytes, in->bytes, out.n) == 0);
}

/* The translation drops what does not belong to the job, so only the second one must change nothing. */
static void check_result(PeerMessage *in, WorkerJobKind job) {
        static PeerMessage first, second;
        WorkerEvent result;

        if (!message_get_result(in, job, &(PeerList){}, &result))
                return;
        first.n = second.n = 0;
        message_put_result(&first, &result, NULL);
        check(message_get_result(rewound(&first), job, &(PeerList){}, &result));
        message_put_result(&second, &result, NULL);
        check(first.n == second.n && memcmp(first.bytes, second.bytes, first.n) == 0);
}

static void check_records(PeerMessage *in) {
        PeerList list = {};

        if (message_get_records(in, &list))
                check(message_is_read(in) && list.n <= list.n_received);
        for (size_t i = 0; i < list.n; i++)
                check(memchr(list.records[i].labels, 0, WORKER_LABELS_SIZE) &&
                        list.records[i].state != UINT8_MAX);
        free(list.records);
}

static void check_sightings(PeerMessage *in) {
        static PeerMessage out;
        PeerSightings told = {}, again = {};

        if (message_get_sightings(in, &told) > 0 && told.found.n > 0) {
                out.n = 0;
                message_put_sightings(&out, &told);
                check(message_get_sightings(rewound(&out), &again) > 0 && again.found.n == told.found.n);
        }
        for (size_t i = 0; i < again.found.n; i++) {
                const Sighting *s = &told.found.list[i], *same = &again.found.list[i];

                check(s->kind == same->kind && streq(s->node, same->node) && streq(s->uuid, same->uuid));
                check(s->life == SIGHTING_EXPIRES && s->usec == 0);
        }
        sightings_done(&told.found);
        sightings_done(&again.found);
}

/* The last record is not in the list. */
static void check_macs(PeerMessage *in) {
        WorkerRecord records[3] = {};

        message_get_macs(in, &(PeerList){ .records = records, .n = 2 });
        check(mac_is_zero(&records[2].macs[0]) && !records[1].name[0] && !records[2].name[0]);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        const Layout *const layouts[] = { &forwarded_request_layout, &declaration_part_layout, &check_layout,
                &verdict_layout };
        static PeerMessage in, out;

        if (size == 0 || size > sizeof(in.bytes))
                return 0;
        const Layout *layout = layouts[*data % ELEMENTSOF(layouts)];
        in.n = size - 1;
        memcpy(in.bytes, data + 1, in.n);
        check_query(rewound(&in));
        check_result(rewound(&in), WORKER_JOB_RESOLVE);
        check_result(rewound(&in), WORKER_JOB_ACT);
        check_records(rewound(&in));
        check_sightings(rewound(&in));
        check_macs(rewound(&in));
        (void) message_get_notice(
                rewound(&in), PEER_TAG_RESTART, &restart_notice_layout, &(RestartNotice){});
        (void) message_get_notice(rewound(&in), PEER_TAG_EVENT, &event_notice_layout, &(EventNotice){});
        HostReport report = {};
        check(!message_get_report(rewound(&in), &report) || report.n <= NODES_MAX);
        int version = negotiation_accept(rewound(&in));
        check(version == -EPROTONOSUPPORT || (version >= PEER_VERSION_MIN && version <= PEER_VERSION_MAX));
        for (rewound(&in); !message_is_read(&in);) {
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
