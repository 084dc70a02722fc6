/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Delays callbacks to addresses whose last callback failed. No I/O; the caller passes CLOCK_MONOTONIC in usec. */

#include "address.h"
#include "base.h"

enum { CALLBACK_BACKOFF_MAX = 256 }; /* a new entry replaces the oldest failure */

#define CALLBACK_BACKOFF_USEC (2 * USEC_PER_SEC) /* from a failed callback to the next attempt */

typedef struct BackoffEntry {
        Address address;
        uint64_t failed_until_usec;
} BackoffEntry;

typedef struct CallbackBackoff {
        BackoffEntry table[CALLBACK_BACKOFF_MAX]; /* zeroed is empty */
} CallbackBackoff;

/* True when this address must not be called back yet. */
bool callback_backoff_active(const CallbackBackoff *s, const Address *address, uint64_t now_usec);

/* Records a failed callback. */
void callback_backoff_add(CallbackBackoff *s, const Address *address, uint64_t now_usec);
