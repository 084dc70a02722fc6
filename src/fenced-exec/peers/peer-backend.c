/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/peer-backend.h"
#include "basic/ellipsize.h"
#include "basic/names.h"
#include "state/directories.h"

#include <stdio.h>

/* An executor answers a ping at once, however slow its hypervisors are. */
#define PING_TIMEOUT_USEC USEC_PER_SEC
/* Time that corosync may need to detect a failed host. */
#define FAILURE_DETECTION_USEC (15 * USEC_PER_SEC)
/* Time allowed for a restart of an executor, or for corosync to form a new ring. */
#define RETURN_USEC (5 * USEC_PER_SEC)

/* How long after its deadline the result of a granted request is still awaited. */
#define LATE_USEC (60 * USEC_PER_SEC)

/* A query or fence request for the peer.
 *
 *   waiting for HELLO --> sent --> [READY --> granted] --> RESULT
 *          |               `--> disconnected: a query waits again, a request or a half-done proof fails
 *          `--> the peer is down: answered for it, after the record is on disk */
typedef struct PeerTask {
        Task task;
        bool is_request;
        bool is_ready; /* waits for the grant */
        bool told_unresponsive;
        bool awaits_disk; /* see OFF_PENDING */
        bool needs_reply, survey, macs; /* see TaskRequest */
        Action fence; /* likewise */
        NodeClaim claim; /* likewise */
        PeerSightings sightings; /* likewise */
        uint64_t number;
        uint64_t sent_usec; /* CLOCK_BOOTTIME; 0: not sent yet */
        uint64_t deadline_usec; /* CLOCK_MONOTONIC */
        sd_event_source *timer;
        PeerQuery query; /* of a request, only the kind */
        PeerList list;
        LIST_ENTRY(PeerTask) entry;
} PeerTask;

void peer_backend_configure(PeerBackend *peer, const char *name, uint64_t connect_timeout_usec) {
        char *copy = strdup(name);

        if (copy)
                free(TAKE(peer->backend.address, copy));
        peer->connect_timeout_usec =
                connect_timeout_usec < PING_TIMEOUT_USEC ? connect_timeout_usec : PING_TIMEOUT_USEC;
}

/* Messages */

static bool begin_message(
        const PeerBackend *peer, MessageType kind, const PeerCall *call, PeerMessage *ret) {
        const MessageHeader head = {
                .kind = kind, .to = peer->id, .number = call->number, .arrived_usec = call->arrived_usec
        };

        if (!peer->link || !peer->connected)
                return false;
        peer_link_begin(peer->link, &head, ret);
        return true;
}

void peer_write(PeerBackend *peer, MessageType kind, const PeerCall *call, const Layout *layout,
        const void *object) {
        PeerMessage m;

        if (!begin_message(peer, kind, call, &m))
                return;
        if (layout)
                message_put(&m, layout, object);
        peer_link_send(peer->link, peer->backend.node, &m);
}

void peer_write_report(PeerBackend *peer, MessageType kind, const PeerCall *call, const HostReport *report) {
        PeerMessage m;

        if (!begin_message(peer, kind, call, &m))
                return;
        message_put_report(&m, report);
        peer_link_send(peer->link, peer->backend.node, &m);
}

void peer_write_view(PeerBackend *peer, MessageType kind, const PeerCall *call, const PowerView *view) {
        PeerMessage m;

        if (!begin_message(peer, kind, call, &m))
                return;
        message_put_view(&m, view);
        peer_link_send(peer->link, peer->backend.node, &m);
}

void peer_write_release(PeerBackend *peer, const char *uuid) {
        LockRelease release = { .ended_usec = now_boottime() + (uint64_t) peer->offset_usec };
        PeerMessage m;

        if (!begin_message(peer, MESSAGE_CANCEL, &(PeerCall){}, &m))
                return;
        COPY_STRING(release.uuid, uuid);
        message_put_release(&m, &release);
        peer_link_send(peer->link, peer->backend.node, &m);
}

void peer_write_notice(PeerBackend *peer, uint16_t tag, const Layout *layout, const void *notice) {
        PeerMessage m;

        if (!begin_message(peer, MESSAGE_CANCEL, &(PeerCall){}, &m))
                return;
        message_put_notice(&m, tag, layout, notice);
        peer_link_send(peer->link, peer->backend.node, &m);
}

