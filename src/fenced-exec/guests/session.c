/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "guests/session.h"
#include "auth.h"
#include "guests/callback.h"
#include "guests/delivery-check.h"
#include "guests/reply.h"
#include "log.h"
#include "names.h"

#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>

_Static_assert(
        (int) _FORMAT_MAX <= (int) LIMITS_CLASSES_MAX, "each request format needs its own limit class");

static uint64_t now_of(const Session *c) {
        return event_now(c->guests->dispatcher->event);
}

/* A pending call is refused. */
static void leave_listener(Session *c) {
        if (c->call)
                (void) sd_bus_reply_method_errorf(c->call, BUS_ERROR_REFUSED, "Refused");
        c->call = sd_bus_message_unref(c->call);
        if (c->gone)
                c->gone(c, c->gone_userdata);
        c->gone = NULL;
}

Session *session_free(Session *c) {
        if (!c)
                return NULL;
        leave_listener(c);
        LIST_REMOVE(c, entry);
        c->guests->n--;
        request_free(c->context);
        multicast_delay_done(&c->delay);
        identify_done(&c->identify);
        sd_event_source_disable_unref(c->expiry);
        sd_event_source_disable_unref(c->hangup);
        limits_release(&c->hold);
        keyring_unref(c->keyring);
        policy_unref(c->policy);
        safe_close(c->fd);
        free(c);
        return NULL;
}

static void record(
        Session *c, AuditKind kind, const char *decision, const char *reason, const char *result) {
        fence_request_audit(c->guests->dispatcher->audit, &c->request, kind, decision, reason, result, NULL);
}

void session_refuse(Session *c, const char *reason) {
        record(c, AUDIT_REFUSED, "refuse", reason, NULL);
        session_free(c);
}

static int refuse(Session *c, const char *reason) {
        session_refuse(c, reason);
        return -EACCES;
}

void session_report(Guests *all, const Origin *origin, const char *reason) {
        FenceRequest o = {
                .received_usec = now_boottime(), .action = _ACTION_MAX, .requester = origin->requester
        };

        if (random_bytes(o.id, sizeof(o.id)) >= 0)
                fence_request_audit(all->dispatcher->audit, &o, AUDIT_REFUSED, "refuse", reason, NULL, NULL);
}

static int on_expired(sd_event_source *s, uint64_t usec, void *userdata) {
        session_abort(userdata, "the session timed out");
        return 0;
}

/* --- Open and Prove --- */

/* Returns NULL, or the reason to refuse the session. */
static const char *answer_open(Session *c) {
        _cleanup_close_ int call = -1;

        if (c->format == FORMAT_MULTICAST && callback_ask(c->guests->callback, &c->request.requester,
                                                     c->handshake.request.port, &call) < 0)
                return "cannot connect back to the guest: restart fence-virt-callback.socket";
        c->phase = c->keyless ? PHASE_PROVED : PHASE_OPENED;
        (void) (call < 0 ? sd_bus_reply_method_return(c->call, "t", c->id)
                         : sd_bus_reply_method_return(c->call, "th", c->id, call));
        c->call = sd_bus_message_unref(c->call);
        return NULL;
}

static void on_delay_elapsed(void *userdata) {
        Session *c = userdata;
        const char *reason = answer_open(c);

        if (reason)
                session_refuse(c, reason);
}

/* An agent that retries uses the same sequence number. Without a key, the requester's domain tells two agents apart. */
static void make_idempotency_key(Session *c) {
        const Request *q = &c->handshake.request;
        const Requester *who = &c->request.requester;
        bool by_domain = c->format == FORMAT_FRAME || c->format == FORMAT_VSOCK;
        char text[sizeof(who->key) + sizeof(who->uuid) + sizeof(q->target) + 32];
        uint8_t digest[32];
        uint32_t seqno;
        int n;

        memcpy(&seqno, q->seqno, sizeof(seqno));
        n = snprintf(text, sizeof(text), "%u\n%x\n%s\n%s\n%s", (unsigned) q->action, seqno, who->key,
                by_domain ? who->uuid : "", q->target);
        auth_sha256(text, (size_t) n, digest);
        memcpy(c->request.idempotency_key, digest, sizeof(c->request.idempotency_key));
}

static const char *act(Session *c);

static void on_identified(const char *reason, void *userdata) {
        Session *c = userdata;

        make_idempotency_key(c);
        if (!reason)
                reason = c->phase == PHASE_COMMITTED ? act(c) : answer_open(c);
        if (reason)
                session_refuse(c, reason);
}

