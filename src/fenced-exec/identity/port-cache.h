/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Caches which domain was last seen at a host network interface or with a vsock CID. This is only a hint for which
 * domain to query first; without it, each request would wait for the hypervisor to report on all domains. */

#include "base.h"
#include "worker-protocol.h"

enum { PORTS_MAX = 4096 };

typedef struct Port {
        char name[WORKER_PORT_SIZE];
        char uuid[WORKER_UUID_SIZE];
} Port;

/* Zero-initialize. */
typedef struct PortCache {
        Port *entries;
        size_t n;
} PortCache;

void port_cache_done(PortCache *p);

/* Replaces the contents with a LIST_PORTS result. Changes nothing if out of memory. */
void port_cache_replace(PortCache *p, const WorkerRecord *records, size_t n);

/* Evicts the oldest entry beyond PORTS_MAX. */
void port_cache_learn(PortCache *p, const char *name, const char *uuid);

/* The UUID of the domain, or NULL. Valid until the next change. */
const char *port_cache_find(const PortCache *p, const char *name);
