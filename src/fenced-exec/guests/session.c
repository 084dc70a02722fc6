/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "guests/session.h"
#include "basic/log.h"
#include "basic/names.h"
#include "guests/delivery.h"
#include "guests/reply.h"
#include "identity/callback-client.h"
#include "policy/requester.h"
#include "protocol/auth.h"
#include "protocol/wire.h"

#include <stdio.h>
#include <sys/epoll.h>
#include <sys/socket.h>

/* How long a request may hold the channel of a guest that polls. */
#define HOLD_USEC (300 * USEC_PER_MSEC)

/* An agent that exits cancels its request. This limit is for one that is frozen, and allows for a crowded channel. */
#define POLL_USEC (15 * USEC_PER_SEC)

/* How long a challenge waits for the fence of another guest, which may hang. */
#define DUEL_USEC (900 * USEC_PER_MSEC)

_Static_assert(
        (int) _FORMAT_MAX <= (int) LIMITS_CLASSES_MAX, "each request format needs its own limit class");

static const char left_to_others[] = "the requester may fence no domain here; another host may answer";

static uint64_t now_of(const Session *session) {
        return event_now(session->guests->dispatcher->event);
}

static MulticastCopy copy_of(const Session *session) {
        return (MulticastCopy){ &session->request, session->handshake.request.port, session->arrival_usec,
                session->handshake.fx2 };
}

static bool has_key(const Session *session, const uint8_t idempotency_key[static 16]) {
        return memcmp(session->request.idempotency_key, idempotency_key,
                       sizeof(session->request.idempotency_key)) == 0;
}

/* True if the requester of `session` may be the target of `other`, and the other way round, while the operation queue could not tell. */
static bool may_duel(const Session *session, const Session *other) {
        const FenceRequest *ours = &session->request, *theirs = &other->request;

        if (!action_kills((Action) ours->action) || !action_kills((Action) theirs->action))
                return false;
        if (identify_has_domain(&session->identify) && identify_has_domain(&other->identify))
                return false;
        return !streq(ours->target, theirs->target) &&
               !requester_same_address(&ours->requester, &theirs->requester);
}

static bool must_hold(const Session *session) {
        const Session *other;

        LIST_FOREACH(other, &session->guests->sessions, entry) {
                bool is_earlier =
                        other->phase > PHASE_HELD ||
                        (other->phase == PHASE_HELD &&
                                (session->phase != PHASE_HELD || other->held_usec < session->held_usec));

                if (is_earlier && may_duel(session, other))
                        return true;
        }
        return false;
}

