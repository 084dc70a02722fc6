/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The start lock. Before a host starts a domain that other hosts could start too, each of them creates a lock file, and libvirt's hook
 * refuses to start the domain there. The starting host renews the lock until the start has ended, and then releases it.
 *
 * The site's scripts run before the hook, so a start that began under the lock can reach the hook at any later time. The file therefore
 * outlasts the lock, until the executor has seen libvirt without such a script (peers/granted-locks.h). Times are CLOCK_BOOTTIME. */

#include "gate/lock-rule.h"
#include "protocol/wire.h"
#include "state/directories.h"

#define START_LOCK_SUFFIX ".claimed" /* appended to the UUID, in INTENT_LOG_DIR */
/* The lock of a host that is lost expires after this time. */
#define START_LOCK_USEC (10 * USEC_PER_SEC)

/* Returns 0 or a negative errno. */
[[nodiscard]] int start_lock_take(const char *uuid);
[[nodiscard]] bool start_lock_is_held(const char *uuid);
/* When it was taken, or 0 if it has no file. */
uint64_t start_lock_time(const char *uuid);
/* After a failed attempt. usec: start_lock_time() before that; a start may still rely on that lock. */
void start_lock_restore(const char *uuid, uint64_t usec);
/* Keeps a lock that was taken after until_usec, which belongs to a later start. */
void start_lock_remove(const char *uuid, uint64_t until_usec);
/* For the hook, which cannot tell LOCK_QUIET from LOCK_ENDED, nor a lock that was released from one that is held. */
LockStage start_lock_stage(const char *uuid);
/* True if this file of DIR_INTENTS is a lock. */
[[nodiscard]] bool start_lock_parse_name(const char *name, char ret_uuid[static WIRE_UUID_SIZE + 1]);

/* fenced-gate has a lease while libvirt executes its start: a file with the expiry of the lock, or of the time that a single host has. The hook
 * recognizes the start by it, and refuses one that has expired. The executor's file in DIR_RENEWALS has the expiry of the last renewal.
 * `dir` is DIR_LEASES, or DIR_RESUMING for an operator's start. */

typedef struct StartLease {
        bool exists;
        uint64_t expiry_usec; /* with the last renewal; 0 for never */
        bool is_held; /* its writer is still waiting for the start */
} StartLease;

/* Returns a descriptor for start_lease_end(), or a negative errno. */
int start_lease_begin(StateDir dir, const char *uuid, uint64_t expiry_usec);
void start_lease_end(StateDir dir, const char *uuid, int fd);
StartLease start_lease_read(StateDir dir, const char *uuid);
/* For the hook, at the end of a start. Removes a lease whose writer has died, so that it applies to a single start. */
void start_lease_tidy(StateDir dir, const char *uuid);

/* For the executor. expiry_usec: 0 once the start has ended. */
void start_lease_renew(const char *uuid, uint64_t expiry_usec);
