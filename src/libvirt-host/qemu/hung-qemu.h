/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Shortens and completes the destroy of a QEMU that does not exit. libvirt sends SIGTERM, SIGKILL only ten seconds later,
 * and both only to the process in the PID file.
 *
 * A quiet domain (activity.h) may be killed at any time. Any other gets SIGKILL early only while libvirt waits for the exit with the domain
 * locked, so that it orders the exit against a migration as after its own SIGKILL. A destroy call that is merely slow is no such evidence:
 * it may still be queued. */

#include "qemu/pid-file.h"

/* libvirt checks for the exit every 200 ms, and so notices it at 600 ms. */
#define HUNG_QEMU_GRACE_USEC (500 * USEC_PER_MSEC)
/* For a QEMU that may be storing the bitmaps of its checkpoints. Without them, the next backup cannot be incremental. */
#define HUNG_QEMU_FLUSH_USEC (5 * USEC_PER_SEC)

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
        DESTROY_MAY_KILL, /* the domain is quiet; or libvirt responds, and has locked it */
        DESTROY_RETURNED,
} DestroyProgress;

typedef struct HungRules {
        uint64_t grace_usec, flush_usec;
        /* Does not wait. probes_lock: find out whether the domain is locked, which costs libvirt a thread. */
        DestroyProgress (*progress)(bool probes_lock, void *userdata);
        bool (*may_have_checkpoints)(void *userdata);
        void *userdata;
} HungRules;

/* Call just before the destroy. Returns a negative errno if the QEMU was not verified; libvirt then acts alone. */
int hung_qemu_open(const QemuDomain *qemu, HungQemu *ret);
void hung_qemu_close(HungQemu *hung);

/* Kills the process once SIGTERM has been pending, or DESTROY_MAY_KILL has lasted, for grace_usec. One that has taken SIGTERM gets flush_usec
 * instead if its domain may have checkpoints. Returns then, or when the process has exited or the destroy has returned. Kills its children
 * if it has exited. */
void hung_qemu_watch(const HungQemu *hung, const HungRules *rules);

/* True once the process and all its threads are gone, or it has halted (halted.h). UINT64_MAX waits for ever. */
bool hung_qemu_exits_within(const HungQemu *hung, uint64_t usec);

/* Call after the exit, or after a successful destroy. */
void hung_qemu_kill_children(const HungQemu *hung);
