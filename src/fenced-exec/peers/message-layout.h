/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The wire layouts of the structs in peer messages. Numbers are little-endian, and strings are length-prefixed. */

#include "fence-request.h"
#include "peers/clocks.h"
#include "peers/host-states.h"
#include "peers/message.h"
#include "worker-protocol.h"

typedef enum FieldKind { FIELD_NUMBER, FIELD_BYTES, FIELD_TEXT } FieldKind;

typedef struct Field {
        FieldKind kind;
        size_t offset, size;
        uint64_t max; /* of a number */
} Field;

struct Layout {
        const Field *fields;
        size_t n;
};

#define FIELD_OF(type, member) offsetof(type, member), sizeof(((type *) 0)->member)
#define NUMBER(type, member, max) \
        { FIELD_NUMBER, FIELD_OF(type, member), max }
#define BYTES(type, member) \
        { FIELD_BYTES, FIELD_OF(type, member), 0 }
#define TEXT(type, member) \
        { FIELD_TEXT, FIELD_OF(type, member), 0 }
#define LAYOUT(fields) \
        { fields, ELEMENTSOF(fields) }

typedef struct PeerQuery {
        uint32_t kind; /* WorkerJobKind: RESOLVE, LIST, ABSENCE */
        uint32_t labels, lock_start;
        uint64_t left_usec; /* the sender's remaining timeout */
        char target[WORKER_NAME_SIZE];
} PeerQuery;

typedef struct ForwardedRequest {
        Lease lease;
        uint32_t granted; /* it may start without a separate GRANT */
        /* request.deadline_usec is not transmitted. request.received_usec is by the receiver's clock */
        FenceRequest request;
} ForwardedRequest;

typedef struct ShutdownNotice {
        uint32_t node; /* corosync node ID of the sender */
        uint64_t
                ring; /* the corosync ring that the notice applies to; the host may be back in a later one */
} ShutdownNotice;

enum { DECLARATION_PART_MAX = 32768 };

/* A piece of the text of a declaration. The pieces are sent in order. */
typedef struct DeclarationPart {
        uint64_t epoch, serial;
        uint32_t size, offset; /* of the whole text, and of this piece */
        char text[DECLARATION_PART_MAX + 1];
} DeclarationPart;

extern const Layout shutdown_layout, query_layout, forwarded_request_layout, event_layout,
        declaration_part_layout;

/* Of a WorkerRecord, in this version of the protocol. */
const Layout *record_layout(int version);

/* version: 3 or higher. */
void message_put_report(PeerMessage *m, int version, const HostReport *report);
/* *ret must be zeroed. */
bool message_get_report(PeerMessage *m, int version, HostReport *ret);

/* The body of PING and PONG. False also if there is none. */
void message_put_view(PeerMessage *m, const PowerView *view);
bool message_get_view(PeerMessage *m, PowerView *ret);
