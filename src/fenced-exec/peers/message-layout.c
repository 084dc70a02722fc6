/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/message-layout.h"

#include "peers/fence-records.h"
#include "peers/negotiation.h"

static const Field shutdown_fields[] = {
        NUMBER(ShutdownNotice, node, UINT32_MAX),
        NUMBER(ShutdownNotice, ring, UINT64_MAX),
};
const Layout shutdown_layout = LAYOUT(shutdown_fields);

static const Field query_fields[] = {
        NUMBER(PeerQuery, kind, _WORKER_JOB_MAX - 1),
        NUMBER(PeerQuery, labels, 1),
        NUMBER(PeerQuery, lock_start, 1),
        NUMBER(PeerQuery, left_usec, UINT64_MAX),
        TEXT(PeerQuery, target),
};
const Layout query_layout = LAYOUT(query_fields);

static const Field forwarded_request_fields[] = {
        NUMBER(ForwardedRequest, lease.incarnation, UINT64_MAX),
        NUMBER(ForwardedRequest, lease.written_usec, UINT64_MAX),
        NUMBER(ForwardedRequest, lease.left_usec, UINT64_MAX),
        NUMBER(ForwardedRequest, granted, 1),
        BYTES(ForwardedRequest, request.id),
        BYTES(ForwardedRequest, request.idempotency_key),
        NUMBER(ForwardedRequest, request.received_usec, UINT64_MAX),
        NUMBER(ForwardedRequest, request.action, _ACTION_MAX - 1),
        NUMBER(ForwardedRequest, request.exclusive, 1),
        TEXT(ForwardedRequest, request.uuid),
        TEXT(ForwardedRequest, request.requester.transport),
        TEXT(ForwardedRequest, request.requester.source),
        NUMBER(ForwardedRequest, request.requester.family, UINT16_MAX),
        BYTES(ForwardedRequest, request.requester.address),
        NUMBER(ForwardedRequest, request.requester.interface, UINT32_MAX),
        NUMBER(ForwardedRequest, request.requester.cid, UINT32_MAX),
        TEXT(ForwardedRequest, request.requester.key),
        TEXT(ForwardedRequest, request.requester.key_file),
        TEXT(ForwardedRequest, request.requester.protocol),
        TEXT(ForwardedRequest, request.requester.uuid),
        TEXT(ForwardedRequest, request.requester.name),
        TEXT(ForwardedRequest, request.requester.labels),
        TEXT(ForwardedRequest, request.requester.port),
        TEXT(ForwardedRequest, request.requester.likely_uuid),
        TEXT(ForwardedRequest, request.requester.filter),
};
const Layout forwarded_request_layout = LAYOUT(forwarded_request_fields);

static const Field event_fields[] = {
        NUMBER(WorkerEvent, result, _WORKER_RESULT_MAX - 1),
        NUMBER(WorkerEvent, power, POWER_NOT_HERE),
        NUMBER(WorkerEvent, n_records, WORKER_RECORDS_MAX),
        NUMBER(WorkerEvent, migration, _WORKER_MIGRATION_MAX - 1),
        TEXT(WorkerEvent, name),
        TEXT(WorkerEvent, uuid),
        TEXT(WorkerEvent, labels),
        TEXT(WorkerEvent, proof),
        TEXT(WorkerEvent, message),
};
const Layout event_layout = LAYOUT(event_fields);

static const Field record_fields[] = {
        TEXT(WorkerRecord, name),
        TEXT(WorkerRecord, uuid),
        NUMBER(WorkerRecord, state, UINT8_MAX),
        NUMBER(WorkerRecord, transient, 1),
        NUMBER(WorkerRecord, ungated, 1),
        NUMBER(WorkerRecord, saved, 1),
};

const Layout *record_layout(int version) {
        static const Layout first = { record_fields, 4 }, gated = { record_fields, 5 },
                            latest = LAYOUT(record_fields);

        return version >= PEER_VERSION_DECLARATIONS ? &latest
               : version >= PEER_VERSION_STATES     ? &gated
                                                    : &first;
}

static const Field declaration_part_fields[] = {
        NUMBER(DeclarationPart, epoch, INT64_MAX),
        NUMBER(DeclarationPart, serial, INT64_MAX),
        NUMBER(DeclarationPart, size, DECLARATION_SIZE_MAX),
        NUMBER(DeclarationPart, offset, DECLARATION_SIZE_MAX),
        TEXT(DeclarationPart, text),
};
const Layout declaration_part_layout = LAYOUT(declaration_part_fields);

