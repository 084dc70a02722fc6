/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Handles one guest request, from the packet to the reply.
 *
 * The session first identifies the requester: by key over TCP and multicast, through the kernel and the backends on
 * serial channels, and by either or both over vsock. A RequestContext then executes the request.
 *
 * A guest that hangs up before the domain may have changed cancels its request. After that point the session continues,
 * so that the outcome is audited: a guest may well fence itself.
 *
 * Of two guests that fence each other, one must survive. The operation queue sees to that if it knows their domains. Otherwise the second
 * requester is challenged only after the first request has ended, so that a guest that was killed cannot answer.
 *
 * A channel carries one request at a time. If the guest has announced that it polls, a request that takes long is answered with
 * "pending", and continues for as long as the polls do. */

#include "guests/announcement.h"
#include "guests/multicast.h"
#include "identity/handshake.h"
#include "identity/identify.h"
#include "identity/replay.h"
#include "identity/trials.h"
#include "request/pipeline.h"

#include <systemd/sd-bus.h>
#include <systemd/sd-event.h>

enum { SESSIONS_MAX = 4096 }; /* across all listeners */

#define SESSION_USEC (60 * USEC_PER_SEC) /* limit from Open to Commit */

typedef struct Session Session;

/* State shared by all sessions. */
typedef struct Guests {
        Dispatcher *dispatcher;
        Identities identities;
        Keyring *keyring; /* current */
        Replay *replay;
        Limits *limits;
        Announcements announcements;
        ReplyCache multicast_replies; /* only to recognize the late copies of their requests */
        MulticastRequests multicast;
        Trials trials;
        LIST_HEAD(, Session) sessions;
        size_t n;
} Guests;

/* callback: the socket of fenced-callback. *guests must be zeroed. The caller owns the keyring, the replay list and the limits. */
void guests_init(Guests *guests, Dispatcher *dispatcher, const char *callback);
/* Frees the sessions without audit records. */
void guests_done(Guests *guests);

/* The call expected next. A listener that makes any other call is dropped. */
typedef enum SessionPhase {
        PHASE_IDENTIFYING, /* none: Open is pending */
        PHASE_CHOOSING, /* none: Open is pending until it is known whether this host answers a multicast request */
        PHASE_OPENED, /* Prove */
        PHASE_HELD, /* none: Prove is pending until another guest's fence has ended */
        PHASE_PROVED, /* Commit; follows Open directly if the request is unsigned */
        PHASE_COMMITTED, /* none: Commit is pending */
        PHASE_POLLED, /* none: Commit was answered with "pending" */
        PHASE_DETACHED, /* none: the guest or listener is gone, but the operation continues */
} SessionPhase;

struct Session {
        Guests *guests;
        uint64_t id;
        SessionPhase phase;
        uint64_t opened_usec; /* CLOCK_MONOTONIC */
        FenceRequest request;
        LIST_ENTRY(Session) entry;

        /* identity and authorization; complete at Commit */
        RequestFormat format;
        bool keyless; /* unsigned: the requester's domain must be identified */
        bool is_not_local; /* LocalGuestsOnly= refuses it */
        Handshake handshake; /* if keyless, only .request is valid */
        Extension extension;
        Keyring *keyring; /* as of Open */
        Policy *policy; /* as of Open */
        Identify identify;
        uint64_t arrival_usec; /* multicast: of the datagram */
        CallbackDecision callback; /* multicast */
        uint8_t guest_challenge[WIRE_CHALLENGE_SIZE];
        sd_event_source *hold_timer; /* set if it was ever in PHASE_HELD */
        uint64_t held_usec; /* since when */
        LimitHold hold;
        sd_event_source *
                expiry; /* until Commit, and with `announcement`: until "pending", then until the next poll */

        RequestContext *context; /* from Commit on */
        Announcement *announcement; /* if the guest polls */

        /* the listener and the guest */
        sd_bus_message *call; /* the pending call */
        int fd; /* the guest's connection, from Commit on */
        sd_event_source *hangup;
        size_t answer_size; /* sent to the listener */
        void (*gone)(Session *session, void *userdata); /* notifies the BusPeer */
        void *gone_userdata;
};

/* Runs the synchronous checks of Open. Takes the pidfd out of *origin. -EACCES: refused and audited. -EALREADY: another
 * session has this request. -EBUSY, -ENOMEM. */
int session_open(Guests *guests, Origin *origin, const uint8_t *bytes, Session **ret);

/* The steps of a session. Each returns NULL, or the reason to refuse the session. */

/* Identifies the requester, and decides whether to answer a multicast request. Answers `call` (Open) now or later. May free the session. */
const char *session_identify(Session *session, sd_bus_message *call);

/* PHASE_OPENED. Answers `call` (Prove) now or later. */
const char *session_prove(
        Session *session, const uint8_t guest_challenge[static WIRE_CHALLENGE_SIZE], sd_bus_message *call);

/* PHASE_PROVED. Takes the guest's connection, on which its response to our challenge is queued. Answers `call` (Commit)
 * later. */
const char *session_commit(Session *session, int fd, sd_bus_message *call);

/* Audits the refusal and frees the session. A pending call gets BUS_ERROR_REFUSED. */
void session_refuse(Session *session, const char *reason);

/* The guest has given up or is gone. If the operation has not started, the request is audited as cancelled. */
void session_abort(Session *session, const char *reason);

/* The same for an operation that has not started. For one that has, the guest's agent still waits: it will repeat the request, and expects
 * the restart. So the request stays open until the guest hangs up or cancels it. */
void session_lose_listener(Session *session);

/* Writes no audit record. */
Session *session_free(Session *session);
DEFINE_CLEANUP(Session *, session_free)

/* Audits a request that a listener refused as invalid. */
void session_report(Guests *guests, const Origin *origin, const char *reason);
