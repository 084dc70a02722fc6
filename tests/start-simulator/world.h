/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* A model of one guest on up to three hosts, around the real start-rule.c, image-rule.c, lock-rule.c, start-wait.c and start-meet.c. It imitates their
 * callers, and assumes this:
 *
 * - The clocks agree and are never set. Only the workers' files can become unwritable. A reset loses /run, and takes at least 20 seconds.
 * - A reboot kills, takes the start lock and writes its record in one step. Likewise an on request. Up to three of them overlap on a host,
 *   but none begins during an off request. Each may lose one worker. A reboot's fence reaches every connected host that is up.
 * - A start lock is taken on all peers in one step, or on none. A silent peer holds back a guest with shared disks. A peer
 *   reports an instance before it grants the lock. The executor that has to remove it may be away, and a look may miss a script once.
 * - Connected hosts have a start gate and an active hook. A host that is down is known to be so. After a boot, nothing starts there until
 *   the start locks of that time have expired or been renewed.
 * - libvirt holds the domain's lock during each hook and its clean-up. It serves calls in order. Its crash ends a start unless the guest's
 *   CPUs run already.
 * - The administrator sees every QEMU and his own starts, and then starts no other instance. He does not see a start of ours that has no QEMU
 *   yet. Between unconnected hosts, he has no start in progress at a fence. He starts a fenced guest elsewhere only after the reply to a
 *   reboot or an on request, and five seconds after that to an off request. Migrations take no time.
 * - A requester gives up at any moment. A second after the last one, the administrator may start the guest elsewhere, unless the hook is
 *   inactive, the executor has exited or the files were unwritable. He then waits for a reply, or for the 25 seconds.
 * - Once he has started it there, the old host gets no on request within five seconds of a reply, and no reboot within 30 seconds of a lost
 *   one. REMAINING RISKS has both. Nor does he take the reply to a reboot for the result of a request that was executed after its restart.
 * - So our hook's last check shows only that libvirt had begun the start in time, not that QEMU exists by then: GAP_LATE_LAUNCH.
 * - An old libvirt kills a running instance by mistake only if it is the first after a fence, a request has started it, and the hook is active.
 * - Local disks become shared only by an edit of the definition. Only the first host has autostart.
 * - Without the peers (override, disconnected), an automatic start is only as safe as the stored inventory. It
 *   holds no lock, so the guest may also be fenced on another host after our hook has admitted its image.
 *
 * The product has the windows of `Gap`. The model enters them, and counts separately the violations of the attempt that has
 * entered one. A gap that hides an instance from a record belongs to that record. */

#include "../simulator/events.h"
#include "../simulator/lock.h"
#include "gate/lock-rule.h"
#include "rules/start-meet.h"
#include "rules/start-wait.h"

enum { HOSTS_MAX = 3, REQUESTS_MAX = 3 };

#define BIT(n) (1U << (n))

typedef enum Site { SITE_CONNECTED, SITE_UNCONNECTED, SITE_ONLY_HOST } Site;

/* Our hook runs at the end of each phase *_BEFORE. The site's hooks and libvirt take the time. */
typedef enum Phase {
        PHASE_OFF = 0,
        PHASE_PREPARE_BEFORE,
        PHASE_PREPARE_AFTER,
        PHASE_START_BEFORE,
        PHASE_START_AFTER,
        PHASE_LAUNCH,
        PHASE_STARTED_BEFORE,
        PHASE_STARTED_AFTER,
        PHASE_RUNNING,
        PHASE_CLEANUP,
        PHASE_RELEASE,
} Phase;

typedef enum Definition { DEFINITION_NONE = 0, DEFINITION_STORED, DEFINITION_NAMESAKE } Definition;

typedef enum Violation {
        VIOLATION_SECOND_INSTANCE,
        VIOLATION_OUTDATED_IMAGE,
        VIOLATION_LOST_RESTART,
        VIOLATION_START_AFTER_STOP,
        VIOLATION_START_AFTER_OFF,
        VIOLATION_LOCKED_LOOKUP,
        VIOLATION_FALSE_CAUSE,
        VIOLATION_FUTILE_CALL,
        VIOLATION_DELAY,
        VIOLATION_START_DURING_REPAIR,
        VIOLATION_LATE_REPLY,
        VIOLATION_FALSE_FENCED,
        _VIOLATION_MAX,
} Violation;