static void release_held_sessions(Guests *guests) {
        Session *session;

        LIST_FOREACH(session, &guests->sessions, entry)
                if (session->phase == PHASE_HELD && !must_hold(session))
                        event_arm(session->hold_timer, 0);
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

static void leave_announcement(Session *session) {
        if (!session->announcement)
                return;
        announcement_reset(TAKE(session->announcement, NULL), now_of(session));
        session->expiry = sd_event_source_disable_unref(session->expiry);
}

Session *session_free(Session *session) {
        if (!session)
                return NULL;
        leave_announcement(session);
        leave_listener(session);
        LIST_REMOVE(session, entry);
        session->guests->n--;
        request_free(session->context);
        if (session->phase >= PHASE_HELD && action_kills((Action) session->request.action))
                release_held_sessions(session->guests);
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

/* A guest repeats its multicast request every two seconds, from each of its addresses. It completes one callback, and drops the others. */
static bool is_copy_of(const Session *session, const Session *other) {
        return other != session && has_key(other, session->request.idempotency_key);
}

/* True if another copy has the audit record of this request: one that was answered, or else the last of those that have got furthest. */
static bool is_spare_copy(const Session *session) {
        const Session *other;

        if (session->format != FORMAT_MULTICAST || session->phase >= PHASE_COMMITTED)
                return false;
        LIST_FOREACH(other, &session->guests->sessions, entry)
                if (is_copy_of(session, other) && other->phase >= session->phase)
                        return true;
        const ReplyCacheEntry *reply =
                reply_cache_find(&session->guests->multicast_replies, &session->request, now_of(session));
        return reply && reply->delivered;
}

/* For a refusal that depends on the source address. */
static bool is_refused_for_address(const Session *session, const char *reason) {
        return session->is_not_local || reason == left_to_others;
}

void session_refuse(Session *session, const char *reason) {
        if (!is_refused_for_address(session, reason) || !is_spare_copy(session))
                fence_request_audit_rejection(session->guests->dispatcher->audit, &session->request,
                        AUDIT_REFUSED, reason,
                        session->is_not_local ? "not-local" : session->handshake.cause);
        session_free(session);
}

static int refuse_open(Session *session, const char *reason) {
        session_refuse(session, reason);
        return -EACCES;
}

void session_report(Guests *guests, const Origin *origin, const char *reason) {
        FenceRequest request = {
                .received_usec = now_boottime(), .action = _ACTION_MAX, .requester = origin->requester
        };

        if (random_bytes(request.id, sizeof(request.id)) >= 0)
                fence_request_audit_rejection(
                        guests->dispatcher->audit, &request, AUDIT_REFUSED, reason, NULL);
}

static int on_expired(sd_event_source *s, uint64_t usec, void *userdata) {
        session_abort(userdata, "the session timed out");
        return 0;
}

/* --- announcements --- */

static bool is_announcement(const Session *session) {
        return session->extension.kind == EXTENSION_ANNOUNCE ||
               session->extension.kind == EXTENSION_ANNOUNCE_POLLS;
}

/* These concern only the requests of the same process, so the requester's domain is not needed. */
static bool is_poll_or_cancel(const Session *session) {
        return session->format == FORMAT_FRAME &&
               (session->extension.kind == EXTENSION_POLL || session->extension.kind == EXTENSION_CANCEL);
}

static void get_owner(const Session *session, char ret[static ANNOUNCEMENT_OWNER_SIZE]) {
        const Requester *requester = &session->request.requester;

        if (session->format == FORMAT_FRAME)
                (void) snprintf(ret, ANNOUNCEMENT_OWNER_SIZE, "pid:%d", (int) session->identify.process.pid);
        else if (session->keyless)
                (void) snprintf(ret, ANNOUNCEMENT_OWNER_SIZE, "cid:%u", requester->cid);
        else
                (void) snprintf(ret, ANNOUNCEMENT_OWNER_SIZE, "key:%s", requester->key);
}

static void store_announcement(const Session *session) {
        char owner[ANNOUNCEMENT_OWNER_SIZE];

        get_owner(session, owner);
        announcement_add(&session->guests->announcements, owner, &session->extension, now_of(session));
}

static Announcement *find_announcement(const Session *session, const uint8_t seqno[static 4]) {
        char owner[ANNOUNCEMENT_OWNER_SIZE];

        get_owner(session, owner);
        return announcement_find(&session->guests->announcements, owner, seqno, now_of(session));
}

static bool deliver_reply(Session *session, const uint8_t *bytes, size_t size);

static void await_poll(const Session *session) {
        (void) sd_event_source_set_time(session->expiry, now_of(session) + POLL_USEC);
        (void) sd_event_source_set_enabled(session->expiry, SD_EVENT_ONESHOT);
}

/* The session stays with its listener and its connection, so that it ends with either. */
static int on_hold_or_poll_expired(sd_event_source *s, uint64_t usec, void *userdata) {
        uint8_t pending[WIRE_SERIAL_REPLY_SIZE];
        Session *session = userdata;

        wire_encode_serial_reply(REPLY_PENDING, pending);
        if (session->phase != PHASE_COMMITTED || !deliver_reply(session, pending, sizeof(pending))) {
                session_abort(session, "the guest's agent has stopped asking for the result");
                return 0;
        }
        trace_request(&session->request, "Replying: pending. The agent will ask for the result.");
        session->phase = PHASE_POLLED;
        await_poll(session);
        return 0;
}

static void supersede(Session *session) {
        leave_announcement(session);
        if (session->phase != PHASE_DETACHED)
                session_abort(session, "the guest has sent the request again");
}

/* If this fails, the request holds the channel. */
static void allow_polls(Session *session, Announcement *a) {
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
                if (other->phase == PHASE_DETACHED && is_copy_of(other, session))
                        request_revoke(other->context);
        session_abort(session, "the guest hung up");
}

/* Frees the session. A cancellation gets the usual reply to null. */
static void answer_poll_or_cancel(Session *session) {
        Announcement *a = find_announcement(session, session->extension.seqno);
        bool is_running = a && a->state == ANNOUNCEMENT_RUNNING;
        uint8_t reply[EXTENSION_POLL_REPLY_SIZE];

        if (session->extension.kind == EXTENSION_CANCEL) {
                if (is_running)
                        cancel_all_attempts(a->session);
                wire_encode_serial_reply(REPLY_FAILURE, reply);
                (void) deliver_reply(session, reply, WIRE_SERIAL_REPLY_SIZE);
        } else {
                if (is_running && a->session->phase == PHASE_POLLED)
                        await_poll(a->session);
                extension_encode_poll_reply(session->handshake.request.seqno, announcement_poll(a), reply);
                if (deliver_reply(session, reply, sizeof(reply)) && a && a->fenced_uuid[0]) {
                        reply_delivery_record(a->fenced_uuid);
                        a->fenced_uuid[0] = '\0';
                }
        }
        session_free(session);
}

/* --- Open and Prove --- */

/* Returns NULL, or the reason to refuse the session. */
static const char *answer_open(Session *session) {
        bool calls_back = session->format == FORMAT_MULTICAST;

        /* Not at Commit: of several hosts, only one gets that far, and another may get the request. */
        if (is_announcement(session))
                store_announcement(session);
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

/* Answers Open unless the session is a copy of a multicast request that has to wait, or gets no callback. Frees it in the last case. */
static const char *answer_open_if_due(Session *session) {
        const MulticastCopy copy = copy_of(session);

        if (session->format != FORMAT_MULTICAST)
                return answer_open(session);
        session->phase = PHASE_CHOOSING;
        session->callback =
                multicast_decide(&session->guests->multicast, &copy, session->identify.local_only);
        if (session->callback.step == CALLBACK_NOW)
                return answer_open(session);
        if (session->callback.step != CALLBACK_WAIT)
                session_free(session);
        return NULL;
}

static void on_multicast_facts(const uint8_t idempotency_key[static 16], void *userdata) {
        Guests *guests = userdata;

        for (Session *session = LIST_FIRST(&guests->sessions), *next; session; session = next) {
                next = LIST_NEXT(session, entry);
                if (session->phase != PHASE_CHOOSING || !has_key(session, idempotency_key))
                        continue;
                const char *reason = answer_open_if_due(session);
                if (reason)
                        session_refuse(session, reason);
        }
}

/* The agent of an FX2 request may have taken the callback, and cannot have taken another's. */
static bool is_uncommitted_copy(const Session *session, const uint8_t idempotency_key[static 16]) {
        bool has_bound_callback = session->handshake.fx2 && session->phase >= PHASE_OPENED;

        return session->format == FORMAT_MULTICAST && session->phase < PHASE_COMMITTED &&
               !has_bound_callback && has_key(session, idempotency_key);
}

static void cancel_uncommitted(Session *session, const char *reason, const char *cause) {
        if (!is_spare_copy(session) && !is_announcement(session) && !is_poll_or_cancel(session))
                fence_request_audit_rejection(session->guests->dispatcher->audit, &session->request,
                        AUDIT_CANCELLED, reason, cause);
        session_free(session);
}

static void on_multicast_superseded(const uint8_t idempotency_key[static 16], void *userdata) {
        Guests *guests = userdata;

        for (Session *session = LIST_FIRST(&guests->sessions), *next; session; session = next) {
                next = LIST_NEXT(session, entry);
                if (is_uncommitted_copy(session, idempotency_key))
                        cancel_uncommitted(session,
                                "the guest has sent a newer request: another host has answered this one, or its agent is gone",
                                NULL);
        }
}

void guests_init(Guests *guests, Dispatcher *dispatcher, const char *callback) {
        static const MulticastHandler handler = { on_multicast_facts, on_multicast_superseded };

        guests->dispatcher = guests->identities.dispatcher = guests->identities.ports.dispatcher =
                dispatcher;
        guests->identities.callback = callback;
        guests->multicast = (MulticastRequests){ &guests->identities, &handler, guests };
        LIST_INIT(&guests->sessions);
}

void guests_done(Guests *guests) {
        while (!LIST_EMPTY(&guests->sessions))
                session_free(LIST_FIRST(&guests->sessions));
        multicast_requests_done(&guests->multicast);
        trials_done(&guests->trials);
        announcements_done(&guests->announcements);
        identities_done(&guests->identities);
}

/* An agent that retries uses the same sequence number. Without a key, the requester's domain tells two agents apart. */
static void make_idempotency_key(Session *session) {
        const Request *wire = &session->handshake.request;
        const Requester *requester = &session->request.requester;
        bool by_domain = session->format == FORMAT_FRAME || session->format == FORMAT_VSOCK;
        char text[sizeof(requester->key) + sizeof(requester->uuid) + sizeof(wire->target) + 32];
        uint8_t digest[32];
        uint32_t seqno;
        int n;

        memcpy(&seqno, wire->seqno, sizeof(seqno));
        n = snprintf(text, sizeof(text), "%u\n%x\n%s\n%s\n%s", (unsigned) wire->action, seqno,
                requester->key, by_domain ? requester->uuid : "", wire->target);
        auth_sha256(text, (size_t) n, digest);
        memcpy(session->request.idempotency_key, digest, sizeof(session->request.idempotency_key));
}

static bool on_answer(const RequestResult *result, void *userdata);

static const char *submit_request(Session *session) {
        const Request *wire = &session->handshake.request;
        Announcement *a = action_has_target(wire->action) ? find_announcement(session, wire->seqno) : NULL;
        RequestedNode node = { .is_target = session->extension.kind == EXTENSION_NODE };

        COPY_STRING(node.name, node.is_target ? session->extension.node : a ? a->announced.node : "");
        if (a && a->announced.kind == EXTENSION_ANNOUNCE_POLLS && session->format == FORMAT_FRAME)
                allow_polls(session, a);
        return request_new_for_node(session->guests->dispatcher, &session->request, &node, session->policy,
                       on_answer, session, &session->context) < 0
                       ? "out of memory"
                       : NULL;
}

static void on_identified(const char *reason, void *userdata) {
        Session *session = userdata;

        if (session->identify.has_stopped) {
                session_abort(session, "the requester was stopped before the operation started");
                return;
        }
        make_idempotency_key(session);
        session->is_not_local = reason && session->identify.local_only;
        if (!reason)
                reason = session->phase == PHASE_COMMITTED ? submit_request(session)
                                                           : answer_open_if_due(session);
        if (reason)
                session_refuse(session, reason);
}

static int session_new(Guests *guests, Origin *origin, Session **ret) {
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
                .done = on_identified,
                .userdata = session };
        origin->process.pidfd = -1;
        session->arrival_usec = origin->arrival_usec;
        session->opened_usec = now_of(session);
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

/* Decodes the request and finds the key that signed it. Keeps whatever could be decoded for the audit record. */
static bool decode_request(Session *session, const uint8_t *bytes, const char **ret_reason) {
        const Settings *settings = session->guests->dispatcher->rules.settings;
        Handshake *handshake = &session->handshake;
        Requester *requester = &session->request.requester;
        WireKind kind = session->format == FORMAT_MULTICAST ? WIRE_MULTICAST : WIRE_STREAM;
        HashType challenge_hash = kind == WIRE_MULTICAST ? settings->multicast_challenge : HASH_SHA256;
        bool valid;

        session->keyless = session->format == FORMAT_FRAME ||
                           (session->format == FORMAT_VSOCK && wire_is_unsigned(bytes));
        session->identify.domain_required = session->keyless;
        *ret_reason = "malformed request";
        if (!session->keyless)
                valid = handshake_open(handshake, kind, bytes, session->keyring, settings->minimum_hash,
                        challenge_hash, ret_reason);
        else if (session->format == FORMAT_FRAME)
                valid = wire_decode_serial(bytes, &handshake->request) >= 0;
        else
                valid = wire_decode_packet(bytes, WIRE_UNSIGNED, &handshake->request) >= 0;
        session->request.action = handshake->request.action;
        session->extension = extension_decode(handshake->request.action, handshake->request.target);
        COPY_STRING(session->request.target, session->extension.kind == EXTENSION_NONE
                                                     ? handshake->request.target
                                                     : session->extension.node);
        if (valid && !session->keyless) {
                memcpy(requester->key, handshake->key->name, sizeof(requester->key));
                memcpy(requester->key_file, handshake->key->file, sizeof(handshake->key->file));
                COPY_STRING(requester->protocol, handshake->fx2 ? "fx2" : "v1");
        }
        make_idempotency_key(session);
        return valid;
}

static bool calls_back_elsewhere(const Session *session) {
        const Request *wire = &session->handshake.request;
        Requester named = {};

        return requester_from_address(wire->address, wire->family == AF_INET ? 4 : 16, &named) < 0 ||
               !requester_same_address(&named, &session->request.requester);
}

static bool may_ask(const Session *session) {
        return policy_check_requester(session->policy, &session->request.requester,
                       session->handshake.request.action, NULL) == VERDICT_ALLOW;
}

/* The newer copy is more likely to be in time. */
static void drop_waiting_copy(const Session *session) {
        Session *other;

        LIST_FOREACH(other, &session->guests->sessions, entry)
                if (other->phase == PHASE_CHOOSING && is_copy_of(session, other) &&
                        requester_same_address(&other->request.requester, &session->request.requester))
                        break;
        session_free(other);
}

/* Only one of the guest's addresses may be reachable, so each gets a callback, but only one at a time. An address that Sources= lacks must
 * not take the guest's connection from one that it has. */
static bool is_duplicate(const Session *session) {
        const FenceRequest *request = &session->request;
        const Session *other;

        if (operation_is_awaited(session->guests->dispatcher->operations, request))
                return true;
        LIST_FOREACH(other, &session->guests->sessions, entry) {
                if (!is_copy_of(session, other))
                        continue;
                if (other->phase == PHASE_COMMITTED ||
                        requester_same_address(&other->request.requester, &request->requester))
                        return true;
                if (!may_ask(session) && may_ask(other))
                        return true;
        }
        return false;
}

static int admit_copy(Session *session) {
        const MulticastCopy copy = copy_of(session);
        int r = multicast_add_copy(&session->guests->multicast, &copy);

        if (r < 0)
                return r;
        drop_waiting_copy(session);
        return is_duplicate(session) ? -EALREADY : 0;
}

int session_open(Guests *guests, Origin *origin, const uint8_t *bytes, Session **ret) {
        const char *reason;
        Session *session;

        if (trials_take(&guests->trials, origin->format, bytes, guests->identities.callback))
                return -EACCES;
        int r = session_new(guests, origin, &session);
        if (r < 0)
                return r;
        if (!decode_request(session, bytes, &reason))
                return refuse_open(session, reason);
        if (session->format == FORMAT_MULTICAST && calls_back_elsewhere(session))
                return refuse_open(
                        session, "the callback address differs from the source address of the packet");
        /* Before the packet counts as seen, since it may also arrive on the right interface. */
        if (identify_is_on_wrong_interface(&session->identify))
                return refuse_open(session, neighbour_outcome_reason(NEIGHBOUR_WRONG_INTERFACE));
        if (!session->keyless && !replay_is_fresh(guests->replay, bytes))
                return refuse_open(session, "replayed packet");
        /* Only FX2 shows that the guest at that address has sent the request. */
        session->identify.is_address_unproven = origin->is_masqueraded && !session->handshake.fx2;
        if (session->format == FORMAT_MULTICAST) { /* also if a limit refuses it */
                const MulticastCopy copy = copy_of(session);

                multicast_supersede(&guests->multicast, &copy);
        }
        reason = limits_admit(guests->limits, &guests->dispatcher->rules.settings->limits,
                &session->request.requester, session->format, session->handshake.request.action,
                now_of(session), &session->hold);
        if (reason)
                return refuse_open(session, reason);
        r = session->format == FORMAT_MULTICAST ? admit_copy(session) : 0;
        if (r < 0) {
                session_free(session);
                return r;
        }
        /* Not earlier, or any client could fill the journal. */
        trace_request(&session->request, "Received \"%s%s%s\" from %s over %s.",
                action_to_string((Action) session->request.action), session->request.target[0] ? " " : "",
                session->request.target, session->request.requester.source,
                session->request.requester.transport);
        *ret = session;
        return 0;
}

/* OnlyHost=yes does not rule that out: a host with other guests may listen on the same address. */
static bool may_reach_other_hosts(const Session *session) {
        return session->format == FORMAT_MULTICAST &&
               !identify_is_local_only(&session->guests->identities, session->format);
}

/* Another host may have this guest's group, and the guest uses the first reply. */
static bool leaves_monitor_to_others(const Session *session) {
        return session->handshake.request.action == ACTION_MONITOR && may_reach_other_hosts(session) &&
               !may_ask(session);
}

const char *session_identify(Session *session, sd_bus_message *call) {
        uint64_t deadline =
                now_of(session) + session->guests->dispatcher->rules.settings->operation_timeout_usec;
        const char *reason = NULL;

        session->call = sd_bus_message_ref(call);
        if (is_poll_or_cancel(session))
                return answer_open(session);
        if (leaves_monitor_to_others(session))
                return left_to_others;
        if (may_reach_other_hosts(session)) {
                const MulticastCopy copy = copy_of(session);

                multicast_look_up(&session->guests->multicast, &copy, session->policy, &session->extension);
                return answer_open_if_due(session);
        }
        switch (identify(&session->identify, policy_uses_labels(session->policy), deadline, &reason)) {
        case IDENTIFY_OK:
                return answer_open_if_due(session);
        case IDENTIFY_PENDING:
                return NULL;
        default:
                session->is_not_local = session->identify.local_only;
                return reason;
        }
}

static const char *answer_prove(Session *session) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *m = NULL;
        uint8_t random[32], response[WIRE_MAC_SIZE], challenge[WIRE_CHALLENGE_SIZE];
        const char *reason = NULL;

        if (random_bytes(random, sizeof(random)) < 0)
                return "cannot get random bytes for a challenge";
        if (!handshake_prove(&session->handshake, session->keyring, session->guest_challenge, random,
                    response, challenge, &reason))
                return reason;
        if (sd_bus_message_new_method_return(session->call, &m) < 0 ||
                sd_bus_message_append_array(m, 'y', response, sizeof(response)) < 0 ||
                sd_bus_message_append_array(m, 'y', challenge, sizeof(challenge)) < 0 ||
                sd_bus_send(NULL, m, NULL) < 0)
                return "cannot send our challenge to the listener";
        trace_request(&session->request, "Waiting for the guest to answer our challenge.");
        session->phase = PHASE_PROVED;
        session->call = sd_bus_message_unref(session->call);
        return NULL;
}

static int on_hold_ended(sd_event_source *s, uint64_t usec, void *userdata) {
        Session *session = userdata;
        const char *reason = answer_prove(session);

        if (reason)
                session_refuse(session, reason);
        return 0;
}

const char *session_prove(
        Session *session, const uint8_t guest_challenge[static WIRE_CHALLENGE_SIZE], sd_bus_message *call) {
        session->call = sd_bus_message_ref(call);
        memcpy(session->guest_challenge, guest_challenge, sizeof(session->guest_challenge));
        if (action_changes_power(session->handshake.request.action) ||
                session->extension.kind == EXTENSION_NODE)
                identify_note_port(&session->identify);
        session->held_usec = now_monotonic();
        if (!must_hold(session) ||
                sd_event_add_time(session->guests->dispatcher->event, &session->hold_timer, CLOCK_MONOTONIC,
                        session->held_usec + DUEL_USEC, USEC_PER_MSEC, on_hold_ended, session) < 0)
                return answer_prove(session);
        trace_request(
                &session->request, "Waiting for another guest's fence, whose target may be this requester.");
        session->phase = PHASE_HELD;
        return NULL;
}

/* --- Commit --- */

static int on_hangup(sd_event_source *s, int fd, uint32_t revents, void *userdata) {
        session_abort(userdata, "the guest hung up");
        return 0;
}

/* Returns NULL, or the reason to refuse. Reads the response to our challenge from the guest's connection, because a
 * compromised listener could relay another guest's response. */
static const char *verify_commit(Session *session) {
        uint8_t response[WIRE_MAC_SIZE];
        const char *reason = NULL;

        if (!identify_is_same_peer(&session->identify, session->fd))
                return "the guest's connection does not match the origin of its request";
        if (!session->keyless &&
                recv(session->fd, response, sizeof(response), MSG_DONTWAIT) != sizeof(response))
                return "there is no answer to our challenge on the guest's connection";
        if (!session->keyless && !handshake_commit(&session->handshake, response, &reason))
                return reason;
        return identify_check_port(&session->identify, session->fd);
}

const char *session_commit(Session *session, int fd, sd_bus_message *call) {
        const Dispatcher *dispatcher = session->guests->dispatcher;
        const char *reason;

        session->phase = PHASE_COMMITTED;
        session->call = sd_bus_message_ref(call);
        session->fd = fd;
        session->expiry = sd_event_source_disable_unref(session->expiry);
        session->request.deadline_usec =
                now_of(session) + dispatcher->rules.settings->operation_timeout_usec;
        reason = verify_commit(session);
        if (reason)
                return reason;
        if (session->format == FORMAT_MULTICAST) {
                const MulticastCopy copy = copy_of(session);

                multicast_committed(&session->guests->multicast, &copy);
                on_multicast_superseded(session->request.idempotency_key, session->guests);
        }
        if (is_poll_or_cancel(session)) {
                answer_poll_or_cancel(session);
                return NULL;
        }
        if (sd_event_add_io(dispatcher->event, &session->hangup, fd, EPOLLRDHUP, on_hangup, session) < 0)
                return "cannot watch the guest's connection";
        switch (identify_late(&session->identify,
                policy_uses_labels(session->policy) || policy_uses_labels(dispatcher->rules.policy),
                session->request.deadline_usec, &reason)) {
        case IDENTIFY_OK:
                return submit_request(session);
        case IDENTIFY_PENDING:
                return NULL;
        default:
                session->is_not_local = session->identify.local_only;
                return reason;
        }
}

/* --- reply --- */

/* FX2 adds a tag. */
static bool deliver_reply(Session *session, const uint8_t *bytes, size_t size) {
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

/* A channel stays open after the reply, so delivery cannot be inferred from a hang-up. */
static void await_delivery(Session *session, const char *uuid) {
        session->hangup = sd_event_source_disable_unref(session->hangup);
        if (session->format == FORMAT_FRAME)
                reply_delivery_record(uuid);
        else
                reply_delivery_await(session->guests->dispatcher->event, uuid, TAKE(session->fd, -1));
}

/* If no reply can be built, the connection is closed, which the guest treats as a failure. */
static bool on_answer(const RequestResult *result, void *userdata) {
        Session *session = userdata;
        ReplyFraming framing = session->format == FORMAT_FRAME ? REPLY_SERIAL : REPLY_STREAM;
        bool changes = action_changes_power(session->handshake.request.action);
        const char *uuid = changes && result->reply == REPLY_SUCCESS ? result->request->uuid : "";
        uint8_t code = session->extension.kind == EXTENSION_NODE ? extension_node_reply(result->reply)
                                                                 : (uint8_t) result->reply;
        _cleanup_free_ uint8_t *bytes = NULL;
        size_t size = 0;

        session->context = NULL;
        if (session->announcement && session->phase != PHASE_COMMITTED) {
                bool is_reboot = session->handshake.request.action == ACTION_REBOOT;

                announcement_answer(TAKE(session->announcement, NULL), code, uuid,
                        now_of(session) + (is_reboot ? ANNOUNCEMENT_REBOOT_USEC : ANNOUNCEMENT_USEC));
                session_free(session);
                return false;
        }
        int r = result->reply == REPLY_LIST
                        ? reply_list(framing, result->records, result->n_records, &bytes, &size)
                        : reply_status(framing, result->reply, &bytes, &size);
        if (r >= 0)
                reply_set_code(framing, code, bytes);
        bool delivered = r >= 0 && deliver_reply(session, bytes, size);
        if (delivered && uuid[0])
                await_delivery(session, uuid);
        if (session->format == FORMAT_MULTICAST)
                reply_cache_add(&session->guests->multicast_replies, result->request, result->reply,
                        delivered, now_of(session));
        session_free(session);
        return delivered;
}

/* --- abort --- */

/* Replaces *reason if the state of the handshake says more. Returns the value for FENCE_CAUSE, or NULL. */
static const char *explain_abort(const Session *session, const char **reason) {
        HandshakeState state = session->handshake.state;

        if (session->keyless || (state != HANDSHAKE_OPENED && state != HANDSHAKE_PROVED))
                return NULL;
        if (session->hold_timer) {
                *reason =
                        "the requester did not answer our challenge after another guest's fence, and may have been its target";
                return NULL;
        }
        if (state == HANDSHAKE_PROVED) {
                *reason = "the guest did not answer our challenge (different key or -C hash?)";
                return "different-key";
        }
        if (session->format == FORMAT_MULTICAST && !session->callback.is_sole) {
                *reason = "the guest did not take our callback: another host has answered it, or it is gone";
                return NULL;
        }
        *reason =
                "the guest sent no challenge (multicast: the callback failed or was rate limited; is 1229/tcp open on the guest?)";
        return "no-challenge";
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
                const MulticastCopy copy = copy_of(session);

                multicast_callback_failed(
                        &session->guests->multicast, &copy, session->callback.deadline_usec);
        }
        const char *cause = explain_abort(session, &reason);
        if (!session->context) {
                cancel_uncommitted(session, reason, cause);
                return;
        }
        session->context = request_cancel(session->context, reason);
        session_free(session);
}
