/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/waiting.h"
#include "request/reply.h"

/* NULL if all answer. */
static const Backend *find_silent_backend(const RequestContext *request) {
        const Backend *silent = NULL;

        for (size_t i = 0; i < request->backends->n; i++) {
                const Backend *b = request->backends->list[i];

                if (b->unresponsive && !b->off &&
                        (!silent || (b->node != 0 && b->node == request->decision.blocking_node)))
                        silent = b;
        }
        return silent;
}

static WaitingRequest describe(const RequestContext *request) {
        if (request->state == REQUEST_OPERATING || request->state == REQUEST_LOCKING) {
                const Backend *b = waiter_backend(request->waiter);

                return (WaitingRequest){ &request->fence,
                        b->unresponsive ? REQUEST_WAITS_FOR_ANSWER : REQUEST_WAITS_FOR_OPERATION,
                        b->address };
        }
        const Backend *silent = find_silent_backend(request);
        if (silent)
                return (WaitingRequest){ &request->fence, REQUEST_WAITS_FOR_ANSWER, silent->address };
        return (WaitingRequest){ &request->fence,
                request->state == REQUEST_PROVING ? REQUEST_WAITS_FOR_PROOF : REQUEST_WAITS_FOR_LOOKUP, "" };
}

/* The list begins with the newest request, so the last ones that are stored are the oldest. */
size_t dispatcher_list_waiting(
        const Dispatcher *dispatcher, WaitingRequest ret[static WAITING_REQUESTS_MAX]) {
        const RequestContext *request;
        size_t n = 0;

        LIST_FOREACH(request, &dispatcher->requests, entry)
                if (action_kills((Action) request->fence.action) && request->origin == REQUEST_DIRECT &&
                        request->state > REQUEST_NEW && request->state < REQUEST_PROVEN)
                        ret[n++ % WAITING_REQUESTS_MAX] = describe(request);
        return n < WAITING_REQUESTS_MAX ? n : WAITING_REQUESTS_MAX;
}
