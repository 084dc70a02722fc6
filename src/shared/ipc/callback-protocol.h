/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Protocol of fenced-callback, which connects to guests for the multicast listener, since that has no network access.
 * Each callback uses its own SOCK_SEQPACKET connection: the executor sends a CallbackRequest and passes its end to the
 * listener, which receives the CallbackReply. */

#include "ipc/ipc.h"

/* Nothing can listen on this port. A connection to it only makes the kernel ask for the guest's MAC address. */
enum { CALLBACK_PORT_NONE = 0 };

typedef struct CallbackRequest {
        uint16_t family; /* AF_INET or AF_INET6 */
        uint16_t port; /* host order; or CALLBACK_PORT_NONE */
        uint32_t ifindex; /* the scope of an IPv6 link-local address, else 0 */
        uint8_t address[16]; /* network order; AF_INET: the first 4 bytes, the rest zero */
        uint64_t deadline_usec; /* CLOCK_MONOTONIC. A later connection might reach the guest's next agent */
} CallbackRequest;

typedef struct CallbackReply {
        /* 0: a non-blocking TCP socket is attached (SCM_RIGHTS), perhaps not connected yet. Else an
         * errno: EPERM for a forbidden address, EBUSY for too many calls, ETIME after the deadline, ... */
        int32_t error;
} CallbackReply;

static_assert(sizeof(CallbackRequest) == 32, "see IPC_VERSION");
static_assert(sizeof(CallbackReply) == 4, "see IPC_VERSION");

/* Has the effect of --allow-local on fenced-callback and the listener, and leaves ExecStart= to other drop-ins. */
#define ALLOW_LOCAL_VARIABLE "FENCE_VIRT_ALLOW_LOCAL"

static inline bool environment_allows_local(void) {
        return streq(getenv(ALLOW_LOCAL_VARIABLE) ?: "", "1");
}
