/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* A request begins in request_start(), and passes through the states of RequestState. Every reply frees it. */

#include "basic/log.h"
#include "basic/names.h"
#include "request/authorization.h"
#include "request/monitor.h"
#include "request/node-request.h"
#include "request/reply.h"
#include "worker/intent-log.h"
#include "worker/outcome.h"

#include <stdio.h>

/* Short, because all hosts must answer together and have just answered the lookup. */
#define ABSENCE_USEC (3 * USEC_PER_SEC)
/* The host that will start the domain waits for its grant only briefly (GRANT_WAIT_USEC). */
#define START_LOCK_TIMEOUT_USEC (2 * USEC_PER_SEC)

/* For the list that finds the names of members. It allows for a worker's fallback from a hung libvirt, and keeps another
 * hypervisor that hangs from blocking the fence. */
#define MEMBER_LIST_USEC (5 * USEC_PER_SEC)
/* A guest's list holds its channel. The inventory stands in for a peer that is slower than this. */
#define PEER_LIST_USEC (3 * USEC_PER_SEC)

#define INTENT_LOG_POLL_USEC (50 * USEC_PER_MSEC)

static const char too_many_requests[] = "too many requests are waiting for the hypervisors";
static const char answered_before[] = "the same request was answered a moment ago";

static bool wants_labels(const RequestContext *request) {
        return policy_uses_labels(request->initial_policy) ||
               policy_uses_labels(request->dispatcher->rules.policy);
}

/* During a callback, `waiter` is gone before the state changes. */
bool request_has_operation(const RequestContext *request) {
        return (request->state == REQUEST_OPERATING || request->state == REQUEST_LOCKING) && request->waiter;
}

/* A reboot that the decision has turned into an off still restarts the domain later. */
static void follow_decided_action(RequestContext *request) {
        if (request->fence.action == ACTION_REBOOT && request->decision.action == ACTION_OFF)
                request->fence.was_reboot = true;
        request->fence.action = request->decision.action;
}

bool request_has_started(const RequestContext *request) {
        return request->termination.result != 0 ||
               (request_has_operation(request) && waiter_started(request->waiter));
}

static int start_query(RequestContext *request);
static void execute_step(RequestContext *request, Step step, const char *why);

static uint64_t now_usec(const RequestContext *request) {
        return event_now(request->dispatcher->event);
}

static uint64_t deadline_within(const RequestContext *request, uint64_t usec) {
        uint64_t end = now_usec(request) + usec;

        return end < request->fence.deadline_usec ? end : request->fence.deadline_usec;
}

static bool is_allowed_by(
        const Policy *policy, const RequestContext *request, const LookupResult *found, Reason *ret_reason) {
        return authorize_target(policy, &request->fence.requester, (Action) request->fence.action, found,
                       ret_reason) == VERDICT_ALLOW &&
               request_node_is_found(request, policy, found, ret_reason);
}

/* Both the policy at the time of the request and the current policy must allow it. */
static bool is_allowed(const RequestContext *request, const LookupResult *found, Reason *ret_reason) {
        const Policy *initial = request->initial_policy, *current = request->dispatcher->rules.policy;

        return is_allowed_by(initial, request, found, ret_reason) &&
               (current == initial || is_allowed_by(current, request, found, ret_reason));
}

bool request_is_allowed_on(const RequestContext *request, const Lookup *domain, Reason *ret_reason) {
        return is_allowed(
                request, &(LookupResult){ request->fence.target, RESOLVE_FOUND, domain }, ret_reason);
}

static const ReplyCacheEntry *find_cached_reply(const RequestContext *request) {
        return reply_cache_find(&request->dispatcher->reply_cache, &request->fence, now_usec(request));
}

/* Replies and frees the request if it was answered a moment ago. */
static bool reply_from_cache(RequestContext *request) {
        const ReplyCacheEntry *answered = find_cached_reply(request);

        if (!answered)
                return false;
        request_record(request, AUDIT_DONE, "allow", answered_before, "repeated", NULL);
        request_reply_with(request, &(RequestResult){ .reply = answered->reply, .reason = answered_before });
        return true;
}

