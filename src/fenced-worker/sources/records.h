/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The facts in our own files: the hook's markers, the leases of starts, and the intent log. */

#include "sources/observer.h"

void observe_markers(Observer *o);
void observe_starts(Observer *o);
void observe_intent(Observer *o);

/* When the hook has seen the domain stop here (CLOCK_BOOTTIME), or 0. */
uint64_t markers_find_stop(const Observer *o);
/* When we have killed the domain's last instance (CLOCK_BOOTTIME), or 0. */
uint64_t intent_find_stop(const Observer *o);
/* True if the hook has seen the domain stop here within this time. */
bool markers_say_stopped_within(const Observer *o, uint64_t usec);