/* gaps.c describes each, and has the violations that it explains. */
typedef enum Gap {
        GAP_LATE_LAUNCH,
        GAP_FOREIGN_RELEASE,
        GAP_LATE_EDIT,
        GAP_UNSTORED,
        GAP_UNNOTED,
        GAP_TAKEN_FOR_OURS,
        GAP_FAILED_UNANSWERED,
        GAP_UNREPORTED,
        GAP_LOST_LEASE,
        GAP_NO_STANDBY,
        GAP_STANDBY_RESET,
        _GAP_MAX,
} Gap;

typedef unsigned Gaps; /* BIT() of each */

/* A start that libvirt has been asked for. */
typedef struct Call {
        bool exists;
        uint64_t record_id; /* 0 for the administrator's */
        unsigned number; /* among the attempts of its record */
        bool is_awaited; /* by the starter */
        bool is_automatic, is_unguarded, is_restart, is_under_kill;
        uint64_t checked_usec, expiry_usec; /* the last check of its lease */
        uint64_t began_usec;
        Gaps gaps;
        StartResult result;
} Call;

/* The true history of a record. */
typedef struct Wish {
        uint64_t id, accepted_usec;
        unsigned truths; /* those that have held at some time */
        bool was_stopped; /* a later instance, on purpose */
        bool has_noted_stop; /* no gap has hidden that instance */
        bool was_cancelled, was_switched_off; /* an off request has reached the host, and has succeeded */
        Gaps gaps; /* those that have hidden an instance */
        Gaps lock_gaps; /* for the attempt that relies on the start lock of its request */
        bool has_run, had_peers, was_starter_killed;
        bool lacks_answer; /* to its last attempt */
        unsigned n_interruptions; /* any other mishap counts as two */
        unsigned n_attempts, n_recent_attempts;
        uint64_t minute_usec, refused_usec;
        uint64_t first_failed_usec, first_refused_usec;
        uint64_t
                reply_usec; /* PERMIT_KILL: the latest time for the reply. 0 for an on request that came too late */
} Wish;

typedef enum StarterState {
        STARTER_GONE = 0,
        STARTER_READ,
        STARTER_OBSERVE_SITE,
        STARTER_OBSERVE_QEMU,
        STARTER_OBSERVE_LOCK,
        STARTER_DECIDE,
        STARTER_CONNECT,
        STARTER_LOOK_UP,
        STARTER_AWAIT_LOOKUP,
        STARTER_SET_ASIDE,
        STARTER_ASK_PEERS,
        STARTER_LOCK_PEERS,
        STARTER_LEASE,
        STARTER_BEGIN,
        STARTER_CALL,
        STARTER_AWAIT_CALL,
        STARTER_STANDBY,
        STARTER_END,
        STARTER_CLOSE,
} StarterState;

typedef struct Starter {
        StarterState state;
        uint64_t timer;
        HeldStart held;
        StartProgress progress;
        StartFacts facts;
        StartStep step;
        StartResult result;
        /* For the checks: the truths since it last forgot its facts, and when its last observation began. */
        unsigned ever, always;
        uint64_t observed_usec;
        uint64_t looked_up_usec;
        Gaps gaps; /* for the attempt that these facts lead to */
        bool has_moved_image;
        bool is_connected;
} Starter;

typedef enum WorkerState { WORKER_LOCK, WORKER_MEET, WORKER_WAIT, WORKER_ACT } WorkerState;

typedef struct Worker {
        WorkerState state;
        uint64_t timer;
        bool is_resumed; /* its wait */
        Meeting meeting;
        HeldStart held;
        StartWait wait;
        WaitStep step;
        PendingFacts facts;
        unsigned ever, always; /* for the checks: the truths since it last forgot its facts */
} Worker;

/* A reboot or an on request. */
typedef struct Operation {
        struct Host *host;
        unsigned number; /* 0: none */
        unsigned key; /* the number of its first attempt */
        Action action;
        uint64_t received_usec, deadline_usec;
        uint64_t waits_until; /* its requester */
        uint64_t leave_timer, reply_timer;
        bool is_of_pacemaker;
        bool may_be_in_time; /* an on request, for PERMIT_KILL */
        bool is_granted, is_answered, has_lost_worker, has_lost_executor;
        Worker worker;
} Operation;

