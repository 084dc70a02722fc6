/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "ellipsize.h"
#include "names.h"
#include "peers/host-private.h"

#include <stdio.h>
#include <string.h>

/* An executor answers a ping at once, however slow its hypervisors are. */
#define PING_TIMEOUT_USEC USEC_PER_SEC
/* Time that corosync may need to detect a failed host. */
#define FAILURE_DETECTION_USEC (15 * USEC_PER_SEC)
/* Time allowed for a restart of an executor, or for corosync to form a new ring. */
#define RETURN_USEC (5 * USEC_PER_SEC)

/* How long after its deadline the result of a granted request is still awaited. */
#define LATE_USEC (60 * USEC_PER_SEC)

enum {

        RECORDS_STEP = 256, /* allocation increment */
};

/* A query or fence request sent to the peer. */
typedef struct HostTask {
        Task task;
        bool is_request;
        bool is_ready; /* waits for the grant */
        bool told_unresponsive;
        bool awaits_disk; /* see OFF_PENDING */
        bool needs_reply, survey; /* see TaskRequest */
        uint64_t number;
        uint64_t sent_usec; /* CLOCK_BOOTTIME; 0: not sent yet */
        uint64_t deadline_usec; /* CLOCK_MONOTONIC */
        sd_event_source *timer;
        PeerQuery query; /* unless is_request */
        WorkerRecord *records;
        uint32_t n_records;
        LIST_ENTRY(HostTask) entry;
} HostTask;

Backend *host_backend(Host *h) {
        return &h->backend;
}

uint32_t host_node(const Host *h) {
        return h->backend.node;
}

const HostId *host_id(const Host *h) {
        return h->connected ? &h->id : NULL;
}

int host_version(const Host *h) {
        return h->version;
}

int64_t host_clock_offset(const Host *h) {
        return h->offset_usec;
}

const GroupDigests *host_groups(const Host *h) {
        return &h->groups;
}

void host_configure(Host *h, const char *name, uint64_t connect_timeout_usec) {
        char *copy = strdup(name);

        if (copy)
                free(TAKE(h->backend.address, copy));
        h->connect_timeout_usec =
                connect_timeout_usec < PING_TIMEOUT_USEC ? connect_timeout_usec : PING_TIMEOUT_USEC;
}

/* Outgoing queries and requests */

static void task_free(HostTask *t) {
        Backend *b = t->task.backend;

        LIST_REMOVE(t, entry);
        sd_event_source_disable_unref(t->timer);
        free(t->records);
        free(t);
        backend_unref(b);
}

static void finish(HostTask *t, const WorkerEvent *event) {
        const TaskHandler *handler = TAKE(t->task.handler, NULL);

        if (handler)
                handler->done(&t->task, event, t->records, t->task.userdata);
        task_free(t);
}

/* Fails a task for which no result will arrive. */
static void give_up(HostTask *t, const char *why) {
        bool told = t->is_request && t->task.granted && t->sent_usec > 0;
        WorkerEvent e = { .kind = WORKER_EVENT_RESULT,
                .result = !t->is_request ? WORKER_UNREACHABLE
                          : told         ? WORKER_FAILED
                                         : WORKER_CANCELLED };

        (void) snprintf(e.message, sizeof(e.message), "%.100s%s%s%s",
                t->is_request ? t->task.backend->address : "", t->is_request ? " " : "", why,
                told ? " after the request was granted; see its journal for the result" : "");
        finish(t, &e);
}

static bool can_be_granted(const HostTask *t) {
        return t->is_request || t->query.kind == WORKER_JOB_ABSENCE;
}

static void write_control(const HostTask *t, MessageType kind) {
        const HostCall call = { .number = t->number };

        host_write((Host *) t->task.backend, kind, &call, NULL, NULL);
}

/* A granted task is not cancelled: the peer completes and records it. */
static void send_cancel(const HostTask *t) {
        if (can_be_granted(t) && !t->task.granted)
                write_control(t, MESSAGE_CANCEL);
}