/* A pending operation is joined instead. */
static bool may_be_repeated(const RequestContext *request) {
        return action_kills((Action) request->fence.action) && request->termination.result == 0 &&
               !operation_is_pending(request->dispatcher->operations, &request->fence);
}

/* Finds an earlier attempt that has terminated a domain which the requester may still fence. */
static bool find_earlier_attempt(const RequestContext *request, CompletedRequest *ret, Reason *ret_reason) {
        if (!may_be_repeated(request) ||
                !completed_request_find(request->dispatcher->completed_requests, &request->fence, ret))
                return false;
        const Lookup domain = lookup_of_domain(ret->result.name, ret->result.uuid, ret->result.labels);
        return request_is_allowed_on(request, &domain, ret_reason);
}

/* Makes its termination that of this request, and writes the audit record. */
static void adopt_earlier_attempt(RequestContext *request, const CompletedRequest *earlier) {
        const ReplyCacheEntry *answered = find_cached_reply(request);
        char id[AUDIT_ID_SIZE];

        memcpy(request->fence.name, earlier->result.name, sizeof(request->fence.name));
        memcpy(request->fence.uuid, earlier->result.uuid, sizeof(request->fence.uuid));
        memcpy(request->fence.backend, earlier->backend, sizeof(request->fence.backend));
        request->is_repeated = true;
        request->termination = result_restore(&earlier->result, 0);
        request->termination.result = WORKER_ALREADY_FENCED;
        request->termination.power = POWER_OFF;
        if (earlier->is_final)
                request->termination.act.migration = WORKER_MIGRATION_NONE;
        audit_id_text(earlier->id, id);
        (void) snprintf(request->termination.message, sizeof(request->termination.message),
                "The domain was destroyed for request %s", id);
        if (answered && answered->reply == REPLY_SUCCESS)
                request_record(request, AUDIT_DONE, "allow", answered_before, "repeated", NULL);
        else
                outcome_record(request->dispatcher->audit, &request->fence, &request->termination);
}

/* True if the lookup shows a domain as stopped, but the worker of an earlier executor has yet to record its kill. */
static bool has_unrecorded_kill(const RequestContext *request, const QueryResult *result) {
        for (size_t i = 0; i < result->n_asked; i++) {
                const Lookup *lookup = &result->lookups[i];
                bool is_stopped_here =
                        lookup->kind == LOOKUP_FOUND && !lookup->other_host && lookup->power != POWER_ON;

                if (is_stopped_here && may_be_repeated(request) &&
                        intent_log_is_killing_for(lookup->uuid, &request->fence))
                        return true;
        }
        return false;
}

/* Continues where an earlier attempt has ended. That needs no lookup, which blocks during a slow start. */
static bool resume_earlier_attempt(RequestContext *request) {
        CompletedRequest earlier;
        Reason reason = {};

        if (!find_earlier_attempt(request, &earlier, &reason))
                return false;
        request->allowed = true;
        memcpy(request->fence.group, reason.group, sizeof(request->fence.group));
        adopt_earlier_attempt(request, &earlier);
        execute_step(request, decision_repeated(&request->decision, earlier.is_final), NULL);
        return true;
}

static int on_retry_timer(sd_event_source *s, uint64_t usec, void *userdata) {
        RequestContext *request = userdata;

        request->retry_timer = sd_event_source_disable_unref(request->retry_timer);
        if (!resume_earlier_attempt(request))
                execute_step(request, STEP_LOCATE, NULL);
        return 0;
}

static int retry_at(RequestContext *request, uint64_t usec, const char *reason) {
        request_set_state(request, REQUEST_PAUSED);
        trace_request(&request->fence, "Trying again shortly: %s.", reason);
        return sd_event_add_time(request->dispatcher->event, &request->retry_timer, CLOCK_MONOTONIC, usec, 1,
                on_retry_timer, request);
}

