/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Runs the operations that change domains, one at a time for each domain and in order of arrival. A retransmitted
 * request joins its existing operation.
 *
 * An operation that loses its last waiter before the grant is cancelled. Once granted, it is always completed and
 * recorded.
 *
 * Of two domains that fence each other, one survives: a domain's request is not granted while that domain is being
 * fenced, and is dropped once it is terminated. If reboot and off requests for a domain overlap, it stays off.
 *
 * A start that takes longer than SLOW_START_USEC holds up nothing: a reboot is answered, since it has fenced, and the next
 * operation on the domain is submitted. Only on a single host, the reboot of a shared domain stays open for its start; see
 * START_REQUEST_USEC. A request with `wants_early_reply` gets that answer as soon as its worker allows it. */

#include "request/inventory.h"

enum { OPERATIONS_MAX = 512 };

typedef struct OperationQueue OperationQueue;
typedef struct Waiter Waiter;

/* The waiter is freed when this returns. result->act.recorded: the audit record is already written. */
typedef void (*OperationDone)(const WorkerEvent *result, void *userdata);

/* True if a request that has no operation yet wants this request's domain off. */
typedef bool (*OperationWantedOff)(const FenceRequest *request, void *userdata);

/* The domain was terminated, so its requests that have no operation yet must be cancelled. */
typedef void (*OperationDied)(const char *uuid, void *userdata);

/* audit: borrowed, for records that no worker could write. backends, inventory: borrowed, for the start lock of a reboot. */
int operations_new(Audit *audit, Backends *backends, const Inventory *inventory,
        OperationWantedOff wanted_off, OperationDied died, void *userdata, OperationQueue **ret);
/* Cancels the operations that were not granted. Workers complete the rest. */
OperationQueue *operations_free(OperationQueue *queue);

/* Called before a local backend may kill an instance of the request's domain. */
typedef void (*OperationKilling)(const FenceRequest *request, void *userdata);

/* Called when a peer has answered a reboot, and when a local one has ended after its answer. */
typedef void (*OperationRebooted)(
        const FenceRequest *request, const Backend *backend, const WorkerEvent *result, void *userdata);

/* Both are NULL for no observer. */
void operations_observe(
        OperationQueue *queue, OperationKilling killing, OperationRebooted rebooted, void *userdata);

/* Called when the operation is ready to start, unless another waiter has already permitted it. */
typedef void (*OperationReady)(void *userdata);

/* Joins the operation with the same idempotency key, or creates one. The first request sets the deadline. labels: the
 * policy needs the domain's labels. ready: if set, this waiter does not permit the start before waiter_grant(). -EBUSY:
 * OPERATIONS_MAX is reached. */
int operation_join(OperationQueue *queue, const FenceRequest *request, Backend *backend, bool labels,
        OperationReady ready, OperationDone done, void *userdata, Waiter **ret);
/* Call this after operation_join(): the operation may already be waiting for this waiter. */
void waiter_settle(Waiter *waiter);
/* Allows the operation to start until this time (CLOCK_BOOTTIME). */
void waiter_grant(Waiter *waiter, uint64_t expiry_usec);

/* True if operation_join() would join an existing operation. */
bool operation_exists(const OperationQueue *queue, const FenceRequest *request);

/* True if an operation with this idempotency key has a waiter. */
bool operation_is_awaited(const OperationQueue *queue, const FenceRequest *request);

/* True if an operation with this idempotency key exists, and is not in a slow start. */
bool operation_is_pending(const OperationQueue *queue, const FenceRequest *request);

const Backend *waiter_backend(const Waiter *waiter);

/* True once the domain may have changed. */
bool waiter_started(const Waiter *waiter);

/* The requester has disconnected. If this is the only waiter, a peer that has not started the request drops it. See also
 * task_hang_up(). */
void waiter_revoke(Waiter *waiter);

/* Invokes no callback. Accepts NULL, returns NULL. */
Waiter *waiter_free(Waiter *waiter);
