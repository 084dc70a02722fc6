/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Enforces the section [Limits] of the settings.
 *
 * Rate limits for each requester and each class of listeners, and a limit on a requester's requests in flight. Queries
 * and actions are counted separately, so a loop of queries never blocks an off.
 *
 * A requester is a key, an address and a listener class. The class is included because key holders can spoof the source
 * of a datagram, which must not use up the real owner's TCP allowance. On channels, which have no key, a requester is
 * the peer process.
 *
 * Call this only after verifying the key, so that only key holders can add or evict entries. */

#include "basic/token-bucket.h"
#include "policy/requester.h"
#include "protocol/action.h"

enum {
        /* beyond this, the least recently seen requester is evicted, which refills its buckets */
        LIMITS_REQUESTERS_MAX = 4096,
        LIMITS_CLASSES_MAX = 4,
        LIMITS_IN_FLIGHT_MAX = 4096, /* the largest InFlight= */
};

typedef enum LimitKind {
        LIMIT_QUERY, /* status, list, monitor, null */
        LIMIT_ACTION, /* off, on, reboot */
        _LIMIT_KIND_MAX,
} LimitKind;

typedef struct LimitSettings {
        Rate requester[_LIMIT_KIND_MAX];
        Rate listener; /* per listener class, with one bucket for each kind */
        unsigned in_flight; /* per requester and kind; 0: no limit */
} LimitSettings;

#define LIMIT_SETTINGS_DEFAULT                                                              \
        ((LimitSettings){                                                                   \
                .requester = { [LIMIT_QUERY] = { 50, 200 }, [LIMIT_ACTION] = { 20, 100 } }, \
                .listener = { 5000, 10000 },                                                \
                .in_flight = 64,                                                            \
        })

typedef struct Limits Limits;
typedef struct LimitRequester LimitRequester;

/* A request in flight; all zero for none. */
typedef struct LimitHold {
        LimitRequester *requester;
        LimitKind kind;
} LimitHold;

int limits_new(Limits **ret);
Limits *limits_free(Limits *l);
DEFINE_CLEANUP(Limits *, limits_free)

/* NULL if the request is admitted; call limits_release() when it completes. Otherwise a static string for the audit
 * record. */
const char *limits_admit(Limits *l, const LimitSettings *s, const Requester *requester, unsigned class,
        Action action, uint64_t now_usec, LimitHold *ret_hold);

/* Clears *hold. Does nothing if it is already empty. */
void limits_release(LimitHold *hold);

/* Stops fence storms by limiting the fence operations per minute for each requester, each key and the whole host. The
 * limits hold for any 60-second window, so every event is recorded; a token bucket would let more through. */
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
 * otherwise by key and address. The per-key limit does not apply without a key. A request counts once by its ID, however often this
 * host or the forwarding one retries the operation. */
[[nodiscard]] FenceLimitVerdict fence_limit_check(
        FenceLimit *limit, const FenceLimitSettings *s, const FenceRequest *request, uint64_t now_usec);

/* True once a minute for each verdict, to rate-limit logging. */
[[nodiscard]] bool fence_limit_should_report(
        FenceLimit *limit, FenceLimitVerdict verdict, uint64_t now_usec);

/* A static string for the audit record. NULL for FENCE_LIMIT_OK. */
const char *fence_limit_reason(FenceLimitVerdict verdict);
