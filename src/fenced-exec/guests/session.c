/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "guests/session.h"
#include "basic/log.h"
#include "basic/names.h"
#include "guests/duels.h"
#include "identity/callback-client.h"

uint64_t session_now(const Session *session) {
        return event_now(session->guests->dispatcher->event);
}

MulticastCopy session_copy(const Session *session) {
        return (MulticastCopy){ &session->request, session->handshake.request.port, session->arrival_usec,
                session->handshake.fx2 };
}

bool session_has_key(const Session *session, const uint8_t idempotency_key[static 16]) {
        return memcmp(session->request.idempotency_key, idempotency_key,
                       sizeof(session->request.idempotency_key)) == 0;
}

bool session_is_copy_of(const Session *session, const Session *other) {
        return other != session && session_has_key(other, session->request.idempotency_key);
}

bool session_is_announcement(const Session *session) {
        return session->extension.kind == EXTENSION_ANNOUNCE ||
               session->extension.kind == EXTENSION_ANNOUNCE_POLLS ||
               session->extension.kind == EXTENSION_REPORT;
}

bool session_is_poll_or_cancel(const Session *session) {
        return session->format == FORMAT_FRAME &&
               (session->extension.kind == EXTENSION_POLL || session->extension.kind == EXTENSION_CANCEL);
}

static int on_expired(sd_event_source *s, uint64_t usec, void *userdata) {
        session_abort(userdata, "the session timed out");
        return 0;
}

int session_new(Guests *guests, Origin *origin, IdentifyDone identified, Session **ret) {
        const Rules *rules = &guests->dispatcher->rules;

        if (guests->n >= SESSIONS_MAX)
                return -EBUSY;
        _cleanup_(session_freep) Session *session = calloc(1, sizeof(*session));
        if (!session)
                return -ENOMEM;
        session->guests = guests;
        session->fd = -1;
        session->format = origin->format;
        session->keyring = keyring_ref(guests->keyring);
        session->policy = policy_ref(rules->policy);
        session->request = (FenceRequest){ .received_usec = now_boottime(), .requester = origin->requester };
        session->identify = (Identify){ .all = &guests->identities,
                .format = session->format,
                .process = origin->process,
                .requester = &session->request.requester,
                .done = identified,
                .userdata = session };
        origin->process.pidfd = -1;
        session->arrival_usec = origin->arrival_usec;
        session->opened_usec = session_now(session);
        LIST_INSERT_HEAD(&guests->sessions, session, entry);
        guests->n++;

        int r = random_bytes(session->request.id, sizeof(session->request.id));
        if (r < 0)
                return r;
        session->identify.trace = fence_request_trace(&session->request);
        r = random_bytes(&session->id, sizeof(session->id));
        if (r < 0)
                return r;
        r = sd_event_add_time(guests->dispatcher->event, &session->expiry, CLOCK_MONOTONIC,
                session->opened_usec + SESSION_USEC, USEC_PER_SEC, on_expired, session);
        if (r < 0)
                return r;
        *ret = TAKE(session, NULL);
        return 0;
}

const char *session_answer_open(Session *session) {
        bool calls_back = session->format == FORMAT_MULTICAST;

        _cleanup_close_ int call =
                calls_back
                        ? callback_request(session->guests->identities.callback, &session->request.requester,
                                  session->handshake.request.port, session->callback.deadline_usec)
                        : -1;
        if (calls_back && call < 0)
                return NO_CALLBACK_REASON;
        trace_request(&session->request, "Waiting for %s.",
                calls_back         ? "fenced-callback to connect to the guest, and for its challenge"
                : session->keyless ? "the listener to commit the request"
                                   : "the guest's challenge");
        session->phase = session->keyless ? PHASE_PROVED : PHASE_OPENED;
        (void) (call < 0 ? sd_bus_reply_method_return(session->call, "t", session->id)
                         : sd_bus_reply_method_return(session->call, "th", session->id, call));
        session->call = sd_bus_message_unref(session->call);
        return NULL;
}

bool session_deliver_reply(Session *session, const uint8_t *bytes, size_t size) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *m = NULL;
        uint8_t tag[WIRE_MAC_SIZE];
        struct iovec parts[] = { { (void *) bytes, size }, { tag, sizeof(tag) } };
        unsigned n_parts = handshake_sign_reply(&session->handshake, bytes, size, tag) ? 2 : 1;

        if (!session->call)
                return false;
        int r = sd_bus_message_new_method_return(session->call, &m);
        if (r >= 0)
                r = sd_bus_message_append_array_iovec(m, 'y', parts, n_parts);
        if (r >= 0)
                r = sd_bus_send(NULL, m, NULL);
        if (r < 0) {
                log_error_errno(r, "Cannot send a reply to the listener: %m");
                return false;
        }
        session->call = sd_bus_message_unref(session->call);
        session->answer_size = size;
        return true;
}

/* A pending call is refused. */
static void leave_listener(Session *session) {
        if (session->call)
                (void) sd_bus_reply_method_errorf(session->call, BUS_ERROR_REFUSED, "Refused");
        session->call = sd_bus_message_unref(session->call);
        if (session->gone)
                session->gone(session, session->gone_userdata);
        session->gone = NULL;
}

