/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The start of a reboot or an on request. For the local QEMU driver, a worker only adds the record, and waits for fence-virt-start.service.
 * For any other it runs the same rule itself, and holds nothing. */

#include "rules/start-wait.h"
#include "sources/pending-start.h"

/* A record for the request in the intent file, without a permit. */
HeldStart start_record_of(const IntentRecord *record);

/* True if a worker that was lost has added that record already. *held then gets its permit, unless the record is gone again. */
bool start_find_recorded(const Libvirt *libvirt, HeldStart *held);

/* Only adds the record. False, with the message set, if that is impossible. */
bool start_hold(const Libvirt *libvirt, Job *job, const HeldStart *held);

/* Also waits: while libvirt is starting the domain, and otherwise up to until_usec (CLOCK_BOOTTIME), unless the start will wait long. A restart
 * with PERMIT_KILL is not left behind while that holds. Unless the domain runs, the message of the job says why. */
StartEnd start_and_wait(
        Libvirt *libvirt, Job *job, IntentFile *intent, const HeldStart *held, uint64_t until_usec);

/* For an off request, before it looks for the domain. Cancels the record, and waits until an attempt has ended or has a process to be killed.
 * *cancelled is set if there was one. Returns 1, or else like a job handler. */
int start_cancel(Libvirt *libvirt, Job *job, HeldStart *cancelled);
/* At the end of that request, with the domain's lock. A success ends the warning about a dropped start, and a failure brings back the
 * restart that it has cancelled. */
void start_settle_off(const Libvirt *libvirt, const Job *job, const HeldStart *cancelled, bool is_off);
