/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Peer discovery. AMQP has no membership, so a host broadcasts a hello on connecting, and the others reply. No I/O. */

#include "basic/base.h"

enum { PEERS_MAX = 64, FRAME_HEADER_SIZE = 16 };

typedef enum FrameType {
        FRAME_HELLO = 1,
        FRAME_HELLO_REPLY = 2,
        FRAME_LEAVE = 3,
        FRAME_MESSAGE = 4, /* the message follows */
        _FRAME_TYPE_MAX,
} FrameType;

/* Precedes each message. */
typedef struct FrameHeader {
        FrameType kind;
        uint32_t node; /* the sender */
        uint64_t incarnation; /* random; a new value means that the sender has lost its peer list */
} FrameHeader;

void frame_header_write(const FrameHeader *header, uint8_t ret[static FRAME_HEADER_SIZE]);
/* -EBADMSG if the header is invalid. */
int frame_header_read(const uint8_t *bytes, size_t size, FrameHeader *ret);

typedef struct Peers {
        size_t n;
        struct {
                uint32_t node;
                uint64_t incarnation;
        } list[PEERS_MAX];
} Peers;

/* Returns true for a new peer or a new incarnation; false if it is known or the table is full. */
bool peers_add(Peers *p, uint32_t node, uint64_t incarnation);
bool peers_contains(const Peers *p, uint32_t node, uint64_t incarnation);
/* Returns true if the peer was known. */
bool peers_remove(Peers *p, uint32_t node);
