/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Records completed fences, for backends that cannot tell instances of a machine apart. A record satisfies requests
 * that were received before the machine went down, and a request that is repeated after an executor restart. Nothing is
 * recorded if the directory is missing. */

#include "base.h"
#include "job.h"

typedef struct FenceRecord {
        uint64_t dead_usec; /* CLOCK_BOOTTIME, when the machine was confirmed down */
        uint8_t id[16]; /* of the request */
        uint8_t idempotency_key[16];
} FenceRecord;

/* Records that the request's target is down. */
void fence_record_write(const char *directory, const FenceRequest *request);

/* True if the instance that the request refers to was already killed. */
bool fence_record_find(const char *directory, const FenceRequest *request, FenceRecord *ret);

/* The same for a job, whose result is set to this proof on true. */
bool fence_record_satisfies(const char *directory, Job *j, const char *proof);
