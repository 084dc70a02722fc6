/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Interprets a domain's status XML (/run/libvirt/qemu/NAME.xml). No I/O. libvirt does not document it;
 * tests/lab/migration-state checks these assumptions against the installed version. */

#include "basic/base.h"

#define STATUS_JOB_MIGRATION_IN  "migration in"
#define STATUS_JOB_MIGRATION_OUT "migration out"

typedef struct DomainStatus {
        char state[16], reason[32]; /* as in virDomainGetState() */
        char pid[16];
        bool has_job;
        char job[32], phase[32]; /* the asynchronous job, such as "start" or "migration in", or "none" */
        char job_id[24]; /* when that job began; tells it from other jobs of its kind */
        bool complete; /* libvirt has queried the devices, so all guest memory is here */
} DomainStatus;

/* -EBADMSG for an invalid status. */
int status_parse(const char *xml, size_t size, DomainStatus *ret);

typedef enum StartKind {
        START_ARRIVAL = 0, /* an incoming migration, or a job that is not known to be local */
        START_BOOT, /* the guest was booted, restored or reverted here */
        /* A local job has started QEMU paused. A snapshot revert goes on to run the guest. A snapshot deletion only merges
         * disks, and stops QEMU before it ends. The status is the same for both. */
        START_UNDECIDED,
} StartKind;

/* For the hook's "started". */
StartKind status_start_kind(const DomainStatus *status);

/* True under a job other than "start" that concerns only this host. Such a job can stop a guest that was running, but also a
 * QEMU that it has started itself; see job_instance_stop_kind() of the hook. */
[[nodiscard]] bool status_has_local_job(const DomainStatus *status);

typedef enum StopKind {
        STOP_BEFORE_START = 0, /* the guest never ran; existing markers remain valid */
        STOP_BEFORE_ARRIVAL, /* an incoming migration failed; the guest runs on the source */
        STOP_MIGRATED, /* the guest runs on another host */
        STOP_HERE, /* the guest ran here until now, unless the log has an open migration */
        STOP_UNSEEN, /* as STOP_HERE, but it stopped earlier, while libvirtd was down */
} StopKind;

/* For the hook's "stopped". */
[[nodiscard]] StopKind status_stop_kind(const DomainStatus *status);

/* For the status that an earlier libvirtd left behind. */
typedef enum RestartState {
        RESTART_SETTLED = 0,
        RESTART_UNSETTLED, /* two hosts have the guest's memory, and either may run the guest */
        RESTART_FROZEN, /* UNSETTLED if the log has an open migration, else a restored guest */
} RestartState;

RestartState status_restart_state(const DomainStatus *status);

/* What libvirt may be doing with the memory of a domain. Only the exit of a quiet one proves by itself that the guest has ended. */
typedef enum Activity : uint8_t {
        ACTIVITY_UNKNOWN = 0,
        ACTIVITY_MIGRATION,
        ACTIVITY_SAVE,
        ACTIVITY_START, /* also a restore, or the revert to a snapshot */
        ACTIVITY_QUIET,
        _ACTIVITY_MAX,
} Activity;

[[nodiscard]] Activity status_activity(const DomainStatus *status);

/* A clause, such as "it may be migrating". */
const char *activity_describe(Activity activity);
