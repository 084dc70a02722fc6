/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/dispatcher.h"
#include "request/node-check.h"
#include "request/reply.h"

/* A backend may not answer queries about a domain while killing it. So an off request can still be waiting for its
 * lookup when a reboot decides whether to restart the domain. */
static bool wants_off(const RequestContext *request, const FenceRequest *reboot) {
        const char *target = request->fence.target;
        bool is_same_target = uuid_equal(target, reboot->uuid) || streq(target, reboot->name);

        if (request->state != REQUEST_LOCATING || fence_request_wish(&request->fence) != ACTION_OFF ||
                !is_same_target)
                return false;
        const CachedLocation *location = location_cache_find(&request->backends->locations, target);
        const Lookup domain = location && uuid_equal(location->domain.uuid, reboot->uuid)
                                      ? location->domain
                                      : lookup_of_domain(reboot->name, reboot->uuid, "");
        return request_is_allowed_on(request, &domain, &(Reason){});
}

static bool is_wanted_off(const FenceRequest *reboot, void *userdata) {
        const Dispatcher *dispatcher = userdata;
        const RequestContext *request;

        LIST_FOREACH(request, &dispatcher->requests, entry)
                if (wants_off(request, reboot))
                        return true;
        return false;
}

static RequestContext *find_unsubmitted_request_from(const Dispatcher *dispatcher, const char *uuid) {
        RequestContext *request;

        LIST_FOREACH(request, &dispatcher->requests, entry)
                if (!request_has_started(request) && !request_has_operation(request) &&
                        request->state < REQUEST_DELAYED &&
                        action_changes_power((Action) request->fence.action) &&
                        uuid_equal(requester_uuid(&request->fence.requester), uuid))
                        break;
        return request;
}

/* Fails the requests of a terminated domain that have no operation yet. The scan restarts after each, since a reply can
 * free other requests. */
static void on_domain_terminated(const char *uuid, void *userdata) {
        RequestContext *request;

        while ((request = find_unsubmitted_request_from(userdata, uuid)))
                request_fail(request, "the requester was fenced before the operation started",
                        FENCE_CAUSE_REQUESTER_FENCED);
}

static bool is_waiting_fence(const RequestContext *request) {
        bool is_locating = request->state == REQUEST_LOCATING || request->state == REQUEST_PAUSED;

        return action_kills((Action) request->fence.action) && request->origin == REQUEST_DIRECT &&
               is_locating && event_now(request->dispatcher->event) < request->fence.deadline_usec;
}

static bool may_fence(const RequestContext *request, const KnownDomain *known, Reason *ret_reason) {
        if (!streq(request->fence.target, known->name) && !uuid_equal(request->fence.target, known->uuid))
                return false;
        const Lookup domain = lookup_of_domain(known->name, known->uuid, known->labels);
        return request_is_allowed_on(request, &domain, ret_reason);
}

bool dispatcher_find_waiting(const Dispatcher *dispatcher, uint32_t node, DomainFilter filter,
        void *userdata, FenceRequest *ret) {
        const RequestContext *request;
        Reason reason = {};

        LIST_FOREACH(request, &dispatcher->requests, entry)
                for (size_t i = 0; is_waiting_fence(request) && i < dispatcher->inventory.n; i++) {
                        const KnownDomain *known = &dispatcher->inventory.list[i];
                        bool ran_there = known->node == node && known->flags & DOMAIN_RUNNING;

                        if (!ran_there && request->decision.blocking_node != node)
                                continue;
                        if (!may_fence(request, known, &reason) || !filter(known->uuid, userdata))
                                continue;
                        *ret = request->fence;
                        COPY_STRING(ret->name, known->name);
                        memcpy(ret->uuid, known->uuid, sizeof(ret->uuid));
                        memcpy(ret->group, reason.group, sizeof(ret->group));
                        return true;
                }
        return false;
}

int dispatcher_init(Dispatcher *dispatcher, sd_event *event, Audit *audit) {
        dispatcher->event = event;
        dispatcher->audit = audit;
        LIST_INIT(&dispatcher->requests);
        int r = operations_new(audit, &dispatcher->backends, &dispatcher->inventory, is_wanted_off,
                on_domain_terminated, dispatcher, &dispatcher->operations);
        return r < 0 ? r : fence_limit_new(&dispatcher->fence_limit);
}

void dispatcher_done(Dispatcher *dispatcher) {
        node_check_free(dispatcher->watch.check);
        sightings_store_done(&dispatcher->sightings_store);
        sightings_done(&dispatcher->sightings);
        inventory_done(&dispatcher->inventory);
        node_users_done(&dispatcher->node_users);
        operations_free(dispatcher->operations);
        backends_replace(&dispatcher->backends, NULL, 0);
        backends_replace(&dispatcher->local, NULL, 0);
        rules_done(&dispatcher->rules);
        fence_limit_free(dispatcher->fence_limit);
        audit_free(dispatcher->audit);
}
