/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/layout.h"

static const Field shutdown_fields[] = {
        NUMBER(ShutdownNotice, node, UINT32_MAX),
        NUMBER(ShutdownNotice, ring, UINT64_MAX),
};
const Layout shutdown_layout = LAYOUT(shutdown_fields);

static const Field query_fields[] = {
        NUMBER(PeerQuery, kind, _WORKER_JOB_MAX - 1),
        NUMBER(PeerQuery, labels, 1),
        NUMBER(PeerQuery, claims, 1),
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
        BYTES(ForwardedRequest, request.question),
        NUMBER(ForwardedRequest, request.asked_usec, UINT64_MAX),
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
        NUMBER(WorkerEvent, arrives, _WORKER_ARRIVAL_MAX - 1),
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
};
const Layout record_layout = LAYOUT(record_fields);
