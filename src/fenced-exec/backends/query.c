/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "backends/query.h"
#include "wire.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

typedef struct Part {
        Query *query;
        Backend *backend;
        Task *task; /* NULL once answered */
} Part;

struct Query {
        WorkerJobKind kind;
        QueryDone done;
        void *userdata;
        sd_event *event;
        size_t n, n_answered;
        Part parts[BACKENDS_MAX];
        Lookup lookups[BACKENDS_MAX];
        char cached[WORKER_UUID_SIZE]; /* UUID from the location cache, or "" */
        bool patient, waits_for_all;
        bool by_uuid; /* the target is a UUID */
        bool is_partial; /* only one backend was queried */
        bool asks_hosts; /* then all backends are awaited: a domain can migrate, or run on two hosts */
        sd_event_source *timer, *recovery_timer;
        WorkerRecord *records;
        size_t n_records;
        char last_error[QUERY_ERROR_SIZE];
        bool has_unreachable; /* last_error names an unreachable backend, which takes precedence */
};

Query *query_free(Query *q) {
        if (!q)
                return NULL;
        for (size_t i = 0; i < q->n; i++) {
                task_cancel(q->parts[i].task);
                backend_unref(q->parts[i].backend);
        }
        sd_event_source_disable_unref(q->timer);
        sd_event_source_disable_unref(q->recovery_timer);
        free(q->records);
        free(q);
        return NULL;
}

static void finish(Query *q, QueryResult *result) {
        Backend *backends[BACKENDS_MAX];

        for (size_t i = 0; i < q->n; i++)
                backends[i] = q->parts[i].backend;
        result->backends = backends;
        result->n_asked = q->n;
        result->lookups = q->lookups;
        result->n_answered = q->n_answered;
        result->records = q->records;
        result->n_records = q->n_records;
        result->last_error = q->last_error;
        q->done(result, q->userdata);
        query_free(q);
}

void query_describe(const QueryResult *result, char ret[static QUERY_SENTENCE_SIZE]) {
        bool has_error = result->outcome == RESOLVE_UNREACHABLE && result->last_error[0];

        (void) snprintf(ret, QUERY_SENTENCE_SIZE, "%s%s%s", has_error ? result->last_error : "",
                has_error ? "; " : "", resolve_outcome_reason(result->outcome));
}

static void check(Query *q);

static int on_recovery_timer(sd_event_source *source, uint64_t usec, void *userdata) {
        check(userdata);
        return 0;
}

/* Returns true, and arms a timer, if an unresponsive backend may return soon. */
static bool waits_for_unresponsive(Query *q) {
        uint64_t until = 0;

        for (size_t i = 0; q->patient && i < q->n; i++)
                if (q->lookups[i].kind == LOOKUP_PENDING && q->parts[i].backend->recovery_usec > until)
                        until = q->parts[i].backend->recovery_usec;
        q->recovery_timer = sd_event_source_disable_unref(q->recovery_timer);
        return until > event_now(q->event) &&
               sd_event_add_time(q->event, &q->recovery_timer, CLOCK_MONOTONIC, until, USEC_PER_MSEC,
                       on_recovery_timer, q) >= 0;
}

static void set_unresponsive_error(Query *q, const Backend *b) {
        bool is_known = b->last_error[0];

        (void) snprintf(q->last_error, sizeof(q->last_error), "%.250s%s %s", b->address, is_known ? ":" : "",
                is_known ? b->last_error : "does not answer");
}

/* For a backend that was already unresponsive when the query began. */
static void report_unresponsive(Query *q) {
        for (size_t i = 0; i < q->n && !q->has_unreachable; i++)
                if (q->lookups[i].kind == LOOKUP_PENDING && q->lookups[i].unresponsive) {
                        q->has_unreachable = true;
                        set_unresponsive_error(q, q->parts[i].backend);
                }
}

