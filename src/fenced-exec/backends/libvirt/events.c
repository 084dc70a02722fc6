/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "backends/libvirt/events.h"

#include "backends/libvirt/hypervisor.h"
#include "backends/workers/worker.h"

#include <string.h>

#define RESPAWN_USEC USEC_PER_SEC

struct DomainEvents {
        DomainEvents *next;
        Backend *backend;
        const char *worker_path;
        DomainEventHandler handler;
        void *userdata;
        Worker *worker;
        sd_event_source *spawn;
        bool lost;
};

static void on_event(Worker *w, const WorkerEvent *event, const WorkerRecord *records, void *userdata) {
        const DomainEvents *e = userdata;
        WorkerRecord record = { .state = (uint8_t) event->state,
                .saved = strcmp(event->proof, WORKER_SAVED) == 0 };

        memcpy(record.name, event->name, sizeof(record.name));
        memcpy(record.uuid, event->uuid, sizeof(record.uuid));
        e->handler(wire_is_uuid(record.uuid) ? &record : NULL, e->userdata);
}

static void on_lost(Worker *w, const char *why, void *userdata) {
        DomainEvents *e = userdata;

        if (e->worker)
                worker_abandon(TAKE(e->worker, NULL));
        e->lost = true;
        event_arm(e->spawn, event_now(e->backend->event) + RESPAWN_USEC);
}

static int on_spawn(sd_event_source *s, uint64_t usec, void *userdata) {
        static const WorkerOwner owner = { .event = on_event, .lost = on_lost };
        DomainEvents *e = userdata;
        pid_t pid;
        int fd;

        if (e->lost)
                e->handler(NULL, e->userdata);
        if (hypervisor_spawn(e->worker_path, e->backend->address, true, &fd, &pid) < 0 ||
                worker_new(e->backend->event, fd, pid, &owner, e, &e->worker) < 0)
                on_lost(NULL, NULL, e);
        return 0;
}

int domain_events_add(DomainEvents **list, Backend *b, const char *worker_path, DomainEventHandler handler,
        void *userdata) {
        DomainEvents *e = malloc(sizeof(*e));

        if (!e)
                return -ENOMEM;
        *e = (DomainEvents){ *list, backend_ref(b), worker_path, handler, userdata };
        *list = e;
        return sd_event_add_time(b->event, &e->spawn, CLOCK_MONOTONIC, 0, USEC_PER_MSEC, on_spawn, e);
}

DomainEvents *domain_events_free(DomainEvents *list) {
        while (list) {
                DomainEvents *e = TAKE(list, list->next);

                if (e->worker)
                        worker_abandon(e->worker);
                sd_event_source_disable_unref(e->spawn);
                backend_unref(e->backend);
                free(e);
        }
        return NULL;
}