static const Field report_fields[] = {
        NUMBER(HostReport, gate_open, 1),
        NUMBER(HostReport, wants_reply, 1),
        NUMBER(HostReport, generation, UINT64_MAX),
        NUMBER(HostReport, n, NODES_MAX),
        NUMBER(HostReport, fenced.n, FENCED_MAX + 1),
        NUMBER(HostReport, wants_declaration, 1),
        NUMBER(HostReport, fenced_unknown, 1),
        NUMBER(HostReport, fenced_serial, UINT64_MAX),
        NUMBER(HostReport, fenced_cleared, UINT64_MAX),
};
static const Field host_fields[] = {
        NUMBER(HostRecord, node, UINT32_MAX),
        NUMBER(HostRecord, gate, GATE_HOOK),
        NUMBER(HostRecord, epoch, INT64_MAX),
        NUMBER(HostRecord, boot, UINT64_MAX),
        NUMBER(HostRecord, version, INT32_MAX),
        NUMBER(HostRecord, evidence, EVIDENCE_POWERED_OFF),
        NUMBER(HostRecord, lasting, 1),
        NUMBER(HostRecord, until_usec, INT64_MAX / 2),
        NUMBER(HostRecord, serial, INT64_MAX),
        NUMBER(HostRecord, digest, UINT64_MAX),
};
static const Field u32_fields[] = { { FIELD_NUMBER, 0, sizeof(uint32_t), UINT32_MAX } };
static const Layout u32_layout = LAYOUT(u32_fields);

typedef struct ReportLayouts {
        Layout head, host;
} ReportLayouts;

static const ReportLayouts *report_layouts(int version) {
        static const ReportLayouts first = { { report_fields, 5 }, { host_fields, 8 } },
                                   latest = { LAYOUT(report_fields), LAYOUT(host_fields) };

        return version >= PEER_VERSION_DECLARATIONS ? &latest : &first;
}

void message_put_report(PeerMessage *m, int version, const HostReport *report) {
        const ReportLayouts *layouts = report_layouts(version);
        HostReport sent = *report;

        if (version < PEER_VERSION_DECLARATIONS && sent.fenced_unknown)
                fenced_set_add_all(&sent.fenced);
        for (size_t i = 0; version < PEER_VERSION_DECLARATIONS && i < sent.n; i++)
                if (sent.peers[i].evidence == EVIDENCE_POWERED_OFF)
                        sent.peers[i].evidence = EVIDENCE_FENCED;
        message_put(m, &layouts->head, &sent);
        message_put(m, &layouts->host, &sent.own);
        for (size_t i = 0; i < sent.n; i++)
                message_put(m, &layouts->host, &sent.peers[i]);
        for (size_t i = 0; i < sent.fenced.n && i < FENCED_MAX; i++)
                message_put(m, &u32_layout, &sent.fenced.hashes[i]);
}

bool message_get_report(PeerMessage *m, int version, HostReport *ret) {
        const ReportLayouts *layouts = report_layouts(version);
        bool valid = message_get(m, &layouts->head, ret) && message_get(m, &layouts->host, &ret->own);

        ret->is_version_3 = version < PEER_VERSION_DECLARATIONS;
        for (size_t i = 0; valid && i < ret->n; i++)
                valid = message_get(m, &layouts->host, &ret->peers[i]);
        for (size_t i = 0; valid && i < ret->fenced.n && i < FENCED_MAX; i++)
                valid = message_get(m, &u32_layout, &ret->fenced.hashes[i]);
        return valid;
}

static const Field view_fields[] = { NUMBER(PowerView, n, NODES_MAX) };
static const Layout view_layout = LAYOUT(view_fields);

void message_put_view(PeerMessage *m, const PowerView *view) {
        message_put(m, &view_layout, view);
        for (size_t i = 0; i < view->n; i++) {
                message_put(m, &u32_layout, &view->hosts[i].node);
                message_put(m, &u32_layout, &view->hosts[i].flags);
        }
}

bool message_get_view(PeerMessage *m, PowerView *ret) {
        bool valid = message_get(m, &view_layout, ret);

        for (size_t i = 0; valid && i < ret->n; i++)
                valid = message_get(m, &u32_layout, &ret->hosts[i].node) &&
                        message_get(m, &u32_layout, &ret->hosts[i].flags);
        return valid;
}
