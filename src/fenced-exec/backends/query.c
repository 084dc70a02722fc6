/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "backends/query.h"
#include "basic/ellipsize.h"
#include "protocol/wire.h"

#include <stdio.h>

typedef struct QueryPart {
        Query *query;
        Backend *backend;
        Task *task; /* NULL once answered */
} QueryPart;

struct Query {
        WorkerJobKind kind;
        char target[WORKER_NAME_SIZE];
        bool has_labels;
        uint64_t kept_usec; /* when it began, if it is kept; else 0 */
        bool is_certain; /* it has ended with such a result */
        QueryDone done;
        void *userdata;
        sd_event *event;
        size_t n, n_answered;
        QueryPart parts[BACKENDS_MAX];
        Lookup lookups[BACKENDS_MAX];
        char cached_uuid[WORKER_UUID_SIZE]; /* from the location cache, or "" */
        bool patient, waits_for_all;
        bool by_uuid; /* the target is a UUID */
        bool is_partial; /* only one backend was queried */
        bool has_peers; /* then all backends are awaited: a domain can migrate, or run on two hosts */
        sd_event_source *grace_timer, *recovery_timer, *repetition;
        WorkerRecord *records;
        size_t n_records;
        char last_error[QUERY_ERROR_SIZE];
        char dispute[QUERY_ERROR_SIZE];
        bool has_unreachable; /* last_error names an unreachable backend, which takes precedence */
};

static void query_stop(Query *q) {
        for (size_t i = 0; i < q->n; i++)
                task_cancel(TAKE(q->parts[i].task, NULL));
        q->grace_timer = sd_event_source_disable_unref(q->grace_timer);
        q->recovery_timer = sd_event_source_disable_unref(q->recovery_timer);
        q->repetition = sd_event_source_disable_unref(q->repetition);
}

Query *query_free(Query *q) {
        if (!q)
                return NULL;
        query_stop(q);
        for (size_t i = 0; i < q->n; i++)
                backend_unref(q->parts[i].backend);
        free(q->records);
        free(q);
        return NULL;
}

static void query_finish(Query *q, QueryResult *result) {
        Backend *backends[BACKENDS_MAX];
        bool is_kept = q->kept_usec != 0; /* the callback may free a kept query */

        if (is_kept)
                query_stop(q);
        q->is_certain = result->certain;
        for (size_t i = 0; i < q->n; i++)
                backends[i] = q->parts[i].backend;
        result->backends = backends;
        result->n_asked = q->n;
        result->lookups = q->lookups;
        result->n_answered = q->n_answered;
        result->records = q->records;
        result->n_records = q->n_records;
        result->last_error = q->last_error;
        result->dispute = q->dispute[0] ? q->dispute : NULL;
        q->done(result, q->userdata);
        if (!is_kept)
                query_free(q);
}

void query_describe(const QueryResult *result, char ret[static QUERY_SENTENCE_SIZE]) {
        bool has_error = result->outcome == RESOLVE_UNREACHABLE && result->last_error[0];
        const char *error = has_error ? result->last_error : "",
                   *meaning = resolve_outcome_reason(result->outcome);

        (void) snprintf(ret, QUERY_SENTENCE_SIZE, "%s%s%s", error, *error ? "; " : "", meaning);
}

static void query_evaluate(Query *q);

