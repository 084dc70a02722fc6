/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Stops fence storms by limiting the fence operations per minute for each requester, each key and the whole host. The
 * limits hold for any 60-second window, so every event is recorded; a token bucket would let more through. */

#include "base.h"
#include "policy/requester.h"

enum { FENCE_LIMIT_MAX = 10000 }; /* events kept, and thus the highest limit */

#define FENCE_LIMIT_USEC (60 * USEC_PER_SEC)

typedef struct FenceLimitSettings {
        unsigned requester, key, host; /* per minute; 0: no limit */
} FenceLimitSettings;

#define FENCE_LIMIT_SETTINGS_DEFAULT ((FenceLimitSettings){ .requester = 120, .key = 300, .host = 600 })

typedef enum FenceLimitVerdict {
        FENCE_LIMIT_REQUESTER = 0,
        FENCE_LIMIT_KEY,
        FENCE_LIMIT_HOST,
        FENCE_LIMIT_OK,
        _FENCE_LIMIT_VERDICT_MAX,
} FenceLimitVerdict;

typedef struct FenceLimit FenceLimit;

int fence_limit_new(FenceLimit **ret);
FenceLimit *fence_limit_free(FenceLimit *limit);
DEFINE_CLEANUP(FenceLimit *, fence_limit_free)

/* FENCE_LIMIT_OK allows the operation and counts it. A requester is identified by its domain if that is known,
 * otherwise by key and address. The per-key limit does not apply without a key. */
FenceLimitVerdict fence_limit_check(
        FenceLimit *limit, const FenceLimitSettings *s, const Requester *requester, uint64_t now_usec);

/* True once a minute for each verdict, to rate-limit logging. */
bool fence_limit_should_report(FenceLimit *limit, FenceLimitVerdict verdict, uint64_t now_usec);

/* A static string for the audit record. NULL for FENCE_LIMIT_OK. */
const char *fence_limit_reason(FenceLimitVerdict verdict);
