/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Protocol of fence-virt-verdict.socket, over SOCK_SEQPACKET: one query and one reply. The service examines this host as "fence-virtctl
 * status" does, which the executor is not allowed to. The executor passes the result to its peers without reading it. */

#include "ipc/ipc.h"

enum { VERDICT_TEXT_MAX = 32768 };

/* How much longer than its timeout a verdict may take: for the start of the service, and for its calls to systemd. It is not taken from the
 * examination: with less time than the status there has, a healthy libvirt would be reported as slow. */
#define VERDICT_MARGIN_USEC (3 * USEC_PER_SEC)

typedef struct VerdictQuery {
        uint64_t timeout_usec; /* as for "status" */
} VerdictQuery;

typedef struct HostVerdict {
        char text[VERDICT_TEXT_MAX +
                  1]; /* JSON, see docs/internals/peer-protocol.md; "" if the host could not be examined */
} HostVerdict;