/* Executes the steps that need no lookup result. why: for STEP_FAIL_BLOCKED and STEP_RETRY, or NULL. */
static void execute_step(RequestContext *request, Step step, const char *why) {
        int r = 0;

        follow_decided_action(request);
        if (step == STEP_LOCATE || step == STEP_VERIFY)
                r = start_query(request);
        else if (step == STEP_RETRY)
                r = retry_at(request, request->decision.retry_usec,
                        why ? why : "the domain is migrating, or has just moved");
        else if (step == STEP_REPLY_OFF)
                request_reply_off(request);
        else
                request_fail(request, why ? why : "cannot prove that the domain runs on no host",
                        FENCE_CAUSE_UNPROVEN);
        if (r < 0)
                request_fail(request, too_many_requests, FENCE_CAUSE_BUSY);
}

/* The absence proof or the start lock has failed. */
static void execute_blocked(RequestContext *request, const char *why) {
        execute_step(request, decision_blocked(&request->decision, now_usec(request)), why);
}

static void on_absence_done(const char *why, void *userdata) {
        RequestContext *request = userdata;

        request->proof = NULL;
        if (why) {
                execute_blocked(request, why);
                return;
        }
        request_set_state(request, REQUEST_PROVEN);
        execute_step(request, decision_proven(&request->decision), NULL);
}

static size_t add_uuid(char (*uuids)[DOMAIN_UUID_SIZE], size_t n, const char *uuid) {
        for (size_t i = 0; i < n; i++)
                if (uuid_equal(uuids[i], uuid))
                        return n;
        memcpy(uuids[n], uuid, sizeof(*uuids));
        return n + 1;
}

static bool has_namesake(const RequestContext *request) {
        return inventory_has_namesake(
                &request->dispatcher->inventory, request->fence.target, request->fence.uuid);
}

/* Covers every domain that the name means. Each host may define it with a UUID of its own. */
static void prove_absence(RequestContext *request, const QueryResult *result) {
        char uuids[1 + 2 * BACKENDS_MAX][DOMAIN_UUID_SIZE];
        size_t n =
                inventory_uuids(&request->dispatcher->inventory, request->fence.target, uuids, BACKENDS_MAX);
        bool may_be_incomplete = n == BACKENDS_MAX;

        n = add_uuid(uuids, n, request->fence.uuid);
        for (size_t i = 0; i < result->n_asked; i++)
                if (result->lookups[i].kind == LOOKUP_FOUND)
                        n = add_uuid(uuids, n, result->lookups[i].uuid);
        request_set_state(request, REQUEST_PROVING);
        trace_request(&request->fence, "Proving that the domain runs on no host.");
        const AbsenceRequest proof = { .trace = fence_request_trace(&request->fence),
                .uuids = uuids,
                .n_uuids = n,
                .deadline_usec = deadline_within(request, ABSENCE_USEC),
                .fence = fence_request_wish(&request->fence),
                .done = on_absence_done,
                .userdata = request };
        if (may_be_incomplete || absence_new(request->backends, &proof, &request->proof) < 0)
                execute_blocked(request, NULL);
}

static void on_operation_done(const WorkerEvent *result, void *userdata) {
        RequestContext *request = userdata;
        Step step = decision_operated(&request->decision, result, now_usec(request));

        request->waiter = NULL;
        request->start_lock = absence_free(request->start_lock);
        if (!result->act.recorded && (step == STEP_VERIFY || step == STEP_REPLY_RESULT))
                outcome_record(request->dispatcher->audit, &request->fence, result);
        if (step == STEP_RETRY && result->act.was_cut_off)
                log_notice("Repeating the request for %s: %s.", request->fence.name, result->message);
        if (step == STEP_VERIFY) {
                request->termination = *result;
                request->termination.result = WORKER_OFF_PROVEN;
        }
        if (step == STEP_REPLY_RESULT) {
                Outcome outcome =
                        outcome_of_operation((Action) request->fence.action, (WorkerResult) result->result);
                request_reply_with(request, &(RequestResult){ .reply = outcome.reply, .event = result });
        } else
                execute_step(request, step, result->act.was_cut_off ? result->message : NULL);
}

