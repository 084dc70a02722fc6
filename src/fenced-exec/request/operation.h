/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Operations change domains: for each domain one at a time, first come, first served. A repeated
 * question joins the operation that it began.
 *
 * When nobody waits for an operation any more, and it was not granted, it is cancelled. Once it is
 * granted, it is finished and recorded, whatever happens.
 *
 * Of two domains that fence each other one lives. What a domain asks for is not granted while that
 * domain is being killed, and is dropped when it has died. When one requester wants a reboot and
 * another one wants the same domain off, it stays off. */

#include "request/inventory.h"

enum { OPERATIONS_MAX = 512 };

typedef struct Operations Operations;
typedef struct Waiter Waiter;

/* The waiter is gone when this returns. result->recorded: the record is written already. */
typedef void (*OperationDone)(const WorkerEvent *result, void *userdata);

/* Does another order that is still on its way want this order's domain off? */
typedef bool (*OperationWantedOff)(const FenceRequest *o, void *userdata);

/* The domain has died. What it asked for, and what has no operation yet, is not wanted any more. */
typedef void (*OperationDied)(const char *uuid, void *userdata);

/* audit: borrowed, for records that no worker could write. where, inventory: borrowed, for the start lock of a reboot. intent_log: its directory. */
int operations_new(Audit *audit, Backends *where, const Inventory *inventory, const char *intent_log,
        OperationWantedOff wanted_off, OperationDied died, void *userdata, Operations **ret);
/* Cancels what was not granted. Workers finish the rest. */
Operations *operations_free(Operations *o);
DEFINE_CLEANUP(Operations *, operations_free)

/* Called when the operation could begin, if nobody else waits for it. */
typedef void (*OperationReady)(void *userdata);

/* Joins the operation of the same question, or begins one. The first order sets the deadline.
 * labels: policy needs those of the domain. ready: this waiter has to ask somebody first, and the operation does
 * not begin before waiter_grant(). NULL: it may begin. -EBUSY: there are OPERATIONS_MAX already. */
int operation_join(Operations *o, const FenceRequest *request, Backend *b, bool labels, OperationReady ready,
        OperationDone done, void *userdata, Waiter **ret);
/* Follows operation_join(). The operation may be waiting for this waiter already. */
void waiter_settle(Waiter *w);
/* The operation may begin until this time (CLOCK_BOOTTIME). */
void waiter_grant(Waiter *w, uint64_t expiry_usec);

/* True when operation_join() would join one. */
bool operation_exists(const Operations *o, const FenceRequest *request);

/* True when somebody waits for an operation of this question. */
bool operation_is_awaited(const Operations *o, const FenceRequest *request);

/* Which one is to do it? */
const Backend *waiter_backend(const Waiter *w);

/* True once the domain may have changed. */
bool waiter_started(const Waiter *w);

/* The requester is gone. If nobody else waits, and the host that was told to begin has not begun, nothing happens. */
void waiter_revoke(const Waiter *w);

/* Does not call back. Takes NULL, returns NULL. */
Waiter *waiter_free(Waiter *w);
