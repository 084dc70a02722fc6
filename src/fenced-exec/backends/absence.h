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

/* Checks one domain after the other. ready: if set, the second check waits for absence_continue(). Never invokes a
 * callback before it returns. Fails with -EBUSY or -ENOMEM. */
int absence_new(Backends *backends, Trace trace, const char (*uuids)[WORKER_UUID_SIZE], size_t n,
        uint64_t deadline_usec, AbsenceReady ready, AbsenceDone done, void *userdata, Absence **ret);
void absence_continue(Absence *absence);

/* Also takes the start lock for some seconds, on every UUID that the domain has on any host. starter: the backend that
 * will start it, which is skipped; NULL for a peer. needs_reply: see TaskRequest. -EOPNOTSUPP: no other backend. */
int absence_new_locked(Backends *backends, Trace trace, const Backend *starter,
        const char (*uuids)[WORKER_UUID_SIZE], size_t n, bool needs_reply, uint64_t deadline_usec,
        AbsenceReady ready, AbsenceDone done, void *userdata, Absence **ret);

/* Invokes no callback. Accepts NULL, returns NULL. */
Absence *absence_free(Absence *absence);
