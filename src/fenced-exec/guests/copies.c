/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "guests/copies.h"

/* The newer copy is more likely to be in time. */
static void drop_waiting_copy(const Session *session) {
        Session *other;

        LIST_FOREACH(other, &session->guests->sessions, entry)
                if (other->phase == PHASE_CHOOSING && session_is_copy_of(session, other) &&
                        requester_same_address(&other->request.requester, &session->request.requester))
                        break;
        session_free(other);
}

static bool may_ask(const Session *session) {
        return policy_check_requester(session->policy, &session->request.requester,
                       session->handshake.request.action, NULL) == VERDICT_ALLOW;
}

/* Only one of the guest's addresses may be reachable, so each gets a callback, but only one at a time. An address that Sources= lacks must
 * not take the guest's connection from one that it has. */
static bool is_duplicate(const Session *session) {
        const FenceRequest *request = &session->request;
        const Session *other;

        if (operation_is_awaited(session->guests->dispatcher->operations, request))
                return true;
        LIST_FOREACH(other, &session->guests->sessions, entry) {
                if (!session_is_copy_of(session, other))
                        continue;
                if (other->phase == PHASE_COMMITTED ||
                        requester_same_address(&other->request.requester, &request->requester))
                        return true;
                if (!may_ask(session) && may_ask(other))
                        return true;
        }
        return false;
}

int copy_admit(Session *session) {
        const MulticastCopy copy = session_copy(session);
        int r = multicast_add_copy(&session->guests->multicast, &copy);

        if (r < 0)
                return r;
        drop_waiting_copy(session);
        return is_duplicate(session) ? -EALREADY : 0;
}

const char *copy_answer_if_due(Session *session) {
        const MulticastCopy copy = session_copy(session);

        session->phase = PHASE_CHOOSING;
        session->callback =
                multicast_decide(&session->guests->multicast, &copy, session->identify.local_only);
        if (session->callback.step == CALLBACK_NOW)
                return session_answer_open(session);
        if (session->callback.step != CALLBACK_WAIT)
                session_free(session);
        return NULL;
}

static void on_multicast_facts(const uint8_t idempotency_key[static 16], void *userdata) {
        Guests *guests = userdata;

        for (Session *session = LIST_FIRST(&guests->sessions), *next; session; session = next) {
                next = LIST_NEXT(session, entry);
                if (session->phase != PHASE_CHOOSING || !session_has_key(session, idempotency_key))
                        continue;
                const char *reason = copy_answer_if_due(session);
                if (reason)
                        session_refuse(session, reason);
        }
}

/* The agent of an FX2 request may have taken the callback, and cannot have taken another's. */
static bool is_uncommitted_copy(const Session *session, const uint8_t idempotency_key[static 16]) {
        bool has_bound_callback = session->handshake.fx2 && session->phase >= PHASE_OPENED;

        return session->format == FORMAT_MULTICAST && session->phase < PHASE_COMMITTED &&
               !has_bound_callback && session_has_key(session, idempotency_key);
}

static void on_multicast_superseded(const uint8_t idempotency_key[static 16], void *userdata) {
        Guests *guests = userdata;

        for (Session *session = LIST_FIRST(&guests->sessions), *next; session; session = next) {
                next = LIST_NEXT(session, entry);
                if (is_uncommitted_copy(session, idempotency_key))
                        session_cancel_uncommitted(session,
                                "the guest has sent a newer request: another host has answered this one, or its agent is gone",
                                FENCE_CAUSE_NONE);
        }
}

const MulticastHandler copies_handler = { on_multicast_facts, on_multicast_superseded };

void copy_committed(Session *session) {
        const MulticastCopy copy = session_copy(session);

        session->lookup = multicast_take_lookup(&session->guests->multicast, &copy);
        multicast_committed(&session->guests->multicast, &copy);
        on_multicast_superseded(session->request.idempotency_key, session->guests);
}
