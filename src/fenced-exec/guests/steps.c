/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "guests/steps.h"
#include "guests/copies.h"
#include "guests/delivery.h"
#include "guests/duels.h"
#include "guests/polls.h"
#include "guests/reply.h"
#include "protocol/auth.h"

#include <stdio.h>
#include <sys/epoll.h>
#include <sys/socket.h>

static_assert(
        (int) _FORMAT_MAX <= (int) LIMITS_CLASSES_MAX, "each request format needs its own limit class");

void guests_init(Guests *guests, Dispatcher *dispatcher, const char *callback) {
        guests->dispatcher = guests->identities.dispatcher = guests->identities.ports.dispatcher =
                dispatcher;
        guests->identities.callback = callback;
        guests->multicast = (MulticastRequests){ &guests->identities, &copies_handler, guests };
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

void session_report(Guests *guests, const Origin *origin, const char *reason) {
        FenceRequest request = {
                .received_usec = now_boottime(), .action = _ACTION_MAX, .requester = origin->requester
        };

        if (random_bytes(request.id, sizeof(request.id)) >= 0)
                fence_request_audit_rejection(
                        guests->dispatcher->audit, &request, AUDIT_REFUSED, reason, FENCE_CAUSE_NONE);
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
                        session_now(session) + (is_reboot ? ANNOUNCEMENT_REBOOT_USEC : ANNOUNCEMENT_USEC));
                session_free(session);
                return false;
        }
        int r = result->reply == REPLY_LIST
                        ? reply_list(framing, result->records, result->n_records, &bytes, &size)
                        : reply_status(framing, result->reply, &bytes, &size);
        if (r >= 0)
                reply_set_code(framing, code, bytes);
        bool delivered = r >= 0 && session_deliver_reply(session, bytes, size);
        if (delivered && uuid[0])
                await_delivery(session, uuid);
        if (session->format == FORMAT_MULTICAST)
                reply_cache_add(&session->guests->multicast_replies, result->request, result->reply,
                        delivered, session_now(session));
        session_free(session);
        return delivered;
}

/* NULL unless the request is a monitor with a report. */
static const Announcement *find_report(const Session *session) {
        const Request *wire = &session->handshake.request;
        const Announcement *a =
                wire->action == ACTION_MONITOR ? polls_find_announcement(session, wire->seqno) : NULL;

        return a && a->report ? a : NULL;
}

