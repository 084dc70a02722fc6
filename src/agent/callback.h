/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Handles the TCP callbacks to a multicast request concurrently, until one host has authenticated. */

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
        unsigned next; /* the slot to use next; the oldest one if all are in use */
        unsigned n_refused;
        const char *reason; /* why the last connection was dropped; static storage */
} Callbacks;

void callbacks_init(Callbacks *c);
void callbacks_done(Callbacks *c);

/* Listens on every address of the family. 0, or negative errno. */
int callbacks_listen(Callbacks *c, int family, uint16_t port);

/* Returns true if a host authenticates before `until` (in FX2, over one of the sent packets). *ret_fd and *ret_client
 * then belong to that host. All other connections are closed, so that no host keeps waiting. */
bool callbacks_wait(Callbacks *c, const RequestSpec *spec, const Sent *sent, uint64_t until, int *ret_fd,
        Handshake *ret_client);
