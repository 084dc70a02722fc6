/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Every host hears a multicast request, and the guest believes the host that calls back first. That
 * should be the host on which the target runs, so that host answers Open at once. A host that only
 * knows the domain waits one second, all others wait two. A host that would deny the request
 * behaves like one that does not know the domain. */

#include "request/context.h"

typedef void (*MulticastDelayDone)(void *userdata);

typedef struct MulticastDelay {
        Dispatcher *dispatcher;
        const FenceRequest *request;
        const Policy *policy;
        const Backends *where; /* it is looked for */
        MulticastDelayDone done;
        void *userdata;
        sd_event_source *timer;
        struct Query *query;
        uint64_t began_usec;
        bool yields; /* to a host where the target runs */
} MulticastDelay;

/* Sets what is not set yet. Calls back later, unless it fails. */
int multicast_delay_start(MulticastDelay *t);
void multicast_delay_done(MulticastDelay *t);
