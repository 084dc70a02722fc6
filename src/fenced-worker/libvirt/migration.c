/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Detects migrations of a domain, and waits for or aborts them. */

#include "libvirt/backend.h"
#include "libvirt/event-loop.h"
#include "qemu/domain-status.h"

/* Not every step of a migration emits an event. */
#define POLL_USEC (50 * USEC_PER_MSEC)
/* The executor kills a worker without a grant at the deadline, so reply this much earlier. */
#define REPLY_MARGIN_USEC (200 * USEC_PER_MSEC)
/* The share of KILL_BUDGET_USEC for a job query, if libvirt's status file can replace it. */
#define JOB_QUERY_USEC (150 * USEC_PER_MSEC)
/* How long to wait for the proof that a paused domain is not migrating, or for the process of one that is starting. */
#define PATIENCE_USEC (6 * USEC_PER_SEC)

static int on_lifecycle(
        virConnectPtr connection, virDomainPtr domain, int event, int detail, void *userdata) {
        DomainWatch *watch = userdata;

        watch->got_event = true;
        switch (event) {
        case VIR_DOMAIN_EVENT_SUSPENDED:
                watch->suspended = true;
                watch->migrated = watch->migrated || detail == VIR_DOMAIN_EVENT_SUSPENDED_MIGRATED ||
                                  detail == VIR_DOMAIN_EVENT_SUSPENDED_POSTCOPY ||
                                  detail == VIR_DOMAIN_EVENT_SUSPENDED_POSTCOPY_FAILED;
                break;
        case VIR_DOMAIN_EVENT_RESUMED:
                watch->migrated = false;
                break;
        case VIR_DOMAIN_EVENT_STOPPED:
                watch->migrated = watch->migrated || detail == VIR_DOMAIN_EVENT_STOPPED_MIGRATED;
                watch->saved = watch->saved || detail == VIR_DOMAIN_EVENT_STOPPED_SAVED;
                watch->stopped = true;
                break;
        default:
                break;
        }
        return 0;
}

void libvirt_watch(Libvirt *libvirt, virDomainPtr domain, DomainWatch *ret) {
        *ret = (DomainWatch){};
        ret->id = virConnectDomainEventRegisterAny(libvirt->connection, domain,
                VIR_DOMAIN_EVENT_ID_LIFECYCLE, VIR_DOMAIN_EVENT_CALLBACK(on_lifecycle), ret, NULL);
}

/* Events that libvirt has already sent are dropped, too. */
void libvirt_watch_reset(DomainWatch *watch) {
        (void) loop_wait(-1, NULL, 0);
        *watch = (DomainWatch){ .id = watch->id,
                .state = watch->state,
                .reason = watch->reason,
                .may_migrate = watch->may_migrate };
}

bool watch_is_quiet(const DomainWatch *watch) {
        static const unsigned running =
                1U << VIR_DOMAIN_RUNNING_UNKNOWN | 1U << VIR_DOMAIN_RUNNING_BOOTED |
                1U << VIR_DOMAIN_RUNNING_MIGRATED | 1U << VIR_DOMAIN_RUNNING_RESTORED |
                1U << VIR_DOMAIN_RUNNING_FROM_SNAPSHOT | 1U << VIR_DOMAIN_RUNNING_UNPAUSED |
                1U << VIR_DOMAIN_RUNNING_SAVE_CANCELED | 1U << VIR_DOMAIN_RUNNING_WAKEUP |
                1U << VIR_DOMAIN_RUNNING_CRASHED;
        static const unsigned paused =
                1U << VIR_DOMAIN_PAUSED_UNKNOWN | 1U << VIR_DOMAIN_PAUSED_USER |
                1U << VIR_DOMAIN_PAUSED_DUMP | 1U << VIR_DOMAIN_PAUSED_IOERROR |
                1U << VIR_DOMAIN_PAUSED_WATCHDOG | 1U << VIR_DOMAIN_PAUSED_FROM_SNAPSHOT |
                1U << VIR_DOMAIN_PAUSED_SHUTTING_DOWN | 1U << VIR_DOMAIN_PAUSED_CRASHED;

        if (watch->may_migrate || watch->reason < 0 || watch->reason >= 32)
                return false;
        if (watch->state == VIR_DOMAIN_RUNNING || watch->state == VIR_DOMAIN_PAUSED)
                return (watch->state == VIR_DOMAIN_RUNNING ? running : paused) >> watch->reason & 1;
        return watch->state == VIR_DOMAIN_SHUTDOWN || watch->state == VIR_DOMAIN_CRASHED ||
               watch->state == VIR_DOMAIN_PMSUSPENDED;
}