static void on_forwarded_ready(void *userdata) {
        const RequestContext *request = userdata;

        request->ready(request->userdata);
}

static void on_start_lock_done(const char *why, void *userdata) {
        RequestContext *request = userdata;

        request->start_lock = NULL;
        if (!why) {
                request_set_state(request, REQUEST_OPERATING);
                waiter_grant(request->waiter, UINT64_MAX);
                return;
        }
        request->waiter = waiter_free(request->waiter);
        execute_blocked(request, why);
}

/* One backend is ready to start the domain. If the lock cannot be requested, the operation times out. */
static void on_ready_to_start(void *userdata) {
        RequestContext *request = userdata;
        const LockSet set = inventory_lock_set(&request->dispatcher->inventory, &request->fence);

        trace_request(&request->fence, "Taking the start lock on the other hosts.");
        const AbsenceRequest lock = { .trace = fence_request_trace(&request->fence),
                .uuids = set.uuids,
                .n_uuids = set.n,
                .deadline_usec = deadline_within(request, START_LOCK_TIMEOUT_USEC),
                .skipped = backends_bit(request->backends, waiter_backend(request->waiter)),
                .lock_start = true,
                .needs_reply = request->decision.lock == START_LOCK_ALL_HOSTS,
                .done = on_start_lock_done,
                .userdata = request };
        int r = absence_new(request->backends, &lock, &request->start_lock);
        if (r >= 0)
                request_set_state(request, REQUEST_LOCKING);
        else if (r == -EOPNOTSUPP)
                waiter_grant(request->waiter, UINT64_MAX);
}

static FenceLimitVerdict charge_fence_limit(const RequestContext *request) {
        Dispatcher *dispatcher = request->dispatcher;

        if (request->fence.action == ACTION_ON || operation_exists(dispatcher->operations, &request->fence))
                return FENCE_LIMIT_OK;
        return fence_limit_check(dispatcher->fence_limit, &dispatcher->rules.settings->fence_limit,
                &request->fence, now_usec(request));
}

/* The reply is a failure rather than a denial, because the requester may retry. */
static void reply_rate_limited(RequestContext *request, FenceLimitVerdict verdict) {
        const char *reason = fence_limit_reason(verdict);

        if (fence_limit_should_report(request->dispatcher->fence_limit, verdict, now_usec(request)))
                request_record(request, AUDIT_STORM, NULL, reason, NULL, NULL);
        request_record_failure(request, FENCE_CAUSE_RATE_LIMIT, reason);
        request->allowed = false;
        request_reply(request, REPLY_FAILURE);
}

static void submit_operation(RequestContext *request, Backend *backend) {
        const Dispatcher *dispatcher = request->dispatcher;
        FenceRequest *fence = &request->fence;
        bool needs_lock = request->decision.lock != START_LOCK_NONE;

        if (reply_from_cache(request))
                return;
        FenceLimitVerdict verdict = charge_fence_limit(request);
        if (verdict != FENCE_LIMIT_OK) {
                reply_rate_limited(request, verdict);
                return;
        }
        request_set_state(request, REQUEST_OPERATING);
        /* A forwarded off or on keeps what the forwarding host has decided. */
        if (fence->action == ACTION_REBOOT)
                fence->exclusive = !backend->type->is_peer &&
                                   inventory_is_on_peer(&dispatcher->inventory, fence->name, fence->uuid);
        else if (request->decision.has_peers)
                fence->exclusive = request->decision.discards || needs_lock;

        OperationReady ready = request->ready ? on_forwarded_ready : needs_lock ? on_ready_to_start : NULL;
        if (operation_join(dispatcher->operations, fence, backend, wants_labels(request), ready,
                    on_operation_done, request, &request->waiter) < 0)
                request_fail(request, "too many operations are in progress", FENCE_CAUSE_BUSY);
        else
                waiter_settle(request->waiter);
}