static void check_resolve(Query *q) {
        size_t index = 0;
        QueryResult result = { .outcome = resolve_decide(q->lookups, q->n, &index) };
        bool runs = q->lookups[index].power == POWER_ON;

        if (result.outcome == RESOLVE_WAIT ||
                ((result.outcome == RESOLVE_UNREACHABLE || (q->waits_for_all && !runs)) &&
                        waits_for_unresponsive(q)))
                return;
        if (result.outcome == RESOLVE_UNREACHABLE || q->waits_for_all)
                report_unresponsive(q);
        if (result.outcome == RESOLVE_FOUND || result.outcome == RESOLVE_TWICE) {
                result.backend = q->parts[index].backend;
                result.domain = &q->lookups[index];
                result.certain = result.outcome == RESOLVE_FOUND && !q->is_partial &&
                                 resolve_is_certain(q->lookups, q->n);
        }
        finish(q, &result);
}

/* LIST does not wait for unresponsive backends once another has answered, since a list says nothing about domains that
 * it omits. PING succeeds only if every backend answers, so it ends with the first failure. */
static void check_others(Query *q) {
        size_t n_pending = 0, n_bad = 0;

        for (size_t i = 0; i < q->n; i++) {
                const Lookup *s = &q->lookups[i];

                if (s->kind == LOOKUP_PENDING &&
                        !(s->unresponsive && q->kind != WORKER_JOB_PING && q->n_answered > 0))
                        n_pending++;
                if (s->kind == LOOKUP_UNREACHABLE)
                        n_bad++;
        }
        if (n_pending == 0 || (q->kind == WORKER_JOB_PING && n_bad > 0))
                finish(q, &(QueryResult){});
}

static bool finds_one(const Query *q) {
        return q->kind != WORKER_JOB_PING && q->kind != WORKER_JOB_LIST &&
               q->kind != WORKER_JOB_LIST_PORTS && q->kind != WORKER_JOB_LIST_SHARED;
}

static void check(Query *q) {
        if (finds_one(q))
                check_resolve(q);
        else
                check_others(q);
}

static int on_timer(sd_event_source *source, uint64_t usec, void *userdata) {
        Query *q = userdata;

        for (size_t i = 0; i < q->n; i++)
                q->lookups[i].cached =
                        !q->asks_hosts && q->lookups[i].was_here && q->lookups[i].kind == LOOKUP_FOUND;
        check(q);
        return 0;
}

static int check_after(Query *q, uint64_t usec) {
        return q->timer ? 0
                        : sd_event_add_time_relative(
                                  q->event, &q->timer, CLOCK_MONOTONIC, usec, USEC_PER_MSEC, on_timer, q);
}

/* Checks whether the domain is at its cached location. A different domain of the same name does not count. */
static void recognise(Query *q, Lookup *s) {
        s->was_here = s->was_here && strcasecmp(s->uuid, q->cached) == 0;
        if (!s->was_here || q->asks_hosts)
                return;
        if (q->by_uuid)
                s->cached = true;
        else
                (void) check_after(q, QUERY_GRACE_USEC); /* on failure, all backends are awaited */
}

static int keep_records(Query *q, const WorkerRecord *records, size_t n) {
        WorkerRecord *p = realloc(q->records, (q->n_records + n) * sizeof(*p));

        if (!p)
                return -ENOMEM;
        memcpy(p + q->n_records, records, n * sizeof(*p));
        q->records = p;
        q->n_records += n;
        return 0;
}

static LookupKind kind_of(Query *q, const WorkerEvent *e, const WorkerRecord *records) {
        switch (e->result) {
        case WORKER_OK:
        case WORKER_FOUND:
                if (finds_one(q) != (e->result == WORKER_FOUND))
                        return LOOKUP_UNREACHABLE; /* wrong result for this kind of query */
                if (e->n_records > 0 && keep_records(q, records, e->n_records) < 0)
                        return LOOKUP_UNREACHABLE;
                return LOOKUP_FOUND;
        case WORKER_NOT_FOUND:
                return LOOKUP_NOT_FOUND;
        case WORKER_AMBIGUOUS:
                return LOOKUP_AMBIGUOUS;
        default:
                return LOOKUP_UNREACHABLE;
        }
}