void libvirt_unwatch(Libvirt *libvirt, DomainWatch *watch) {
        if (watch->id >= 0 && libvirt->connection)
                (void) virConnectDomainEventDeregisterAny(libvirt->connection, watch->id);
        watch->id = -1;
}

typedef enum MigrationJob {
        MIGRATION_JOB_UNKNOWN = 0, /* libvirt does not tell in time */
        MIGRATION_JOB_NONE,
        MIGRATION_JOB_IN,
        MIGRATION_JOB_OUT,
        MIGRATION_JOB_ENDED, /* a migration has just ended */
} MigrationJob;

static MigrationJob job_of_answer(const LibvirtCall *answer) {
        if (answer->value >= 0)
                return answer->value == VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT ? MIGRATION_JOB_OUT
                                                                               : MIGRATION_JOB_NONE;
        switch (answer->error) {
        /* only an incoming migration gives this error, immediately even if QEMU hangs */
        case VIR_ERR_OPERATION_UNSUPPORTED:
                return MIGRATION_JOB_IN;
        case VIR_ERR_NO_SUPPORT: /* a driver without migration */
                return MIGRATION_JOB_NONE;
        case VIR_ERR_OPERATION_INVALID: /* it is not running */
        case VIR_ERR_NO_DOMAIN:
                return MIGRATION_JOB_ENDED;
        default:
                return MIGRATION_JOB_UNKNOWN;
        }
}

static MigrationJob job_in_status_file(Libvirt *libvirt, const Job *job) {
        ChangeReply reply = libvirt_change(libvirt, job->result.uuid, CHANGE_READ_JOB);

        if (reply.error != 0)
                return MIGRATION_JOB_UNKNOWN;
        /* A running domain is paused, with an event, before its migration can complete. */
        if (streq(reply.message, CHANGE_JOB_UNCONFIRMED))
                return job->result.state == VIR_DOMAIN_RUNNING ? MIGRATION_JOB_NONE : MIGRATION_JOB_UNKNOWN;
        if (streq(reply.message, STATUS_JOB_MIGRATION_IN))
                return MIGRATION_JOB_IN;
        return starts_with(reply.message, STATUS_JOB_MIGRATION_OUT) ? MIGRATION_JOB_OUT : MIGRATION_JOB_NONE;
}

/* The query blocks behind a start or a snapshot, and on a hung monitor. It is not repeated while that lasts. */
static MigrationJob query_migration_job(Libvirt *libvirt, const Job *job, virDomainPtr domain) {
        bool has_status_file = libvirt->proof_method == PROOF_BY_PIDFD;
        MigrationJob migration = MIGRATION_JOB_UNKNOWN;

        /* A query that hangs keeps the job, and with it the definition. The proof for a running domain does not depend on it.
         * A worker that uses root's connection could not open another one for the query. */
        if (has_status_file && (job->result.state == VIR_DOMAIN_RUNNING || libvirt->opener_fd >= 0))
                migration = job_in_status_file(libvirt, job);
        if (migration != MIGRATION_JOB_UNKNOWN)
                return migration;
        if (timed_call_wait(libvirt->job_query, 0))
                libvirt->job_query = timed_call_free(libvirt->job_query); /* the answer is outdated */
        if (!libvirt->job_query) {
                libvirt->job_query = timed_call_start(call_get_job_operation,
                        &(LibvirtCall){ .domain = domain, .read_only = libvirt->is_read_only });
                const LibvirtCall *answer = timed_call_wait(libvirt->job_query,
                        has_status_file ? now_monotonic() + JOB_QUERY_USEC : libvirt->budget_end_usec);
                if (answer)
                        migration = job_of_answer(answer);
        }
        return migration == MIGRATION_JOB_UNKNOWN && has_status_file ? job_in_status_file(libvirt, job)
                                                                     : migration;
}

