/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The imitation of the start lock, for this simulator and tests/start-simulator: the lock file of a peer (gate/start-lock.c), and the
 * renewal of the starter's lease (peers/start-locks.c). The callers carry the requests between the hosts. */

#include "gate/start-lock.h"

/* The age at which a lock is renewed. */
#define LOCK_RENEW_USEC (3 * USEC_PER_SEC)

/* A host has one for each domain, which does not say who has taken it. */
typedef struct LockFile {
        uint64_t until_usec;
} LockFile;

void lock_take(LockFile *lock, uint64_t now_usec);
void lock_release(LockFile *lock);
bool lock_is_held(const LockFile *lock, uint64_t now_usec);

/* How long a starter may rely on a lock that it asked for at that time. */
uint64_t lock_expiry(uint64_t asked_usec);
bool lease_needs_renewal(const StartLease *lease, uint64_t now_usec);
/* After the peers have granted the lock again. A lease that has expired meanwhile stays so. */
void lease_renew(StartLease *lease, uint64_t asked_usec, uint64_t now_usec);
