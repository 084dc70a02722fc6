/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Detects migrations of a domain, and waits for or aborts them. */

#include "domain-status.h"
#include "event-loop.h"
#include "libvirt-backend.h"
#include "migration-state.h"

#include <string.h>

/* Not every step of a migration emits an event. */
#define POLL_USEC (50 * USEC_PER_MSEC)
/* The executor kills a worker without a grant at the deadline, so reply this much earlier. */
#define REPLY_MARGIN_USEC (200 * USEC_PER_MSEC)
/* The share of KILL_BUDGET_USEC for a job query, if libvirt's status file can replace it. */
#define JOB_QUERY_USEC (150 * USEC_PER_MSEC)
/* How long to wait for the proof that a paused domain is not migrating, or for the process of one that is starting. */
#define PATIENCE_USEC (6 * USEC_PER_SEC)

static int on_lifecycle(virConnectPtr c, virDomainPtr d, int event, int detail, void *userdata) {
        Watch *w = userdata;

        w->got_event = true;
        switch (event) {
        case VIR_DOMAIN_EVENT_SUSPENDED:
                w->suspended = true;
                w->migrated = w->migrated || detail == VIR_DOMAIN_EVENT_SUSPENDED_MIGRATED ||
                              detail == VIR_DOMAIN_EVENT_SUSPENDED_POSTCOPY ||
                              detail == VIR_DOMAIN_EVENT_SUSPENDED_POSTCOPY_FAILED;
                break;
        case VIR_DOMAIN_EVENT_RESUMED:
                w->migrated = false;
                break;
        case VIR_DOMAIN_EVENT_STOPPED:
                w->migrated = w->migrated || detail == VIR_DOMAIN_EVENT_STOPPED_MIGRATED;
                w->saved = w->saved || detail == VIR_DOMAIN_EVENT_STOPPED_SAVED;
                w->stopped = true;
                break;
        default:
                break;
        }
        return 0;
}

void libvirt_watch(Libvirt *l, virDomainPtr d, Watch *ret) {
        *ret = (Watch){};
        ret->id = virConnectDomainEventRegisterAny(l->connection, d, VIR_DOMAIN_EVENT_ID_LIFECYCLE,
                VIR_DOMAIN_EVENT_CALLBACK(on_lifecycle), ret, NULL);
}

/* Events that libvirt has already sent are dropped, too. */
void libvirt_watch_reset(Watch *w) {
        (void) loop_wait(-1, NULL, 0);
        *w = (Watch){ .id = w->id, .state = w->state, .reason = w->reason, .may_migrate = w->may_migrate };
}

void libvirt_unwatch(Libvirt *l, Watch *w) {
        if (w->id >= 0 && l->connection)
                (void) virConnectDomainEventDeregisterAny(l->connection, w->id);
        w->id = -1;
}

typedef enum MigrationJob {
        MIGRATION_JOB_UNKNOWN = 0, /* libvirt does not tell in time */
        MIGRATION_JOB_NONE,
        MIGRATION_JOB_IN,
        MIGRATION_JOB_OUT,
        MIGRATION_JOB_ENDED, /* a migration has just ended */
} MigrationJob;