bool libvirt_is_incoming(Libvirt *libvirt, const Job *job, virDomainPtr domain, int reason) {
        return job->result.state == VIR_DOMAIN_PAUSED &&
               (reason == VIR_DOMAIN_PAUSED_STARTING_UP ||
                       (reason == VIR_DOMAIN_PAUSED_MIGRATION &&
                               query_migration_job(libvirt, job, domain) == MIGRATION_JOB_IN));
}

/* This query needs no job. */
static bool last_job_was_migration_out(virDomainPtr domain) {
        LibvirtCall query = { .domain = domain,
                .flags = VIR_DOMAIN_JOB_STATS_COMPLETED | VIR_DOMAIN_JOB_STATS_KEEP_COMPLETED };

        return call_get_job_operation(&query) == VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT;
}

/* For a paused domain: its memory is being sent for the last time, or has been. */
static bool is_switchover(int reason) {
        return reason == VIR_DOMAIN_PAUSED_MIGRATION || reason == VIR_DOMAIN_PAUSED_POSTCOPY ||
               reason == VIR_DOMAIN_PAUSED_POSTCOPY_FAILED;
}

/* True if the domain is paused for a migration that is no longer in progress because its client died. A domain that was
 * saved while paused looks the same after a restore. Only the last job's operation tells them apart, and libvirtd loses
 * that when it restarts. */
static bool is_migration_interrupted(const Job *job, virDomainPtr domain, int reason) {
        if (job->result.state != VIR_DOMAIN_PAUSED)
                return false;
        if (reason == VIR_DOMAIN_PAUSED_POSTCOPY || reason == VIR_DOMAIN_PAUSED_POSTCOPY_FAILED)
                return true;
        return reason == VIR_DOMAIN_PAUSED_MIGRATION &&
               (last_job_was_migration_out(domain) ||
                       migration_state_read(&marker_paths, job->result.uuid, NULL) == MIGRATION_SPLIT_BRAIN);
}

/* Only the status file tells this of a domain that was paused before its migration. */
static bool has_sent_memory(Libvirt *libvirt, const Job *job) {
        return libvirt->proof_method == PROOF_BY_PIDFD &&
               streq(libvirt_change(libvirt, job->result.uuid, CHANGE_READ_JOB).message, CHANGE_JOB_SENT);
}

/* The fence of a paused domain must abort its migration. QEMU gets as long for the job query as it would for that. */
static const char *obstacle_to_abort(Libvirt *libvirt) {
        if (!libvirt->job_query)
                return "It is migrating while paused, so a fence depends on its QEMU, which was not asked";
        if (!timed_call_wait(libvirt->job_query, libvirt->budget_end_usec))
                return "It is migrating while paused, and its QEMU does not respond";
        return NULL;
}

const char *libvirt_migration_obstacle(Libvirt *libvirt, const Job *job, virDomainPtr domain, int reason) {
        bool paused = job->result.state == VIR_DOMAIN_PAUSED,
             running = job->result.state == VIR_DOMAIN_RUNNING;
        bool alone = !(job->input.flags & WORKER_JOB_HAS_PEERS);
        bool was_cancelled = running && reason == VIR_DOMAIN_RUNNING_MIGRATION_CANCELED;
        bool runs_post_copy = running && (reason == VIR_DOMAIN_RUNNING_POSTCOPY ||
                                                 reason == VIR_DOMAIN_RUNNING_POSTCOPY_FAILED);

        if (job->result.power != POWER_ON)
                return NULL;
        if (alone && (was_cancelled || libvirt_migration_state(libvirt, job->result.uuid,
                                               &(uint64_t){ 0 }) == MIGRATION_SPLIT_BRAIN))
                return "Its migration failed after all memory was sent, so it may also run on the destination";
        if (!paused && !runs_post_copy)
                return NULL;
        MigrationJob migration = query_migration_job(libvirt, job, domain);
        /* With peers, a request waits for a migration that is making progress, or follows it. */
        bool is_obstacle = alone || reason == (paused ? VIR_DOMAIN_PAUSED_POSTCOPY_FAILED
                                                      : VIR_DOMAIN_RUNNING_POSTCOPY_FAILED);
        if (migration == MIGRATION_JOB_IN && is_obstacle)
                return "It is migrating from another host";
        if (migration == MIGRATION_JOB_OUT && is_obstacle &&
                (is_switchover(reason) || has_sent_memory(libvirt, job)))
                return "It is migrating, and may already run on the destination";
        if (migration == MIGRATION_JOB_OUT && alone && paused)
                return obstacle_to_abort(libvirt);
        if (migration == MIGRATION_JOB_NONE && is_migration_interrupted(job, domain, reason))
                return "Its migration was interrupted after all memory was sent, so it may run on the destination";
        return NULL;
}

