/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Gathers the facts of rules/start-facts.h for the target of a job. */

#include "gate/held-start.h"
#include "intent-file.h"
#include "libvirt/connection.h"
#include "rules/start-facts.h"

typedef struct PendingObserver {
        Libvirt *libvirt;
        Job *job;
        /* One of these: the record that the job waits for, or the operation whose start it meets. */
        const HeldStart *held;
        const IntentRecord *last;
        char reason[HELD_REASON_SIZE]; /* of the last report about `held` */
} PendingObserver;

/* Evaluates the rule with new facts, until it has all that it reads. */
void pending_evaluate(
        PendingObserver *o, void (*rule)(PendingEvaluation *e, void *userdata), void *userdata);

/* True if fence-virt-start.service makes the starts on this connection. */
static inline bool has_starter(const Libvirt *libvirt) {
        return libvirt->proof_method == PROOF_BY_PIDFD;
}

/* True while libvirt has been asked to start the domain, and has not answered. */
bool start_is_being_attempted(const Libvirt *libvirt, const char *uuid);

/* Like qemu_pidfd_open(). */
int request_open_qemu(const FenceRequest *request, pid_t *ret_pid);
bool request_has_qemu(const FenceRequest *request);
