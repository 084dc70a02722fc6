/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Who else is at the broker, which does not tell. So each host knocks at all others when it comes, and they answer. Pure. */

#include "base.h"

enum { PEERS_MAX = 64, NOTE_SIZE = 16 };

typedef enum NoteKind {
        NOTE_KNOCK = 1, /* I am here. Who else? */
        NOTE_ANSWER = 2, /* I am here, too */
        NOTE_GOODBYE = 3,
        NOTE_LETTER = 4, /* the letter follows */
        _NOTE_MAX,
} NoteKind;

/* What each message begins with. */
typedef struct Note {
        NoteKind kind;
        uint32_t node; /* the sender */
        uint64_t life; /* random. With another one, the sender has lost whom it knew */
} Note;

void note_write(const Note *n, uint8_t ret[static NOTE_SIZE]);
/* -EBADMSG: these bytes are no note. */
int note_read(const uint8_t *bytes, size_t size, Note *ret);

typedef struct Peers {
        size_t n;
        struct {
                uint32_t node;
                uint64_t life;
        } list[PEERS_MAX];
} Peers;

/* Returns true if this host was not there, or has begun a new life. False, too, if there are too many. */
bool peers_meet(Peers *p, uint32_t node, uint64_t life);
bool peers_know(const Peers *p, uint32_t node, uint64_t life);
/* Returns true if the host was there. */
bool peers_lose(Peers *p, uint32_t node);
