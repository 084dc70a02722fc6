/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Sends one query (ping, list, lookup or identify) to all backends in parallel. */

#include "backends/backend.h"
#include "backends/resolve.h"

/* A name found at its cached location waits this long for the other backends, which may have a different domain of that
 * name. A UUID is unique and does not wait. */
#define QUERY_GRACE_USEC (100 * USEC_PER_MSEC)

/* For a healthy lookup, a callback and its handshake. A slower lookup may have read the state long before its end, or have run into its own
 * deadline. */
#define QUERY_KEPT_USEC (100 * USEC_PER_MSEC)

typedef struct Query Query;

/* All pointers are borrowed. Only the fields for this kind of query are set. */
typedef struct QueryResult {
        ResolveOutcome outcome; /* RESOLVE, IDENTIFY */
        Backend *backend; /* RESOLVE_FOUND, _TWICE */
        const Lookup *domain; /* likewise */
        const Lookup *lookups; /* one for each queried backend */
        Backend *const *backends; /* in the same order */
        bool certain; /* every backend answered */
        const WorkerRecord *records; /* LIST, IDENTIFY_PORT, RESOLVE */
        size_t n_records;
        size_t n_answered, n_asked;
        /* why a backend did not answer, found nothing, or cannot tell whether the domain runs; may be "" */
        const char *last_error;
        const char *dispute; /* with RESOLVE_AMBIGUOUS: why a peer rejects TaskRequest.claim, or NULL */
} QueryResult;

/* An error is a backend's address and its message. */
enum { QUERY_ERROR_SIZE = 2 * WORKER_MESSAGE_SIZE, QUERY_SENTENCE_SIZE = QUERY_ERROR_SIZE + 128 };

/* Formats, for the audit record, why the lookup has no definite result. */
void query_describe(const QueryResult *result, char ret[static QUERY_SENTENCE_SIZE]);

/* Called once. The query is freed when this returns, unless it is kept. */
typedef void (*QueryDone)(const QueryResult *result, void *userdata);

/* Queries every backend that supports the task. patient: if the result depends on an unresponsive backend, wait until
 * its recovery_usec. Never invokes the callback before it returns. -EBUSY: a queue is full. -EOPNOTSUPP: no backend
 * supports the task. */
int query_new(const Backends *backends, const TaskRequest *request, bool patient, QueryDone done,
        void *userdata, Query **ret);

/* Queries only the target's cached location. The result is never certain. -ENOENT: the target is not cached. */
int query_new_cached(
        const Backends *backends, const TaskRequest *request, QueryDone done, void *userdata, Query **ret);

/* Makes a patient query wait for every unresponsive backend that may return, even if the result does not need it. */
void query_wait_for_all(Query *q);

/* For a new lookup. It is not freed after its callback, so the caller must free it or hand it over. */
void query_keep(Query *q);

/* Uses a kept query in place of query_new(), if it began within QUERY_KEPT_USEC, has asked the same backends the same question, and has a certain
 * result. Never invokes the callback before it returns. */
bool query_hand_over(
        Query *q, const Backends *backends, const TaskRequest *request, QueryDone done, void *userdata);

/* Does not invoke the callback. Accepts NULL, returns NULL. */
Query *query_free(Query *q);
DEFINE_CLEANUP(Query *, query_free)
