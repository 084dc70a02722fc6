/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Makes a start lock last as long as its start (start-lock.h), or until libvirt has cleaned up after a fenced guest whose shared image it
 * takes away then (relabel.h). The files of fenced-gate and of the workers say what needs a lock, so this also continues after a restart of
 * the executor. A renewal is a new lock. */

#include "backends/absence.h"
#include "basic/file-io.h"
#include "basic/log.h"
#include "gate/held-start.h"
#include "gate/start-lock.h"
#include "peers/hosts-private.h"
#include "qemu/relabel.h"
#include "state/files.h"
#include "worker/intent-log.h"

#include <sys/inotify.h>

/* The age at which a lock is renewed, which leaves time for several attempts. */
#define RENEW_USEC   (3 * USEC_PER_SEC)
#define ATTEMPT_USEC (3 * USEC_PER_SEC)
#define TICK_USEC    (500 * USEC_PER_MSEC)

/* An ordinary clean-up has ended by then, and a start on another host may follow it at once. */
#define OVERDUE_USEC      (500 * USEC_PER_MSEC)
#define CLEANUP_TICK_USEC (25 * USEC_PER_MSEC)

typedef enum Cleanup {
        CLEANUP_NONE = 0,
        CLEANUP_EXPECTED,
        CLEANUP_OVERDUE, /* it needs the lock */
} Cleanup;

/* Times are CLOCK_BOOTTIME. */
typedef struct Start {
        StartLocks *locks;
        FenceRequest request; /* only the name and the UUID */
        Cleanup cleanup;
        uint64_t overdue_usec; /* when that will be so */
        bool is_locking; /* it has needed the lock, and has yet to release it */
        Absence *renewal;
        uint64_t renewal_usec; /* when the last one began */
        uint64_t expiry_usec; /* of the last one that has succeeded */
        bool has_warned;
        LIST_ENTRY(Start) entry;
} Start;

struct StartLocks {
        Hosts *hosts;
        sd_event_source *timer, *lease_watch, *fence_watch;
        LIST_HEAD(, Start) starts;
};

static void start_free(Start *start) {
        LIST_REMOVE(start, entry);
        absence_free(start->renewal);
        free(start);
}

/* Another host may have run the domain since, so an expired lease stays so. Its lock is still renewed, since the hook may have admitted the
 * start before. */
static void on_renewed(const char *why, void *userdata) {
        Start *start = userdata;

        start->renewal = NULL;
        if (why) {
                if (!TAKE(start->has_warned, true))
                        log_warning(
                                "Failed to renew the start lock of domain %s: %s", start->request.name, why);
                return;
        }
        start->expiry_usec = start->renewal_usec + START_LOCK_USEC;
        if (now_boottime() < start_lease_read(DIR_LEASES, start->request.uuid).expiry_usec)
                start_lease_renew(start->request.uuid, start->expiry_usec);
}

/* The same hosts as for a held start. */
static uint64_t find_exempt(const Hosts *hosts, const FenceRequest *request) {
        const Dispatcher *dispatcher = hosts->dispatcher;
        uint64_t exempt = inventory_lock_exempt(&dispatcher->inventory, &dispatcher->backends, request);

        for (size_t i = 0; i < dispatcher->backends.n; i++) {
                const Backend *b = dispatcher->backends.list[i];
                bool is_ruled_out = b->off && (hosts_down_covers(hosts, b->node, request->uuid) ||
                                                      inventory_listed_on_silent(&dispatcher->inventory,
                                                              b->node, request) < LISTED_UNKNOWN);

                if (!b->type->is_peer || is_ruled_out)
                        exempt |= UINT64_C(1) << i;
        }
        return exempt;
}

