/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Encodes and authenticates the messages between executors: a header, structs, and a MAC over both.
 * Specified in docs/internals/peer-protocol.md. No I/O. */

#include "audit/fence-request.h"
#include "ipc/link-protocol.h"
#include "ipc/verdict-protocol.h"
#include "ipc/worker-protocol.h"
#include "peers/states/clocks.h"
#include "peers/states/host-states.h"
#include "policy/sightings.h"
#include "protocol/auth.h"

enum { MESSAGE_MAC_SIZE = 64 };

typedef struct HostId {
        uint8_t bytes[16]; /* derived from the machine ID */
} HostId;

typedef enum MessageType : uint32_t {
        MESSAGE_HELLO = 1, /* sent to a peer that has joined */
        MESSAGE_PING = 2, /* may have a PowerView, and is then answered by a PONG with one */
        MESSAGE_PONG = 3,
        MESSAGE_QUERY = 4, /* a PeerQuery; answered by any number of RECORDS and a RESULT */
        MESSAGE_RECORDS = 5, /* WorkerRecords */
        MESSAGE_RESULT = 6, /* the result of a job */
        MESSAGE_REQUEST = 7, /* a ForwardedRequest; answered by a RESULT, after READY if it needs a grant */
        MESSAGE_READY = 8, /* nothing changes before the GRANT */
        MESSAGE_GRANT = 9,
        MESSAGE_CANCEL = 10, /* has no effect on a request that has started */
        /* 11 is reserved */
        MESSAGE_STATE = 12, /* a HostReport */
        MESSAGE_DOMAIN = 13, /* a WorkerRecord: a lifecycle event */
        MESSAGE_DECLARATION = 14, /* a DeclarationPart */
        MESSAGE_CHECK = 15, /* a PeerCheck; answered by a VERDICT */
        MESSAGE_VERDICT = 16, /* a HostVerdict */
        _MESSAGE_TYPE_MAX,
} MessageType;

typedef struct MessageHeader {
        MessageType kind;
        HostId from, to; /* to: all zero in a HELLO */
        uint64_t boot; /* boot ID of the sender */
        uint64_t incarnation; /* random; changes when the sender's executor restarts */
        uint64_t clock_usec; /* the sender's CLOCK_BOOTTIME; strictly increasing within a boot */
        uint64_t number; /* random; shared by all messages of one query or request */
        /* When the sender received that query or request, by its clock; 0 if it originated it */
        uint64_t arrived_usec;
} MessageHeader;

typedef struct PeerMessage {
        size_t n; /* bytes written */
        size_t at; /* read position */
        bool bad; /* a write overflowed, or a read was out of bounds or invalid */
        uint8_t bytes[LINK_MESSAGE_MAX];
} PeerMessage;

/* The wire layout of a struct. */
typedef struct Layout Layout;

void message_begin(PeerMessage *m, const MessageHeader *head);
void message_put(PeerMessage *m, const Layout *layout, const void *object);
/* Appends the MAC. -EMSGSIZE: the message is too long. */
int message_sign(PeerMessage *m, const AuthKey *key);

/* Authenticates a message of m->n bytes and reads its header. -EBADMSG: the MAC is wrong. If it is right,
 * -EPROTONOSUPPORT: unknown magic; -EOPNOTSUPP: unknown message type. */
int message_open(PeerMessage *m, const AuthKey *key, MessageHeader *ret);
/* False if the next bytes are not a valid struct of this layout. *ret may have been modified then. */
[[nodiscard]] bool message_get(PeerMessage *m, const Layout *layout, void *ret);
[[nodiscard]] bool message_is_read(const PeerMessage *m);

/* Extension fields follow the body, so call these after the body was written or read. */
void message_put_extension(PeerMessage *m, uint16_t tag, const void *value, uint16_t size);
/* Reads the first `size` bytes of the field with this tag, and skips all others. 1: found; 0: absent;
 * -EBADMSG: a field is truncated, or this one is too short or repeated. */
int message_get_extension(PeerMessage *m, uint16_t tag, void *ret, size_t size);

/* Versions */

enum { PEER_VERSION_MIN = 5, PEER_VERSION_MAX = 5 };

/* Tags of extension fields */
enum {
        PEER_TAG_VERSIONS = 1,
        PEER_TAG_SURVEY = 2,
        PEER_TAG_GROUPS = 3,
        PEER_TAG_KEYS = 4,
        PEER_TAG_TRACE = 5,
        PEER_TAG_FENCE = 6,
        PEER_TAG_RELEASE = 7,
        PEER_TAG_STARTED = 8,
        PEER_TAG_NODE = 9,
        PEER_TAG_EARLY_REPLY = 10,
        PEER_TAG_MACS = 11,
        PEER_TAG_SIGHTINGS = 12,
        PEER_TAG_RESTART = 13,
        PEER_TAG_EVENT = 14,
        PEER_TAG_FIRST_HAND = 15,
};

/* Adds the range of versions that this host supports to a HELLO. */
void negotiation_offer(PeerMessage *hello);

/* Returns the highest version that both the sender of this HELLO and this host support, or -EPROTONOSUPPORT. */
[[nodiscard]] int negotiation_accept(PeerMessage *hello);

/* Has the receiver of a QUERY or a REQUEST trace it if we do. Adds nothing if the call belongs to no request. */
void message_put_trace(PeerMessage *m, Trace trace);
/* Zero if the message has none. */
Trace message_get_trace(PeerMessage *m);