static MigrationJob job_of_answer(const Call *answer) {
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

static MigrationJob job_in_status_file(Libvirt *l, const Job *j) {
        ChangeReply a = libvirt_change(l, j->result.uuid, CHANGE_READ_JOB);

        if (a.error != 0)
                return MIGRATION_JOB_UNKNOWN;
        if (strcmp(a.message, STATUS_JOB_MIGRATION_IN) == 0)
                return MIGRATION_JOB_IN;
        return starts_with(a.message, STATUS_JOB_MIGRATION_OUT) ? MIGRATION_JOB_OUT : MIGRATION_JOB_NONE;
}

/* The query blocks behind a start or a snapshot, and on a hung monitor. It is not repeated while that lasts. */
static MigrationJob migration_job(Libvirt *l, const Job *j, virDomainPtr d) {
        bool has_status_file = l->proof_method == PROOF_BY_PIDFD;
        MigrationJob job = MIGRATION_JOB_UNKNOWN;

        /* A query that hangs keeps the job, and with it the definition. The proof for a running domain does not depend on it.
         * A worker that uses root's connection could not open another one for the query. */
        if (has_status_file && (j->result.state == VIR_DOMAIN_RUNNING || l->opener_fd >= 0))
                job = job_in_status_file(l, j);
        if (job != MIGRATION_JOB_UNKNOWN)
                return job;
        if (timed_call_wait(l->job_query, 0))
                l->job_query = timed_call_free(l->job_query); /* the answer is outdated */
        if (!l->job_query) {
                l->job_query = timed_call_start(
                        call_get_job_operation, &(Call){ .domain = d, .read_only = l->is_read_only });
                const Call *answer = timed_call_wait(l->job_query,
                        has_status_file ? now_monotonic() + JOB_QUERY_USEC : l->budget_end_usec);
                if (answer)
                        job = job_of_answer(answer);
        }
        return job == MIGRATION_JOB_UNKNOWN && has_status_file ? job_in_status_file(l, j) : job;
}

bool libvirt_is_incoming(Libvirt *l, const Job *j, virDomainPtr d, int reason) {
        return j->result.state == VIR_DOMAIN_PAUSED &&
               (reason == VIR_DOMAIN_PAUSED_STARTING_UP ||
                       (reason == VIR_DOMAIN_PAUSED_MIGRATION &&
                               migration_job(l, j, d) == MIGRATION_JOB_IN));
}

/* This query needs no job. */
static bool last_job_was_migration_out(virDomainPtr d) {
        Call query = { .domain = d,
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
static bool is_migration_interrupted(const Job *j, virDomainPtr d, int reason) {

        if (j->result.state != VIR_DOMAIN_PAUSED)
                return false;
        if (reason == VIR_DOMAIN_PAUSED_POSTCOPY || reason == VIR_DOMAIN_PAUSED_POSTCOPY_FAILED)
                return true;
        return reason == VIR_DOMAIN_PAUSED_MIGRATION &&
               (last_job_was_migration_out(d) ||
                       migration_state_read(&marker_paths, j->result.uuid, NULL) == MIGRATION_SPLIT_BRAIN);
}

/* Only the status file tells this of a domain that was paused before its migration. */
static bool has_sent_memory(Libvirt *l, const Job *j) {
        return l->proof_method == PROOF_BY_PIDFD &&
               strcmp(libvirt_change(l, j->result.uuid, CHANGE_READ_JOB).message, CHANGE_JOB_SENT) == 0;
}

const char *libvirt_migration_obstacle(Libvirt *l, const Job *j, virDomainPtr d, int reason) {
        bool paused = j->result.state == VIR_DOMAIN_PAUSED, running = j->result.state == VIR_DOMAIN_RUNNING,
             alone = !(j->request.flags & WORKER_JOB_HAS_PEERS);

        if (j->result.power != POWER_ON)
                return NULL;
        if (alone && ((running && reason == VIR_DOMAIN_RUNNING_MIGRATION_CANCELED) ||
                             libvirt_migration_state(l, j->result.uuid, &(uint64_t){ 0 }) ==
                                     MIGRATION_SPLIT_BRAIN))
                return "Its migration failed after all memory was sent, so it may also run on the destination";
        if (!paused && !(running && (reason == VIR_DOMAIN_RUNNING_POSTCOPY ||
                                            reason == VIR_DOMAIN_RUNNING_POSTCOPY_FAILED)))
                return NULL;
        MigrationJob job = migration_job(l, j, d);
        /* With peers, a request waits for a migration that is making progress, or follows it. */
        bool stays = alone || reason == (paused ? VIR_DOMAIN_PAUSED_POSTCOPY_FAILED
                                                : VIR_DOMAIN_RUNNING_POSTCOPY_FAILED);
        if (job == MIGRATION_JOB_IN && stays)
                return "It is migrating from another host";
        if (job == MIGRATION_JOB_OUT && stays && (is_switchover(reason) || has_sent_memory(l, j)))
                return "It is migrating, and may already run on the destination";
        if (job == MIGRATION_JOB_OUT && alone && paused && !timed_call_wait(l->job_query, 0))
                return "It is migrating while paused, and its QEMU does not respond";
        if (job == MIGRATION_JOB_NONE && is_migration_interrupted(j, d, reason))
                return "Its migration was interrupted after all memory was sent, so it may run on the destination";
        return NULL;
}

/* One call of libvirt_settle(). Its steps return a Settled value, a negative errno, or POLL_AGAIN. */
typedef struct Settling {
        Libvirt *l;
        Job *j;
        virDomainPtr d;
        Watch *watch;
        bool may_stop;
        bool aborted, abort_is_stuck;
        uint64_t patience_end_usec;
} Settling;

enum { POLL_AGAIN = 0 };

static bool has_patience(const Settling *s) {
        return now_monotonic() < s->patience_end_usec;
}

/* For a domain that may be migrating out, and whose job does not respond. A running domain is paused, with an event, before
 * its migration can complete. A paused one gives no such sign. From the switchover on it is not destroyed, because the
 * destination may be running it. */
static int settle_undecided(const Settling *s) {
        Watch *w = s->watch;

        if (w->state == VIR_DOMAIN_RUNNING || !s->may_stop)
                return SETTLED_ACTIVE;
        if (has_patience(s) || (w->state == VIR_DOMAIN_PAUSED && is_switchover(w->reason)))
                return POLL_AGAIN;
        w->may_migrate = true;
        return SETTLED_ACTIVE;
}

/* True if the migration is being aborted or has just ended ("no job"). Post-copy cannot be aborted. */
static bool abort_migration(Settling *s) {
        if (s->abort_is_stuck)
                return true;
        /* An abort that hangs keeps the job, too. */
        if (!s->aborted && s->j->request.request.action == ACTION_REBOOT)
                (void) libvirt_change(s->l, s->j->result.uuid, CHANGE_KEEP_DEFINITION);
        int error = libvirt_change(s->l, s->j->result.uuid, CHANGE_ABORT_MIGRATION).error;
        s->abort_is_stuck = error == VIR_ERR_OPERATION_TIMEOUT;
        return error != VIR_ERR_OPERATION_INVALID || migration_job(s->l, s->j, s->d) != MIGRATION_JOB_OUT;
}

static int settle_outgoing(Settling *s) {
        if (!s->may_stop)
                return SETTLED_ACTIVE;
        if (s->aborted && s->watch->state == VIR_DOMAIN_RUNNING)
                return SETTLED_ACTIVE; /* no memory was sent, and none will be */
        if (!abort_migration(s))
                return job_fail_errno(s->j, -EIO,
                        "Cannot abort post-copy migration: the domain already runs on the destination host. Fence it there");
        job_set_message(s->j, "Cannot abort the outgoing migration of the domain");
        s->aborted = true;
        return s->abort_is_stuck ? settle_undecided(s) : POLL_AGAIN;
}

/* libvirt reports "starting up" for a cold boot, a restore and an incoming migration alike. */
static int settle_starting(const Settling *s) {
        QemuDomain p = libvirt_qemu_domain(s->j);
        bool sees_processes = s->l->proof_method == PROOF_BY_PIDFD;
        pid_t pid;
        _cleanup_close_ int pidfd = sees_processes ? qemu_pidfd_open(&p, &pid) : -1;

        if (pidfd >= 0 && qemu_is_cold_boot(&p, pid))
                return SETTLED_ACTIVE;
        job_set_message(s->j, "An incoming migration or a restore of the domain is still in progress");
        MigrationJob job = migration_job(s->l, s->j, s->d);
        if (job == MIGRATION_JOB_IN || job == MIGRATION_JOB_ENDED)
                return POLL_AGAIN;
        if (job == MIGRATION_JOB_NONE && pidfd >= 0 && qemu_is_incoming(&p, pid))
                return SETTLED_ACTIVE;
        if (has_patience(s))
                return POLL_AGAIN;
        s->watch->may_migrate = job != MIGRATION_JOB_NONE;
        return SETTLED_ACTIVE;
}

static int settle_once(Settling *s) {
        Job *j = s->j;
        Watch *w = s->watch;
        int r = libvirt_describe(s->l, j, s->d, &w->reason);

        if (r < 0)
                return r;
        w->state = (int) j->result.state;
        w->may_migrate = false;
        if (j->result.power != POWER_ON)
                return SETTLED_INACTIVE;
        if (w->state == VIR_DOMAIN_PAUSED && w->reason == VIR_DOMAIN_PAUSED_STARTING_UP)
                return settle_starting(s);
        switch (migration_job(s->l, j, s->d)) {
        case MIGRATION_JOB_UNKNOWN:
                job_set_message(j, "libvirt does not tell whether the paused domain is migrating");
                return settle_undecided(s);
        case MIGRATION_JOB_ENDED:
                return POLL_AGAIN;
        case MIGRATION_JOB_IN:
                job_set_message(j,
                        "An incoming migration is still in progress; the domain is running on the source host");
                return POLL_AGAIN;
        case MIGRATION_JOB_OUT:
                return settle_outgoing(s);
        case MIGRATION_JOB_NONE:
                break;
        }
        if (!is_migration_interrupted(j, s->d, w->reason))
                return SETTLED_ACTIVE;
        return job_fail_errno(j, -EIO,
                "Migration failed after all memory was sent: the domain is paused here and may run on the destination. Check there and destroy one instance");
}

/* A granted job may outlast its request, but must not kill the domain whenever a stuck migration ends. A resumed one gets a
 * short time of its own. */
static uint64_t settle_deadline(const Job *j) {
        uint64_t now = now_monotonic(), requested = j->request.request.deadline_usec;

        if (!j->granted)
                return j->request.deadline_usec;
        return requested > now + REPLY_MARGIN_USEC ? requested : now + 2 * PATIENCE_USEC;
}

int libvirt_settle(Libvirt *l, Job *j, virDomainPtr d, Watch *w, bool may_stop) {
        Settling s = { l, j, d, w, may_stop, .patience_end_usec = now_monotonic() + PATIENCE_USEC };
        uint64_t deadline = settle_deadline(j);

        for (;;) {
                uint64_t now = now_monotonic();
                int r;

                w->got_event = false;
                r = settle_once(&s);
                if (r != POLL_AGAIN)
                        return r == -EIO ? SETTLED_FAILED : r;
                if (now + REPLY_MARGIN_USEC >= deadline) {
                        j->result.result = WORKER_FAILED; /* the message is set */
                        return SETTLED_FAILED;
                }
                (void) loop_wait(-1, &w->got_event, now + POLL_USEC);
                /* The wait for a migration is needed for the proof, and is not charged to the budget. */
                l->budget_end_usec = now_monotonic() + KILL_BUDGET_USEC;
        }
}
