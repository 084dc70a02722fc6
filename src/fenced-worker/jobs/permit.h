/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Gives the start of a request its permit. `record` has the request, and what is known about the domain's disks. */

#include "gate/start-rule.h"
#include "libvirt/connection.h"
#include "worker/intent-log.h"

[[nodiscard]] StartPermit permit_choose(Libvirt *libvirt, const Job *job, const IntentRecord *record);

/* asked_usec, reply_usec: see start_permit_end(). */
void permit_set(
        HeldStart *held, StartPermit permit, const Job *job, uint64_t asked_usec, uint64_t reply_usec);

/* Call this once the record is written. The executor then answers the request, if the rule lets the start follow the reply. */
void permit_early_reply(Job *job, const HeldStart *held);

/* Until when a request can wait for a start, by its deadline (CLOCK_BOOTTIME). */
uint64_t permit_reply_time(const FenceRequest *request);

/* False if the record alone rules out PERMIT_KILL. Under that permit, whoever learns of the kill may start the domain elsewhere, so no request
 * may succeed on the strength of it until the start has ended. */
bool permit_may_be_kill(const Job *job, const IntentRecord *record);
