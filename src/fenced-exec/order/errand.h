/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* An errand carries out one order, from the policy to the answer. It does not matter who brought
 * the order: a guest, another host or an operator. Each errand leaves one record. */

#include "backends/backends.h"
#include "order/census.h"
#include "order/operation.h"
#include "order/recent.h"
#include "policy/settings.h"

#include <sys/queue.h>

/* Denials go out on this grid. A lookup takes longer when the domain exists, and timing must not
 * reveal that. */
#define ERRAND_GRID_USEC (50 * USEC_PER_MSEC)

typedef struct Errand Errand;

/* What all errands share. */
typedef struct Errands {
        sd_event *event;
        Audit *audit;
        Backends backends; /* what guests' orders are about */
        Backends here; /* those of this host alone. What other hosts ask is about these */
        Census census; /* without other hosts: none */
        Rules rules;
        Operations *operations;
        Brake *brake;
        Recent recent;
        LIST_HEAD(, Errand) list;
} Errands;

/* Takes over the audit. Needs zeroed memory. Backends and rules come with the configuration. */
int errands_init(Errands *all, sd_event *event, Audit *audit);
/* When no errand is left. */
void errands_done(Errands *all);

typedef struct ErrandResult {
        Reply reply;
        const Record *records; /* REPLY_LIST */
        size_t n_records;
        const Order *order; /* with the domain, when one was found */
        const WorkerEvent *event; /* what the operation said; NULL if there was none to speak of */
        const char *reason; /* why it failed without an operation; may be NULL */
} ErrandResult;

/* Called once. The errand is gone when this returns. Returns true when the requester has the
 * answer. */
typedef bool (*ErrandDone)(const ErrandResult *result, void *userdata);

/* Copies the order. then: the policy when the order was made. That policy and the one in force now
 * must both allow it. Never calls back before it returns. -ENOMEM. */
int errand_new(
        Errands *all, const Order *order, Policy *then, ErrandDone done, void *userdata, Errand **ret);

/* The same for an order that another host has passed on. It is about domains of this host only. Nothing
 * changes before errand_permit(): `ready` says that it waits for that. NULL: it may begin. */
int errand_new_passed_on(Errands *all, const Order *order, ErrandDone done, OperationReady ready,
        void *userdata, Errand **ret);
/* See waiter_permit(). */
void errand_permit(Errand *e, uint64_t expiry_usec);

/* True once the domain may have changed. From then on the order is finished and recorded, also when
 * nobody waits. */
bool errand_has_begun(const Errand *e);

/* The requester is gone, and the order has begun. But another host that was told to begin may still wait. Then it
 * drops the order. */
void errand_recall(const Errand *e);

/* The requester is gone. If nothing has begun, the order is recorded as cancelled, for this
 * reason. */
Errand *errand_cancel(Errand *e, const char *reason);

/* Records nothing. What has begun goes on. Takes NULL, returns NULL. */
Errand *errand_free(Errand *e);