static void record_lookup(RequestContext *request, const QueryResult *result) {
        LocationCache *cache = &request->backends->locations;

        if (result->outcome == RESOLVE_AMBIGUOUS || result->outcome == RESOLVE_TWICE ||
                result->outcome == RESOLVE_NOT_FOUND)
                location_cache_remove(cache, request->fence.target);
        if (!result->domain)
                return;
        memcpy(request->fence.name, result->domain->name, sizeof(request->fence.name));
        memcpy(request->fence.uuid, result->domain->uuid, sizeof(request->fence.uuid));
        COPY_STRING(request->fence.backend, result->backend->type->name);
        for (size_t i = 0; i < result->n_asked; i++)
                if (result->lookups[i].kind == LOOKUP_FOUND)
                        inventory_record_lookup(&request->dispatcher->inventory, &result->lookups[i],
                                request->inventory_serial);
        if (result->certain)
                location_cache_store(cache, request->fence.target, result->backend, result->domain);
}

/* known: the domain that had this name last, or NULL. */
static Step decide_after_lookup(
        RequestContext *request, const QueryResult *result, const CachedLocation *known) {
        const Inventory *inventory = &request->dispatcher->inventory;
        FenceRequest *fence = &request->fence;
        Lookup lookups[BACKENDS_MAX];
        Located located = { result->outcome, lookups, result->n_asked,
                result->domain ? (size_t) (result->domain - result->lookups) : 0 };

        if (result->outcome == RESOLVE_NOT_FOUND && known) {
                memcpy(fence->name, known->domain.name, sizeof(fence->name));
                memcpy(fence->uuid, known->domain.uuid, sizeof(fence->uuid));
                /* An undefined domain may run under another name. */
                located.known = !inventory_is_undefined(inventory, &known->domain);
        }
        memcpy(lookups, result->lookups, located.n * sizeof(*lookups));
        bool is_status_on = fence->action == ACTION_STATUS && lookups[located.index].power == POWER_ON;
        if (request->decision.has_peers && !is_status_on) {
                inventory_annotate(inventory, fence->name[0] ? fence->name : fence->target,
                        fence->uuid[0] ? fence->uuid : fence->target, lookups, located.n);
                located.has_namesake = has_namesake(request);
        }
        Step step = decision_located(&request->decision, &located, now_usec(request));
        follow_decided_action(request);
        return step;
}

/* Without peers, the worker waits for that record. */
static bool must_wait_for_earlier_attempt(const RequestContext *request, const QueryResult *result) {
        return request->decision.has_peers &&
               now_usec(request) + INTENT_LOG_POLL_USEC < request->fence.deadline_usec &&
               has_unrecorded_kill(request, result);
}

static void retry_lookup(RequestContext *request, const QueryResult *result) {
        size_t i = request->decision.index;
        bool waits_for_host = result->outcome != RESOLVE_TWICE && i < result->n_asked &&
                              lookup_is_missing(&result->lookups[i]);
        char why[WORKER_MESSAGE_SIZE];

        if (waits_for_host)
                (void) snprintf(why, sizeof(why), "waiting for %.120s to answer, or to be confirmed as down",
                        result->backends[i]->address);
        execute_step(request, STEP_RETRY, waits_for_host ? why : NULL);
}

