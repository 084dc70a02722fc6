/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The start lock: src/libvirt-host/gate/start-lock.c, src/fenced-exec/peers/start-locks.c, check_by_process() of the worker, and the hook.
 *
 * STARTERS of three hosts each make one start for fence-virt, which a hook of the site delays for any time. A client starts the guest on any
 * other host while it runs nowhere. Times are counted down in ticks. A release can arrive at any later time.
 *
 * Checked: there is no second instance; without a fault, a slow start keeps its lock, and leaves none behind; every lock ends.
 *
 * A host has one lock file for all starters, so a release can remove the lock that another starter took before the release was sent. No start is
 * admitted on such a host until it is locked again, except with GAP_OTHERS_RELEASE.
 *
 * At most FAULTS attempts without a reply, lost releases, and lost starters. Each MUTANT_* removes one rule. */

#define N     3
#define LOCK  3 /* START_LOCK_USEC */
#define RENEW 2 /* what is left of a lease when it is renewed */

#define AT(starter, host) ((starter) * N + (host))
#define PEERS(starter)    (((1 << N) - 1) & ~(1 << (starter)))

mtype = { WAITING, LEASED, IN_HOOK, ENDED, RELEASED, LOST }

mtype stage[STARTERS] = WAITING;
byte lease[STARTERS];
bit asking[STARTERS]; /* for the lock, or for its renewal */
byte attempt[STARTERS]; /* the lease that this would give */
byte ready[STARTERS], granted[STARTERS]; /* bit masks of the hosts that have made their first and second check */
bit release[STARTERS * N]; /* on its way */
bit is_later[STARTERS * N]; /* the host's lock is younger than that release */

byte lock[N], earlier_lock[N]; /* before the attempt that is between its two checks */
bit runs[N];
bit exposed[N]; /* by one of the gaps */

byte faults, i;
bit has_failed;

#define ANY_RUNS        (runs[0] || runs[1] || runs[2])
#define IS_ACTIVE(host) (runs[host] || ((host) < STARTERS && stage[(host) % STARTERS] == IN_HOOK))
#define HAS_LEASE(s)    (stage[s] == LEASED || stage[s] == IN_HOOK)
#define RELIES(s, host) ((s) != (host) && (HAS_LEASE(s) || granted[s] >> (host) & 1 || ready[s] >> (host) & 1))
#define IS_RELIED_ON(host) (RELIES(0, host) || RELIES(STARTERS - 1, host))
#define IS_BUSY(host)   ((ready[0] & ~granted[0] | ready[STARTERS - 1] & ~granted[STARTERS - 1]) >> (host) & 1) /* its intent file */

#define MAY_BEGIN(s)     (stage[s] == WAITING && !ANY_RUNS && lock[s] == 0)
#define IS_WORKING(host) ((host) < STARTERS && HAS_LEASE((host) % STARTERS))
#ifdef MUTANT_NO_LOOK_AFTER_LEASE
#define GIVES_WAY(s) false
#else
#define GIVES_WAY(s) (lock[s] > 0)
#endif

#ifdef MUTANT_NO_RENEWAL
#define IS_DUE(s) false
#else
#define IS_DUE(s) (HAS_LEASE(s) && lease[s] > 0 && lease[s] <= RENEW)
#endif
/* Only a fault makes a lock late. */
#define IS_URGENT(s) (!has_failed && (IS_DUE(s) || asking[s]))

inline end_attempt(s) {
        asking[s] = 0; attempt[s] = 0; ready[s] = 0; granted[s] = 0
}

/* A worker that is cancelled between its two checks restores the earlier lock. */
inline cancel_attempt(s) {
        for (i : 0 .. N - 1) {
                if
                :: (ready[s] & ~granted[s]) >> i & 1 ->
                        ready[s] = ready[s] & ~(1 << i);
#ifdef MUTANT_FAILURE_DROPS_LOCK
                        lock[i] = 0;
#else
                        lock[i] = earlier_lock[i];
#endif
                        earlier_lock[i] = 0
                :: else
                fi
        }
        i = 0;
        end_attempt(s)
}

inline fail_attempt(s) {
        has_failed = 1; cancel_attempt(s)
}

inline start(host) {
        assert(!ANY_RUNS);
        runs[host] = 1
}

/* The steps between one starter and one of its peers. */
#define LINK(s, host) \
        :: d_step { asking[s] && !(ready[s] >> host & 1) -> first_check(s, host) } \
        :: d_step { asking[s] && ready[s] == PEERS(s) && !(granted[s] >> host & 1) -> second_check(s, host) } \
        :: d_step { release[AT(s, host)] -> receive_release(s, host) } \
        :: d_step { release[AT(s, host)] && faults < FAULTS -> faults++; has_failed = 1; release[AT(s, host)] = 0; is_later[AT(s, host)] = 0 }

