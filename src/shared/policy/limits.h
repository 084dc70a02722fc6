/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Rate limits for each requester and each class of listeners, and a limit on a requester's requests in flight. Queries
 * and actions are counted separately, so a loop of queries never blocks an off.
 *
 * A requester is a key, an address and a listener class. The class is included because key holders can spoof the source
 * of a datagram, which must not use up the real owner's TCP allowance. On channels, which have no key, a requester is
 * the peer process.
 *
 * Call this only after verifying the key, so that only key holders can add or evict entries. */

#include "action.h"
#include "base.h"
#include "policy/requester.h"
#include "token-bucket.h"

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
