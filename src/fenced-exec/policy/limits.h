/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* How much one requester may ask for, and how much all requesters of one class of listeners
 * together. Both have a rate, and a requester also has a number of requests in flight. Questions
 * and actions are counted separately, so a loop of questions never holds up an off.
 *
 * A requester is a key, an address and a class of listeners. The class is part of it because
 * holders of the key can forge the source of a datagram: that must not use up what the real owner
 * of the address may do by tcp. On channels, which have no key, a requester is the process at the
 * other end.
 *
 * Ask only after the key was verified. Then only its holders can make us remember or forget
 * anybody. */

#include "action.h"
#include "base.h"
#include "policy/requester.h"
#include "token-bucket.h"

enum {
        /* above it, the requester that was silent for longest is forgotten: its buckets are full
         * again */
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
        Rate listener; /* of a class of listeners; each kind has a bucket of its own */
        unsigned in_flight; /* of one requester and kind; 0: no limit */
} LimitSettings;

#define LIMIT_SETTINGS_DEFAULT                                                              \
        ((LimitSettings){                                                                   \
                .requester = { [LIMIT_QUERY] = { 50, 200 }, [LIMIT_ACTION] = { 20, 100 } }, \
                .listener = { 5000, 10000 },                                                \
                .in_flight = 64,                                                            \
        })

typedef struct Limits Limits;
typedef struct LimitRequester LimitRequester;

/* A request in flight. Zero is none. */
typedef struct LimitHold {
        LimitRequester *requester;
        LimitKind kind;
} LimitHold;

int limits_new(Limits **ret);
Limits *limits_free(Limits *l);
DEFINE_CLEANUP(Limits *, limits_free)

/* NULL if the request is admitted: give *ret_hold back with limits_release() when it has ended.
 * Otherwise a static sentence for the audit. */
const char *limits_admit(Limits *l, const LimitSettings *s, const Requester *requester, unsigned class,
        Action action, uint64_t now_usec, LimitHold *ret_hold);

/* Leaves *hold empty, and does nothing if it is. */
void limits_release(LimitHold *hold);
