/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The state of a Host, shared by host.c and host-write.c. */

#include "peers/host.h"
#include "peers/message-layout.h"
#include "peers/negotiation.h"

#include <sys/queue.h>

struct Host {
        Backend backend;
        PeerLink *link;
        const HostOwner *owner;
        void *userdata;
        sd_event_source *answer_down; /* answers the tasks of a host that is down */

        uint64_t connect_timeout_usec;
        LIST_HEAD(, HostTask) tasks;
        sd_event_source *watch; /* pings the peer while there are tasks */
        bool pinged; /* and has sent nothing since */
        uint64_t return_usec; /* by when it should have recovered without fencing */

        bool connected; /* HELLO was received, and the following fields are valid */
        HostId id;
        uint64_t boot, incarnation, last_usec; /* from the header of its last message */
        int version;
        int64_t offset_usec;
        Clocks clocks;
        GroupDigests groups;
};
