/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "gate/start-rule.h"
#include "intent-file.h"
#include "libvirt/connection.h"

/* Waits a little for a start of the target that is in progress, and then answers the lookup without libvirt. */
bool libvirt_resolve_slow_start(Libvirt *libvirt, Job *job);

typedef enum LockResult {
        LOCK_FAILED = 0, /* the result says why */
        LOCK_NEEDS_LIBVIRT, /* the domain is being started, and only libvirt can end that */
        LOCK_TAKEN,
        LOCK_NOT_NEEDED, /* the guest has not run since the operation in ret->content found or left it off */
} LockResult;

/* Waits for the domain's intent file. An off request cancels the start that another worker waits for, see start_cancel(). A reboot waits
 * for that start only if its own request does. */
[[nodiscard]] LockResult libvirt_lock_domain(
        Libvirt *libvirt, Job *job, IntentFile *ret, HeldStart *cancelled);

/* With that lock: waits for a start that no worker waits for. last: the content of the intent file. */
[[nodiscard]] LockResult libvirt_await_held_start(Libvirt *libvirt, Job *job, const IntentRecord *last);
