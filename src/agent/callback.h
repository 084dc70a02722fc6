/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Hears all hosts that call back at the same time, until one of them proves that it has the key. */

#include "address.h"
#include "handshake.h"
#include "reply-parser.h"
#include "request.h"

enum { CALLBACKS_MAX = 16 };

typedef struct Callback {
        int fd; /* -1: free */
        Handshake client;
        uint8_t proof[HANDSHAKE_PROOF_SIZE];
        size_t n;
} Callback;

typedef struct Callbacks {
        int listener; /* -1: not listening yet */
        Callback slots[CALLBACKS_MAX];
        unsigned next; /* the next caller's slot, and the oldest one's if all are taken */
        unsigned n_refused;
        const char *reason; /* why the last caller was dropped; static storage */
} Callbacks;

void callbacks_init(Callbacks *c);
void callbacks_done(Callbacks *c);

/* Listens on every address of the family. 0, or negative errno. */
int callbacks_listen(Callbacks *c, int family, uint16_t port);

/* Accepts and hears callers until `until`. True when a host proved that it has the key, in FX2 over
 * one of the packets sent. Then *ret_fd and *ret_client belong to this host, and all other
 * connections are closed, so that no host waits for us in vain. */
bool callbacks_wait(Callbacks *c, const RequestSpec *spec, const Sent *sent, uint64_t until, int *ret_fd,
        Handshake *ret_client);
