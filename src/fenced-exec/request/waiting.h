/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Describes the fences that have not been answered yet, for the health model. */

#include "request/pipeline.h"

typedef enum RequestWait {
        REQUEST_WAITS_FOR_ANSWER, /* of a host or backend that is silent */
        REQUEST_WAITS_FOR_LOOKUP,
        REQUEST_WAITS_FOR_OPERATION,
        REQUEST_WAITS_FOR_PROOF, /* that no other host runs the domain */
} RequestWait;

typedef struct WaitingRequest {
        const FenceRequest *request;
        RequestWait wait;
        const char *backend; /* for which it waits, or "" */
} WaitingRequest;

enum { WAITING_REQUESTS_MAX = 16 };

/* The oldest off and reboot requests that this host has received itself. They are valid until the event loop continues. */
size_t dispatcher_list_waiting(
        const Dispatcher *dispatcher, WaitingRequest ret[static WAITING_REQUESTS_MAX]);