void session_leave_announcement(Session *session) {
        if (!session->announcement)
                return;
        announcement_reset(TAKE(session->announcement, NULL), session_now(session));
        session->expiry = sd_event_source_disable_unref(session->expiry);
}

Session *session_free(Session *session) {
        if (!session)
                return NULL;
        session_leave_announcement(session);
        leave_listener(session);
        LIST_REMOVE(session, entry);
        session->guests->n--;
        request_free(session->context);
        query_free(session->lookup);
        if (session->phase >= PHASE_HELD && action_kills((Action) session->request.action))
                duels_release(session->guests);
        identify_done(&session->identify);
        sd_event_source_disable_unref(session->hold_timer);
        sd_event_source_disable_unref(session->expiry);
        sd_event_source_disable_unref(session->hangup);
        limits_release(&session->hold);
        keyring_unref(session->keyring);
        policy_unref(session->policy);
        safe_close(session->fd);
        free(session);
        return NULL;
}

/* True if another copy has the audit record of this request: one that was answered, or else the last of those that have got furthest. */
static bool is_spare_copy(const Session *session) {
        const Session *other;

        if (session->format != FORMAT_MULTICAST || session->phase >= PHASE_COMMITTED)
                return false;
        LIST_FOREACH(other, &session->guests->sessions, entry)
                if (session_is_copy_of(session, other) && other->phase >= session->phase)
                        return true;
        const ReplyCacheEntry *reply = reply_cache_find(
                &session->guests->multicast_replies, &session->request, session_now(session));
        return reply && reply->delivered;
}

void session_refuse(Session *session, const char *reason) {
        /* LocalGuestsOnly= may admit another address of the guest. */
        if (!session->is_not_local || !is_spare_copy(session))
                fence_request_audit_rejection(session->guests->dispatcher->audit, &session->request,
                        AUDIT_REFUSED, reason,
                        session->is_not_local ? FENCE_CAUSE_NOT_LOCAL : session->handshake.cause);
        session_free(session);
}

void session_cancel_uncommitted(Session *session, const char *reason, FenceCause cause) {
        if (!is_spare_copy(session) && !session_is_announcement(session) &&
                !session_is_poll_or_cancel(session))
                fence_request_audit_rejection(session->guests->dispatcher->audit, &session->request,
                        AUDIT_CANCELLED, reason, cause);
        session_free(session);
}

/* Replaces *reason if the state of the handshake says more. */
static FenceCause explain_abort(const Session *session, const char **reason) {
        HandshakeState state = session->handshake.state;

        if (session->keyless || (state != HANDSHAKE_OPENED && state != HANDSHAKE_PROVED))
                return FENCE_CAUSE_NONE;
        if (session->hold_timer) {
                *reason =
                        "the requester did not answer our challenge after another guest's fence, and may have been its target";
                return FENCE_CAUSE_NONE;
        }
        /* Our agent may take several callbacks as far as our challenge. */
        bool may_have_lost = session->format == FORMAT_MULTICAST && !session->callback.is_sole &&
                             (state == HANDSHAKE_OPENED || session->handshake.fx2);
        if (may_have_lost) {
                *reason = "the guest did not take our callback: another host has answered it, or it is gone";
                return FENCE_CAUSE_NONE;
        }
        if (state == HANDSHAKE_PROVED) {
                *reason = "the guest did not answer our challenge (different key or -C hash?)";
                return FENCE_CAUSE_DIFFERENT_KEY;
        }
        *reason =
                "the guest sent no challenge (multicast: the callback failed or was rate limited; is 1229/tcp open on the guest?)";
        return FENCE_CAUSE_NO_CHALLENGE;
}

static bool has_started_operation(const Session *session) {
        return session->context && request_has_started(session->context);
}

static void detach(Session *session, const char *reason) {
        trace_request(&session->request, "Finishing the operation, although %s.", reason);
        session->expiry = sd_event_source_disable_unref(session->expiry);
        /* Our copy would keep QEMU from connecting to the next listener, through which the agent can poll or cancel. */
        if (session->format == FORMAT_FRAME) {
                session->hangup = sd_event_source_disable_unref(session->hangup);
                session->fd = safe_close(session->fd);
        }
        session->phase = PHASE_DETACHED;
        leave_listener(session);
}

void session_lose_listener(Session *session) {
        const char *reason = "the listener is gone";

        if (has_started_operation(session))
                detach(session, reason);
        else
                session_abort(session, reason);
}

void session_abort(Session *session, const char *reason) {
        session->hangup = sd_event_source_disable_unref(session->hangup);
        if (has_started_operation(session)) {
                request_revoke(session->context);
                detach(session, reason);
                return;
        }
        session->expiry = sd_event_source_disable_unref(session->expiry);
        if (session->format == FORMAT_MULTICAST && session->phase == PHASE_OPENED) {
                const MulticastCopy copy = session_copy(session);

                multicast_callback_failed(
                        &session->guests->multicast, &copy, session->callback.deadline_usec);
        }
        FenceCause cause = explain_abort(session, &reason);
        if (!session->context) {
                session_cancel_uncommitted(session, reason, cause);
                return;
        }
        session->context = request_cancel(session->context, reason);
        session_free(session);
}
