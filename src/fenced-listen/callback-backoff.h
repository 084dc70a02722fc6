/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Remembers failed call-backs. Pure: the clock is an argument (CLOCK_MONOTONIC, usec). */

#include "address.h"
#include "base.h"

enum { CALLBACK_BACKOFF_MAX = 256 }; /* a new source replaces the one whose failure is oldest */

#define CALLBACK_BACKOFF_USEC (2 * USEC_PER_SEC) /* from a failed call-back to the next attempt */

typedef struct BackoffEntry {
        Address address;
        uint64_t failed_until_usec;
} BackoffEntry;

typedef struct CallbackBackoff {
        BackoffEntry table[CALLBACK_BACKOFF_MAX]; /* zeroed is empty */
} CallbackBackoff;

/* True when this address must not be called back yet. */
bool callback_backoff_active(const CallbackBackoff *s, const Address *address, uint64_t now_usec);

/* The guest could not be called back. */
void callback_backoff_add(CallbackBackoff *s, const Address *address, uint64_t now_usec);