/* The intent file. */
typedef struct Intent {
        Operation *holder; /* of its lock */
        uint64_t killed_usec;
        unsigned key; /* of the request that has killed */
        unsigned owner; /* the number of the last request that has recorded a start */
        Action action;
        HeldStart held;
        bool is_unfinished, has_started;
} Intent;

/* Times are those of the world. Only records, progress and leases use the host's clock. A fault lasts until its *_until. */
typedef struct Host { /* NOLINT(clang-analyzer-optin.performance.Padding): ordered by meaning */
        struct World *world;
        unsigned index;
        bool is_up;
        uint64_t boot_usec, silent_until;

        /* libvirt */
        Definition definition;
        bool has_autostart, has_kept_definition, was_killed, needs_activation;
        Phase phase;
        uint64_t timer, exit_timer, locked_usec, launched_usec, edited_usec, reverted_usec, migrated_usec,
                killed_usec, replied_usec;
        Call call, queued;
        uint64_t blocked_until, crashed_until, leftover_until, phantom_until, exit_race_until, failing_until;
        uint64_t settled_usec; /* the worker knows that an attempt before this is futile */
        uint64_t crashing_until; /* at each of our starts */
        Phase failing_phase;
        bool owes_exit; /* it has yet to handle the exit of the fenced QEMU */
        bool was_killed_by_mistake;

        /* The gate and the images */
        bool gate_is_open, gate_is_overridden, was_seen_elsewhere, has_departed;
        uint64_t gate_closed_until, image_stays_until;
        ImageTimes image;
        uint64_t fenced_usec, owed_off_usec; /* the truth, which a host that is down learns later */

        /* Our files */
        HeldStart record, stored, standby;
        uint64_t standby_id; /* of the last standby record that has become the record in this boot */
        StartProgress report;
        StartLease lease;
        bool was_noted_in_attempt; /* the last instance, while an attempt was in progress or unanswered */
        LockFile lock; /* its time. A release does not change that */
        LockStage lock_stage;
        uint64_t look_timer, executor_away_until, lease_usec;
        bool has_missed_script;
        uint64_t started_usec, known_started_usec[HOSTS_MAX], last_id;
        uint64_t unwritable_until; /* for the workers */
        Intent intent;

        Operation requests[REQUESTS_MAX];
        uint64_t
                secret_until; /* the administrator starts the guest on no other unconnected host before that */
        bool hears_requesters; /* a worker can end the start of a requester that gives up */
        uint64_t reaction_until; /* of the administrator, after the last one has */

        Starter starter;
        Wish wish;
} Host;

typedef struct World {
        Events *events;
        Site site;
        unsigned n_hosts;
        Host hosts[HOSTS_MAX];
        bool is_shared, is_transient, is_gated, has_hook, has_old_libvirt, runs_outside;
        unsigned slow_percent, kill_percent, eager_percent;
        uint32_t spared_moves;
        uint64_t calm_usec; /* the end of all faults */
        uint64_t fenced_usec;
        uint64_t off_usec; /* the last time at which the guest ran nowhere */
        unsigned n_requests;
        Host *off_host; /* where an off request is in progress */
        uint64_t off_deadline_usec;

        bool is_traced, is_over, has_failed;
        int explaining_gap; /* or -1 */
        Violation violation;
        const char *why;
} World;

