/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "backends/backend.h"
#include "basic/hash.h"
#include "worker/describe.h"

int backend_init(Backend *b, const BackendType *type, sd_event *event, const char *address) {
        *b = (Backend){ .type = type, .n_ref = 1, .event = sd_event_ref(event), .address = strdup(address) };
        return b->address ? 0 : -ENOMEM;
}

Backend *backend_ref(Backend *b) {
        b->n_ref++;
        return b;
}

Backend *backend_unref(Backend *b) {
        if (!b || --b->n_ref > 0)
                return NULL;
        const Backend base = *b;
        b->type->free(b);
        free(base.address);
        sd_event_unref(base.event);
        return NULL;
}

int task_new(
        Backend *b, const TaskRequest *request, const TaskHandler *handler, void *userdata, Task **ret) {
        Task *t;

        if (!backend_supports(b, request->kind))
                return -EOPNOTSUPP;
        trace_job(request->trace, b->address, request->kind, request->target, request->request);
        int r = b->type->submit(b, request, &t);
        if (r < 0)
                return r;
        *t = (Task){ .backend = backend_ref(b),
                .handler = handler,
                .userdata = userdata,
                .granted = request->granted,
                .trace = request->trace };
        *ret = t;
        return 0;
}

void task_report(Task *t, const WorkerEvent *result, const WorkerRecord *records) {
        const TaskHandler *handler = TAKE(t->handler, NULL);

        trace_result(t->trace, t->backend->address, result);
        if (handler)
                handler->done(t, result, records, t->userdata);
}

void task_grant(Task *t) {
        trace_log(t->trace, "Granting %s its next step.", t->backend->address);
        t->granted = true;
        t->backend->type->grant(t);
}

void task_restart(Task *t, Restart restart, uint32_t wait_msec) {
        trace_log(t->trace, "The domain %s.", restart_describe(restart));
        t->backend->type->restart(t, restart, wait_msec);
}

void task_hang_up(Task *t) {
        if (t->backend->type->hang_up)
                t->backend->type->hang_up(t);
}

void task_let_wait(Task *t) {
        t->backend->type->let_wait(t);
}

Task *task_cancel(Task *t) {
        if (t) {
                trace_log(t->trace, "No longer waiting for %s.", t->backend->address);
                t->handler = NULL;
                t->backend->type->cancel(t);
        }
        return NULL;
}

static size_t slot_of(const char *target) {
        return hash32_add(HASH32_INIT, target) % LOCATION_CACHE_SIZE;
}

void location_cache_store(
        LocationCache *cache, const char *target, const Backend *backend, const Lookup *domain) {
        size_t i = slot_of(target);
        CachedLocation *location = cache->slots[i] ? cache->slots[i] : malloc(sizeof(*location));

        if (!location)
                return;
        *location = (CachedLocation){ .backend = backend, .domain = *domain };
        COPY_STRING(location->target, target);
        cache->slots[i] = location;
}

void location_cache_remove(LocationCache *cache, const char *target) {
        if (location_cache_find(cache, target))
                free(TAKE(cache->slots[slot_of(target)], NULL));
}

void location_cache_clear(LocationCache *cache) {
        for (size_t i = 0; i < LOCATION_CACHE_SIZE; i++)
                free(TAKE(cache->slots[i], NULL));
}

const CachedLocation *location_cache_find(const LocationCache *cache, const char *target) {
        const CachedLocation *location = cache->slots[slot_of(target)];

        return location && streq(location->target, target) ? location : NULL;
}

void backends_replace(Backends *backends, Backend *const *list, size_t n) {
        for (size_t i = 0; i < backends->n; i++)
                backend_unref(backends->list[i]);
        for (size_t i = 0; i < n; i++)
                backends->list[i] = list[i];
        backends->n = n;
        location_cache_clear(&backends->locations);
}

bool backends_have_peers(const Backends *backends) {
        for (size_t i = 0; i < backends->n; i++)
                if (backends->list[i]->type->is_peer)
                        return true;
        return false;
}

uint64_t event_now(sd_event *event) {
        uint64_t now = 0;

        (void) sd_event_now(event, CLOCK_MONOTONIC, &now);
        return now;
}

int event_add_timer(sd_event *event, sd_event_source **ret, uint64_t accuracy_usec,
        sd_event_time_handler_t handler, void *userdata) {
        int r = sd_event_add_time(event, ret, CLOCK_MONOTONIC, UINT64_MAX, accuracy_usec, handler, userdata);

        return r < 0 ? r : sd_event_source_set_enabled(*ret, SD_EVENT_OFF);
}

void event_arm(sd_event_source *timer, uint64_t at_usec) {
        (void) sd_event_source_set_time(timer, at_usec);
        (void) sd_event_source_set_enabled(timer, SD_EVENT_ONESHOT);
}

/* sd-event watches the pidfd of a one-shot source with EPOLLONESHOT, and drops that event if it arrives while sd-event handles the
 * SIGCHLD of a worker. Only a source that was disabled is registered anew. */
int event_add_exit(sd_event *event, sd_event_source **source, pid_t pid, sd_event_child_handler_t handler,
        void *userdata) {
        int r = sd_event_add_child(event, source, pid, WEXITED, handler, userdata);

        if (r < 0)
                return r;
        r = sd_event_source_set_enabled(*source, SD_EVENT_OFF);
        return r < 0 ? r : sd_event_source_set_enabled(*source, SD_EVENT_ON);
}

uint64_t backends_bit(const Backends *backends, const Backend *b) {
        for (size_t i = 0; i < backends->n; i++)
                if (backends->list[i] == b)
                        return UINT64_C(1) << i;
        return 0;
}
