/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Interprets a domain's status XML (/run/libvirt/qemu/NAME.xml) and log. No I/O. libvirt documents neither file;
 * tests/lab/migration-state checks these assumptions against the installed version. */

#include "base.h"

typedef struct Status {
        char state[16], reason[32]; /* as in virDomainGetState() */
        bool has_job;
        char job[32], phase[32]; /* "start", "migration in", "migration out" or "none" */
        bool complete; /* libvirt has queried the devices, so all guest memory is here */
} Status;

/* -EBADMSG for an invalid status. */
int status_parse(const char *xml, size_t size, Status *ret);

/* For the hook's "started". False for an incoming migration. */
bool status_is_local_start(const Status *s);

typedef enum StopKind {
        STOP_BEFORE_START = 0, /* the guest never ran; existing markers remain valid */
        STOP_BEFORE_ARRIVAL, /* an incoming migration failed; the guest runs on the source */
        STOP_MIGRATED, /* the guest runs on another host */
        STOP_HERE, /* the guest ran here until now, unless log_has_open_migration() */
        STOP_UNSEEN, /* as STOP_HERE, but it stopped earlier, while libvirtd was down */
} StopKind;

/* For the hook's "stopped". */
StopKind status_stop_kind(const Status *s);

/* For the status that an earlier libvirtd left behind. */
typedef enum RestartState {
        RESTART_SETTLED = 0,
        RESTART_UNSETTLED, /* two hosts have the guest's memory, and either may run the guest */
        RESTART_FROZEN, /* UNSETTLED if log_has_open_migration(), else a restored guest */
} RestartState;

RestartState status_restart_state(const Status *s);

/* True if the last instance began an outgoing migration and did not shut down afterwards. libvirt logs "destroyed" even
 * if the guest continues on the destination. The tail of the log is sufficient. */
bool log_has_open_migration(const char *log, size_t size);
