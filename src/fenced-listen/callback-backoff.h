/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Remembers failed call-backs. Pure: the clock is an argument (CLOCK_MONOTONIC, usec). */

#include "address.h"
#include "base.h"

enum { SOURCES_MAX = 256 }; /* a new source replaces the one whose failure is oldest */

#define SOURCE_FAILED_USEC (2 * USEC_PER_SEC) /* from a failed call-back to the next attempt */

typedef struct Source {
        Address address;
        uint64_t failed_until_usec;
} Source;

typedef struct Sources {
        Source table[SOURCES_MAX]; /* zeroed is empty */
} Sources;

/* True when this address must not be called back yet. */
bool sources_avoid(const Sources *s, const Address *address, uint64_t now_usec);

/* The guest could not be called back. */
void sources_failed(Sources *s, const Address *address, uint64_t now_usec);
