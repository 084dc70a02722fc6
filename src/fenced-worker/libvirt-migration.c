/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Detects migrations of a domain, and waits for or aborts them. */

#include "event-loop.h"
#include "libvirt-backend.h"
#include "migration-state.h"

/* Not every step of a migration emits an event. */
#define POLL_USEC (50 * USEC_PER_MSEC)
/* The executor kills a worker without a grant at the deadline, so reply this much earlier. */
#define REPLY_MARGIN_USEC (200 * USEC_PER_MSEC)
/* A QEMU monitor command that takes longer is considered hung. */
#define HANGS_USEC USEC_PER_SEC

static int on_lifecycle(virConnectPtr c, virDomainPtr d, int event, int detail, void *userdata) {
        Watch *w = userdata;

        w->got_event = true;
        switch (event) {
        case VIR_DOMAIN_EVENT_SUSPENDED:
                w->migrated = w->migrated || detail == VIR_DOMAIN_EVENT_SUSPENDED_MIGRATED ||
                              detail == VIR_DOMAIN_EVENT_SUSPENDED_POSTCOPY ||
                              detail == VIR_DOMAIN_EVENT_SUSPENDED_POSTCOPY_FAILED;
                break;
        case VIR_DOMAIN_EVENT_RESUMED:
                w->migrated = false;
                break;
        case VIR_DOMAIN_EVENT_STOPPED:
                w->migrated = w->migrated || detail == VIR_DOMAIN_EVENT_STOPPED_MIGRATED;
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
        *w = (Watch){ .id = w->id, .state = w->state, .reason = w->reason };
}

void libvirt_unwatch(Libvirt *l, Watch *w) {
        if (w->id >= 0 && l->connection)
                (void) virConnectDomainEventDeregisterAny(l->connection, w->id);
        w->id = -1;
}

typedef enum MigrationJob {
        MIGRATION_JOB_NONE,
        MIGRATION_JOB_IN,
        MIGRATION_JOB_OUT,
        MIGRATION_JOB_ENDED, /* a migration has just ended */
} MigrationJob;

/* "Occupied" means a monitor command without a background job, hence no migration: no need to wait. */
bool libvirt_command_hangs(virDomainPtr d) {
        uint64_t end = now_monotonic() + HANGS_USEC;

        for (;;) {
                virDomainControlInfo c = {};

                if (virDomainGetControlInfo(d, &c, 0) < 0 || c.state == VIR_DOMAIN_CONTROL_OK)
                        return false;
                if (c.state == VIR_DOMAIN_CONTROL_OCCUPIED)
                        return true;
                if (now_monotonic() >= end)
                        return c.state == VIR_DOMAIN_CONTROL_JOB;
                (void) loop_wait(-1, NULL, now_monotonic() + POLL_USEC / 5);
        }
}

/* The virDomainJobOperation of the current job or, depending on `flags`, the last one. -1 on a libvirt error. */
static int last_operation(virDomainPtr d, unsigned flags) {
        virTypedParameterPtr parameters = NULL;
        int type = VIR_DOMAIN_JOB_NONE, n = 0, operation = VIR_DOMAIN_JOB_OPERATION_UNKNOWN;

        if (virDomainGetJobStats(d, &type, &parameters, &n, flags) < 0)
                return -1;
        (void) virTypedParamsGetInt(parameters, n, VIR_DOMAIN_JOB_OPERATION, &operation);
        virTypedParamsFree(parameters, n);
        return type == VIR_DOMAIN_JOB_NONE ? VIR_DOMAIN_JOB_OPERATION_UNKNOWN : operation;
}

static MigrationJob migration_job(const Job *j, virDomainPtr d) {
        if (j->result.state == VIR_DOMAIN_RUNNING && libvirt_command_hangs(d))
                return MIGRATION_JOB_NONE;
        int operation = last_operation(d, 0);
        if (operation == VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT)
                return MIGRATION_JOB_OUT;
        if (operation >= 0)
                return MIGRATION_JOB_NONE;
        switch (libvirt_error_code()) {
        /* only an incoming migration gives this error, immediately even if QEMU hangs */
        case VIR_ERR_OPERATION_UNSUPPORTED:
                return MIGRATION_JOB_IN;
        case VIR_ERR_NO_SUPPORT: /* a driver without migration */
                return MIGRATION_JOB_NONE;
        default:
                return MIGRATION_JOB_ENDED;
        }
}

bool libvirt_is_incoming(const Job *j, virDomainPtr d, int reason) {
        return j->result.state == VIR_DOMAIN_PAUSED &&
               (reason == VIR_DOMAIN_PAUSED_STARTING_UP ||
                       (reason == VIR_DOMAIN_PAUSED_MIGRATION && migration_job(j, d) == MIGRATION_JOB_IN));
}

/* libvirt reports "starting up" for a cold boot, a restore and an incoming migration alike. For the first two, queries
 * block until the domain is running. */
static bool is_cold_boot(const Libvirt *l, const Job *j) {
        QemuDomain p = libvirt_qemu_domain(j);
        pid_t pid;

        if (l->proof_method != PROOF_BY_PIDFD)
                return false;
        _cleanup_close_ int pidfd = qemu_pidfd_open(&p, &pid);
        return pidfd >= 0 && qemu_is_cold_boot(&p, pid);
}

/* True if the domain is paused for a migration that is no longer in progress because its client died. A domain that was
 * saved while paused looks the same after a restore. Only the last job's operation tells them apart, and libvirtd loses
 * that when it restarts. */
static bool is_migration_interrupted(const Job *j, virDomainPtr d, int reason) {
        uint64_t when;

        if (j->result.state != VIR_DOMAIN_PAUSED)
                return false;
        if (reason == VIR_DOMAIN_PAUSED_POSTCOPY || reason == VIR_DOMAIN_PAUSED_POSTCOPY_FAILED)
                return true;
        return reason == VIR_DOMAIN_PAUSED_MIGRATION &&
               (last_operation(d, VIR_DOMAIN_JOB_STATS_COMPLETED | VIR_DOMAIN_JOB_STATS_KEEP_COMPLETED) ==
                               VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT ||
                       migration_state_read(&marker_paths, j->result.uuid, &when) == MIGRATION_SPLIT_BRAIN);
}

/* True if the migration is being aborted or has just ended ("no job"). Post-copy cannot be aborted. */
static bool abort_migration(Libvirt *l, const Job *j, virDomainPtr d) {
        return libvirt_change(l, j->result.uuid, CHANGE_ABORT_MIGRATION).error !=
                       VIR_ERR_OPERATION_INVALID ||
               migration_job(j, d) != MIGRATION_JOB_OUT;
}

/* Returns a Settled value, a negative errno, or 0 to poll again. */
static int settle_once(Libvirt *l, Job *j, virDomainPtr d, Watch *w, bool may_stop, bool *stopped) {
        int reason = 0, r = libvirt_describe(l, j, d, &reason);

        if (r < 0)
                return r;
        w->state = (int) j->result.state;
        w->reason = reason;
        if (j->result.power != POWER_ON)
                return SETTLED_INACTIVE;
        if (j->result.state == VIR_DOMAIN_PAUSED && reason == VIR_DOMAIN_PAUSED_STARTING_UP) {
                job_set_message(j, "An incoming migration or a restore of the domain is still in progress");
                return is_cold_boot(l, j) ? SETTLED_ACTIVE : 0;
        }
        switch (migration_job(j, d)) {
        case MIGRATION_JOB_ENDED:
                return 0;
        case MIGRATION_JOB_IN:
                job_set_message(j,
                        "An incoming migration is still in progress; the domain is running on the source host");
                return 0;
        case MIGRATION_JOB_OUT:
                if (!may_stop)
                        return SETTLED_ACTIVE;
                if (*stopped && j->result.state == VIR_DOMAIN_RUNNING)
                        return SETTLED_ACTIVE; /* no memory was sent, and none will be */
                *stopped = true;
                if (abort_migration(l, j, d)) {
                        job_set_message(j, "Cannot abort the outgoing migration of the domain");
                        return 0;
                }
                (void) job_fail(j,
                        "Cannot abort post-copy migration: the domain already runs on the destination host. Fence it there");
                return -EIO;
        case MIGRATION_JOB_NONE:
                break;
        }
        if (!is_migration_interrupted(j, d, reason))
                return SETTLED_ACTIVE;
        (void) job_fail(j,
                "Migration failed after all memory was sent: the domain is paused here and may run on the destination. Check there and destroy one instance");
        return -EIO;
}

int libvirt_settle(Libvirt *l, Job *j, virDomainPtr d, Watch *w, bool may_stop) {
        bool stopped = false;

        for (;;) {
                uint64_t now = now_monotonic();
                int r;

                w->got_event = false;
                r = settle_once(l, j, d, w, may_stop, &stopped);
                if (r != 0)
                        return r == -EIO ? SETTLED_FAILED : r;
                if (now + REPLY_MARGIN_USEC >= j->request.deadline_usec) {
                        j->result.result = WORKER_FAILED; /* the message is set */
                        return SETTLED_FAILED;
                }
                (void) loop_wait(-1, &w->got_event, now + POLL_USEC);
        }
}
