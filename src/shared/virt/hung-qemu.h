/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Shortens and completes the destroy of a QEMU that does not exit. libvirt sends SIGTERM, SIGKILL only ten seconds later,
 * and both only to the process in the PID file.
 *
 * SIGKILL is sent early only while libvirt waits for the exit with the domain locked, so that it orders the exit against
 * a migration as after its own SIGKILL. A destroy call that is merely slow is no such evidence: it may still be queued. */

#include "qemu-pid-file.h"

/* libvirt checks for the exit every 200 ms, and so notices it at 600 ms. */
#define HUNG_QEMU_GRACE_USEC (500 * USEC_PER_MSEC)

enum { HUNG_QEMU_CHILDREN_MAX = 64 };

typedef struct HungQemu {
        const QemuDomain *domain;
        pid_t pid;
        int pidfd;
        bool had_sigterm; /* one was pending before the destroy, and hides libvirt's */
        /* If <emulator> is a wrapper: pidfds of its descendants with the domain's UUID */
        int children[HUNG_QEMU_CHILDREN_MAX];
        size_t n_children;
} HungQemu;

typedef enum DestroyProgress {
        DESTROY_CALLED = 0, /* nothing more is known */
        DESTROY_LOCKED, /* libvirt responds, and the domain is locked */
        DESTROY_RETURNED,
} DestroyProgress;

/* Waits for the destroy until the deadline. ask: find out whether the domain is locked, which costs libvirt a thread. */
typedef DestroyProgress (*DestroyWait)(uint64_t deadline_usec, bool ask, void *userdata);

/* Call just before the destroy. Returns a negative errno if the QEMU was not verified; libvirt then acts alone. */
int hung_qemu_open(const QemuDomain *d, HungQemu *ret);
void hung_qemu_close(HungQemu *q);

/* Kills the process once SIGTERM has been pending, or the domain locked, for grace_usec. Returns then, or when the
 * process has exited or the destroy has returned. Kills its children if it has exited. */
void hung_qemu_watch(const HungQemu *q, uint64_t grace_usec, DestroyWait wait, void *userdata);

/* Call after a successful destroy. */
void hung_qemu_kill_children(const HungQemu *q);