/* world.c */
void world_init(World *w, uint64_t seed);
uint64_t world_now(const World *w);
uint64_t host_clock(const Host *h);
bool lasts(const Host *h, uint64_t until_usec);
bool chance(World *w, unsigned percent);
/* False once the faults have ended. */
bool mishap(World *w, unsigned percent);
uint64_t between(World *w, uint64_t low, uint64_t high);
/* The end of a fault that begins now. */
uint64_t fault_end(World *w);
void timer_set(Host *h, uint64_t *timer, uint64_t delay_usec, EventHandler handler);
/* False for an event that a later timer_set() has replaced. */
bool timer_fires(const Host *h, uint64_t *timer);
void trace(const Host *h, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* libvirt.c */
bool libvirt_answers(const Host *h);
bool has_qemu(const Host *h);
bool is_starting(const Host *h);
bool domain_is_locked(const Host *h);
bool hook_is_visible(const Host *h);
StartDomain libvirt_look_up(const Host *h);
void libvirt_start(Host *h, Call call);
void libvirt_end_qemu(Host *h);
void libvirt_receive_migration(Host *h);
void libvirt_crash(Host *h);

/* hook.c */
bool gate_holds(const Host *h);
bool hook_admits(Host *h);
void hook_note_instance(Host *h);
void hook_end_start(Host *h);
void hook_settle_standby(Host *h);

/* peers.c */
bool can_reach(const Host *h, const Host *peer);
bool is_locked_by_peer(const Host *h);
/* For the hook. */
bool lock_refuses(const Host *h);
StartPeers peers_search(Host *h, uint64_t accepted_usec);
bool peers_lock(Host *h);
/* After peers_lock(): true if a peer has reported a later instance. */
bool peers_report_start(Host *h, uint64_t accepted_usec);
void peers_release(Host *h);
void peers_tick(Host *h);

/* starter.c */
void record_add(Host *h, HeldStart held);
/* Keeps its ID and its history. */
void record_put(Host *h, HeldStart held);
void record_remove(Host *h);
/* Removes the standby record too. */
void record_cancel(Host *h);
void record_activate_standby(Host *h);
void starter_wake(Host *h);
void starter_kill(Host *h);
void starter_reply(Host *h, StartResult result);

/* requests.c */
void request_reboot(Host *h);
void request_off(Host *h);
void request_on(Host *h);
void request_lose_worker(Host *h);
void request_lose_executor(Host *h);
void request_lose_files(Host *h);
/* For the worker. The first follows record_add(). */
void request_begin_start(Operation *r);
void request_release_reply(Operation *r);
void request_end(Operation *r, bool is_success);
void kill_guest(Host *h);
void record_fence(Host *h);
bool needs_open_request(const World *w);
bool can_switch_on(const Host *h);
bool reply_is_lost(const Host *h);
bool can_write(const Host *h);
/* True if the administrator may start a fenced guest on this unconnected host. */
bool may_start_here(const Host *h);
void requests_tick(World *w);

/* workers.c */
/* Replaces the request's worker. */
void worker_begin(Operation *r, uint64_t delay_usec);
void worker_stop(Operation *r);
bool worker_cancels_for_off(const Host *h);

/* moves.c */
void moves_begin(World *w);
/* Lets the world interfere with what has just happened. */
void moves_provoke(World *w);

/* gaps.c */
const char *gap_name(Gap gap);
const char *gap_text(Gap gap);
/* The most violations that it may excuse in so many runs. */
uint64_t gap_limit(Gap gap, uint64_t n_runs);
/* Returns the gap as a set, for the attempt or the record that it belongs to. */
[[nodiscard]] Gaps gap_enter(const Host *h, Gap gap);
/* For the attempt that the starter is preparing, or that libvirt has yet to launch. */
void gap_enter_attempt(Host *h, Gap gap);
/* One of these gaps that excuses the violation, or -1. */
int gaps_explain(Gaps entered, Violation violation);

/* self-test.c */
bool self_test(void);

/* checks.c */
const char *violation_name(Violation violation);
void violate(Host *h, Violation violation, const char *why);
void note_stop(Host *h);
void note_release(Host *h);
void note_answer(Host *h, StartResult result);
void note_new_round(Host *h);
void check_host(Host *h);
void check_step(Host *h, StartStep step);
void check_lookup(Host *h);
void check_attempt(Host *h, Call *call);
void check_launch(Host *h);
void check_standby(Host *h);
void check_reset(Host *h);
void check_end(World *w);

/* reply-checks.c */
void note_wait_round(Operation *r);
void note_wait_truths(Operation *r);
void note_permit_end(Host *h);
void note_guest(World *w);
void check_wait_step(Operation *r);
void check_meeting(Operation *r, MeetStep step);
void check_reply_time(Operation *r, uint64_t delay_usec);
void check_fenced(Operation *r);