bool peer_write_ready(PeerBackend *peer, const PeerCall *call) {
        HostReport report;

        if (!peer->owner || !peer->owner->make_report(&report, peer->userdata))
                return false;
        peer_write_report(peer, MESSAGE_READY, call, &report);
        return true;
}

void peer_write_domain(PeerBackend *peer, const PeerCall *call, const WorkerRecord *record) {
        PeerMessage m;

        if (!begin_message(peer, MESSAGE_DOMAIN, call, &m))
                return;
        message_put_record(&m, record);
        peer_link_send(peer->link, peer->backend.node, &m);
}

void peer_write_list(PeerBackend *peer, const PeerCall *call, const WorkerEvent *result,
        const WorkerRecord *records, const Policy *groups) {
        PeerMessage m;

        for (size_t i = 0; i < result->n_records && begin_message(peer, MESSAGE_RECORDS, call, &m);) {
                i += message_put_records(&m, records + i, result->n_records - i);
                peer_link_send(peer->link, peer->backend.node, &m);
        }
        if (!begin_message(peer, MESSAGE_RESULT, call, &m))
                return;
        message_put_result(&m, result, records);
        if (groups)
                group_digests_put(&m, groups);
        if (groups && peer->owner)
                peer->owner->put_keys(&m, peer->userdata);
        peer_link_send(peer->link, peer->backend.node, &m);
}

void peer_write_result(PeerBackend *peer, const PeerCall *call, const WorkerEvent *result) {
        assert(result->n_records == 0);
        peer_write_list(peer, call, result, NULL, NULL);
}

/* Outgoing queries and requests */

static PeerBackend *peer_of(const PeerTask *t) {
        return (PeerBackend *) t->task.backend;
}

static void task_free(PeerTask *t) {
        Backend *b = t->task.backend;

        LIST_REMOVE(t, entry);
        sd_event_source_disable_unref(t->timer);
        free(t->list.records);
        sightings_done(&t->sightings.found);
        free(t);
        backend_unref(b);
}

static void task_finish(PeerTask *t, const WorkerEvent *event) {
        task_report(&t->task, event, t->list.records);
        task_free(t);
}

/* Fails a task for which no result will arrive. */
static void task_give_up(PeerTask *t, const char *why) {
        bool may_have_run = t->is_request && t->task.granted && t->sent_usec > 0;
        WorkerEvent result = { .kind = WORKER_EVENT_RESULT,
                .result = !t->is_request ? WORKER_UNREACHABLE
                          : may_have_run ? WORKER_FAILED
                                         : WORKER_CANCELLED };

        if (t->is_request)
                result.act.was_cut_off = t->sent_usec > 0 && !peer_of(t)->connected;
        (void) snprintf(result.message, sizeof(result.message), "%.100s%s%s%s",
                t->is_request ? t->task.backend->address : "", t->is_request ? " " : "", why,
                may_have_run ? " after the request was granted; see its journal for the result" : "");
        task_finish(t, &result);
}

static bool can_be_granted(const PeerTask *t) {
        return t->is_request || t->query.kind == WORKER_JOB_ABSENCE;
}

static void write_control(const PeerTask *t, MessageType kind) {
        peer_write(peer_of(t), kind, &(PeerCall){ t->number }, NULL, NULL);
}

/* A granted task is not cancelled: the peer completes and records it. */
static void send_cancel(const PeerTask *t) {
        if (can_be_granted(t) && !t->task.granted)
                write_control(t, MESSAGE_CANCEL);
}

static int on_task_timer(sd_event_source *s, uint64_t usec, void *userdata) {
        PeerTask *t = userdata;
        const char *last_error = t->task.backend->last_error;

        send_cancel(t);
        task_give_up(t, t->awaits_disk ? "is down, but writing that to " STATE_DIR
                                         " on this host is stalled; check its storage"
                        : t->sent_usec > 0 ? "did not answer in time"
                        : last_error[0]    ? last_error
                                           : "cannot be reached");
        return 0;
}

/* A handler may free any task, so the scan restarts after each call. */
static void mark_unresponsive(PeerBackend *peer, uint64_t timeout_usec) {
        PeerTask *t;

        peer->backend.unresponsive = true;
        peer->return_usec = peer->backend.recovery_usec = event_now(peer->backend.event) + timeout_usec;
        do {
                LIST_FOREACH(t, &peer->tasks, entry)
                        if (!t->told_unresponsive)
                                break;
                if (!t)
                        return;
                t->told_unresponsive = true;
                if (t->task.handler->unresponsive)
                        t->task.handler->unresponsive(&t->task, t->task.userdata);
        } while (t);
}