static void on_resolved(const QueryResult *result, void *userdata) {
        RequestContext *request = userdata;
        /* Nothing more is done or revealed unless another instance was found. */
        bool authorized = request->decision.step == STEP_VERIFY && !result->domain;
        Reason reason = {};
        CachedLocation known;

        request->query = NULL;
        if (must_wait_for_earlier_attempt(request, result)) {
                if (retry_at(request, now_usec(request) + INTENT_LOG_POLL_USEC,
                            "an earlier attempt has yet to record its kill") < 0)
                        request_fail(request, too_many_requests, FENCE_CAUSE_BUSY);
                return;
        }
        if (resume_earlier_attempt(request))
                return;
        record_lookup(request, result); /* before authorization, which uses the cache */
        LookupResult found = lookup_result_of(result, request->fence.target, &request->backends->locations);
        if (!found.domain && !found.cached &&
                inventory_find(&request->dispatcher->inventory, request->fence.target, &known))
                found.cached = &known;
        if (!authorized && !is_allowed(request, &found, &reason)) {
                bool is_known = found.domain || found.cached || result->outcome == RESOLVE_AMBIGUOUS ||
                                result->outcome == RESOLVE_TWICE;

                request_deny_delayed(request, &reason, is_known);
                return;
        }
        const Objection objection = request_find_objection(request, result, found.cached);
        if (objection.cause != FENCE_CAUSE_NONE) {
                request_refuse(request, &objection);
                return;
        }
        if (request_node_is_disputed(request, result)) {
                request_fail(request, request->dispute, FENCE_CAUSE_DISPUTED);
                return;
        }
        if (result->domain) {
                trace_request(&request->fence, "Authorized for %s (%s): %s.", result->domain->name,
                        result->domain->uuid, reason.text);
                request->allowed = true;
                memcpy(request->fence.group, reason.group, sizeof(request->fence.group));
        }

        Step step = decide_after_lookup(request, result, authorized ? NULL : found.cached);
        switch (step) {
        case STEP_OPERATE:
                submit_operation(request, result->backends[request->decision.index]);
                break;
        case STEP_PROVE:
                prove_absence(request, result);
                break;
        case STEP_RETRY:
                retry_lookup(request, result);
                break;
        case STEP_REPLY_STATUS:
                request_reply_status(request, result, reason.text);
                break;
        case STEP_FAIL_NOT_FOUND:
                request_reply_not_found(request, found.cached, result->last_error);
                break;
        case STEP_FAIL_UNREACHABLE:
                request_fail_unreachable(request, result);
                break;
        case STEP_FAIL_AMBIGUOUS:
                request_fail(request, resolve_outcome_reason(result->outcome), FENCE_CAUSE_AMBIGUOUS);
                break;
        default:
                execute_step(request, step, NULL);
        }
}

/* "Running" holds whatever other hosts would reply, unless they have a different domain of that name. */
static void on_cached_status(const QueryResult *result, void *userdata) {
        bool runs = result->outcome == RESOLVE_FOUND && result->domain->power == POWER_ON &&
                    !result->domain->migration;
        RequestContext *request = userdata;

        request->query = NULL;
        if (runs)
                record_lookup(request, result);
        if (runs && !has_namesake(request))
                on_resolved(result, request);
        else if (start_query(request) < 0)
                request_fail(request, too_many_requests, FENCE_CAUSE_BUSY);
}

static TaskRequest task_request_of(const RequestContext *request) {
        const FenceRequest *fence = &request->fence;
        const Trace trace = fence_request_trace(fence);

        if (fence->action == ACTION_MONITOR)
                return (TaskRequest){ WORKER_JOB_PING, fence->deadline_usec, .trace = trace };
        if (fence->action == ACTION_LIST)
                return (TaskRequest){ WORKER_JOB_LIST,
                        request->decision.has_peers ? deadline_within(request, PEER_LIST_USEC)
                                                    : fence->deadline_usec,
                        .labels = wants_labels(request), .trace = trace };
        return (TaskRequest){ WORKER_JOB_RESOLVE, fence->deadline_usec,
                .target = request->decision.step == STEP_VERIFY ? fence->uuid : fence->target,
                .claim = &request->claim, .labels = wants_labels(request),
                .precedes_act = action_changes_power((Action) fence->action), .trace = trace };
}

/* With peers, a status request first asks only the host where the domain was found last. */
static bool start_cached_status_query(RequestContext *request) {
        const TaskRequest task = task_request_of(request);

        request_set_state(request, REQUEST_LOCATING);
        request->inventory_serial = request->dispatcher->inventory.serial;
        return request->fence.action == ACTION_STATUS && request->decision.has_peers &&
               query_new_cached(request->backends, &task, on_cached_status, request, &request->query) >= 0;
}

