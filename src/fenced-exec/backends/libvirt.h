/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The backends for libvirt, one for each URI. Their workers are fenced-worker processes. All functions borrow the worker's path. */

#include "backends/worker-queue.h"

/* Call queue_configure() before the first job. */
int hypervisor_new(sd_event *event, const char *worker_path, const char *uri, Backend **ret);

/* Creates a backend for each URI in the settings. A URI that stays configured keeps its workers. On failure nothing changes. */
int libvirt_load(Backends *backends, sd_event *event, const char *worker_path, const Settings *settings);

/* Keeps a worker for each URI that reports lifecycle events. */
typedef struct DomainEvents DomainEvents;

/* record: NULL if events may have been missed. */
typedef void (*DomainEventHandler)(const WorkerRecord *record, void *userdata);

/* Prepends to *list. */
int domain_events_add(DomainEvents **list, Backend *b, const char *worker_path, DomainEventHandler handler,
        void *userdata);
DomainEvents *domain_events_free(DomainEvents *list);
