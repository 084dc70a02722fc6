/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Keeps a worker for each libvirt URI that reports lifecycle events. */

#include "backends/backend.h"

typedef struct DomainEvents DomainEvents;

/* record: NULL if events may have been missed. */
typedef void (*DomainEventHandler)(const WorkerRecord *record, void *userdata);

/* Prepends to *list. Borrows the path. */
int domain_events_add(DomainEvents **list, Backend *b, const char *worker_path, DomainEventHandler handler,
        void *userdata);
DomainEvents *domain_events_free(DomainEvents *list);