static int on_watch(sd_event_source *s, uint64_t usec, void *userdata) {
        PeerBackend *peer = userdata;

        if (!peer->connected || LIST_EMPTY(&peer->tasks))
                return 0;
        if (peer->pinged && !peer->backend.unresponsive)
                mark_unresponsive(peer, FAILURE_DETECTION_USEC);
        peer_write(peer, MESSAGE_PING, &(PeerCall){}, NULL, NULL);
        peer->pinged = true;
        event_arm(peer->watch, event_now(peer->backend.event) + peer->connect_timeout_usec / 2);
        return 0;
}

static void watch_peer(PeerBackend *peer) {
        if (sd_event_source_get_enabled(peer->watch, NULL) == 0) {
                peer->pinged = false;
                event_arm(peer->watch, event_now(peer->backend.event) + peer->connect_timeout_usec / 2);
        }
}

/* Does not use the event loop's cached time, which lags behind on a busy host. */
static uint64_t time_left(uint64_t deadline_usec) {
        uint64_t now = now_monotonic();

        return deadline_usec > now ? deadline_usec - now : 0;
}

static void send_query(PeerBackend *peer, PeerTask *t) {
        PeerMessage m;

        t->sent_usec = now_boottime();
        t->query.left_usec = time_left(t->deadline_usec);
        if (begin_message(peer, MESSAGE_QUERY, &(PeerCall){ t->number }, &m)) {
                message_put_query(&m, &t->query);
                if (t->survey)
                        message_put_extension(&m, PEER_TAG_SURVEY, "", 0);
                message_put_fence(&m, t->fence);
                if (t->macs)
                        message_put_extension(&m, PEER_TAG_MACS, "", 0);
                message_put_claim(&m, &t->claim);
                message_put_sightings(&m, &t->sightings);
                if (t->sightings.found.n > 0)
                        message_put_extension(&m, PEER_TAG_FIRST_HAND, "", 0);
                message_put_trace(&m, t->task.trace);
                peer_link_send(peer->link, peer->backend.node, &m);
        }
        event_arm(t->timer, t->deadline_usec);
}

/* In the peer's clock, the deadline is rounded down and the time of receipt is rounded up. Otherwise an instance that
 * was already running could be mistaken for a later one and spared. */
static void send_request(PeerBackend *peer, PeerTask *t, const TaskRequest *request) {
        ForwardedRequest forwarded = { .granted = request->granted, .request = *request->request };
        PeerMessage m;

        t->sent_usec = now_boottime();
        forwarded.lease = (Lease){ peer->incarnation, clocks_earliest(&peer->clocks, t->sent_usec),
                time_left(t->deadline_usec) };
        forwarded.request.received_usec = clocks_latest(&peer->clocks, request->request->received_usec);
        if (begin_message(peer, MESSAGE_REQUEST, &(PeerCall){ t->number }, &m)) {
                message_put(&m, &forwarded_request_layout, &forwarded);
                if (forwarded.request.was_reboot)
                        message_put_fence(&m, ACTION_REBOOT);
                if (forwarded.request.wants_early_reply)
                        message_put_extension(&m, PEER_TAG_EARLY_REPLY, "", 0);
                message_put_trace(&m, t->task.trace);
                peer_link_send(peer->link, peer->backend.node, &m);
        }
        event_arm(t->timer, t->deadline_usec + (request->granted ? LATE_USEC : 0));
}

/* A host that is down has no running domains. */
static bool is_answered_by_down(const PeerTask *t) {
        return !t->is_request && !t->needs_reply && t->query.kind != WORKER_JOB_LIST;
}

/* How long a query waits for a peer that is not connected. */
static uint64_t wait_limit(const PeerBackend *peer, const PeerTask *t) {
        bool will_be_answered = peer->backend.off && is_answered_by_down(t);

        return will_be_answered || t->deadline_usec < peer->backend.recovery_usec
                       ? t->deadline_usec
                       : peer->backend.recovery_usec;
}

static void schedule_down_answers(const PeerBackend *peer) {
        (void) sd_event_source_set_enabled(peer->answer_down, SD_EVENT_ONESHOT);
}