/* Tells the receiver of a QUERY or a REQUEST what the requester asked for. Adds nothing unless that is an off or a reboot. */
void message_put_fence(PeerMessage *m, Action action);
/* ACTION_NULL if the message does not say. */
Action message_get_fence(PeerMessage *m);

/* For a QUERY that locates a domain. The first adds nothing without a node. The second returns like message_get_extension(). */
void message_put_claim(PeerMessage *m, const NodeClaim *claim);
int message_get_claim(PeerMessage *m, NodeClaim *ret);

/* Likewise. The first adds nothing without a sighting. After the second, the caller frees ret->found, also on failure; its times are zero. */
void message_put_sightings(PeerMessage *m, const PeerSightings *sightings);
int message_get_sightings(PeerMessage *m, PeerSightings *ret);

/* For a CANCEL without a call: the start of a domain has ended, by the receiver's clock at the earliest. */
typedef struct LockRelease {
        char uuid[WORKER_UUID_SIZE];
        uint64_t ended_usec;
} LockRelease;

void message_put_release(PeerMessage *m, const LockRelease *release);
[[nodiscard]] bool message_get_release(PeerMessage *m, LockRelease *ret);

/* Likewise for a CANCEL without a call. These only complete the receiver's history. */
typedef enum RestartEnd : uint32_t {
        RESTART_HAS_FAILED = 0,
        RESTART_HAS_SUCCEEDED = 1,
        RESTART_WAS_CANCELLED = 2
} RestartEnd;

typedef struct RestartNotice {
        uint8_t id[16]; /* of a reboot that was answered before its start */
        RestartEnd end;
        char proof[WORKER_PROOF_SIZE], message[WORKER_MESSAGE_SIZE];
} RestartNotice;

typedef struct EventNotice {
        char action[16], result[16], user[64], reason[128]; /* of a record about the sender */
} EventNotice;

extern const Layout restart_notice_layout, event_notice_layout;

void message_put_notice(PeerMessage *m, uint16_t tag, const Layout *layout, const void *notice);
/* False if the field is absent or malformed. *ret may have been modified then. */
[[nodiscard]] bool message_get_notice(PeerMessage *m, uint16_t tag, const Layout *layout, void *ret);

/* Bodies. Numbers are little-endian, and strings are length-prefixed. */

typedef struct PeerQuery {
        WorkerJobKind kind; /* RESOLVE, LIST, ABSENCE */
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

enum { DECLARATION_PART_MAX = 32768 };

/* A piece of the text of a declaration. The pieces are sent in order. */
typedef struct DeclarationPart {
        uint64_t epoch, serial;
        uint32_t size, offset; /* of the whole text, and of this piece */
        char text[DECLARATION_PART_MAX + 1];
} DeclarationPart;

typedef struct PeerCheck {
        uint64_t timeout_usec; /* for the receiver's examination */
} PeerCheck;

extern const Layout check_layout, verdict_layout, forwarded_request_layout, declaration_part_layout;

void message_put_query(PeerMessage *m, const PeerQuery *query);
[[nodiscard]] bool message_get_query(PeerMessage *m, PeerQuery *ret);

/* The body of DOMAIN, which has no labels. */
void message_put_record(PeerMessage *m, const WorkerRecord *record);
[[nodiscard]] bool message_get_record(PeerMessage *m, WorkerRecord *ret);

/* The body of RECORDS. Returns how many of the records it has taken. */
size_t message_put_records(PeerMessage *m, const WorkerRecord *records, size_t n);

/* The domains of the RECORDS that precede a RESULT. The owner frees `records`. */
typedef struct PeerList {
        WorkerRecord *records;
        uint32_t n;
        uint32_t n_received; /* as the sender counts them */
} PeerList;

/* Appends to the list. False if the message is malformed, the list too long, or memory short. */
[[nodiscard]] bool message_get_records(PeerMessage *m, PeerList *list);

/* The body of RESULT, with the extension fields that belong to it. records: the result->n_records that were sent before. */
void message_put_result(PeerMessage *m, const WorkerEvent *result, const WorkerRecord *records);
/* job: what was asked. False also if the list is not complete. */
[[nodiscard]] bool message_get_result(
        PeerMessage *m, WorkerJobKind job, const PeerList *list, WorkerEvent *ret);

/* Gives the records of the list the MAC addresses in its RESULT. */
void message_get_macs(PeerMessage *m, PeerList *list);

void message_put_report(PeerMessage *m, const HostReport *report);
/* *ret must be zeroed. */
[[nodiscard]] bool message_get_report(PeerMessage *m, HostReport *ret);

/* The body of PING and PONG. False also if there is none. */
void message_put_view(PeerMessage *m, const PowerView *view);
[[nodiscard]] bool message_get_view(PeerMessage *m, PowerView *ret);

/* The extension fields with which a host describes its groups and its keys */

enum { KEY_DIGESTS_MAX = 129 };

typedef struct Digest {
        uint32_t name; /* a hash of it */
        uint64_t digest;
} Digest;

typedef struct Digests {
        Digest *list; /* sorted by name. NULL if the peer has sent none */
        size_t n;
} Digests;

void message_put_digests(PeerMessage *m, uint16_t tag, const Digest *list, size_t n);
/* Replaces *digests, with none if the field is absent or malformed. The owner frees the list. */
void message_get_digests(PeerMessage *m, uint16_t tag, Digests *digests);

typedef Digest GroupDigest; /* its name is a group_name_hash() */

/* Appends nothing if out of memory. */
void group_digests_put(PeerMessage *m, const Policy *p);
/* NULL if the peer has no such group. */
const GroupDigest *group_digests_find(const Digests *digests, const char *group);
