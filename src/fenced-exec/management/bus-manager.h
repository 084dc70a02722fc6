/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The management interface, org.fencevirt1.Manager on the system bus (names.h). Fencing neither needs the system bus
 * nor waits for it. The interface appears as soon as the bus does. */

#include "identity/trials.h"
#include "management/health.h"

typedef struct BusManager BusManager;

/* Borrows the view. Succeeds even if there is no bus. -ENOMEM. */
int bus_manager_new(const ExecutorView *executor, Trials *trials, BusManager **ret);
BusManager *bus_manager_free(BusManager *b);
DEFINE_CLEANUP(BusManager *, bus_manager_free)