static int on_recovery_timer(sd_event_source *source, uint64_t usec, void *userdata) {
        query_evaluate(userdata);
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

static void evaluate_lookup(Query *q) {
        size_t index = 0;
        QueryResult result = { .outcome = resolve_decide(q->lookups, q->n, &index) };
        bool runs = q->lookups[index].power == POWER_ON;
        bool needs_missing = result.outcome == RESOLVE_UNREACHABLE || (q->waits_for_all && !runs);

        if (result.outcome == RESOLVE_WAIT || (needs_missing && waits_for_unresponsive(q)))
                return;
        if (result.outcome == RESOLVE_UNREACHABLE || q->waits_for_all)
                report_unresponsive(q);
        if (result.outcome == RESOLVE_FOUND || result.outcome == RESOLVE_TWICE) {
                result.backend = q->parts[index].backend;
                result.domain = &q->lookups[index];
                result.certain = result.outcome == RESOLVE_FOUND && !q->is_partial &&
                                 resolve_is_certain(q->lookups, q->n);
        }
        query_finish(q, &result);
}

/* LIST does not wait for unresponsive backends once another has answered, since a list says nothing about domains that
 * it omits. PING succeeds only if every backend answers, so it ends with the first failure. */
static void evaluate_ping_or_list(Query *q) {
        size_t n_pending = 0, n_unreachable = 0;

        for (size_t i = 0; i < q->n; i++) {
                const Lookup *lookup = &q->lookups[i];
                bool is_dispensable =
                        lookup->unresponsive && q->kind != WORKER_JOB_PING && q->n_answered > 0;

                if (lookup->kind == LOOKUP_PENDING && !is_dispensable)
                        n_pending++;
                if (lookup->kind == LOOKUP_UNREACHABLE)
                        n_unreachable++;
        }
        if (n_pending == 0 || (q->kind == WORKER_JOB_PING && n_unreachable > 0))
                query_finish(q, &(QueryResult){});
}

static bool is_lookup(const Query *q) {
        return q->kind != WORKER_JOB_PING && q->kind != WORKER_JOB_LIST &&
               q->kind != WORKER_JOB_LIST_PORTS && q->kind != WORKER_JOB_LIST_SHARED;
}

static void query_evaluate(Query *q) {
        if (is_lookup(q))
                evaluate_lookup(q);
        else
                evaluate_ping_or_list(q);
}

static int on_grace_timer(sd_event_source *source, uint64_t usec, void *userdata) {
        Query *q = userdata;

        for (size_t i = 0; i < q->n; i++)
                q->lookups[i].cached =
                        !q->has_peers && q->lookups[i].was_here && q->lookups[i].kind == LOOKUP_FOUND;
        query_evaluate(q);
        return 0;
}

static int evaluate_after(Query *q, uint64_t usec) {
        return q->grace_timer ? 0
                              : sd_event_add_time_relative(q->event, &q->grace_timer, CLOCK_MONOTONIC, usec,
                                        USEC_PER_MSEC, on_grace_timer, q);
}

/* Checks whether the domain is at its cached location. A different domain of the same name does not count. */
static void match_cached_location(Query *q, Lookup *lookup) {
        lookup->was_here = lookup->was_here && uuid_equal(lookup->uuid, q->cached_uuid);
        if (!lookup->was_here || q->has_peers)
                return;
        if (q->by_uuid)
                lookup->cached = true;
        else
                (void) evaluate_after(q, QUERY_GRACE_USEC); /* on failure, all backends are awaited */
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

static LookupKind classify_result(Query *q, const WorkerEvent *event, const WorkerRecord *records) {
        switch (event->result) {
        case WORKER_OK:
        case WORKER_FOUND:
                if (is_lookup(q) != (event->result == WORKER_FOUND))
                        return LOOKUP_UNREACHABLE; /* wrong result for this kind of query */
                if (event->n_records > 0 && keep_records(q, records, event->n_records) < 0)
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

static void on_task_done(Task *t, const WorkerEvent *event, const WorkerRecord *records, void *userdata) {
        QueryPart *part = userdata;
        Query *q = part->query;
        Lookup *lookup = &q->lookups[part - q->parts];

        part->task = NULL;
        lookup->kind = classify_result(q, event, records);
        q->has_unreachable = q->has_unreachable || lookup->kind == LOOKUP_UNREACHABLE;
        if (lookup->kind == LOOKUP_UNREACHABLE)
                (void) snprintf(q->last_error, sizeof(q->last_error), "%.250s: %s", part->backend->address,
                        event->message[0] ? event->message : "no answer");
        else {
                q->n_answered++;
                if (lookup->kind != LOOKUP_AMBIGUOUS && event->message[0] && !q->has_unreachable)
                        COPY_STRING(q->last_error, event->message);
        }
        if (lookup->kind == LOOKUP_AMBIGUOUS && lookup->other_host && event->message[0])
                ellipsize(q->dispute, sizeof(q->dispute),
                        "the hosts differ about the node. On %s, %s. Repeat the right fence-virtctl add with --all-hosts",
                        part->backend->address, event->message);
        if (q->kind == WORKER_JOB_RESOLVE)
                lookup_take_report(lookup, &event->resolve);
        if (lookup->kind == LOOKUP_FOUND) {
                lookup->power = (PowerState) event->power;
                memcpy(lookup->name, event->name, sizeof(lookup->name));
                memcpy(lookup->uuid, event->uuid, sizeof(lookup->uuid));
                memcpy(lookup->labels, event->labels, sizeof(lookup->labels));
                match_cached_location(q, lookup);
        }
        query_evaluate(q);
}

static void on_unresponsive(Task *t, void *userdata) {
        QueryPart *part = userdata;
        Query *q = part->query;

        trace_log(t->trace, "%s has become unresponsive.", part->backend->address);
        q->lookups[part - q->parts].unresponsive = true;
        q->has_unreachable = true;
        set_unresponsive_error(q, part->backend);
        query_evaluate(q);
}

/* only: NULL for all. */
static int query_start(const Backends *backends, const Backend *only, const TaskRequest *request,
        bool patient, QueryDone done, void *userdata, Query **ret) {
        static const TaskHandler handler = { .done = on_task_done, .unresponsive = on_unresponsive };
        const CachedLocation *location = request->kind == WORKER_JOB_RESOLVE
                                                 ? location_cache_find(&backends->locations, request->target)
                                                 : NULL;
        _cleanup_(query_freep) Query *q = calloc(1, sizeof(*q));
        bool all_unresponsive = true;
        int r;

        if (!q)
                return -ENOMEM;
        q->kind = request->kind;
        COPY_STRING(q->target, request->target ?: "");
        q->has_labels = request->labels;
        q->patient = patient;
        q->is_partial = only;
        q->done = done;
        q->userdata = userdata;
        q->by_uuid = request->target && wire_is_uuid(request->target);
        q->has_peers = backends_have_peers(backends);
        if (location)
                memcpy(q->cached_uuid, location->domain.uuid, sizeof(q->cached_uuid));
        for (size_t i = 0; i < backends->n; i++) {
                Backend *b = backends->list[i];
                QueryPart *part = &q->parts[q->n];

                if (!backend_supports(b, request->kind) || (only && b != only))
                        continue;
                *part = (QueryPart){ .query = q, .backend = backend_ref(b) };
                q->event = b->event;
                bool is_answered_at_once = b->off && is_lookup(q); /* for a host that is down */
                q->lookups[q->n++] = (Lookup){ .unresponsive = b->unresponsive && !is_answered_at_once,
                        .node = b->node,
                        .other_host = b->type->is_peer,
                        .was_here = location && b == location->backend };
                all_unresponsive = all_unresponsive && b->unresponsive;
                r = task_new(b, request, &handler, part, &part->task);
                if (r < 0)
                        return r;
        }
        if (q->n == 0)
                return -EOPNOTSUPP;
        /* If no backend will answer, do not wait. */
        r = all_unresponsive && is_lookup(q) ? evaluate_after(q, 0) : 0;
        if (r < 0)
                return r;
        *ret = TAKE(q, NULL);
        return 0;
}

int query_new(const Backends *backends, const TaskRequest *request, bool patient, QueryDone done,
        void *userdata, Query **ret) {
        return query_start(backends, NULL, request, patient, done, userdata, ret);
}

void query_wait_for_all(Query *q) {
        q->waits_for_all = true;
}

void query_keep(Query *q) {
        q->kept_usec = now_monotonic();
}

static bool is_same_lookup(const Query *q, const Backends *backends, const TaskRequest *request) {
        if (request->kind != q->kind || !streq(request->target, q->target) ||
                request->labels != q->has_labels || backends->n != q->n)
                return false;
        for (size_t i = 0; i < q->n; i++)
                if (backends->list[i] != q->parts[i].backend)
                        return false;
        return true;
}

static int on_repetition(sd_event_source *source, void *userdata) {
        query_evaluate(userdata);
        return 0;
}

bool query_hand_over(
        Query *q, const Backends *backends, const TaskRequest *request, QueryDone done, void *userdata) {
        bool is_fresh = q->is_certain && now_monotonic() < q->kept_usec + QUERY_KEPT_USEC;

        assert(q->kept_usec != 0);
        if (!is_fresh || !is_same_lookup(q, backends, request) ||
                sd_event_add_defer(q->event, &q->repetition, on_repetition, q) < 0)
                return false;
        q->kept_usec = 0;
        q->done = done;
        q->userdata = userdata;
        return true;
}

int query_new_cached(
        const Backends *backends, const TaskRequest *request, QueryDone done, void *userdata, Query **ret) {
        const CachedLocation *location = location_cache_find(&backends->locations, request->target);

        return location ? query_start(backends, location->backend, request, false, done, userdata, ret)
                        : -ENOENT;
}