static int session_new(Guests *all, Origin *origin, Session **ret) {
        const Rules *rules = &all->dispatcher->rules;

        if (all->n >= SESSIONS_MAX)
                return -EBUSY;
        Session *c = calloc(1, sizeof(*c));
        if (!c)
                return -ENOMEM;
        c->guests = all;
        c->fd = -1;
        c->format = origin->format;
        c->keyring = keyring_ref(all->keyring);
        c->policy = policy_ref(rules->policy);
        c->request = (FenceRequest){ .received_usec = now_boottime(), .requester = origin->requester };
        c->identify = (Identify){ .all = &all->identities,
                .format = c->format,
                .process = origin->process,
                .requester = &c->request.requester,
                .done = on_identified,
                .userdata = c };
        origin->process.pidfd = -1;
        c->delay = (MulticastDelay){ .dispatcher = all->dispatcher,
                .request = &c->request,
                .policy = c->policy,
                .done = on_delay_elapsed,
                .userdata = c,
                .began_usec = event_now(all->dispatcher->event) };
        LIST_INSERT_HEAD(&all->sessions, c, entry);
        all->n++;

        int r = random_bytes(c->request.id, sizeof(c->request.id));
        if (r >= 0)
                r = random_bytes(&c->id, sizeof(c->id));
        if (r >= 0)
                r = sd_event_add_time(all->dispatcher->event, &c->expiry, CLOCK_MONOTONIC,
                        c->delay.began_usec + SESSION_USEC, USEC_PER_SEC, on_expired, c);
        if (r < 0) {
                session_free(c);
                return r;
        }
        *ret = c;
        return 0;
}

/* Decodes the request and finds the key that signed it. Keeps whatever could be decoded for the audit record. */
static bool decode(Session *c, const uint8_t *bytes, const char **ret_reason) {
        const Settings *s = c->guests->dispatcher->rules.settings;
        Handshake *x = &c->handshake;
        Requester *who = &c->request.requester;
        WireKind kind = c->format == FORMAT_MULTICAST ? WIRE_MULTICAST : WIRE_STREAM;
        HashType challenge_hash = kind == WIRE_MULTICAST ? s->multicast_challenge : HASH_SHA256;
        bool valid;

        c->keyless = c->format == FORMAT_FRAME || (c->format == FORMAT_VSOCK && wire_is_unsigned(bytes));
        c->identify.domain_required = c->keyless;
        *ret_reason = "malformed request";
        if (!c->keyless)
                valid = handshake_open(
                        x, kind, bytes, c->keyring, s->minimum_hash, challenge_hash, ret_reason);
        else if (c->format == FORMAT_FRAME)
                valid = wire_decode_serial(bytes, &x->request) >= 0;
        else
                valid = wire_decode_packet(bytes, WIRE_UNSIGNED, &x->request) >= 0;
        c->request.action = x->request.action;
        memcpy(c->request.target, x->request.target, sizeof(c->request.target));
        if (valid && !c->keyless) {
                memcpy(who->key, x->key->name, sizeof(who->key));
                memcpy(who->key_file, x->key->file, sizeof(x->key->file));
                memcpy(who->protocol, x->fx2 ? "fx2" : "v1", x->fx2 ? 4 : 3);
        }
        make_idempotency_key(c);
        return valid;
}

static bool calls_back_elsewhere(const Session *c) {
        const Request *q = &c->handshake.request;
        Requester named = {};

        return requester_from_address(q->address, q->family == AF_INET ? 4 : 16, &named) < 0 ||
               !requester_same_address(&named, &c->request.requester);
}

/* A guest repeats its multicast request every two seconds, from each of its addresses. Only one of them may be
 * reachable, so each address gets a callback, but only one at a time. */
static bool is_duplicate(const Session *c) {
        const Session *o;

        if (operation_is_awaited(c->guests->dispatcher->operations, &c->request))
                return true;
        LIST_FOREACH(o, &c->guests->sessions, entry)
                if (o != c &&
                        memcmp(o->request.idempotency_key, c->request.idempotency_key,
                                sizeof(o->request.idempotency_key)) == 0 &&
                        (o->phase == PHASE_COMMITTED ||
                                requester_same_address(&o->request.requester, &c->request.requester)))
                        return true;
        return false;
}

