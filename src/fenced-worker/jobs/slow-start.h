/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "intent-file.h"
#include "libvirt/connection.h"

/* Bracket the start of a domain, so that other workers, the executor and the hook know of it. The first returns the lease for the second. */
int libvirt_start_begins(IntentFile *intent, uint64_t lock_expiry_usec);
void libvirt_start_has_ended(IntentFile *intent, int lease);

/* Answers a lookup from the intent log if the target's start is slow. */
bool libvirt_resolve_slow_start(const Libvirt *libvirt, Job *job);

typedef enum LockResult {
        LOCK_FAILED = 0, /* the result says why */
        LOCK_NEEDS_LIBVIRT, /* another worker is starting the domain, and only libvirt can end that */
        LOCK_TAKEN,
        LOCK_AFTER_KILL, /* taken, after this off request has destroyed the domain during its start */
        LOCK_NOT_NEEDED, /* the guest has not run since the operation in ret->content found or left it off */
} LockResult;

/* Waits for the domain's intent file. An off or reboot request does not wait for another worker's start. */
LockResult libvirt_lock_domain(Libvirt *libvirt, Job *job, IntentFile *ret);
