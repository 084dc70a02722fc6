/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Who else is at the broker, which does not tell. So each host knocks at all others when it comes, and they answer. Pure. */

#include "base.h"

enum { PEERS_MAX = 64, FRAME_HEADER_SIZE = 16 };

typedef enum FrameType {
        FRAME_HELLO = 1, /* I am here. Who else? */
        FRAME_HELLO_REPLY = 2, /* I am here, too */
        FRAME_LEAVE = 3,
        FRAME_MESSAGE = 4, /* the message follows */
        _FRAME_TYPE_MAX,
} FrameType;

/* What each message begins with. */
typedef struct FrameHeader {
        FrameType kind;
        uint32_t node; /* the sender */
        uint64_t incarnation; /* random. With another one, the sender has lost whom it knew */
} FrameHeader;

void frame_header_write(const FrameHeader *n, uint8_t ret[static FRAME_HEADER_SIZE]);
/* -EBADMSG: these bytes are no note. */
int frame_header_read(const uint8_t *bytes, size_t size, FrameHeader *ret);

typedef struct Peers {
        size_t n;
        struct {
                uint32_t node;
                uint64_t incarnation;
        } list[PEERS_MAX];
} Peers;

/* Returns true if this host was not there, or has begun a new life. False, too, if there are too many. */
bool peers_meet(Peers *p, uint32_t node, uint64_t incarnation);
bool peers_know(const Peers *p, uint32_t node, uint64_t incarnation);
/* Returns true if the host was there. */
bool peers_lose(Peers *p, uint32_t node);
