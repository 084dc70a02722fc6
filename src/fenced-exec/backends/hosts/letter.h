/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Letters between the executors of a cluster. A letter has a head, structs (layout.h), and a MAC over all of
 * it. Specified in docs/peer-protocol.md. Pure. */

#include "auth.h"
#include "link-protocol.h"

enum { LETTER_MAC_SIZE = 64 };

typedef struct HostId {
        uint8_t bytes[16]; /* made of the machine id */
} HostId;

typedef enum LetterKind {
        LETTER_HELLO = 1, /* to whom one has just met */
        LETTER_PING = 2, /* are you there? PONG */
        LETTER_PONG = 3,
        LETTER_QUESTION = 4, /* a Question. The answer is any number of RECORDS, and a RESULT */
        LETTER_RECORDS = 5, /* WorkerRecords */
        LETTER_RESULT = 6, /* a WorkerEvent */
        LETTER_ORDER =
                7, /* a PassedOrder. The answer is a RESULT. Before, it is READY, if it was not granted */
        LETTER_READY = 8, /* nothing changes before the GRANT */
        LETTER_GRANT = 9,
        LETTER_CANCEL = 10, /* of what has not begun */
        LETTER_GOODBYE =
                11, /* a Goodbye: no guest runs here any more, and none starts before this host boots again */
        _LETTER_MAX,
} LetterKind;

typedef struct LetterHead {
        uint32_t kind; /* LetterKind */
        HostId from, to; /* to: all zero in a HELLO */
        uint64_t boot; /* of the sender's host. Random */
        uint64_t life; /* of the sender's executor. Random, another one after each start */
        uint64_t clock_usec; /* the sender's CLOCK_BOOTTIME. No two letters of one boot have the same */
        uint64_t number; /* random. All letters about one question or order have the same */
        uint64_t
                arrived_usec; /* when that question or order came, by the sender's clock; 0: it is his own */
} LetterHead;

typedef struct Letter {
        size_t n; /* bytes written */
        size_t at; /* the next one to read */
        bool bad; /* too much was written, or something was read that is not there */
        uint8_t bytes[LINK_LETTER_MAX];
} Letter;

/* What a struct looks like in a letter. */
typedef struct Layout Layout;

/* Starts a letter. */
void letter_begin(Letter *l, const LetterHead *head);
void letter_put(Letter *l, const Layout *layout, const void *object);
/* Ends it. -EMSGSIZE: too much was written. */
int letter_seal(Letter *l, const AuthKey *key);

/* Authenticates a message of l->n bytes and reads its header. -EBADMSG: the MAC is wrong. If it is right,
 * -EPROTONOSUPPORT: unknown magic; -EOPNOTSUPP: unknown message type. */
int letter_open(Letter *l, const AuthKey *key, LetterHead *ret);
/* False when the next thing in the letter is no such struct. *ret may have changed then. */
bool letter_get(Letter *l, const Layout *layout, void *ret);
bool letter_is_read(const Letter *l);

/* Extension fields follow the body, so call these after the body was written or read. */
void letter_put_extension(Letter *l, uint16_t tag, const void *value, uint16_t size);
/* Reads the first `size` bytes of the field with this tag, and skips all others. 1: found; 0: absent;
 * -EBADMSG: a field is truncated, or this one is too short or repeated. */
int letter_get_extension(Letter *l, uint16_t tag, void *ret, size_t size);
