/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* One guest's request, from the packet to the answer.
 *
 * First the conversation finds out who asks. Over tcp and multicast a key proves it, on serial
 * channels the kernel and the backends do, over vsock either or both. Then a request carries out
 * the order, and its result is the answer.
 *
 * A guest that hangs up before the domain may have changed has cancelled its request. After that
 * the conversation goes on, so that the end is recorded: a guest may well fence itself. */

#include "guests/multicast-delay.h"
#include "identity/handshake.h"
#include "identity/identify.h"
#include "identity/replay.h"

#include <systemd/sd-bus.h>

enum { SESSIONS_MAX = 4096 }; /* of all listeners together */

#define SESSION_USEC (60 * USEC_PER_SEC) /* from Open to Commit, at most */

typedef struct Session Session;

/* What all conversations share. */
typedef struct Guests {
        Dispatcher *dispatcher;
        Identities identities;
        Keyring *keyring; /* in force */
        Replay *replay;
        Limits *limits;
        const char *callback; /* the socket of fenced-callback */
        LIST_HEAD(, Session) conversations;
        size_t n;
} Guests;

/* The next call of the listener. A listener that makes any other call is dropped. */
typedef enum Phase {
        PHASE_FINDING, /* none: Open waits for an answer */
        PHASE_OPENED, /* Prove */
        PHASE_PROVED, /* Commit; after Open, where nothing was signed */
        PHASE_ASKED, /* none: Commit waits for an answer */
        PHASE_UNHEARD, /* none: nobody listens, but the order goes on */
} Phase;

struct Session {
        Guests *guests;
        uint64_t id;
        Phase phase;
        FenceRequest request;
        LIST_ENTRY(Session) entry;

        /* who asks, and may they? Known at Commit */
        Form form;
        bool keyless; /* nothing was signed: the requester's own domain must be known */
        Handshake handshake; /* keyless: only its request counts */
        Keyring *keyring; /* that the session was opened with */
        Policy *policy; /* that was in force at Open */
        Identify identify;
        MulticastDelay turn;
        LimitHold hold;
        sd_event_source *expiry;

        RequestContext *context; /* from Commit on */

        /* the listener and the guest */
        sd_bus_message *call; /* Open or Commit, while it waits for an answer */
        int fd; /* the guest's connection, from Commit on */
        sd_event_source *hangup;
        size_t answer_size; /* sent to the listener */
        void (*gone)(Session *c, void *userdata); /* tells the connection of the listener */
        void *gone_userdata;
};

/* The checks of Open that need no answer from others. Takes the pidfd out of *origin. -EACCES:
 * refused and recorded. -EALREADY: another conversation has this request. -EBUSY, -ENOMEM. */
int session_open(Guests *all, Origin *origin, const uint8_t *bytes, Session **ret);

/* The steps of a conversation. Each returns NULL, or why the conversation is to be refused. */

/* Finds out who asks, and waits for our turn. Answers `call` (Open) now or later. */
const char *session_identify(Session *c, sd_bus_message *call);

/* PHASE_OPENED */
const char *session_prove(Session *c, const uint8_t guest_challenge[static WIRE_CHALLENGE_SIZE],
        uint8_t ret_response[static WIRE_MAC_SIZE], uint8_t ret_challenge[static WIRE_CHALLENGE_SIZE]);

/* PHASE_PROVED. Takes the guest's connection, on which its answer to our challenge waits. Answers
 * `call` (Commit) later. */
const char *session_commit(Session *c, int fd, sd_bus_message *call);

/* Records the refusal and ends the conversation. A waiting call gets BUS_ERROR_REFUSED. */
void session_refuse(Session *c, const char *reason);

/* The guest or the listener is gone. If nothing has begun, the request is recorded as cancelled. */
void session_abort(Session *c, const char *reason);

/* Records nothing. */
Session *session_free(Session *c);

/* Records that a listener refused a request for its form. */
void session_report(Guests *all, const Origin *origin, const char *reason);