inline first_check(s, host) {
        if
        :: IS_BUSY(host) || IS_WORKING(host) || IS_ACTIVE(host) -> fail_attempt(s)
        :: else ->
                earlier_lock[host] = lock[host]; lock[host] = LOCK; ready[s] = ready[s] | 1 << host;
                for (i : 0 .. STARTERS - 1) {
                        is_later[AT(i, host)] = release[AT(i, host)]
                }
                i = 0
        fi
}

inline second_check(s, host) {
        if
        :: IS_ACTIVE(host) -> fail_attempt(s)
        :: else -> granted[s] = granted[s] | 1 << host; earlier_lock[host] = 0; exposed[host] = exposed[host] && lock[host] == 0
        fi
}

inline receive_release(s, host) {
        if
        :: is_later[AT(s, host)] ->
#ifdef MUTANT_RELEASE_REMOVES_LATER
                lock[host] = 0
#else
                skip
#endif
        :: else ->
                lock[host] = 0;
#ifndef GAP_OTHERS_RELEASE
                exposed[host] = IS_RELIED_ON(host)
#endif
        fi;
        release[AT(s, host)] = 0; is_later[AT(s, host)] = 0
}

inline take_lease(s) {
        if
        :: stage[s] == WAITING -> stage[s] = LEASED
        :: else
        fi;
#ifdef MUTANT_LEASE_FROM_REPLY
        lease[s] = LOCK;
#else
        lease[s] = attempt[s];
#endif
        end_attempt(s)
}

inline hook(s) {
        assert(lease[s] > 0 || has_failed);
        if
#ifndef MUTANT_EXPIRED_LEASE_ADMITTED
        :: lease[s] == 0
#endif
#ifndef MUTANT_LEASE_OVERRIDES_LOCK
        :: lock[s] > 0 || exposed[s]
#endif
        :: else -> start(s)
        fi;
        stage[s] = ENDED
}

inline send_release(s) {
        cancel_attempt(s);
#ifndef MUTANT_NO_RELEASE
        for (i : 0 .. N - 1) {
                release[AT(s, i)] = i != s
        }
        i = 0;
#endif
        lease[s] = 0; stage[s] = RELEASED
}

#define STARTER(s) \
        :: d_step { !asking[s] && (MAY_BEGIN(s) || IS_DUE(s)) -> asking[s] = 1; attempt[s] = LOCK } \
        :: d_step { asking[s] && granted[s] == PEERS(s) && stage[s] != ENDED -> take_lease(s) } \
        :: d_step { asking[s] && faults < FAULTS -> faults++; fail_attempt(s) } \
        :: d_step { stage[s] == LEASED -> stage[s] = (runs[s] || GIVES_WAY(s) -> ENDED : IN_HOOK) } \
        :: d_step { stage[s] == IN_HOOK -> hook(s) } \
        :: d_step { stage[s] == IN_HOOK -> stage[s] = ENDED /* the hook of the site refuses */ } \
        :: d_step { stage[s] == ENDED -> send_release(s) } \
        :: d_step { HAS_LEASE(s) && faults < FAULTS -> faults++; fail_attempt(s); lease[s] = 0; stage[s] = LOST }

#ifdef MUTANT_HOOK_IGNORES_LOCK
#define IS_LOCKED(host) false
#else
#define IS_LOCKED(host) (lock[host] > 0)
#endif
#define CLIENT(host) :: d_step { !ANY_RUNS && !IS_ACTIVE(host) && !IS_LOCKED(host) && !exposed[host] -> start(host) }

#define COUNT_DOWN(time) time = (time > 0 -> time - 1 : 0)
#ifdef MUTANT_NO_EXPIRY
#define ANY_LOCK_EXPIRES false
#else
#define ANY_LOCK_EXPIRES (lock[0] + lock[1] + lock[2] > 0)
#endif
#define IS_TIMED(s)    (lease[s] + attempt[s] > 0)
#define IS_FINISHED(s) (stage[s] == RELEASED && !release[AT(s, 0)] && !release[AT(s, 1)] && !release[AT(s, 2)])

active proctype hosts() {
        do
        STARTER(0) LINK(0, 1) LINK(0, 2)
#if STARTERS > 1
        STARTER(1) LINK(1, 0) LINK(1, 2)
#endif
        CLIENT(0) CLIENT(1) CLIENT(2)
        :: d_step { (ANY_LOCK_EXPIRES || IS_TIMED(0) || IS_TIMED(STARTERS - 1)) && !IS_URGENT(0) && !IS_URGENT(STARTERS - 1) ->
#ifndef MUTANT_NO_EXPIRY
                for (i : 0 .. N - 1) {
                        COUNT_DOWN(lock[i]); COUNT_DOWN(earlier_lock[i])
                }
#endif
                for (i : 0 .. STARTERS - 1) {
                        COUNT_DOWN(lease[i]); COUNT_DOWN(attempt[i])
                }
                i = 0 }
        :: !has_failed && IS_FINISHED(0) && IS_FINISHED(STARTERS - 1) && lock[0] + lock[1] + lock[2] > 0 -> assert(false)
        :: timeout -> assert(lock[0] + lock[1] + lock[2] == 0); break
        od
}