static void on_done(Task *t, const WorkerEvent *event, const WorkerRecord *records, void *userdata) {
        Part *part = userdata;
        Query *q = part->query;
        Lookup *s = &q->lookups[part - q->parts];

        part->task = NULL;
        s->kind = kind_of(q, event, records);
        q->has_unreachable = q->has_unreachable || s->kind == LOOKUP_UNREACHABLE;
        if (s->kind == LOOKUP_UNREACHABLE)
                (void) snprintf(q->last_error, sizeof(q->last_error), "%.250s: %s", part->backend->address,
                        event->message[0] ? event->message : "no answer");
        else {
                q->n_answered++;
                if (s->kind != LOOKUP_AMBIGUOUS && event->message[0] && !q->has_unreachable)
                        (void) snprintf(q->last_error, sizeof(q->last_error), "%s", event->message);
        }
        if (s->kind == LOOKUP_FOUND) {
                s->power = (PowerState) event->power;
                s->migration = event->migration;
                s->saved = strcmp(event->proof, WORKER_SAVED) == 0;
                memcpy(s->name, event->name, sizeof(s->name));
                memcpy(s->uuid, event->uuid, sizeof(s->uuid));
                memcpy(s->labels, event->labels, sizeof(s->labels));
                recognise(q, s);
        }
        check(q);
}

static void on_unresponsive(Task *t, void *userdata) {
        Part *part = userdata;
        Query *q = part->query;

        q->lookups[part - q->parts].unresponsive = true;
        q->has_unreachable = true;
        set_unresponsive_error(q, part->backend);
        check(q);
}

/* only: NULL for all. */
static int make(const Backends *all, const Backend *only, const TaskRequest *request, bool patient,
        QueryDone done, void *userdata, Query **ret) {
        static const TaskHandler handler = { .done = on_done, .unresponsive = on_unresponsive };
        const CachedLocation *location = request->kind == WORKER_JOB_RESOLVE
                                                 ? location_cache_find(&all->locations, request->target)
                                                 : NULL;
        _cleanup_(query_freep) Query *q = calloc(1, sizeof(*q));
        bool all_unresponsive = true;
        int r = -EOPNOTSUPP;

        if (!q)
                return -ENOMEM;
        q->kind = request->kind;
        q->patient = patient;
        q->is_partial = only;
        q->done = done;
        q->userdata = userdata;
        q->by_uuid = request->target && wire_is_uuid(request->target);
        q->asks_hosts = backends_have_peers(all);
        if (location)
                memcpy(q->cached, location->domain.uuid, sizeof(q->cached));
        for (size_t i = 0; i < all->n; i++) {
                Backend *b = all->list[i];
                Part *part = &q->parts[q->n];

                if (!(b->type->can & 1U << request->kind) || (only && b != only))
                        continue;
                *part = (Part){ .query = q, .backend = backend_ref(b) };
                q->event = b->event;
                q->lookups[q->n++] = (Lookup){
                        .unresponsive =
                                b->unresponsive &&
                                !(b->off && finds_one(q)), /* a host that is down is answered for at once */
                        .node = b->node,
                        .other_host = b->type->is_peer,
                        .was_here = location && b == location->backend
                };
                all_unresponsive = all_unresponsive && b->unresponsive;
                r = task_new(b, request, &handler, part, &part->task);
                if (r < 0)
                        return r;
        }
        /* No backend will answer, so do not wait. */
        if (r >= 0 && all_unresponsive && finds_one(q))
                r = check_after(q, 0);
        if (r < 0)
                return r;
        *ret = TAKE(q, NULL);
        return 0;
}

int query_new(const Backends *all, const TaskRequest *request, bool patient, QueryDone done, void *userdata,
        Query **ret) {
        return make(all, NULL, request, patient, done, userdata, ret);
}

void query_wait_for_all(Query *q) {
        q->waits_for_all = true;
}

int query_new_there(
        const Backends *all, const TaskRequest *request, QueryDone done, void *userdata, Query **ret) {
        const CachedLocation *location = location_cache_find(&all->locations, request->target);

        return location ? make(all, location->backend, request, false, done, userdata, ret) : -ENOENT;
}
