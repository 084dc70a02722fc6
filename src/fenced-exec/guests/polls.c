/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "guests/polls.h"
#include "guests/delivery.h"

#include <stdio.h>

/* How long a request may hold the channel of a guest that polls. */
#define HOLD_USEC (300 * USEC_PER_MSEC)

/* An agent that exits cancels its request. This limit is for one that is frozen, and allows for a crowded channel. */
#define POLL_USEC (15 * USEC_PER_SEC)

static void get_owner(const Session *session, char ret[static ANNOUNCEMENT_OWNER_SIZE]) {
        const Requester *requester = &session->request.requester;

        if (session->format == FORMAT_FRAME)
                (void) snprintf(ret, ANNOUNCEMENT_OWNER_SIZE, "pid:%d", (int) session->identify.process.pid);
        else if (session->keyless)
                (void) snprintf(ret, ANNOUNCEMENT_OWNER_SIZE, "cid:%u", requester->cid);
        else
                (void) snprintf(ret, ANNOUNCEMENT_OWNER_SIZE, "key:%s", requester->key);
}

void polls_store_announcement(const Session *session) {
        char owner[ANNOUNCEMENT_OWNER_SIZE];

        get_owner(session, owner);
        announcement_add(&session->guests->announcements, owner, &session->extension, session_now(session));
}

Announcement *polls_find_announcement(const Session *session, const uint8_t seqno[static 4]) {
        char owner[ANNOUNCEMENT_OWNER_SIZE];

        get_owner(session, owner);
        return announcement_find(&session->guests->announcements, owner, seqno, session_now(session));
}

static void await_poll(const Session *session) {
        (void) sd_event_source_set_time(session->expiry, session_now(session) + POLL_USEC);
        (void) sd_event_source_set_enabled(session->expiry, SD_EVENT_ONESHOT);
}

/* The session stays with its listener and its connection, so that it ends with either. */
static int on_hold_or_poll_expired(sd_event_source *s, uint64_t usec, void *userdata) {
        uint8_t pending[WIRE_SERIAL_REPLY_SIZE];
        Session *session = userdata;

        wire_encode_serial_reply(REPLY_PENDING, pending);
        if (session->phase != PHASE_COMMITTED || !session_deliver_reply(session, pending, sizeof(pending))) {
                session_abort(session, "the guest's agent has stopped asking for the result");
                return 0;
        }
        trace_request(&session->request, "Replying: pending. The agent will ask for the result.");
        session->phase = PHASE_POLLED;
        await_poll(session);
        return 0;
}

static void supersede(Session *session) {
        session_leave_announcement(session);
        if (session->phase != PHASE_DETACHED)
                session_abort(session, "the guest has sent the request again");
}

void polls_allow(Session *session, Announcement *a) {
        if (a->state == ANNOUNCEMENT_RUNNING)
                supersede(a->session);
        if (sd_event_add_time_relative(session->guests->dispatcher->event, &session->expiry, CLOCK_MONOTONIC,
                    HOLD_USEC, USEC_PER_MSEC, on_hold_or_poll_expired, session) < 0)
                return;
        announcement_start(a, session);
        session->announcement = a;
}

/* An earlier attempt that has lost its listener may be the one that operates. */
static void cancel_all_attempts(Session *session) {
        Session *other;

        LIST_FOREACH(other, &session->guests->sessions, entry)
                if (other->phase == PHASE_DETACHED && session_is_copy_of(other, session))
                        request_revoke(other->context);
        session_abort(session, "the guest hung up");
}

void polls_answer(Session *session) {
        Announcement *a = polls_find_announcement(session, session->extension.seqno);
        bool is_running = a && a->state == ANNOUNCEMENT_RUNNING;
        uint8_t reply[EXTENSION_POLL_REPLY_SIZE];

        if (session->extension.kind == EXTENSION_CANCEL) {
                if (is_running)
                        cancel_all_attempts(a->session);
                wire_encode_serial_reply(REPLY_FAILURE, reply);
                (void) session_deliver_reply(session, reply, WIRE_SERIAL_REPLY_SIZE);
        } else {
                if (is_running && a->session->phase == PHASE_POLLED)
                        await_poll(a->session);
                extension_encode_poll_reply(session->handshake.request.seqno, announcement_poll(a), reply);
                if (session_deliver_reply(session, reply, sizeof(reply)) && a && a->fenced_uuid[0]) {
                        reply_delivery_record(a->fenced_uuid);
                        a->fenced_uuid[0] = '\0';
                }
        }
        session_free(session);
}
