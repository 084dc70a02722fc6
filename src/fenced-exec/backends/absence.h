/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Proves that domains run on no backend. One "not running" from each backend is not enough, because the domain may
 * migrate between the replies. So each backend checks, waits until all have checked, and checks again. If none has
 * started the domain in between, there was a moment at which it ran nowhere. */

#include "backends/backend.h"

typedef struct Absence Absence;

/* Called when every backend has made its first check. */
typedef void (*AbsenceReady)(void *userdata);
/* why: NULL if the domains run nowhere, otherwise why the proof failed. The Absence is freed when this returns. */
typedef void (*AbsenceDone)(const char *why, void *userdata);

/* Each proof occupies a worker on every host. Concurrent proofs are limited and the rest are queued, so that the hosts
 * cannot deadlock on each other's workers. */
enum { ABSENCES_MAX = 12 /* summed over all hosts */ };

typedef struct AbsenceRequest {
        Trace trace;
        const char (*uuids)[WORKER_UUID_SIZE]; /* checked one after the other */
        size_t n_uuids;
        uint64_t deadline_usec;
        uint64_t skipped; /* a bit for each index of a backend that is not asked */
        bool lock_start, needs_reply; /* like `fence`, see TaskRequest */
        Action fence;
        AbsenceReady ready; /* if set, the second check waits for absence_continue() */
        AbsenceDone done;
        void *userdata;
} AbsenceRequest;

static_assert(BACKENDS_MAX <= 64, "see AbsenceRequest.skipped");

/* Copies the UUIDs. Never invokes a callback before it returns. Fails with -EBUSY, -ENOMEM, or -EOPNOTSUPP if no backend is asked. */
int absence_new(Backends *backends, const AbsenceRequest *request, Absence **ret);
void absence_continue(Absence *absence);

/* Invokes no callback. Accepts NULL, returns NULL. */
Absence *absence_free(Absence *absence);
