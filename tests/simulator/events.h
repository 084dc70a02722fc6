/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Simulated time: events happen in order, and chance has a seed. Times are in microseconds. */

#include "base.h"

typedef struct Events Events;
typedef void (*EventHandler)(void *userdata, void *data);

#define MSEC ((uint64_t) 1000)
#define SEC  ((uint64_t) 1000000)

Events *events_new(uint64_t seed);
Events *events_free(Events *e);
DEFINE_CLEANUP(Events *, events_free)

uint64_t events_now(const Events *e);

/* Takes over the data, which it frees after the call. */
void events_add(Events *e, uint64_t delay, EventHandler handler, void *userdata, void *data);

/* One event. False when there is none. */
bool events_step(Events *e);

/* From 0 to n - 1. */
uint64_t random_below(Events *e, uint64_t n);
/* From low to high. */
uint64_t random_between(Events *e, uint64_t low, uint64_t high);
bool random_percent(Events *e, unsigned n);

/* Never fails. */
void *xzalloc(size_t size);
