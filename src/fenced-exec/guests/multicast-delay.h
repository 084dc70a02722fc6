/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Delays the reply to a multicast request. Every host receives the request, and the guest uses the first host that
 * connects back. So the host that runs the target answers Open at once, a host where it is only defined waits one
 * second, and all others wait two, including a host that would deny the request. */

#include "request/pipeline.h"

typedef void (*MulticastDelayDone)(void *userdata);

typedef struct MulticastDelay {
        Dispatcher *dispatcher;
        const FenceRequest *request;
        const Policy *policy;
        const Backends *where; /* to look up the target */
        MulticastDelayDone done;
        void *userdata;
        sd_event_source *timer;
        struct Query *query;
        uint64_t began_usec;
        bool yields; /* to a host where the target runs */
} MulticastDelay;

/* Fills in the remaining fields. On success, `done` is called later. */
int multicast_delay_start(MulticastDelay *t);
void multicast_delay_done(MulticastDelay *t);