static bool use_kept_lookup(RequestContext *request) {
        const TaskRequest task = task_request_of(request);

        if (!request->kept_lookup ||
                !query_hand_over(request->kept_lookup, request->backends, &task, on_resolved, request))
                return false;
        request_set_state(request, REQUEST_LOCATING);
        trace_request(&request->fence, "Using the lookup that preceded the callback.");
        request->query = TAKE(request->kept_lookup, NULL);
        return true;
}

/* Sends the request's ping, list or lookup to all its backends. */
static int start_query(RequestContext *request) {
        const TaskRequest task = task_request_of(request);
        bool patient =
                action_has_target((Action) request->fence.action) && request->decision.wait != WAIT_FOR_NONE;
        QueryDone done = task.kind == WORKER_JOB_PING   ? request_reply_monitor
                         : task.kind == WORKER_JOB_LIST ? request_reply_list
                                                        : on_resolved;

        COPY_STRING(request->fence.backend, request->backends->list[0]->type->name);
        request_set_state(request, REQUEST_LOCATING);
        request->inventory_serial = request->dispatcher->inventory.serial;
        int r = query_new(request->backends, &task, patient, done, request, &request->query);
        if (r < 0)
                return r;
        if (request->decision.wait == WAIT_FOR_ALL)
                query_wait_for_all(request->query);
        return 0;
}

static int fail_as_busy(RequestContext *request) {
        request_record_failure(request, FENCE_CAUSE_BUSY, too_many_requests);
        return request_reply_at(request, REPLY_FAILURE, request->start_usec);
}

/* The target is a domain. */
static int request_proceed(RequestContext *request) {
        if (find_earlier_attempt(request, &(CompletedRequest){}, &(Reason){}))
                return retry_at(request, 0, "an earlier attempt has terminated the domain");
        if (use_kept_lookup(request) || start_cached_status_query(request))
                return 0;
        return start_query(request) >= 0 ? 0 : fail_as_busy(request);
}

static int translate_and_proceed(RequestContext *request, const QueryResult *list) {
        Reason reason;

        if (request_translate_node(request, list, &reason))
                return request_proceed(request);
        request_record_failure(request, FENCE_CAUSE_NODE_CONFLICT, reason.text);
        return request_reply_at(request, REPLY_DENIED, request->start_usec);
}

static void on_members_listed(const QueryResult *result, void *userdata) {
        RequestContext *request = userdata;

        request->query = NULL;
        if (result->n_answered == 0)
                request_fail(request,
                        "cannot list the members to find the node. With a pair in Nodes= for each member, no list is needed",
                        FENCE_CAUSE_UNREACHABLE);
        else if (translate_and_proceed(request, result) < 0)
                request_reply(request, REPLY_FAILURE);
}

static int list_members(RequestContext *request) {
        /* A platform is the only backend, and its login may be slow. */
        const TaskRequest task = { WORKER_JOB_LIST,
                request->backends->list[0]->type->is_platform ? request->fence.deadline_usec
                                                              : deadline_within(request, MEMBER_LIST_USEC),
                .labels = wants_labels(request), .trace = fence_request_trace(&request->fence) };

        request_set_state(request, REQUEST_LOCATING);
        return query_new(request->backends, &task, false, on_members_listed, request, &request->query) >= 0
                       ? 0
                       : fail_as_busy(request);
}