int session_open(Guests *all, Origin *origin, const uint8_t *bytes, Session **ret) {
        const char *reason;
        Session *c;

        int r = session_new(all, origin, &c);
        if (r < 0)
                return r;
        if (!decode(c, bytes, &reason))
                return refuse(c, reason);
        if (c->format == FORMAT_MULTICAST && calls_back_elsewhere(c))
                return refuse(c, "the callback address differs from the source address of the packet");
        if (!c->keyless && !replay_is_fresh(all->replay, bytes))
                return refuse(c, "replayed packet");
        reason = limits_admit(all->limits, &all->dispatcher->rules.settings->limits, &c->request.requester,
                c->format, c->handshake.request.action, now_of(c), &c->hold);
        if (reason)
                return refuse(c, reason);
        if (c->format == FORMAT_MULTICAST && is_duplicate(c)) {
                session_free(c);
                return -EALREADY;
        }
        *ret = c;
        return 0;
}

static bool may_reach_other_hosts(const Session *c) {
        return c->format == FORMAT_MULTICAST && !identify_is_local_only(&c->guests->identities, c->format) &&
               !c->guests->dispatcher->rules.settings->only_host;
}

static bool needs_delay(const Session *c) {
        return action_has_target(c->handshake.request.action) && may_reach_other_hosts(c);
}

/* Another host may have this guest's group, and the guest uses the first reply. */
static bool leaves_monitor_to_others(const Session *c) {
        return c->handshake.request.action == ACTION_MONITOR && may_reach_other_hosts(c) &&
               policy_check_requester(c->policy, &c->request.requester, ACTION_MONITOR, NULL) !=
                       VERDICT_ALLOW;
}

const char *session_identify(Session *c, sd_bus_message *call) {
        uint64_t deadline = now_of(c) + c->guests->dispatcher->rules.settings->operation_timeout_usec;
        const char *reason = NULL;

        c->call = sd_bus_message_ref(call);
        if (leaves_monitor_to_others(c))
                return "the requester may fence no domain here; another host may answer";
        if (needs_delay(c))
                return multicast_delay_start(&c->delay) < 0
                               ? "too many requests are waiting for the hypervisors"
                               : NULL;
        switch (identify(&c->identify, policy_uses_labels(c->policy), deadline, &reason)) {
        case IDENTIFY_OK:
                return answer_open(c);
        case IDENTIFY_PENDING:
                return NULL;
        default:
                return reason;
        }
}

const char *session_prove(
        Session *c, const uint8_t guest_challenge[static WIRE_CHALLENGE_SIZE], sd_bus_message *call) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *m = NULL;
        uint8_t random[32], response[WIRE_MAC_SIZE], challenge[WIRE_CHALLENGE_SIZE];
        const char *reason = NULL;

        c->call = sd_bus_message_ref(call);
        if (random_bytes(random, sizeof(random)) < 0)
                return "cannot get random bytes for a challenge";
        if (!handshake_prove(
                    &c->handshake, c->keyring, guest_challenge, random, response, challenge, &reason))
                return reason;
        if (sd_bus_message_new_method_return(call, &m) < 0 ||
                sd_bus_message_append_array(m, 'y', response, sizeof(response)) < 0 ||
                sd_bus_message_append_array(m, 'y', challenge, sizeof(challenge)) < 0 ||
                sd_bus_send(NULL, m, NULL) < 0)
                return "cannot send our challenge to the listener";
        c->phase = PHASE_PROVED;
        c->call = sd_bus_message_unref(c->call);
        return NULL;
}

/* --- Commit --- */

static int on_hangup(sd_event_source *s, int fd, uint32_t revents, void *userdata) {
        session_abort(userdata, "the guest hung up");
        return 0;
}

/* Returns NULL, or the reason to refuse. Reads the response to our challenge from the guest's connection, because a
 * compromised listener could relay another guest's response. */
static const char *verify_commit(Session *c) {
        uint8_t response[WIRE_MAC_SIZE];
        const char *reason = NULL;

        if (!identify_is_same_peer(&c->identify, c->fd))
                return "the guest's connection does not match the origin of its request";
        if (!c->keyless && recv(c->fd, response, sizeof(response), MSG_DONTWAIT) != sizeof(response))
                return "there is no answer to our challenge on the guest's connection";
        if (!c->keyless && !handshake_commit(&c->handshake, response, &reason))
                return reason;
        return identify_check_port(&c->identify, c->fd);
}

const char *session_commit(Session *c, int fd, sd_bus_message *call) {
        const Dispatcher *e = c->guests->dispatcher;
        const char *reason;

        c->phase = PHASE_COMMITTED;
        c->call = sd_bus_message_ref(call);
        c->fd = fd;
        c->expiry = sd_event_source_disable_unref(c->expiry);
        c->request.deadline_usec = now_of(c) + e->rules.settings->operation_timeout_usec;
        reason = verify_commit(c);
        if (reason)
                return reason;
        if (sd_event_add_io(e->event, &c->hangup, fd, EPOLLRDHUP, on_hangup, c) < 0)
                return "cannot watch the guest's connection";
        switch (identify_late(&c->identify,
                policy_uses_labels(c->policy) || policy_uses_labels(e->rules.policy),
                c->request.deadline_usec, &reason)) {
        case IDENTIFY_OK:
                return act(c);
        case IDENTIFY_PENDING:
                return NULL;
        default:
                return reason;
        }
}

