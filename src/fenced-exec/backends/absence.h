/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Proves that domains run nowhere. "It is not here" of every backend proves little, since the domain may move
 * while they are asked. So each of them looks, waits until all have looked, and looks again. If none has begun
 * to run the domain in between, there was a moment at which it ran nowhere. */

#include "backends/backends.h"

typedef struct Absence Absence;

/* Every backend has looked once. */
typedef void (*AbsenceReady)(void *userdata);
/* why: NULL if they run nowhere, else why that is not proven. The absence is gone when this returns. */
typedef void (*AbsenceDone)(const char *why, void *userdata);

/* Each proof keeps a worker of every host waiting. So that all hosts together do not wait for each other, only
 * a few are under way, and others wait for these. */
enum { ABSENCES_MAX = 12 /* of all hosts */ };

/* Looks for one domain after the other. ready: NULL to go on at once, else calls it and waits for
 * absence_go_on(). Never calls back before it returns. -EBUSY, -ENOMEM. */
int absence_new(Backends *all, const char (*uuids)[WORKER_UUID_SIZE], size_t n, uint64_t deadline_usec,
        AbsenceReady ready, AbsenceDone done, void *userdata, Absence **ret);
void absence_go_on(Absence *a);

/* The same for a domain that is to be started, with the UUIDs that it has on any host: nobody else can do that where it is absent, for some seconds. there: the backend that will
 * start it, and is not asked; NULL: another host. needs_reply: see TaskRequest. -EOPNOTSUPP: there is no other backend. */
int absence_new_locked(Backends *all, const Backend *there, const char (*uuids)[WORKER_UUID_SIZE], size_t n,
        bool needs_reply, uint64_t deadline_usec, AbsenceReady ready, AbsenceDone done, void *userdata,
        Absence **ret);

/* Does not call back. Takes NULL, returns NULL. */
Absence *absence_free(Absence *a);
DEFINE_CLEANUP(Absence *, absence_free)