/* One call of libvirt_settle(). Each round finds the domain:
 *
 *   inactive, or without a migration   settled
 *   starting up                        settled once it is known not to be an incoming migration
 *   migrating in                       poll until that ends
 *   migrating out                      abort with may_stop, and poll until it runs here again
 *   not answering about its job        see settle_undecided() */
typedef struct Settling {
        Libvirt *libvirt;
        Job *job;
        virDomainPtr domain;
        DomainWatch *watch;
        bool may_stop;
        bool aborted, abort_is_stuck;
        uint64_t patience_end_usec;
} Settling;

typedef enum Round {
        ROUND_FAILED = 0,
        ROUND_AGAIN,
        ROUND_ACTIVE,
        ROUND_INACTIVE,
        ROUND_GONE,
        ROUND_LOST
} Round;

static Round fail_round(Job *job, const char *why) {
        job_fail(job, "%s", why);
        return ROUND_FAILED;
}

static bool has_patience(const Settling *settling) {
        return now_monotonic() < settling->patience_end_usec;
}

/* Then it may have stopped since its state was read, for example as the destination of a migration that has failed. */
static bool has_lost_process(const Settling *settling) {
        QemuDomain qemu = libvirt_qemu_domain(settling->job);

        if (settling->libvirt->proof_method != PROOF_BY_PIDFD)
                return false;
        _cleanup_close_ int pidfd = qemu_pidfd_open(&qemu, &(pid_t){ 0 });
        return pidfd < 0;
}

/* For a domain that may be migrating out, and whose job does not respond. A running domain is paused, with an event, before
 * its migration can complete. A paused one gives no such sign. From the switchover on it is not destroyed, because the
 * destination may be running it. */
static Round settle_undecided(const Settling *settling) {
        DomainWatch *watch = settling->watch;

        if (watch->state == VIR_DOMAIN_RUNNING || (!settling->may_stop && !has_lost_process(settling)))
                return ROUND_ACTIVE;
        if (has_patience(settling) || (watch->state == VIR_DOMAIN_PAUSED && is_switchover(watch->reason)))
                return ROUND_AGAIN;
        watch->may_migrate = true;
        return ROUND_ACTIVE;
}

/* True if the migration is being aborted or has just ended ("no job"). Post-copy cannot be aborted. */
static bool abort_migration(Settling *settling) {
        if (settling->abort_is_stuck)
                return true;
        /* An abort that hangs keeps the job, too. */
        if (!settling->aborted && settling->job->input.request.action == ACTION_REBOOT)
                (void) libvirt_change(settling->libvirt, settling->job->result.uuid, CHANGE_KEEP_DEFINITION);
        int error =
                libvirt_change(settling->libvirt, settling->job->result.uuid, CHANGE_ABORT_MIGRATION).error;
        settling->abort_is_stuck = error == VIR_ERR_OPERATION_TIMEOUT;
        return error != VIR_ERR_OPERATION_INVALID ||
               query_migration_job(settling->libvirt, settling->job, settling->domain) != MIGRATION_JOB_OUT;
}

static Round settle_outgoing(Settling *settling) {
        if (!settling->may_stop)
                return ROUND_ACTIVE;
        if (settling->aborted && settling->watch->state == VIR_DOMAIN_RUNNING)
                return ROUND_ACTIVE; /* no memory was sent, and none will be */
        if (!abort_migration(settling))
                return fail_round(settling->job,
                        "Cannot abort post-copy migration: the domain already runs on the destination host. Fence it there");
        job_set_message(settling->job, "Cannot abort the outgoing migration of the domain");
        settling->aborted = true;
        return settling->abort_is_stuck ? settle_undecided(settling) : ROUND_AGAIN;
}

