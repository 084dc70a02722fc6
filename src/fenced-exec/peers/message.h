/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Encodes and authenticates the messages between executors: a header, structs (message-layout.h), and a MAC over both.
 * Specified in docs/peer-protocol.md. No I/O. */

#include "auth.h"
#include "link-protocol.h"

enum { MESSAGE_MAC_SIZE = 64 };

typedef struct HostId {
        uint8_t bytes[16]; /* derived from the machine ID */
} HostId;

typedef enum MessageType {
        MESSAGE_HELLO = 1, /* sent to a peer that has joined */
        MESSAGE_PING = 2, /* may have a PowerView, and is then answered by a PONG with one */
        MESSAGE_PONG = 3,
        MESSAGE_QUERY = 4, /* a PeerQuery; answered by any number of RECORDS and a RESULT */
        MESSAGE_RECORDS = 5, /* WorkerRecords */
        MESSAGE_RESULT = 6, /* a WorkerEvent */
        MESSAGE_REQUEST = 7, /* a ForwardedRequest; answered by a RESULT, after READY if it needs a grant */
        MESSAGE_READY = 8, /* nothing changes before the GRANT */
        MESSAGE_GRANT = 9,
        MESSAGE_CANCEL = 10, /* has no effect on a request that has started */
        MESSAGE_SHUTDOWN =
                11, /* a ShutdownNotice: no guest runs on the sender, and none starts before its next boot */
        MESSAGE_STATE = 12, /* a HostReport */
        MESSAGE_DOMAIN = 13, /* a WorkerRecord: a lifecycle event */
        MESSAGE_DECLARATION = 14, /* a DeclarationPart */
        _MESSAGE_TYPE_MAX,
} MessageType;

typedef struct MessageHeader {
        uint32_t kind; /* MessageType */
        HostId from, to; /* to: all zero in a HELLO */
        uint64_t boot; /* boot ID of the sender */
        uint64_t incarnation; /* random; changes when the sender's executor restarts */
        uint64_t clock_usec; /* the sender's CLOCK_BOOTTIME; strictly increasing within a boot */
        uint64_t number; /* random; shared by all messages of one query or request */
        uint64_t
                arrived_usec; /* when the sender received that query or request, by its clock; 0 if it originated it */
} MessageHeader;

typedef struct PeerMessage {
        size_t n; /* bytes written */
        size_t at; /* read position */
        bool bad; /* a write overflowed, or a read was out of bounds or invalid */
        uint8_t bytes[LINK_MESSAGE_MAX];
} PeerMessage;

/* The wire layout of a struct. */
typedef struct Layout Layout;

void message_begin(PeerMessage *l, const MessageHeader *head);
void message_put(PeerMessage *l, const Layout *layout, const void *object);
/* Appends the MAC. -EMSGSIZE: the message is too long. */
int message_sign(PeerMessage *l, const AuthKey *key);

/* Authenticates a message of l->n bytes and reads its header. -EBADMSG: the MAC is wrong. If it is right,
 * -EPROTONOSUPPORT: unknown magic; -EOPNOTSUPP: unknown message type. */
int message_open(PeerMessage *l, const AuthKey *key, MessageHeader *ret);
/* False if the next bytes are not a valid struct of this layout. *ret may have been modified then. */
bool message_get(PeerMessage *l, const Layout *layout, void *ret);
bool message_is_read(const PeerMessage *l);

/* Extension fields follow the body, so call these after the body was written or read. */
void message_put_extension(PeerMessage *l, uint16_t tag, const void *value, uint16_t size);
/* Reads the first `size` bytes of the field with this tag, and skips all others. 1: found; 0: absent;
 * -EBADMSG: a field is truncated, or this one is too short or repeated. */
int message_get_extension(PeerMessage *l, uint16_t tag, void *ret, size_t size);
