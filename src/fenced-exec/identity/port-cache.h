/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Remembers which domain was last seen at a network interface of the host, or with a vsock CID.
 * This only says which domain to ask about first. Without it, each request would wait until the
 * hypervisor has answered for all domains. */

#include "base.h"
#include "worker-protocol.h"

enum { PORTS_MAX = 4096 };

typedef struct Port {
        char name[WORKER_PORT_SIZE];
        char uuid[WORKER_UUID_SIZE];
} Port;

/* Zero is empty. */
typedef struct PortCache {
        Port *entries;
        size_t n;
} PortCache;

void port_cache_done(PortCache *p);

/* Replaces everything by an answer to LIST_PORTS. Changes nothing if there is no memory. */
void port_cache_replace(PortCache *p, const WorkerRecord *records, size_t n);

/* Forgets the oldest if there are more than PORTS_MAX. */
void port_cache_learn(PortCache *p, const char *name, const char *uuid);

/* The UUID of the domain, or NULL. Valid until the next change. */
const char *port_cache_find(const PortCache *p, const char *name);