/* --- reply --- */

/* FX2 adds a tag. */
static bool deliver(Session *c, const uint8_t *bytes, size_t size) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *m = NULL;
        uint8_t tag[WIRE_MAC_SIZE];
        struct iovec parts[] = { { (void *) bytes, size }, { tag, sizeof(tag) } };
        unsigned n_parts = handshake_sign_reply(&c->handshake, bytes, size, tag) ? 2 : 1;

        if (!c->call)
                return false;
        int r = sd_bus_message_new_method_return(c->call, &m);
        if (r >= 0)
                r = sd_bus_message_append_array_iovec(m, 'y', parts, n_parts);
        if (r >= 0)
                r = sd_bus_send(NULL, m, NULL);
        if (r < 0) {
                log_error_errno(r, "Cannot send a reply to the listener: %m");
                return false;
        }
        c->call = sd_bus_message_unref(c->call);
        c->answer_size = size;
        return true;
}

/* A channel stays open after the reply, so delivery cannot be inferred from a hang-up. */
static void await_delivery(Session *c, const char *uuid) {
        c->hangup = sd_event_source_disable_unref(c->hangup);
        if (c->format == FORMAT_FRAME)
                reply_delivery_record(INTENT_LOG_DIR, uuid);
        else
                reply_delivery_await(c->guests->dispatcher->event, INTENT_LOG_DIR, uuid, TAKE(c->fd, -1));
}

/* If no reply can be built, the connection is closed, which the guest treats as a failure. */
static bool on_answer(const RequestResult *result, void *userdata) {
        Session *c = userdata;
        ReplyFraming framing = c->format == FORMAT_FRAME ? REPLY_SERIAL : REPLY_STREAM;
        bool changes = action_changes_power(c->handshake.request.action);
        _cleanup_free_ uint8_t *bytes = NULL;
        size_t size = 0;

        c->context = NULL;
        int r = result->reply == REPLY_LIST
                        ? reply_list(framing, result->records, result->n_records, &bytes, &size)
                        : reply_status(framing, result->reply, &bytes, &size);
        bool delivered = r >= 0 && deliver(c, bytes, size);
        if (delivered && changes && result->reply == REPLY_SUCCESS && result->request->uuid[0])
                await_delivery(c, result->request->uuid);
        if (c->format == FORMAT_MULTICAST && !changes && result->reply != REPLY_DENIED)
                reply_cache_add(&c->guests->dispatcher->reply_cache, result->request, result->reply,
                        delivered, now_of(c));
        session_free(c);
        return delivered;
}

static const char *act(Session *c) {
        return request_new(c->guests->dispatcher, &c->request, c->policy, on_answer, c, &c->context) < 0
                       ? "out of memory"
                       : NULL;
}

/* --- abort --- */

/* The guest sent the request more than once, and already has its reply. */
static bool was_answered(const Session *c) {
        const ReplyCacheEntry *e =
                reply_cache_find(&c->guests->dispatcher->reply_cache, &c->request, now_of(c));

        return c->format == FORMAT_MULTICAST && c->phase == PHASE_OPENED && e && e->delivered;
}

void session_abort(Session *c, const char *reason) {
        static const char *const before[_HANDSHAKE_STATE_MAX] = {
                [HANDSHAKE_OPENED] = "the guest sent no challenge (multicast: the callback failed or was "
                                     "rate limited; is 1229/tcp open on the guest?)",
                [HANDSHAKE_PROVED] = "the guest did not answer our challenge (different key or -C hash?)",
        };

        c->hangup = sd_event_source_disable_unref(c->hangup);
        if (c->context && request_has_started(c->context)) {
                request_revoke(c->context);
                c->phase = PHASE_DETACHED;
                leave_listener(c);
                return;
        }
        if (c->delay.yields && c->handshake.state == HANDSHAKE_OPENED)
                reason =
                        "the domain is not running here, and the guest did not wait: another host has answered it, "
                        "or it is gone";
        else if (!c->keyless && before[c->handshake.state])
                reason = before[c->handshake.state];
        if (c->context)
                c->context = request_cancel(c->context, reason);
        else if (!was_answered(c))
                record(c, AUDIT_CANCELLED, NULL, reason, "cancelled");
        session_free(c);
}