static const char *submit_request(Session *session) {
        const Request *wire = &session->handshake.request;
        Announcement *a =
                action_has_target(wire->action) ? polls_find_announcement(session, wire->seqno) : NULL;
        RequestedNode node = { .is_target = session->extension.kind == EXTENSION_NODE,
                .is_from_guest = true };

        COPY_STRING(node.name, node.is_target ? session->extension.node : a ? a->announced.node : "");
        if (a && a->announced.kind == EXTENSION_ANNOUNCE_POLLS && session->format == FORMAT_FRAME)
                polls_allow(session, a);
        if (request_new(session->guests->dispatcher, &session->request, &node, TAKE(session->lookup, NULL),
                    session->policy, on_answer, session, &session->context) < 0)
                return "out of memory";
        const Announcement *report = find_report(session);
        if (report)
                request_take_report(session->context, report->report, report->opened_usec);
        return NULL;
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

/* The requester is identified, as far as Open needs that. Returns NULL, or the reason to refuse the session. May free it. */
static const char *accept_requester(Session *session) {
        /* Not at Commit: of several hosts, only one gets that far, and another may get the request. */
        if (session_is_announcement(session))
                polls_store_announcement(session);
        return session->format == FORMAT_MULTICAST ? copy_answer_if_due(session)
                                                   : session_answer_open(session);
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
                                                           : accept_requester(session);
        if (reason)
                session_refuse(session, reason);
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
        session->request.wants_early_reply = extension_wants_early_reply(&handshake->request);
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

static int refuse_open(Session *session, const char *reason) {
        session_refuse(session, reason);
        return -EACCES;
}

int session_open(Guests *guests, Origin *origin, const uint8_t *bytes, Session **ret) {
        const char *reason;
        Session *session;

        if (trials_take(&guests->trials, origin->format, bytes, guests->identities.callback))
                return -EACCES;
        int r = session_new(guests, origin, on_identified, &session);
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
        if (session->format == FORMAT_MULTICAST) { /* also if a limit refuses it */
                const MulticastCopy copy = session_copy(session);

                multicast_supersede(&guests->multicast, &copy);
        }
        reason = limits_admit(guests->limits, &guests->dispatcher->rules.settings->limits,
                &session->request.requester, session->format, session->handshake.request.action,
                session_now(session), &session->hold);
        if (reason)
                return refuse_open(session, reason);
        r = session->format == FORMAT_MULTICAST ? copy_admit(session) : 0;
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

const char *session_identify(Session *session, sd_bus_message *call) {
        uint64_t deadline =
                session_now(session) + session->guests->dispatcher->rules.settings->operation_timeout_usec;
        const char *reason = NULL;

        session->call = sd_bus_message_ref(call);
        if (session_is_poll_or_cancel(session))
                return session_answer_open(session);
        if (may_reach_other_hosts(session)) {
                const MulticastCopy copy = session_copy(session);

                multicast_look_up(&session->guests->multicast, &copy, session->policy, &session->extension,
                        find_report(session));
                return accept_requester(session);
        }
        switch (identify(&session->identify, policy_uses_labels(session->policy), deadline, &reason)) {
        case IDENTIFY_OK:
                return accept_requester(session);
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
        if (!duel_must_hold(session) ||
                sd_event_add_time(session->guests->dispatcher->event, &session->hold_timer, CLOCK_MONOTONIC,
                        session->held_usec + DUEL_USEC, USEC_PER_MSEC, on_hold_ended, session) < 0)
                return answer_prove(session);
        trace_request(
                &session->request, "Waiting for another guest's fence, whose target may be this requester.");
        session->phase = PHASE_HELD;
        return NULL;
}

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

static const char *identify_and_submit(Session *session) {
        const char *reason = NULL;

        switch (identify_late(&session->identify, session->request.deadline_usec, &reason)) {
        case IDENTIFY_OK:
                return submit_request(session);
        case IDENTIFY_PENDING:
                return NULL;
        default:
                session->is_not_local = session->identify.local_only;
                return reason;
        }
}

static int on_contest_ended(sd_event_source *s, uint64_t usec, void *userdata) {
        Session *session = userdata;

        session->expiry = sd_event_source_disable_unref(session->expiry);
        const char *reason = identify_and_submit(session);
        if (reason)
                session_refuse(session, reason);
        return 0;
}

const char *session_commit(Session *session, int fd, sd_bus_message *call) {
        const Dispatcher *dispatcher = session->guests->dispatcher;
        const char *reason;

        session->phase = PHASE_COMMITTED;
        session->call = sd_bus_message_ref(call);
        session->fd = fd;
        session->expiry = sd_event_source_disable_unref(session->expiry);
        session->request.deadline_usec =
                session_now(session) + dispatcher->rules.settings->operation_timeout_usec;
        reason = verify_commit(session);
        if (reason)
                return reason;
        if (session->format == FORMAT_MULTICAST)
                copy_committed(session);
        if (session_is_poll_or_cancel(session)) {
                polls_answer(session);
                return NULL;
        }
        if (sd_event_add_io(dispatcher->event, &session->hangup, fd, EPOLLRDHUP, on_hangup, session) < 0)
                return "cannot watch the guest's connection";
        if (session_now(session) >= session->callback.contested_usec ||
                sd_event_add_time(dispatcher->event, &session->expiry, CLOCK_MONOTONIC,
                        session->callback.contested_usec, USEC_PER_MSEC, on_contest_ended, session) < 0)
                return identify_and_submit(session);
        trace_request(&session->request, "Waiting until no other host can call back for this request.");
        return NULL;
}
