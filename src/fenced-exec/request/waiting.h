/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Describes the fences that have not been answered yet, for the health model. */

#include "request/pipeline.h"

typedef enum FenceWait {
        FENCE_WAITS_FOR_ANSWER, /* of a host or backend that is silent */
        FENCE_WAITS_FOR_LOOKUP,
        FENCE_WAITS_FOR_OPERATION,
        FENCE_WAITS_FOR_PROOF, /* that no other host runs the domain */
} FenceWait;

typedef struct WaitingFence {
        const FenceRequest *request;
        FenceWait wait;
        const char *backend; /* for which it waits, or "" */
} WaitingFence;

enum { WAITING_FENCES_MAX = 16 };

/* The oldest off and reboot requests that this host has received itself. They are valid until the event loop continues. */
size_t dispatcher_list_waiting(const Dispatcher *dispatcher, WaitingFence ret[static WAITING_FENCES_MAX]);
