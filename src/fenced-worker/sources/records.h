/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The facts in our own files: the hook's markers, the leases of starts, and the intent log. */

#include "sources/observer.h"

void observe_markers(Observer *o);
void observe_starts(Observer *o);
void observe_intent(Observer *o);

/* See WORKER_JUST_STOPPED. No proof depends on it. */
bool markers_say_just_stopped(const Observer *o);