static void renew(Start *start) {
        Hosts *hosts = start->locks->hosts;
        const LockSet set = inventory_lock_set(&hosts->dispatcher->inventory, &start->request);
        const AbsenceRequest lock = { .uuids = set.uuids,
                .n_uuids = set.n,
                .deadline_usec = now_monotonic() + ATTEMPT_USEC,
                .skipped = find_exempt(hosts, &start->request),
                .lock_start = true,
                .done = on_renewed,
                .userdata = start };

        start->renewal_usec = now_boottime();
        if (absence_new(&hosts->dispatcher->backends, &lock, &start->renewal) == -EOPNOTSUPP)
                on_renewed(NULL, start);
}

/* A request has taken the lock anew, for a start that has yet to begin. */
static bool is_lock_needed(const char *uuid) {
        const HeldStart held = state_exists(DIR_HELD, uuid) ? held_read(uuid) : (HeldStart){};
        const StartProgress progress = held_last_progress(uuid);

        return held.permit == PERMIT_LOCK && (progress.id != held.id || progress.n_attempts == 0);
}

static void release(Start *start) {
        const Hosts *hosts = start->locks->hosts;
        const LockSet set = inventory_lock_set(&hosts->dispatcher->inventory, &start->request);

        start->is_locking = false;
        start->expiry_usec = 0;
        start_lease_renew(start->request.uuid, 0);
        if (is_lock_needed(start->request.uuid))
                return;
        for (size_t i = 0; i < hosts->n; i++)
                for (size_t k = 0; k < set.n; k++)
                        peer_write_release(hosts->peers[i]->host, set.uuids[k]);
}

/* Only a kill that libvirt has answered gives reason to expect the clean-up soon. */
static bool is_overdue(const Start *start) {
        IntentRecord last;

        if (now_boottime() >= start->overdue_usec)
                return true;
        intent_log_peek(start->request.uuid, &last);
        return last.phase != INTENT_KILL &&
               (streq(last.proof, PROOF_SIGNAL_NAME) || now_boottime() >= last.dead_usec + OVERDUE_USEC);
}

static Cleanup follow_cleanup(const Start *start) {
        if (start->cleanup == CLEANUP_NONE || !relabel_is_pending(start->request.uuid))
                return CLEANUP_NONE;
        return start->cleanup == CLEANUP_OVERDUE || is_overdue(start) ? CLEANUP_OVERDUE : CLEANUP_EXPECTED;
}

static bool is_renewal_due(const Start *start, const StartLease *lease) {
        uint64_t now_usec = now_boottime(), expiry_usec = lease->expiry_usec > start->expiry_usec
                                                                  ? lease->expiry_usec
                                                                  : start->expiry_usec;

        return !start->renewal && now_usec >= start->renewal_usec + TICK_USEC &&
               expiry_usec + RENEW_USEC <= now_usec + START_LOCK_USEC;
}

/* libvirt may still be working for a starter that has died, so that lock is left to expire. */
static void update_start(Start *start) {
        const StartLease lease = start_lease_read(DIR_LEASES, start->request.uuid);

        start->cleanup = follow_cleanup(start);
        if ((lease.is_held && lease.expiry_usec != 0) || start->cleanup == CLEANUP_OVERDUE) {
                start->is_locking = true;
                if (is_renewal_due(start, &lease))
                        renew(start);
                return;
        }
        start->renewal = absence_free(start->renewal);
        if (start->is_locking && !lease.exists)
                release(start);
        start->is_locking = false;
        if (start->cleanup == CLEANUP_NONE)
                start_free(start);
}

/* NULL without memory; the next poll tries again. */
static Start *add_start(StartLocks *locks, const char *uuid) {
        CachedLocation known = {};
        Start *start;

        LIST_FOREACH(start, &locks->starts, entry)
                if (streq(start->request.uuid, uuid))
                        return start;
        start = calloc(1, sizeof(*start));
        if (!start)
                return NULL;
        *start = (Start){ locks };
        (void) inventory_find(&locks->hosts->dispatcher->inventory, uuid, &known);
        COPY_STRING(start->request.uuid, uuid);
        COPY_STRING(start->request.name, known.domain.name[0] ? known.domain.name : uuid);
        LIST_INSERT_HEAD(&locks->starts, start, entry);
        return start;
}