/* Without memory, the peer learns less. It still gets the dispute of this host. */
static void copy_sightings(const PeerSightings *sightings, PeerSightings *ret) {
        ret->requester = sightings->requester;
        for (size_t i = 0; i < sightings->found.n; i++)
                (void) sightings_append(&ret->found, &sightings->found.list[i]);
}

/* A query waits for a peer that may return. A fence request does not, because its lookup would be outdated. */
static int submit_task(Backend *b, const TaskRequest *request, Task **ret) {
        PeerBackend *peer = (PeerBackend *) b;
        _cleanup_free_ PeerTask *t = calloc(1, sizeof(*t));

        if (!t)
                return -ENOMEM;
        *t = (PeerTask){ .task.trace = request->trace,
                .is_request = request->kind == WORKER_JOB_ACT,
                .told_unresponsive = b->unresponsive,
                .needs_reply = request->needs_reply,
                .survey = request->survey,
                .macs = request->macs,
                .fence = request->fence,
                .deadline_usec = request->deadline_usec,
                .query = { .kind = request->kind,
                        .labels = request->labels,
                        .lock_start = request->lock_start } };
        if (request->claim)
                t->claim = *request->claim;
        if (request->target)
                COPY_STRING(t->query.target, request->target);
        int r = random_bytes(&t->number, sizeof(t->number));
        if (r < 0)
                return r;
        if (!peer->connected && peer->owner && !b->off && request->kind == WORKER_JOB_RESOLVE)
                peer->owner->needed(peer->userdata);
        r = sd_event_add_time(b->event, &t->timer, CLOCK_MONOTONIC, t->is_request ? 0 : wait_limit(peer, t),
                USEC_PER_MSEC, on_task_timer, t);
        if (r < 0)
                return r;
        if (request->sightings)
                copy_sightings(request->sightings, &t->sightings);
        LIST_INSERT_HEAD(&peer->tasks, t, entry);
        if (peer->connected && !t->is_request)
                send_query(peer, t);
        else if (peer->connected && peer->clocks.compared_usec > 0)
                send_request(peer, t, request);
        else if (b->off)
                schedule_down_answers(peer);
        if (!peer->connected)
                trace_log(request->trace, "%s is %s.", b->address,
                        b->off ? "down, so this host answers for it"
                               : "not connected; waiting for it to return or to be down");
        watch_peer(peer);
        *ret = &TAKE(t, NULL)->task;
        return 0;
}

static void grant_task(Task *task) {
        PeerTask *t = (PeerTask *) task;
        PeerBackend *peer = (PeerBackend *) task->backend;

        if (t->is_request)
                event_arm(t->timer, t->deadline_usec + LATE_USEC);
        if (peer->connected)
                write_control(t, MESSAGE_GRANT);
        else
                schedule_down_answers(peer);
}

/* The peer drops the request unless it has started. */
static void let_task_wait(Task *t) {
        write_control((const PeerTask *) t, MESSAGE_CANCEL);
}

static void cancel_task(Task *task) {
        send_cancel((PeerTask *) task);
        task_free((PeerTask *) task);
}

static void peer_backend_free(Backend *b) {
        PeerBackend *peer = (PeerBackend *) b;

        sd_event_source_disable_unref(peer->watch);
        sd_event_source_disable_unref(peer->answer_down);
        free(peer->groups.list);
        free(peer->keys.list);
        free(peer);
}

static const BackendType peer_type = { .name = "host",
        .is_peer = true,
        .supported_jobs = 1U << WORKER_JOB_LIST | 1U << WORKER_JOB_RESOLVE | 1U << WORKER_JOB_ACT |
                          1U << WORKER_JOB_ABSENCE,
        .submit = submit_task,
        .grant = grant_task,
        .let_wait = let_task_wait,
        .cancel = cancel_task,
        .free = peer_backend_free };

/* Incoming replies */

static void take_records(PeerTask *t, PeerMessage *m) {
        if (!message_get_records(m, &t->list))
                task_give_up(t, "sent a malformed domain list");
}

static void take_result(PeerTask *t, PeerMessage *m) {
        WorkerEvent result, received;

        if (!message_get_result(m, (WorkerJobKind) t->query.kind, &t->list, &result)) {
                task_give_up(t, "sent a malformed reply");
                return;
        }
        if (t->macs)
                message_get_macs(m, &t->list);
        if (t->survey) {
                message_get_digests(m, PEER_TAG_GROUPS, &peer_of(t)->groups);
                message_get_digests(m, PEER_TAG_KEYS, &peer_of(t)->keys);
        }
        if (t->query.kind == WORKER_JOB_LIST)
                peer_backend_set_error(peer_of(t), result.result == WORKER_OK ? "" : result.message);
        received = result;
        if (t->is_request)
                ellipsize(result.message, sizeof(result.message), "on %s%s%s", t->task.backend->address,
                        received.message[0] ? ": " : "", received.message);
        task_finish(t, &result);
}

