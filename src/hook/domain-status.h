/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What a domain's status (/run/libvirt/qemu/NAME.xml) and log say about its last run. Pure. libvirt
 * documents neither file: tests/lab/migration-state checks this against the host's libvirt. */

#include "base.h"

typedef struct Status {
        char state[16], reason[32]; /* of virDomainGetState(), in words */
        bool has_job;
        char job[32], phase[32]; /* "start", "migration in", "migration out" or "none" */
        bool complete; /* all of the guest's memory is there, since libvirt has asked for devices */
} Status;

/* -EBADMSG for an invalid status. */
int status_parse(const char *xml, size_t size, Status *ret);

/* For the hook's "started". False for a guest that comes from another host. */
bool status_is_started_afresh(const Status *s);

typedef enum End {
        END_BEFORE_START = 0, /* the guest did not run. What was known before is still true */
        END_BEFORE_ARRIVAL, /* the guest did not arrive, and still runs on the other host */
        END_MIGRATED, /* the guest runs on another host */
        END_HERE, /* the guest ran here until now, unless log_has_open_migration() */
        END_UNSEEN, /* as END_HERE, but it ended earlier, while libvirtd did not run */
} End;

/* For the hook's "stopped". */
End status_end(const Status *s);

/* For the status that an earlier libvirtd left behind. */
typedef enum Aftermath {
        AFTERMATH_SETTLED = 0,
        AFTERMATH_UNSETTLED, /* two hosts have the guest's memory, and either may run the guest */
        AFTERMATH_FROZEN, /* UNSETTLED if log_has_open_migration(), else a restored guest */
} Aftermath;

Aftermath status_aftermath(const Status *s);

/* True when the guest began to migrate in its last run, and did not shut down afterwards. libvirt
 * says "destroyed" even if the guest lives on elsewhere. The end of the log is enough. */
bool log_has_open_migration(const char *log, size_t size);
