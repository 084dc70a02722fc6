/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* An event queue in simulated time, and a seeded random number generator. Times are in microseconds. */

#include "basic/base.h"

typedef struct Events Events;
typedef void (*EventHandler)(void *userdata, void *data);

#define MSEC ((uint64_t) 1000)
#define SEC  ((uint64_t) 1000000)

Events *events_new(uint64_t seed);
Events *events_free(Events *e);
DEFINE_CLEANUP(Events *, events_free)

uint64_t events_now(const Events *e);

/* Takes ownership of data, and frees it after the handler returns. */
void events_add(Events *e, uint64_t delay, EventHandler handler, void *userdata, void *data);

/* Runs the next event. Returns false if there is none. */
bool events_step(Events *e);

/* Returns a number in [0, n). */
uint64_t random_below(Events *e, uint64_t n);
/* Returns a number in [low, high]. */
uint64_t random_between(Events *e, uint64_t low, uint64_t high);
bool random_percent(Events *e, unsigned n);

/* Returns zeroed memory; aborts on failure. */
void *xzalloc(size_t size);
