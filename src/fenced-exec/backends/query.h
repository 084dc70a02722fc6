/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* One question to all backends at once: are you there, what have you, where is it? */

#include "backends/backends.h"
#include "backends/resolve.h"

/* A name that is found where it was the last time waits this long for the other backends: they may
 * have another domain of that name. A UUID names one domain, and does not wait. */
#define QUERY_GRACE_USEC (100 * USEC_PER_MSEC)

typedef struct Query Query;

/* Borrowed pointers. Only the fields for this kind of question are set. */
typedef struct QueryResult {
        ResolveOutcome outcome; /* RESOLVE, IDENTIFY */
        Backend *backend; /* RESOLVE_FOUND, _TWICE: where */
        const Lookup *domain; /* the same: what */
        const Lookup *lookups; /* one for each backend that was asked */
        Backend *const *backends; /* in the same order */
        bool certain; /* every backend answered */
        const WorkerRecord *records; /* LIST, IDENTIFY_PORT */
        size_t n_records;
        size_t n_answered, n_asked;
        /* why a backend did not answer, found nothing, or cannot say whether the domain runs; ""
         * for nothing */
        const char *last_error;
} QueryResult;

enum { QUERY_SENTENCE_SIZE = 320 };

/* One sentence for the record: why no domain was found for certain. */
void query_describe(const QueryResult *result, char ret[static QUERY_SENTENCE_SIZE]);

/* Called once. The query is gone when this returns. */
typedef void (*QueryDone)(const QueryResult *result, void *userdata);

/* Asks every backend that can do this. patient: when the answer depends on a silent backend, waits
 * until that should be back. Never calls back before it returns. -EBUSY: a queue is full.
 * -EOPNOTSUPP: no backend can do this. */
int query_new(const Backends *all, const TaskRequest *request, bool patient, QueryDone done, void *userdata,
        Query **ret);

/* The same, but asks only the backend where the target was found the last time. The result is never
 * certain. -ENOENT: nobody knows where that was. */
int query_new_there(
        const Backends *all, const TaskRequest *request, QueryDone done, void *userdata, Query **ret);

/* Makes a patient query wait for every silent backend that may return, whether or not the answer depends on it. */
void query_wait_for_all(Query *q);

/* Does not call back. Takes NULL, returns NULL. */
Query *query_free(Query *q);
DEFINE_CLEANUP(Query *, query_free)