static int on_timer(sd_event_source *s, uint64_t usec, void *userdata) {
        HostTask *t = userdata;
        const char *last_error = t->task.backend->last_error;

        send_cancel(t);
        give_up(t, t->awaits_disk ? "is down, but writing that to " STATE_DIR
                                    " on this host is stalled; check its storage"
                   : t->sent_usec > 0 ? "did not answer in time"
                   : last_error[0]    ? last_error
                                      : "cannot be reached");
        return 0;
}

/* A handler may free any task, so the scan restarts after each call. */
static void mark_unresponsive(Host *h, uint64_t timeout_usec) {
        HostTask *t;

        h->backend.unresponsive = true;
        h->return_usec = h->backend.recovery_usec = event_now(h->backend.event) + timeout_usec;
        do {
                LIST_FOREACH(t, &h->tasks, entry)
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
        Host *h = userdata;

        if (!h->connected || LIST_EMPTY(&h->tasks))
                return 0;
        if (h->pinged && !h->backend.unresponsive)
                mark_unresponsive(h, FAILURE_DETECTION_USEC);
        host_write(h, MESSAGE_PING, &(HostCall){}, NULL, NULL);
        h->pinged = true;
        event_arm(h->watch, event_now(h->backend.event) + h->connect_timeout_usec / 2);
        return 0;
}

static void watch(Host *h) {
        int enabled = SD_EVENT_OFF;

        if (sd_event_source_get_enabled(h->watch, &enabled) >= 0 && enabled == SD_EVENT_OFF) {
                h->pinged = false;
                event_arm(h->watch, event_now(h->backend.event) + h->connect_timeout_usec / 2);
        }
}

/* Does not use the event loop's cached time, which lags behind on a busy host. */
static uint64_t time_left(uint64_t deadline_usec) {
        uint64_t now = now_monotonic();

        return deadline_usec > now ? deadline_usec - now : 0;
}

static void send_query(Host *h, HostTask *t) {
        const HostCall call = { .number = t->number };

        t->sent_usec = now_boottime();
        t->query.left_usec = time_left(t->deadline_usec);
        if (t->survey)
                host_write_survey(h, &call, &t->query);
        else
                host_write(h, MESSAGE_QUERY, &call, &query_layout, &t->query);
        event_arm(t->timer, t->deadline_usec);
}

/* In the peer's clock, the deadline is rounded down and the time of receipt is rounded up. Otherwise an instance that
 * was already running could be mistaken for a later one and spared. */
static void send_request(Host *h, HostTask *t, const TaskRequest *request) {
        const HostCall call = { .number = t->number };
        ForwardedRequest p = { .granted = request->granted, .request = *request->request };

        t->sent_usec = now_boottime();
        p.lease = (Lease){ h->incarnation, clocks_earliest(&h->clocks, t->sent_usec),
                time_left(t->deadline_usec) };
        p.request.received_usec = clocks_latest(&h->clocks, request->request->received_usec);
        host_write(h, MESSAGE_REQUEST, &call, &forwarded_request_layout, &p);
        event_arm(t->timer, t->deadline_usec + (request->granted ? LATE_USEC : 0));
}

/* A host that is down has no running domains. */
static bool is_answered_by_down(const HostTask *t) {
        return !t->is_request && !t->needs_reply && t->query.kind != WORKER_JOB_LIST;
}

static uint64_t wait_limit(const Host *h, const HostTask *t) {
        return h->backend.off && is_answered_by_down(t) ? UINT64_MAX : h->backend.recovery_usec;
}

static void wait_for_host(const Host *h, const HostTask *t) {
        uint64_t limit = wait_limit(h, t);

        event_arm(t->timer, limit < t->deadline_usec ? limit : t->deadline_usec);
}

static void check_down(const Host *h) {
        (void) sd_event_source_set_enabled(h->answer_down, SD_EVENT_ONESHOT);
}

/* A query waits for a peer that may return. A fence request does not, because its lookup would be outdated. */
static int host_submit(Backend *b, const TaskRequest *request, Task **ret) {
        Host *h = (Host *) b;
        HostTask *t = calloc(1, sizeof(*t));

        if (!t)
                return -ENOMEM;
        *t = (HostTask){ .is_request = request->kind == WORKER_JOB_ACT,
                .told_unresponsive = b->unresponsive,
                .needs_reply = request->needs_reply,
                .survey = request->survey,
                .deadline_usec = request->deadline_usec,
                .query = { .kind = request->kind,
                        .labels = request->labels,
                        .lock_start = request->lock_start } };
        if (request->target)
                (void) snprintf(t->query.target, sizeof(t->query.target), "%s", request->target);
        int r = random_bytes(&t->number, sizeof(t->number));
        if (!h->connected && h->owner && !b->off && request->kind == WORKER_JOB_RESOLVE)
                h->owner->needed(h->userdata);
        uint64_t limit_usec = t->is_request ? 0 : wait_limit(h, t);
        if (r >= 0)
                r = sd_event_add_time(b->event, &t->timer, CLOCK_MONOTONIC,
                        limit_usec < t->deadline_usec ? limit_usec : t->deadline_usec, USEC_PER_MSEC,
                        on_timer, t);
        if (r < 0) {
                free(t);
                return r;
        }
        LIST_INSERT_HEAD(&h->tasks, t, entry);
        if (h->connected && !t->is_request)
                send_query(h, t);
        else if (h->connected && h->clocks.compared_usec > 0)
                send_request(h, t, request);
        else if (b->off)
                check_down(h);
        watch(h);
        *ret = &t->task;
        return 0;
}

static void host_grant(Task *task) {
        HostTask *t = (HostTask *) task;
        Host *h = (Host *) task->backend;

        if (t->is_request)
                event_arm(t->timer, t->deadline_usec + LATE_USEC);
        if (h->connected)
                write_control(t, MESSAGE_GRANT);
        else
                check_down(h);
}

/* The peer drops the request unless it has started. */
static void host_let_wait(Task *t) {
        write_control((const HostTask *) t, MESSAGE_CANCEL);
}

static void host_cancel(Task *task) {
        send_cancel((HostTask *) task);
        task_free((HostTask *) task);
}

static void host_free(Backend *b) {
        sd_event_source_disable_unref(((Host *) b)->watch);
        sd_event_source_disable_unref(((Host *) b)->answer_down);
        free(((Host *) b)->groups.list);
        free(b);
}

static const BackendType other = { .name = "host",
        .is_peer = true,
        .can = 1U << WORKER_JOB_LIST | 1U << WORKER_JOB_RESOLVE | 1U << WORKER_JOB_ACT |
               1U << WORKER_JOB_ABSENCE,
        .submit = host_submit,
        .grant = host_grant,
        .let_wait = host_let_wait,
        .cancel = host_cancel,
        .free = host_free };

/* Incoming replies */

static bool add_record(HostTask *t, PeerMessage *l) {
        if (t->n_records % RECORDS_STEP == 0) {
                WorkerRecord *p = reallocarray(t->records, t->n_records + RECORDS_STEP, sizeof(*p));

                if (!p)
                        return false;
                t->records = p;
        }
        t->records[t->n_records] = (WorkerRecord){};
        return message_get(
                       l, record_layout(((Host *) t->task.backend)->version), &t->records[t->n_records]) &&
               ++t->n_records <= WORKER_RECORDS_MAX;
}

static void take_records(HostTask *t, PeerMessage *l) {
        while (!message_is_read(l))
                if (!add_record(t, l)) {
                        give_up(t, "sent a malformed domain list");
                        return;
                }
}

static void take_result(HostTask *t, PeerMessage *l) {
        WorkerEvent e = { .kind = WORKER_EVENT_RESULT }, received;

        if (!message_get(l, &event_layout, &e) || e.n_records != t->n_records) {
                give_up(t, "sent a malformed reply");
                return;
        }
        if (t->survey)
                group_digests_get(l, &((Host *) t->task.backend)->groups);
        if (t->query.kind == WORKER_JOB_LIST)
                host_explain((Host *) t->task.backend, e.result == WORKER_OK ? "" : e.message);
        received = e;
        if (t->is_request)
                ellipsize(e.message, sizeof(e.message), "on %s%s%s", t->task.backend->address,
                        received.message[0] ? ": " : "", received.message);
        finish(t, &e);
}

bool host_accept_message(Host *h, const MessageHeader *head) {
        if (!h->connected || h->incarnation != head->incarnation ||
                memcmp(&h->id, &head->from, sizeof(h->id)) != 0 || head->clock_usec <= h->last_usec)
                return false;
        h->last_usec = head->clock_usec;
        h->pinged = false;
        h->offset_usec = (int64_t) (head->clock_usec - now_boottime());
        h->backend.unresponsive = false;
        return true;
}

static void become_ready(HostTask *t) {
        if (!can_be_granted(t) || t->is_ready)
                return;
        t->is_ready = true;
        t->task.handler->ready(&t->task, t->task.userdata);
}

static HostTask *find_task(const Host *h, uint64_t number) {
        HostTask *t;

        LIST_FOREACH(t, &h->tasks, entry)
                if (t->number == number)
                        break;
        return t;
}

bool host_receive(Host *h, const MessageHeader *head, PeerMessage *l) {
        HostTask *t = find_task(h, head->number);

        if (!t)
                return false;
        if (head->arrived_usec > 0 && t->sent_usec > 0)
                clocks_compare(
                        &h->clocks, t->sent_usec, head->arrived_usec, head->clock_usec, now_boottime());
        if (head->kind == MESSAGE_RECORDS)
                take_records(t, l);
        else if (head->kind == MESSAGE_RESULT)
                take_result(t, l);
        else if (head->kind == MESSAGE_READY)
                become_ready(t);
        return true;
}

/* Connection state */

bool host_receive_hello(Host *h, const MessageHeader *head, int version) {
        HostTask *t;

        if (head->boot == h->boot && head->clock_usec <= h->last_usec)
                return false;
        host_disconnect(h); /* if it was connected, its executor has restarted */
        h->connected = true;
        h->id = head->from;
        h->version = version;
        h->offset_usec = (int64_t) (head->clock_usec - now_boottime());
        h->boot = head->boot;
        h->incarnation = head->incarnation;
        h->last_usec = head->clock_usec;
        h->backend.unresponsive = h->backend.off = false;
        h->backend.last_error[0] = '\0';
        LIST_FOREACH(t, &h->tasks, entry)
                send_query(h, t);
        watch(h);
        return true;
}

/* Fails the tasks that cannot be resent: fence requests, and proofs that were partly answered. */
static void end_half_done(Host *h) {
        HostTask *t;

        do {
                LIST_FOREACH(t, &h->tasks, entry)
                        if (t->is_request || t->is_ready)
                                break;
                if (t)
                        give_up(t, "cannot be reached any more");
        } while (t);
}

void host_disconnect(Host *h) {
        HostTask *t;

        h->connected = false;
        h->clocks = (Clocks){};
        end_half_done(h);
        mark_unresponsive(h, RETURN_USEC);
        LIST_FOREACH(t, &h->tasks, entry) {
                t->sent_usec = t->n_records = 0;
                wait_for_host(h, t);
        }
}

void host_explain(Host *h, const char *last_error) {
        if (h->backend.type == &other)
                (void) snprintf(h->backend.last_error, sizeof(h->backend.last_error), "%s", last_error);
}

static void answer_down(Host *h, HostTask *t) {
        bool absence = t->query.kind == WORKER_JOB_ABSENCE;
        char why[WORKER_MESSAGE_SIZE];

        if (!h->owner->is_down(h->userdata)) {
                give_up(t, "may be running again");
                return;
        }
        if (absence && !t->task.granted) {
                become_ready(t);
                return;
        }
        switch (absence ? h->owner->record_off(t->query.target, h->userdata) : OFF_STORED) {
        case OFF_STORED:
                finish(t, &(WorkerEvent){ .kind = WORKER_EVENT_RESULT, .result = WORKER_NOT_FOUND });
                break;
        case OFF_PENDING:
                t->awaits_disk = true;
                break;
        default:
                (void) snprintf(why, sizeof(why),
                        "it has not declared that its start gate holds this domain. %.180s",
                        h->backend.remedy);
                give_up(t, why);
        }
}

/* One task at a time, because a handler may free any other. */
static int on_answer_down(sd_event_source *s, void *userdata) {
        Host *h = userdata;
        HostTask *t;

        LIST_FOREACH(t, &h->tasks, entry)
                if (h->owner && !h->connected && is_answered_by_down(t) && !t->awaits_disk &&
                        (t->is_ready ? t->task.granted : h->backend.off)) {
                        check_down(h);
                        answer_down(h, t);
                        break;
                }
        return 0;
}

void host_set_state(Host *h, bool down, bool fencing_pending) {
        HostTask *t;

        if (h->connected)
                return;
        h->backend.off = down;
        h->backend.recovery_usec = fencing_pending && !down ? UINT64_MAX : h->return_usec;
        LIST_FOREACH(t, &h->tasks, entry) {
                t->awaits_disk = false;
                if (!t->is_request)
                        wait_for_host(h, t);
        }
        check_down(h);
}

void host_disown(Host *h) {
        h->link = NULL;
        h->owner = NULL;
        h->backend.off = false;
}

void host_disconnect_permanently(Host *h) {
        HostTask *t;

        host_disown(h);
        host_disconnect(h);
        h->backend.recovery_usec = 0;
        while ((t = LIST_FIRST(&h->tasks)))
                give_up(t, "cannot be reached any more");
}

void host_set_this(Host *h, bool is_this) {
        static const BackendType this = { .name = "host", .is_peer = true, .free = host_free };
        HostTask *t;

        if (!is_this == (h->backend.type == &other))
                return;
        host_disconnect(h);
        h->backend.type = is_this ? &this : &other;
        h->backend.unresponsive = !is_this;
        h->backend.last_error[0] = '\0';
        while (is_this && (t = LIST_FIRST(&h->tasks))) /* the local backends answer for this host */
                finish(t,
                        &(WorkerEvent){ .kind = WORKER_EVENT_RESULT,
                                .result = t->query.kind == WORKER_JOB_LIST ? WORKER_OK : WORKER_NOT_FOUND });
}

int host_new(sd_event *event, PeerLink *link, const HostOwner *owner, void *userdata, uint32_t node,
        const char *name, Host **ret) {
        Host *h = calloc(1, sizeof(*h));
        if (!h)
                return -ENOMEM;
        int r = backend_init(&h->backend, &other, event, name);
        _cleanup_(backend_unrefp) Backend *b = &h->backend;

        LIST_INIT(&h->tasks);
        if (r >= 0)
                r = sd_event_add_time(
                        event, &h->watch, CLOCK_MONOTONIC, UINT64_MAX, USEC_PER_MSEC, on_watch, h);
        if (r >= 0)
                r = sd_event_source_set_enabled(h->watch, SD_EVENT_OFF);
        if (r >= 0)
                r = sd_event_add_defer(event, &h->answer_down, on_answer_down, h);
        if (r < 0)
                return r;
        h->link = link;
        h->owner = owner;
        h->userdata = userdata;
        h->backend.node = node;
        h->backend.unresponsive = true; /* until its HELLO */

        h->return_usec = h->backend.recovery_usec = event_now(event) + (link ? RETURN_USEC : 0);
        *ret = h;
        b = NULL;
        return 0;
}
