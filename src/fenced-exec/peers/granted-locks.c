/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/granted-locks.h"

#include "backends/backend.h"
#include "gate/lock-rule.h"
#include "gate/start-lock.h"
#include "protocol/wire.h"
#include "qemu/domain-lock.h"
#include "state/files.h"

#include <sys/queue.h>

/* From a look that has found no script to the next. After a script, the starts that were queued behind it need time to reach their own. */
#define LOOK_USEC  (50 * USEC_PER_MSEC)
#define QUEUE_USEC USEC_PER_SEC
/* While a script runs. */
#define POLL_USEC (200 * USEC_PER_MSEC)

typedef struct GrantedLock {
        char uuid[WORKER_UUID_SIZE];
        uint64_t taken_usec; /* as in its file. The following fields are about the lock of that time */
        uint32_t node; /* that has asked for it, or 0 */
        LockStage stage;
        uint64_t due_usec; /* of the next look (CLOCK_BOOTTIME) */
        LIST_ENTRY(GrantedLock) entry;
} GrantedLock;

struct GrantedLocks {
        sd_event_source *timer;
        LIST_HEAD(, GrantedLock) list;
};

static void lock_free(GrantedLock *lock) {
        LIST_REMOVE(lock, entry);
        free(lock);
}

/* A worker may have taken the lock anew. */
static void follow_file(GrantedLock *lock) {
        uint64_t taken_usec = start_lock_time(lock->uuid);

        if (taken_usec == lock->taken_usec)
                return;
        lock->taken_usec = taken_usec;
        lock->node = 0;
        lock->stage = LOCK_HELD;
        lock->due_usec = taken_usec + START_LOCK_USEC;
}

/* NULL without memory; the next poll tries again. */
static GrantedLock *track(GrantedLocks *locks, const char *uuid) {
        GrantedLock *lock;

        LIST_FOREACH(lock, &locks->list, entry)
                if (uuid_equal(lock->uuid, uuid))
                        break;
        if (!lock) {
                lock = calloc(1, sizeof(*lock));
                if (!lock)
                        return NULL;
                COPY_STRING(lock->uuid, uuid);
                LIST_INSERT_HEAD(&locks->list, lock, entry);
        }
        follow_file(lock);
        event_arm(locks->timer, 0);
        return lock;
}

static void look(GrantedLock *lock) {
        uint64_t quiet_usec = lock->stage == LOCK_ENDED ? QUEUE_USEC : LOOK_USEC;

        lock->stage = lock_after_look(lock->stage, qemu_may_delay_start());
        lock->due_usec = now_boottime() + (lock->stage == LOCK_ENDED ? POLL_USEC : quiet_usec);
        if (lock->stage != LOCK_GONE)
                return;
        start_lock_remove(lock->uuid, lock->taken_usec);
        lock->stage = LOCK_QUIET; /* until the file is found missing */
}

static int on_timer(sd_event_source *s, uint64_t usec, void *userdata) {
        GrantedLocks *locks = userdata;
        uint64_t due_usec = UINT64_MAX;

        for (GrantedLock *lock = LIST_FIRST(&locks->list), *next; lock; lock = next) {
                next = LIST_NEXT(lock, entry);
                follow_file(lock);
                if (lock->taken_usec == 0) {
                        lock_free(lock);
                        continue;
                }
                if (now_boottime() >= lock->due_usec)
                        look(lock);
                if (lock->due_usec < due_usec)
                        due_usec = lock->due_usec;
        }
        uint64_t now_usec = now_boottime();
        if (due_usec != UINT64_MAX)
                event_arm(locks->timer, now_monotonic() + (due_usec > now_usec ? due_usec - now_usec : 0));
        return 0;
}

void granted_locks_poll(GrantedLocks *locks) {
        _cleanup_listing_ StateListing files = state_list(DIR_INTENTS);
        char uuid[WIRE_UUID_SIZE + 1];

        for (const char *name; (name = state_next(&files));)
                if (start_lock_parse_name(name, uuid))
                        (void) track(locks, uuid);
}

void granted_locks_note(GrantedLocks *locks, const char *uuid, uint32_t node) {
        GrantedLock *lock = track(locks, uuid);

        if (lock)
                lock->node = node;
}

/* A lock that was taken after the end of that start belongs to a later one. */
void granted_locks_release(GrantedLocks *locks, const LockRelease *release) {
        GrantedLock *lock = track(locks, release->uuid);

        if (lock && lock->stage == LOCK_HELD && lock->taken_usec <= release->ended_usec)
                lock->due_usec = 0;
}

void granted_locks_revoke(GrantedLocks *locks, uint32_t node) {
        const GrantedLock *lock;

        assert(node != 0);
        LIST_FOREACH(lock, &locks->list, entry)
                if (lock->node == node)
                        start_lock_remove(lock->uuid, lock->taken_usec);
}

int granted_locks_new(sd_event *event, GrantedLocks **ret) {
        _cleanup_free_ GrantedLocks *locks = calloc(1, sizeof(*locks));

        if (!locks)
                return -ENOMEM;
        int r = event_add_timer(event, &locks->timer, USEC_PER_MSEC, on_timer, locks);
        if (r < 0)
                return r;
        *ret = TAKE(locks, NULL);
        return 0;
}

GrantedLocks *granted_locks_free(GrantedLocks *locks) {
        if (!locks)
                return NULL;
        for (GrantedLock *lock = LIST_FIRST(&locks->list), *next; lock; lock = next) {
                next = LIST_NEXT(lock, entry);
                lock_free(lock);
        }
        sd_event_source_disable_unref(locks->timer);
        free(locks);
        return NULL;
}
