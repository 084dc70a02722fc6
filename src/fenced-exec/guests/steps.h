/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Takes a session through the listener's calls: Open, Prove and Commit.
 *
 * The session first identifies the requester: by key over TCP and multicast, through the kernel and the backends on
 * serial channels, and by either or both over vsock. A RequestContext then executes the request. */

#include "guests/session.h"

/* callback: the socket of fenced-callback. *guests must be zeroed. The caller owns the keyring, the replay list and the limits. */
void guests_init(Guests *guests, Dispatcher *dispatcher, const char *callback);
/* Frees the sessions without audit records. */
void guests_done(Guests *guests);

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

/* Audits a request that a listener refused as invalid. */
void session_report(Guests *guests, const Origin *origin, const char *reason);
