/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* One guest request, from the packet to the reply: its state, its answers to the listener, and the ways in which it ends. steps.h drives it.
 *
 * A guest that hangs up before the domain may have changed cancels its request. After that point the session continues,
 * so that the outcome is audited: a guest may well fence itself. */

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
        Query *lookup; /* multicast: from Commit until the request takes it; may be NULL */
        uint8_t guest_challenge[WIRE_CHALLENGE_SIZE];
        sd_event_source *hold_timer; /* set if it was ever in PHASE_HELD */
        uint64_t held_usec; /* since when */
        LimitHold hold;
        /* Until Commit; then until CallbackDecision.contested_usec; or with `announcement`: until "pending", then until the next poll */
        sd_event_source *expiry;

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

/* Takes the pidfd out of *origin. identified: gets the session as its userdata. -EBUSY, -ENOMEM. */
int session_new(Guests *guests, Origin *origin, IdentifyDone identified, Session **ret);

/* CLOCK_MONOTONIC, as of this iteration of the event loop. */
uint64_t session_now(const Session *session);
/* For a multicast session. Borrows from it. */
MulticastCopy session_copy(const Session *session);
bool session_has_key(const Session *session, const uint8_t idempotency_key[static 16]);
/* True for two sessions of the same request. */
bool session_is_copy_of(const Session *session, const Session *other);
bool session_is_announcement(const Session *session);
/* These concern only the requests of the same process, so the requester's domain is not needed. */
bool session_is_poll_or_cancel(const Session *session);

/* Answers Open, and has a multicast requester called back. Returns NULL, or the reason to refuse the session. */
const char *session_answer_open(Session *session);
/* Answers Commit. FX2 adds a tag. False if the listener does not get it. */
bool session_deliver_reply(Session *session, const uint8_t *bytes, size_t size);

/* The guest can no longer poll for this session's result. */
void session_leave_announcement(Session *session);

/* Audits a session without a request as cancelled, and frees it. */
void session_cancel_uncommitted(Session *session, const char *reason, FenceCause cause);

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