static int request_start(RequestContext *request) {
        const Requester *requester = &request->fence.requester;
        const Policy *current_policy = request->dispatcher->rules.policy;
        Action action = (Action) request->fence.action;
        Reason reason = {};

        if (requester->unknown[0]) {
                if (action != ACTION_NULL)
                        request_record_failure(request, FENCE_CAUSE_UNIDENTIFIED, requester->unknown);
                return request_reply_at(request, REPLY_FAILURE, request->start_usec);
        }
        if (policy_check_requester(request->initial_policy, requester, action, &reason) != VERDICT_ALLOW ||
                policy_check_requester(current_policy, requester, action, &reason) != VERDICT_ALLOW) {
                request_record_denial(request, &reason, true);
                return request_reply_at(request, REPLY_DENIED, request->start_usec);
        }
        /* fence_virtd replies with failure. Agents send this first to synchronize a serial line. It is not recorded, so
         * that it does not bury the audit records of real decisions. */
        if (action == ACTION_NULL)
                return request_reply_at(request, REPLY_FAILURE, request->start_usec);
        if (request->origin == REQUEST_UNRECORDED)
                return request_proceed(request);
        if (request->node.is_target)
                node_users_add(&request->dispatcher->node_users, current_policy, requester);
        else if (action == ACTION_MONITOR)
                node_users_remove(&request->dispatcher->node_users, requester);
        if (!request->node.is_target || !action_has_target(action))
                return request_proceed(request);
        return request_node_needs_list(request) ? list_members(request)
                                                : translate_and_proceed(request, NULL);
}

static int request_create(Dispatcher *dispatcher, RequestOrigin origin, const FenceRequest *fence,
        const RequestedNode *node, Query *lookup, Policy *initial_policy, RequestDone done,
        OperationReady ready, void *userdata, RequestContext **ret) {
        Backends *backends = origin == REQUEST_FORWARDED ? &dispatcher->local : &dispatcher->backends;
        _cleanup_(request_freep) RequestContext *request = malloc(sizeof(*request));

        if (!request) {
                query_free(lookup);
                return -ENOMEM;
        }
        *request = (RequestContext){ .dispatcher = dispatcher,
                .backends = backends,
                .origin = origin,
                .fence = *fence,
                .node = *node,
                .kept_lookup = lookup,
                .initial_policy = policy_ref(initial_policy),
                .done = done,
                .ready = ready,
                .userdata = userdata,
                .start_usec = event_now(dispatcher->event) };
        request->decision = (Decision){ .action = (Action) fence->action,
                .has_peers = backends_have_peers(backends),
                .may_move = backends->n > 1,
                .deadline_usec = fence->deadline_usec,
                .jitter_usec = fence->id[1] * USEC_PER_MSEC + fence->id[2] };
        LIST_INSERT_HEAD(&dispatcher->requests, request, entry);
        trace_request(fence, "The requester is authenticated. The deadline is in %.1f s.",
                ((double) fence->deadline_usec - (double) request->start_usec) / USEC_PER_SEC);
        int r = request_start(request);
        if (r < 0)
                return r;
        *ret = TAKE(request, NULL);
        return 0;
}

int request_new(Dispatcher *dispatcher, const FenceRequest *fence, const RequestedNode *node, Query *lookup,
        Policy *initial_policy, RequestDone done, void *userdata, RequestContext **ret) {
        return request_create(
                dispatcher, REQUEST_DIRECT, fence, node, lookup, initial_policy, done, NULL, userdata, ret);
}

int request_new_unrecorded(Dispatcher *dispatcher, const FenceRequest *fence, const RequestedNode *node,
        Policy *initial_policy, RequestDone done, void *userdata, RequestContext **ret) {
        assert(fence->action == ACTION_LIST || fence->action == ACTION_MONITOR);
        return request_create(dispatcher, REQUEST_UNRECORDED, fence, node, NULL, initial_policy, done, NULL,
                userdata, ret);
}

int request_new_forwarded(Dispatcher *dispatcher, const FenceRequest *fence, RequestDone done,
        OperationReady ready, void *userdata, RequestContext **ret) {
        return request_create(dispatcher, REQUEST_FORWARDED, fence, &(RequestedNode){}, NULL,
                dispatcher->rules.policy, done, ready, userdata, ret);
}

void request_revoke(const RequestContext *request) {
        if (request_has_operation(request))
                waiter_revoke(request->waiter);
}

void request_grant(RequestContext *request, uint64_t expiry_usec) {
        if (request_has_operation(request))
                waiter_grant(request->waiter, expiry_usec);
}