/* libvirt reports "starting up" for a cold boot, a restore and an incoming migration alike. */
static Round settle_starting(const Settling *settling) {
        QemuDomain qemu = libvirt_qemu_domain(settling->job);
        bool sees_processes = settling->libvirt->proof_method == PROOF_BY_PIDFD;
        pid_t pid;
        _cleanup_close_ int pidfd = sees_processes ? qemu_pidfd_open(&qemu, &pid) : -1;

        if (pidfd >= 0 && qemu_is_cold_boot(&qemu, pid))
                return ROUND_ACTIVE;
        job_set_message(
                settling->job, "An incoming migration or a restore of the domain is still in progress");
        MigrationJob migration = query_migration_job(settling->libvirt, settling->job, settling->domain);
        if (migration == MIGRATION_JOB_IN || migration == MIGRATION_JOB_ENDED)
                return ROUND_AGAIN;
        if (migration == MIGRATION_JOB_NONE && pidfd >= 0 && qemu_is_incoming(&qemu, pid))
                return ROUND_ACTIVE;
        if (has_patience(settling))
                return ROUND_AGAIN;
        settling->watch->may_migrate = migration != MIGRATION_JOB_NONE;
        return ROUND_ACTIVE;
}

static Round settle_once(Settling *settling) {
        Job *job = settling->job;
        DomainWatch *watch = settling->watch;
        int r = libvirt_describe(settling->libvirt, job, settling->domain, &watch->reason);

        if (r < 0)
                return r == -ENOENT ? ROUND_GONE : r == -ENOTCONN ? ROUND_LOST : ROUND_FAILED;
        watch->state = (int) job->result.state;
        watch->may_migrate = false;
        if (job->result.power != POWER_ON)
                return ROUND_INACTIVE;
        if (watch->state == VIR_DOMAIN_PAUSED && watch->reason == VIR_DOMAIN_PAUSED_STARTING_UP)
                return settle_starting(settling);
        switch (query_migration_job(settling->libvirt, job, settling->domain)) {
        case MIGRATION_JOB_UNKNOWN:
                job_set_message(job, "libvirt does not tell whether the paused domain is migrating");
                return settle_undecided(settling);
        case MIGRATION_JOB_ENDED:
                return ROUND_AGAIN;
        case MIGRATION_JOB_IN:
                job_set_message(job,
                        "An incoming migration is still in progress; the domain is running on the source host");
                return ROUND_AGAIN;
        case MIGRATION_JOB_OUT:
                return settle_outgoing(settling);
        case MIGRATION_JOB_NONE:
                break;
        }
        if (!is_migration_interrupted(job, settling->domain, watch->reason))
                return ROUND_ACTIVE;
        return fail_round(job,
                "Migration failed after all memory was sent: the domain is paused here and may run on the destination. Check there and destroy one instance");
}

/* A granted job may outlast its request, but must not kill the domain whenever a stuck migration ends. A resumed one gets a
 * short time of its own. */
static uint64_t settle_deadline(const Job *job) {
        uint64_t now = now_monotonic(), requested = job->input.request.deadline_usec;

        if (!job->granted)
                return job->input.deadline_usec;
        return requested > now + REPLY_MARGIN_USEC ? requested : now + 2 * PATIENCE_USEC;
}

Settled libvirt_settle(Libvirt *libvirt, Job *job, virDomainPtr domain, DomainWatch *watch, bool may_stop) {
        Settling settling = { libvirt, job, domain, watch, may_stop,
                .patience_end_usec = now_monotonic() + PATIENCE_USEC };
        uint64_t deadline = settle_deadline(job);

        for (;;) {
                uint64_t now = now_monotonic();

                watch->got_event = false;
                switch (settle_once(&settling)) {
                case ROUND_FAILED:
                        return SETTLED_FAILED;
                case ROUND_ACTIVE:
                        return SETTLED_ACTIVE;
                case ROUND_INACTIVE:
                        return SETTLED_INACTIVE;
                case ROUND_GONE:
                        return SETTLED_GONE;
                case ROUND_LOST:
                        return SETTLED_LOST;
                case ROUND_AGAIN:
                        break;
                }
                if (now + REPLY_MARGIN_USEC >= deadline) {
                        job->result.result = WORKER_FAILED; /* the message is set */
                        return SETTLED_FAILED;
                }
                job_trace(job, "Waiting for the state of the domain to settle. %s", job->result.message);
                (void) loop_wait(-1, &watch->got_event, now + POLL_USEC);
                /* The wait for a migration is needed for the proof, and is not charged to the budget. */
                libvirt->budget_end_usec = now_monotonic() + KILL_BUDGET_USEC;
        }
}
