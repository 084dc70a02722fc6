/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Stops a fence storm: limits how many domains one requester, all holders of one key, and everybody
 * on this host may switch off within a minute. This holds for any sixty seconds, so each event is
 * remembered. A token bucket would let more pass. */

#include "base.h"
#include "policy/requester.h"

enum { FENCE_LIMIT_MAX = 10000 }; /* events that are remembered, so also the highest limit */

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
FenceLimit *fence_limit_free(FenceLimit *b);
DEFINE_CLEANUP(FenceLimit *, fence_limit_free)

/* FENCE_LIMIT_OK: the domain may be switched off, and that is counted. A requester is its own domain if
 * that is known, otherwise a key and an address. Without a key, the limit for keys does not
 * apply. */
FenceLimitVerdict fence_limit_check(
        FenceLimit *b, const FenceLimitSettings *s, const Requester *requester, uint64_t now_usec);

/* True once a minute for each verdict. Log it then. */
bool fence_limit_should_report(FenceLimit *b, FenceLimitVerdict verdict, uint64_t now_usec);

/* A static sentence for the audit. NULL for FENCE_LIMIT_OK. */
const char *fence_limit_reason(FenceLimitVerdict verdict);
