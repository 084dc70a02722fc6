/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Shortens the destroy of a QEMU that cannot run. libvirt sends SIGTERM, and SIGKILL only ten seconds later.
 *
 * SIGKILL is sent early only to a process that has left libvirt's SIGTERM pending. libvirt sends that with the domain
 * locked, and keeps the lock until the process is gone, so it orders the exit against a migration exactly as after its
 * own SIGKILL. A destroy call that is merely slow is no such evidence: it may still be queued, or end up denied. */

#include "qemu-pid-file.h"

/* libvirt checks for the exit every 200 ms, and so notices it at 600 ms. */
#define HUNG_QEMU_GRACE_USEC (500 * USEC_PER_MSEC)

/* Call just before the destroy. Forks a process that kills the domain's QEMU once SIGTERM has been pending for
 * grace_usec. Returns its PID, or a negative errno if the QEMU was not verified, in which case libvirt acts alone. */
pid_t hung_qemu_watch(const QemuDomain *d, uint64_t grace_usec);

/* Call when the destroy has returned. No signal is sent afterwards. Accepts a negative errno. */
void hung_qemu_unwatch(pid_t watcher);