bool peer_backend_accept_message(PeerBackend *peer, const MessageHeader *head) {
        if (!peer->connected || peer->incarnation != head->incarnation ||
                memcmp(&peer->id, &head->from, sizeof(peer->id)) != 0 || head->clock_usec <= peer->last_usec)
                return false;
        peer->last_usec = head->clock_usec;
        peer->pinged = false;
        peer->offset_usec = (int64_t) (head->clock_usec - now_boottime());
        peer->backend.unresponsive = false;
        return true;
}

static void become_ready(PeerTask *t) {
        if (!can_be_granted(t) || t->is_ready)
                return;
        t->is_ready = true;
        t->task.handler->ready(&t->task, t->task.userdata);
}

static PeerTask *find_task(const PeerBackend *peer, uint64_t number) {
        PeerTask *t;

        LIST_FOREACH(t, &peer->tasks, entry)
                if (t->number == number)
                        break;
        return t;
}

bool peer_backend_receive(PeerBackend *peer, const MessageHeader *head, PeerMessage *m) {
        PeerTask *t = find_task(peer, head->number);

        if (!t)
                return false;
        if (head->arrived_usec > 0 && t->sent_usec > 0)
                clocks_compare(
                        &peer->clocks, t->sent_usec, head->arrived_usec, head->clock_usec, now_boottime());
        if (head->kind == MESSAGE_RECORDS)
                take_records(t, m);
        else if (head->kind == MESSAGE_RESULT)
                take_result(t, m);
        else if (head->kind == MESSAGE_READY)
                become_ready(t);
        return true;
}

/* Connection state */

bool peer_backend_receive_hello(PeerBackend *peer, const MessageHeader *head) {
        PeerTask *t;

        if (head->boot == peer->boot && head->clock_usec <= peer->last_usec)
                return false;
        peer_backend_disconnect(peer); /* if it was connected, its executor has restarted */
        peer->connected = true;
        peer->backend.joined_usec = clock_usec(CLOCK_REALTIME);
        peer->id = head->from;
        peer->offset_usec = (int64_t) (head->clock_usec - now_boottime());
        peer->boot = head->boot;
        peer->incarnation = head->incarnation;
        peer->last_usec = head->clock_usec;
        peer->backend.unresponsive = peer->backend.off = false;
        peer->backend.last_error[0] = '\0';
        LIST_FOREACH(t, &peer->tasks, entry)
                send_query(peer, t);
        watch_peer(peer);
        return true;
}

/* Fails the tasks that cannot be resent: fence requests, and proofs that were partly answered. */
static void fail_half_done_tasks(PeerBackend *peer) {
        PeerTask *t;

        do {
                LIST_FOREACH(t, &peer->tasks, entry)
                        if (t->is_request || t->is_ready)
                                break;
                if (t)
                        task_give_up(t, "cannot be reached any more");
        } while (t);
}

void peer_backend_disconnect(PeerBackend *peer) {
        PeerTask *t;

        peer->connected = false;
        peer->clocks = (Clocks){};
        fail_half_done_tasks(peer);
        mark_unresponsive(peer, RETURN_USEC);
        LIST_FOREACH(t, &peer->tasks, entry) {
                t->sent_usec = 0;
                free(TAKE(t->list, (PeerList){}).records);
                event_arm(t->timer, wait_limit(peer, t));
        }
}

void peer_backend_set_error(PeerBackend *peer, const char *last_error) {
        if (peer->backend.type == &peer_type)
                COPY_STRING(peer->backend.last_error, last_error);
}

