/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/message-layout.h"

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
};
const Layout gated_record_layout = LAYOUT(record_fields);
const Layout record_layout = { record_fields, ELEMENTSOF(record_fields) - 1 };

static const Field report_fields[] = {
        NUMBER(HostReport, gate_open, 1),
        NUMBER(HostReport, wants_reply, 1),
        NUMBER(HostReport, generation, UINT64_MAX),
        NUMBER(HostReport, n, NODES_MAX),
        NUMBER(HostReport, fenced.n, FENCED_MAX + 1),
};
static const Field host_fields[] = {
        NUMBER(HostRecord, node, UINT32_MAX),
        NUMBER(HostRecord, gate, GATE_HOOK),
        NUMBER(HostRecord, epoch, INT64_MAX),
        NUMBER(HostRecord, boot, UINT64_MAX),
        NUMBER(HostRecord, version, INT32_MAX),
        NUMBER(HostRecord, evidence, EVIDENCE_FORGOTTEN),
        NUMBER(HostRecord, lasting, 1),
        NUMBER(HostRecord, until_usec, INT64_MAX / 2),
};
static const Field hash_fields[] = { { FIELD_NUMBER, 0, sizeof(uint32_t), UINT32_MAX } };
static const Layout report_layout = LAYOUT(report_fields), host_layout = LAYOUT(host_fields),
                    hash_layout = LAYOUT(hash_fields);

void message_put_report(PeerMessage *m, const HostReport *report) {
        message_put(m, &report_layout, report);
        message_put(m, &host_layout, &report->own);
        for (size_t i = 0; i < report->n; i++)
                message_put(m, &host_layout, &report->peers[i]);
        for (size_t i = 0; i < report->fenced.n && i < FENCED_MAX; i++)
                message_put(m, &hash_layout, &report->fenced.hashes[i]);
}

bool message_get_report(PeerMessage *m, HostReport *ret) {
        bool valid = message_get(m, &report_layout, ret) && message_get(m, &host_layout, &ret->own);

        for (size_t i = 0; valid && i < ret->n; i++)
                valid = message_get(m, &host_layout, &ret->peers[i]);
        for (size_t i = 0; valid && i < ret->fenced.n && i < FENCED_MAX; i++)
                valid = message_get(m, &hash_layout, &ret->fenced.hashes[i]);
        return valid;
}
