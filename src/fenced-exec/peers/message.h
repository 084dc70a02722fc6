/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Messages between the executors of a cluster. A message has a head, structs (layout.h), and a MAC over all of
 * it. Specified in docs/peer-protocol.md. Pure. */

#include "auth.h"
#include "link-protocol.h"

enum { MESSAGE_MAC_SIZE = 64 };

typedef struct HostId {
        uint8_t bytes[16]; /* made of the machine id */
} HostId;

typedef enum MessageType {
        MESSAGE_HELLO = 1, /* to whom one has just met */
        MESSAGE_PING = 2, /* are you there? PONG */
        MESSAGE_PONG = 3,
        MESSAGE_QUERY = 4, /* a Question. The answer is any number of RECORDS, and a RESULT */
        MESSAGE_RECORDS = 5, /* WorkerRecords */
        MESSAGE_RESULT = 6, /* a WorkerEvent */
        MESSAGE_REQUEST =
                7, /* a ForwardedRequest. The answer is a RESULT. Before, it is READY, if it was not granted */
        MESSAGE_READY = 8, /* nothing changes before the GRANT */
        MESSAGE_GRANT = 9,
        MESSAGE_CANCEL = 10, /* of what has not begun */
        MESSAGE_SHUTDOWN =
                11, /* a Goodbye: no guest runs here any more, and none starts before this host boots again */
        MESSAGE_STATE = 12, /* a HostReport */
        MESSAGE_DOMAIN = 13, /* a WorkerRecord: a lifecycle event */
        _MESSAGE_TYPE_MAX,
} MessageType;

typedef struct MessageHeader {
        uint32_t kind; /* MessageType */
        HostId from, to; /* to: all zero in a HELLO */
        uint64_t boot; /* of the sender's host. Random */
        uint64_t incarnation; /* of the sender's executor. Random, another one after each start */
        uint64_t clock_usec; /* the sender's CLOCK_BOOTTIME. No two messages of one boot have the same */
        uint64_t number; /* random. All messages about one question or order have the same */
        uint64_t
                arrived_usec; /* when that question or order came, by the sender's clock; 0: it is his own */
} MessageHeader;

typedef struct PeerMessage {
        size_t n; /* bytes written */
        size_t at; /* the next one to read */
        bool bad; /* too much was written, or something was read that is not there */
        uint8_t bytes[LINK_MESSAGE_MAX];
} PeerMessage;

/* What a struct looks like in a message. */
typedef struct Layout Layout;

/* Starts a message. */
void message_begin(PeerMessage *l, const MessageHeader *head);
void message_put(PeerMessage *l, const Layout *layout, const void *object);
/* Ends it. -EMSGSIZE: too much was written. */
int message_sign(PeerMessage *l, const AuthKey *key);

/* Authenticates a message of l->n bytes and reads its header. -EBADMSG: the MAC is wrong. If it is right,
 * -EPROTONOSUPPORT: unknown magic; -EOPNOTSUPP: unknown message type. */
int message_open(PeerMessage *l, const AuthKey *key, MessageHeader *ret);
/* False when the next thing in the message is no such struct. *ret may have changed then. */
bool message_get(PeerMessage *l, const Layout *layout, void *ret);
bool message_is_read(const PeerMessage *l);

/* Extension fields follow the body, so call these after the body was written or read. */
void message_put_extension(PeerMessage *l, uint16_t tag, const void *value, uint16_t size);
/* Reads the first `size` bytes of the field with this tag, and skips all others. 1: found; 0: absent;
 * -EBADMSG: a field is truncated, or this one is too short or repeated. */
int message_get_extension(PeerMessage *l, uint16_t tag, void *ret, size_t size);
