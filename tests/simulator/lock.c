/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "lock.h"

uint64_t lock_expiry(uint64_t asked_usec) {
        return asked_usec + START_LOCK_USEC;
}

void lock_take(LockFile *lock, uint64_t now_usec) {
        lock->until_usec = lock_expiry(now_usec);
}

void lock_release(LockFile *lock) {
        lock->until_usec = 0;
}

bool lock_is_held(const LockFile *lock, uint64_t now_usec) {
        return now_usec < lock->until_usec;
}

static bool is_renewable(const StartLease *lease, uint64_t now_usec) {
        return lease->is_held && now_usec < lease->expiry_usec;
}

bool lease_needs_renewal(const StartLease *lease, uint64_t now_usec) {
        return lease->is_held && lease->expiry_usec != 0 &&
               lease->expiry_usec + LOCK_RENEW_USEC <= lock_expiry(now_usec);
}

void lease_renew(StartLease *lease, uint64_t asked_usec, uint64_t now_usec) {
        if (is_renewable(lease, now_usec))
                lease->expiry_usec = lock_expiry(asked_usec);
}
