/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The start lock. Before a host starts a domain that other hosts could start too, each of them creates a lock file, and
 * libvirt's hook refuses to start the domain there for a few seconds. By then it is running, and lookups find it. */

#include "basic/base.h"

#define START_LOCK_SUFFIX ".claimed" /* appended to the UUID, in INTENT_LOG_DIR */
#define START_LOCK_USEC   (10 * USEC_PER_SEC)

/* dir: a descriptor of INTENT_LOG_DIR. */
bool start_lock_is_held(int dir, const char *uuid);

/* Whoever starts a domain for fence-virt has a file in its directory meanwhile. The hook recognizes the start by it, and refuses one that
 * an earlier hook has delayed beyond the lock. */
typedef enum StartLease { LEASE_NONE = 0, LEASE_VALID, LEASE_EXPIRED } StartLease;

/* expiry_usec: CLOCK_BOOTTIME, or 0 for a start without a lock. */
void start_lease_write(const char *directory, const char *uuid, uint64_t expiry_usec);
void start_lease_remove(const char *directory, const char *uuid);
/* Removes an expired lease, so that one whose writer has died refuses a single start. */
StartLease start_lease_check(const char *directory, const char *uuid);
