/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Machines that went down for an order, for workers whose platform does not tell runs apart. An older
 * order for the same machine means the run that has ended. So does a request that is repeated after a
 * restart of the executor. Without the directory, nothing is remembered. */

#include "base.h"
#include "job.h"

/* How long the answer can be had again. */
#define FENCE_RECORD_USEC (120 * USEC_PER_SEC)

typedef struct FenceRecord {
        uint64_t dead_usec; /* CLOCK_BOOTTIME, when the machine was seen to be down */
        uint8_t id[16]; /* of the order */
        uint8_t idempotency_key[16];
} FenceRecord;

/* The machine of this order is down. */
void fence_record_write(const char *directory, const FenceRequest *request);

/* Has the run that this order means been killed already? */
bool fence_record_find(const char *directory, const FenceRequest *request, FenceRecord *ret);

/* The same for a job. On true its answer is set. proof: of the death. */
bool fence_record_satisfies(const char *directory, Job *j, const char *proof);

/* The machine is down for this job, which is off or reboot. Notes that and sets the answer. After a
 * reboot, `start` starts the machine again, or sets the message. ran: it was up before. */
void fence_record_complete(const char *directory, Job *j, bool ran, const char *proof,
        bool (*start)(void *state, Job *j), void *state);