static void find_starts(StartLocks *locks) {
        _cleanup_listing_ StateListing leases = state_list(DIR_LEASES);

        for (const char *uuid; (uuid = state_next(&leases));) {
                Start *start =
                        start_lease_read(DIR_LEASES, uuid).expiry_usec != 0 ? add_start(locks, uuid) : NULL;

                if (start)
                        start->is_locking = true;
        }
}

static int on_timer(sd_event_source *s, uint64_t usec, void *userdata) {
        StartLocks *locks = userdata;
        uint64_t tick_usec = TICK_USEC;
        const Start *left;

        find_starts(locks);
        for (Start *start = LIST_FIRST(&locks->starts), *next; start; start = next) {
                next = LIST_NEXT(start, entry);
                update_start(start);
        }
        LIST_FOREACH(left, &locks->starts, entry)
                if (left->cleanup != CLEANUP_NONE)
                        tick_usec = CLEANUP_TICK_USEC;
        if (!LIST_EMPTY(&locks->starts))
                event_arm(locks->timer, now_monotonic() + tick_usec);
        return 0;
}

static int on_lease(sd_event_source *s, const struct inotify_event *event, void *userdata) {
        event_arm(((StartLocks *) userdata)->timer, 0);
        return 0;
}

static void expect_cleanup(StartLocks *locks, const char *uuid) {
        Start *start = relabel_is_pending(uuid) ? add_start(locks, uuid) : NULL;

        if (!start || start->cleanup != CLEANUP_NONE)
                return;
        start->cleanup = CLEANUP_EXPECTED;
        start->overdue_usec = now_boottime() + OVERDUE_USEC;
        event_arm(locks->timer, 0);
}

/* Every fence of a domain of this host queues an image job before its reply, also that of a guest that has crashed. */
static int on_fence(sd_event_source *s, const struct inotify_event *event, void *userdata) {
        if (event->len > 0)
                expect_cleanup(userdata, event->name);
        return 0;
}

/* Those that an earlier executor has left. */
static void find_cleanups(StartLocks *locks) {
        _cleanup_listing_ StateListing listing = state_list(DIR_RELABELLED);

        for (const char *uuid; (uuid = state_next(&listing));)
                expect_cleanup(locks, uuid);
}

static void watch(StartLocks *locks, sd_event_source **source, StateDir dir, uint32_t mask,
        sd_event_inotify_handler_t handler) {
        int r = sd_event_add_inotify(
                locks->hosts->dispatcher->event, source, state_dir_path(dir), mask, handler, locks);

        if (r < 0)
                log_warning_errno(r, "Failed to watch %s: %m. Start locks may be late or missing.",
                        state_dir_path(dir));
}

void start_locks_poll(StartLocks *locks) {
        event_arm(locks->timer, 0);
}

int start_locks_new(Hosts *hosts, StartLocks **ret) {
        _cleanup_free_ StartLocks *locks = calloc(1, sizeof(*locks));

        if (!locks)
                return -ENOMEM;
        *locks = (StartLocks){ hosts };
        int r = event_add_timer(hosts->dispatcher->event, &locks->timer, USEC_PER_MSEC, on_timer, locks);
        if (r < 0)
                return r;
        watch(locks, &locks->lease_watch, DIR_LEASES, IN_MODIFY | IN_DELETE, on_lease);
        watch(locks, &locks->fence_watch, DIR_IMAGE_JOBS, IN_CREATE | IN_MOVED_TO, on_fence);
        find_cleanups(locks);
        *ret = TAKE(locks, NULL);
        return 0;
}

StartLocks *start_locks_free(StartLocks *locks) {
        if (!locks)
                return NULL;
        for (Start *start = LIST_FIRST(&locks->starts), *next; start; start = next) {
                next = LIST_NEXT(start, entry);
                start_free(start);
        }
        sd_event_source_disable_unref(locks->timer);
        sd_event_source_disable_unref(locks->lease_watch);
        sd_event_source_disable_unref(locks->fence_watch);
        free(locks);
        return NULL;
}
