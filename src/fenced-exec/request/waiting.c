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

static WaitingFence describe(const RequestContext *request) {
        if (request->state == REQUEST_OPERATING || request->state == REQUEST_LOCKING) {
                const Backend *b = waiter_backend(request->waiter);

                return (WaitingFence){ &request->fence,
                        b->unresponsive ? FENCE_WAITS_FOR_ANSWER : FENCE_WAITS_FOR_OPERATION, b->address };
        }
        const Backend *silent = find_silent_backend(request);
        if (silent)
                return (WaitingFence){ &request->fence, FENCE_WAITS_FOR_ANSWER, silent->address };
        return (WaitingFence){ &request->fence,
                request->state == REQUEST_PROVING ? FENCE_WAITS_FOR_PROOF : FENCE_WAITS_FOR_LOOKUP, "" };
}

/* The list begins with the newest request, so the last ones that are stored are the oldest. */
size_t dispatcher_list_waiting(const Dispatcher *dispatcher, WaitingFence ret[static WAITING_FENCES_MAX]) {
        const RequestContext *request;
        size_t n = 0;

        LIST_FOREACH(request, &dispatcher->requests, entry)
                if (action_kills((Action) request->fence.action) && !request->is_forwarded &&
                        request->state > REQUEST_NEW && request->state < REQUEST_PROVEN)
                        ret[n++ % WAITING_FENCES_MAX] = describe(request);
        return n < WAITING_FENCES_MAX ? n : WAITING_FENCES_MAX;
}