static void answer_down(PeerBackend *peer, PeerTask *t) {
        bool absence = t->query.kind == WORKER_JOB_ABSENCE;
        char why[WORKER_MESSAGE_SIZE];

        if (!peer->owner->is_down(peer->userdata)) {
                task_give_up(t, "may be running again");
                return;
        }
        if (absence && !t->task.granted) {
                become_ready(t);
                return;
        }
        /* The record would cost a guest that nobody fences its saved memory. */
        if (absence && !action_kills(t->fence) && !t->query.lock_start &&
                peer->owner->has_image(t->query.target, peer->userdata)) {
                task_give_up(t,
                        "is down, and would resume the domain from its managed save image. An off request prevents that");
                return;
        }
        OffRecord record = absence ? peer->owner->record_off(t->query.target, peer->userdata)
                           : peer->owner->down_covers(t->query.target, peer->userdata) ? OFF_STORED
                                                                                       : OFF_NOT_COVERED;
        switch (record) {
        case OFF_STORED:
                task_finish(t, &(WorkerEvent){ .kind = WORKER_EVENT_RESULT, .result = WORKER_NOT_FOUND });
                break;
        case OFF_PENDING:
                trace_log(t->task.trace, "Waiting for the fence record to be written to " STATE_DIR ".");
                t->awaits_disk = true;
                break;
        default:
                peer->owner->explain_uncovered(t->query.target, why, peer->userdata);
                task_give_up(t, why);
        }
}

/* One task at a time, because a handler may free any other. */
static int on_answer_down(sd_event_source *s, void *userdata) {
        PeerBackend *peer = userdata;
        PeerTask *t;

        if (!peer->owner || peer->connected)
                return 0;
        LIST_FOREACH(t, &peer->tasks, entry)
                if (is_answered_by_down(t) && !t->awaits_disk &&
                        (t->is_ready ? t->task.granted : peer->backend.off)) {
                        schedule_down_answers(peer);
                        answer_down(peer, t);
                        break;
                }
        return 0;
}

void peer_backend_set_state(PeerBackend *peer, bool down, bool fencing_pending) {
        PeerTask *t;

        if (peer->connected)
                return;
        peer->backend.off = down;
        peer->backend.recovery_usec = fencing_pending && !down ? UINT64_MAX : peer->return_usec;
        LIST_FOREACH(t, &peer->tasks, entry) {
                t->awaits_disk = false;
                if (!t->is_request)
                        event_arm(t->timer, wait_limit(peer, t));
        }
        schedule_down_answers(peer);
}

void peer_backend_disown(PeerBackend *peer) {
        peer->link = NULL;
        peer->owner = NULL;
        peer->backend.off = false;
}

void peer_backend_close(PeerBackend *peer) {
        PeerTask *t;

        peer_backend_disown(peer);
        peer_backend_disconnect(peer);
        peer->backend.recovery_usec = 0;
        while ((t = LIST_FIRST(&peer->tasks)))
                task_give_up(t, "cannot be reached any more");
}

void peer_backend_set_local(PeerBackend *peer, bool is_this) {
        static const BackendType this_host_type = {
                .name = "host", .is_peer = true, .free = peer_backend_free
        };
        PeerTask *t;

        if (!is_this == (peer->backend.type == &peer_type))
                return;
        peer_backend_disconnect(peer);
        peer->backend.type = is_this ? &this_host_type : &peer_type;
        peer->backend.unresponsive = !is_this;
        peer->backend.last_error[0] = '\0';
        while (is_this && (t = LIST_FIRST(&peer->tasks))) /* the local backends answer for this host */
                task_finish(t,
                        &(WorkerEvent){ .kind = WORKER_EVENT_RESULT,
                                .result = t->query.kind == WORKER_JOB_LIST ? WORKER_OK : WORKER_NOT_FOUND });
}

int peer_backend_new(sd_event *event, PeerLink *link, const PeerOwner *owner, void *userdata, uint32_t node,
        const char *name, PeerBackend **ret) {
        PeerBackend *peer = calloc(1, sizeof(*peer));
        if (!peer)
                return -ENOMEM;
        int r = backend_init(&peer->backend, &peer_type, event, name);
        _cleanup_(backend_unrefp) Backend *b = &peer->backend;

        LIST_INIT(&peer->tasks);
        if (r < 0)
                return r;
        r = event_add_timer(event, &peer->watch, USEC_PER_MSEC, on_watch, peer);
        if (r < 0)
                return r;
        r = sd_event_add_defer(event, &peer->answer_down, on_answer_down, peer);
        if (r < 0)
                return r;
        peer->link = link;
        peer->owner = owner;
        peer->userdata = userdata;
        peer->backend.node = node;
        peer->backend.unresponsive = true; /* until its HELLO */

        peer->return_usec = peer->backend.recovery_usec = event_now(event) + (link ? RETURN_USEC : 0);
        *ret = peer;
        b = NULL;
        return 0;
}
