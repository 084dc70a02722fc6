/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "names.h"
#include "outcome.h"
#include "request/authorization.h"
#include "request/monitor.h"
#include "request/repetition.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

/* Short, because all hosts must answer together and have just answered the lookup. */
#define ABSENCE_USEC (3 * USEC_PER_SEC)
/* The host that will start the domain waits for its grant only briefly (GRANT_WAIT_USEC). */
#define START_LOCK_TIMEOUT_USEC (2 * USEC_PER_SEC)

#define INTENT_LOG_POLL_USEC (50 * USEC_PER_MSEC)

static const char too_many[] = "too many requests are waiting for the hypervisors";

static bool wants_labels(const RequestContext *e) {
        return policy_uses_labels(e->then) || policy_uses_labels(e->all->rules.policy);
}

bool request_has_started(const RequestContext *e) {
        return e->killed.result != 0 || (e->waiter && waiter_started(e->waiter));
}

static int ask(RequestContext *e);
static void execute(RequestContext *e, Step step, const char *why);
static bool resume_repeated(RequestContext *e);

static uint64_t now_usec(const RequestContext *e) {
        return event_now(e->all->event);
}

static uint64_t deadline_within(const RequestContext *e, uint64_t usec) {
        return now_usec(e) + usec < e->request.deadline_usec ? now_usec(e) + usec : e->request.deadline_usec;
}

static int on_retry(sd_event_source *s, uint64_t usec, void *userdata) {
        RequestContext *e = userdata;

        e->retry = sd_event_source_disable_unref(e->retry);
        if (!resume_repeated(e))
                execute(e, STEP_LOCATE, NULL);
        return 0;
}

/* Executes the steps that need no lookup result. why: for STEP_FAIL_BLOCKED. */
static void execute(RequestContext *e, Step step, const char *why) {
        int r = 0;

        e->request.action = e->decision.action;
        if (step == STEP_LOCATE || step == STEP_VERIFY)
                r = ask(e);
        else if (step == STEP_RETRY)
                r = sd_event_add_time(
                        e->all->event, &e->retry, CLOCK_MONOTONIC, e->decision.retry_usec, 1, on_retry, e);
        else if (step == STEP_REPLY_OFF)
                request_reply_off(e);
        else
                request_fail(e, why ? why : "cannot prove that the domain runs on no host", "failed");
        if (r < 0)
                request_fail(e, too_many, "failed");
}

static void on_proof(const char *why, void *userdata) {
        RequestContext *e = userdata;

        e->absence = NULL;
        execute(e, why ? decision_blocked(&e->decision, now_usec(e)) : decision_proven(&e->decision), why);
}

static size_t add_uuid(char (*uuids)[DOMAIN_UUID_SIZE], size_t n, const char *uuid) {
        for (size_t i = 0; i < n; i++)
                if (strcasecmp(uuids[i], uuid) == 0)
                        return n;
        memcpy(uuids[n], uuid, sizeof(*uuids));
        return n + 1;
}

static Namesakes find_namesakes(const RequestContext *e) {
        return inventory_namesakes(&e->all->inventory, e->request.target, e->request.uuid);
}

/* Covers every domain that has or had this name: it may have been renamed or redefined. */
static void prove(RequestContext *e, const QueryResult *seen) {
        char uuids[1 + BACKENDS_MAX + NAMESAKES_MAX][DOMAIN_UUID_SIZE];
        size_t n_known = inventory_uuids(&e->all->inventory, e->request.target, uuids, NAMESAKES_MAX),
               n = add_uuid(uuids, n_known, e->request.uuid);

        for (size_t i = 0; i < seen->n_asked; i++)
                if (seen->lookups[i].kind == LOOKUP_FOUND)
                        n = add_uuid(uuids, n, seen->lookups[i].uuid);
        if (n_known == NAMESAKES_MAX || absence_new(e->where, uuids, n, deadline_within(e, ABSENCE_USEC),
                                                NULL, on_proof, e, &e->absence) < 0)
                execute(e, decision_blocked(&e->decision, now_usec(e)), NULL);
}

static void on_operated(const WorkerEvent *result, void *userdata) {
        RequestContext *e = userdata;
        Step step = decision_operated(&e->decision, result, now_usec(e));

        e->waiter = NULL;
        e->absence = absence_free(e->absence);
        if (!result->recorded && (step == STEP_VERIFY || step == STEP_REPLY_RESULT))
                outcome_record(e->all->audit, &e->request, result);
        if (step == STEP_VERIFY) {
                e->killed = *result;
                e->killed.result = WORKER_OFF_PROVEN;
        }
        if (step == STEP_REPLY_RESULT) {
                Outcome o = outcome_of_operation((Action) e->request.action, (WorkerResult) result->result);
                request_reply_with(e, &(RequestResult){ .reply = o.reply, .event = result });
        } else
                execute(e, step, NULL);
}

static void on_ready(void *userdata) {
        const RequestContext *e = userdata;

        e->ready(e->userdata);
}

static void on_locked(const char *why, void *userdata) {
        RequestContext *e = userdata;

        e->absence = NULL;
        if (!why) {
                waiter_grant(e->waiter, UINT64_MAX);
                return;
        }
        e->waiter = waiter_free(e->waiter);
        execute(e, decision_blocked(&e->decision, now_usec(e)), why);
}

/* One backend is ready to start the domain. If the lock cannot be requested, the operation times out. */
static void on_startable(void *userdata) {
        RequestContext *e = userdata;
        const LockSet set = inventory_lock_set(&e->all->inventory, &e->request);

        if (absence_new_locked(e->where, waiter_backend(e->waiter), set.uuids, set.n,
                    e->decision.lock == START_LOCK_ALL_HOSTS, deadline_within(e, START_LOCK_TIMEOUT_USEC),
                    NULL, on_locked, e, &e->absence) == -EOPNOTSUPP)
                waiter_grant(e->waiter, UINT64_MAX);
}

/* Applies the fence rate limit. The reply is a failure rather than a denial, because the requester may retry. */
static bool is_rate_limited(RequestContext *e) {
        Dispatcher *all = e->all;
        uint64_t now = event_now(all->event);

        if (e->request.action == ACTION_ON || operation_exists(all->operations, &e->request))
                return false;
        FenceLimitVerdict verdict = fence_limit_check(
                all->fence_limit, &all->rules.settings->fence_limit, &e->request.requester, now);
        if (verdict == FENCE_LIMIT_OK)
                return false;
        const char *reason = fence_limit_reason(verdict);
        if (fence_limit_should_report(all->fence_limit, verdict, now))
                request_record(e, AUDIT_STORM, NULL, reason, NULL, NULL);
        request_record(e, AUDIT_DENIED, "deny", reason, "denied", NULL);
        e->allowed = false;
        request_reply(e, REPLY_FAILURE);
        return true;
}

static void operate(RequestContext *e, Backend *b) {
        if (repetition_reply_from_cache(e) || is_rate_limited(e))
                return;
        /* A forwarded off or on keeps what the forwarding host has decided. */
        if (e->request.action == ACTION_REBOOT)
                e->request.exclusive = !b->type->is_peer && inventory_is_on_peer(&e->all->inventory,
                                                                    e->request.name, e->request.uuid);
        else if (e->decision.has_peers)
                e->request.exclusive = e->decision.discards || e->decision.lock != START_LOCK_NONE;
        OperationReady ready = e->ready                              ? on_ready
                               : e->decision.lock != START_LOCK_NONE ? on_startable
                                                                     : NULL;
        if (operation_join(e->all->operations, &e->request, b, wants_labels(e), ready, on_operated, e,
                    &e->waiter) < 0)
                request_fail(e, "too many operations are in progress", "failed");
        else
                waiter_settle(e->waiter);
}

/* Both the policy at the time of the request and the current policy must allow it. */
static Verdict authorize(const RequestContext *e, const LookupResult *found, Reason *ret_why) {
        const Policy *now = e->all->rules.policy;
        Action action = (Action) e->request.action;
        Verdict v = authorize_target(e->then, &e->request.requester, action, found, ret_why);

        return v != VERDICT_ALLOW || now == e->then
                       ? v
                       : authorize_target(now, &e->request.requester, action, found, ret_why);
}

static bool find_repeated(const RequestContext *e, CompletedRequest *ret, Reason *ret_why) {
        Lookup domain;
        const LookupResult found = {
                .text = e->request.target, .outcome = RESOLVE_FOUND, .domain = &domain
        };

        return repetition_find(e, ret, &domain) && authorize(e, &found, ret_why) == VERDICT_ALLOW;
}

/* Continues where an earlier attempt has ended. That needs no lookup, which blocks during a slow start. */
static bool resume_repeated(RequestContext *e) {
        CompletedRequest earlier;
        Reason why = {};

        if (!find_repeated(e, &earlier, &why))
                return false;
        e->allowed = true;
        memcpy(e->request.group, why.group, sizeof(e->request.group));
        repetition_adopt(e, &earlier);
        execute(e, decision_repeated(&e->decision, earlier.is_final), NULL);
        return true;
}

/* A backend may not answer queries about a domain while killing it. So an off request can still be waiting for its
 * lookup when a reboot decides whether to restart the domain. */
static bool wants_off(const RequestContext *e, const FenceRequest *o) {
        const char *target = e->request.target;
        const CachedLocation *location = location_cache_find(&e->where->locations, target);
        Lookup domain = { .kind = LOOKUP_FOUND };
        const LookupResult found = { .text = target, .outcome = RESOLVE_FOUND, .domain = &domain };
        Reason why = {};

        if (!e->query || e->request.action != ACTION_OFF ||
                (strcasecmp(target, o->uuid) != 0 && strcmp(target, o->name) != 0))
                return false;
        if (location && strcasecmp(location->domain.uuid, o->uuid) == 0)
                domain = location->domain;
        else {
                memcpy(domain.name, o->name, sizeof(domain.name));
                memcpy(domain.uuid, o->uuid, sizeof(domain.uuid));
        }
        return authorize(e, &found, &why) == VERDICT_ALLOW;
}

static bool is_wanted_off(const FenceRequest *o, void *userdata) {
        const Dispatcher *all = userdata;
        const RequestContext *e;

        LIST_FOREACH(e, &all->list, entry)
                if (wants_off(e, o))
                        return true;
        return false;
}

/* Fails the requests of a terminated domain that have no operation yet. The scan restarts after each, since a reply can
 * free other requests. */
static void on_died(const char *uuid, void *userdata) {
        const Dispatcher *all = userdata;
        RequestContext *e;

        do {
                LIST_FOREACH(e, &all->list, entry)
                        if (!request_has_started(e) && !e->waiter && !e->later &&
                                action_changes_power((Action) e->request.action) &&
                                strcasecmp(requester_uuid(&e->request.requester), uuid) == 0)
                                break;
                if (e)
                        request_fail(
                                e, "the requester was fenced before the operation started", "cancelled");
        } while (e);
}

static void record_lookup(RequestContext *e, const QueryResult *result) {
        LocationCache *m = &e->where->locations;

        if (result->outcome == RESOLVE_AMBIGUOUS || result->outcome == RESOLVE_TWICE ||
                result->outcome == RESOLVE_NOT_FOUND)
                location_cache_remove(m, e->request.target);
        if (!result->domain)
                return;
        memcpy(e->request.name, result->domain->name, sizeof(e->request.name));
        memcpy(e->request.uuid, result->domain->uuid, sizeof(e->request.uuid));
        (void) snprintf(e->request.backend, sizeof(e->request.backend), "%s", result->backend->type->name);
        for (size_t i = 0; i < result->n_asked; i++)
                if (result->lookups[i].kind == LOOKUP_FOUND)
                        inventory_record_lookup(
                                &e->all->inventory, &result->lookups[i], e->inventory_serial);
        if (result->certain)
                location_cache_store(m, e->request.target, result->backend, result->domain);
}

static Step decide(RequestContext *e, const QueryResult *result, const CachedLocation *known) {
        const Inventory *inventory = &e->all->inventory;
        Lookup lookups[BACKENDS_MAX];
        Located l = { result->outcome, lookups, result->n_asked,
                result->domain ? (size_t) (result->domain - result->lookups) : 0 };

        if (result->outcome == RESOLVE_NOT_FOUND && known) {
                memcpy(e->request.name, known->domain.name, sizeof(e->request.name));
                memcpy(e->request.uuid, known->domain.uuid, sizeof(e->request.uuid));
                l.known = !inventory_is_undefined(
                        inventory, &known->domain); /* otherwise it may run under another name */
        }
        memcpy(lookups, result->lookups, l.n * sizeof(*lookups));
        if (e->decision.has_peers &&
                !(e->request.action == ACTION_STATUS && lookups[l.index].power == POWER_ON)) {
                inventory_annotate(inventory, e->request.name[0] ? e->request.name : e->request.target,
                        e->request.uuid[0] ? e->request.uuid : e->request.target, lookups, l.n);
                l.namesakes = find_namesakes(e);
        }
        Step step = decision_located(&e->decision, &l, now_usec(e));
        e->request.action = e->decision.action;
        return step;
}

/* Without peers, the worker waits for that record. */
static bool waits_for_earlier_attempt(RequestContext *e, const QueryResult *result) {
        uint64_t next = now_usec(e) + INTENT_LOG_POLL_USEC;

        return e->decision.has_peers && next < e->request.deadline_usec &&
               repetition_is_unrecorded(e, result) &&
               sd_event_add_time(e->all->event, &e->retry, CLOCK_MONOTONIC, next, 1, on_retry, e) >= 0;
}

static void on_resolved(const QueryResult *result, void *userdata) {
        RequestContext *e = userdata;
        /* Nothing more is done or revealed unless another instance was found. */
        bool authorized = e->decision.step == STEP_VERIFY && !result->domain;
        Reason why = {};
        CachedLocation known;

        e->query = NULL;
        if (waits_for_earlier_attempt(e, result) || resume_repeated(e))
                return;
        record_lookup(e, result); /* before authorization, which uses the cache */
        LookupResult found = lookup_result_of(result, e->request.target, &e->where->locations);
        if (!found.domain && !found.cached && inventory_find(&e->all->inventory, e->request.target, &known))
                found.cached = &known;
        if (!authorized && authorize(e, &found, &why) != VERDICT_ALLOW) {
                request_deny_in_time(e, why.text);
                return;
        }
        if (result->domain) {
                e->allowed = true;
                memcpy(e->request.group, why.group, sizeof(e->request.group));
        }

        Step step = decide(e, result, authorized ? NULL : found.cached);
        switch (step) {
        case STEP_OPERATE:

                operate(e, result->backends[e->decision.index]);
                break;
        case STEP_PROVE:
                prove(e, result);
                break;
        case STEP_REPLY_STATUS:
                request_reply_status(e, result, why.text);
                break;
        case STEP_FAIL_NOT_FOUND:
                request_reply_not_found(e, found.cached, result->last_error);
                break;
        case STEP_FAIL_UNREACHABLE:
                request_fail_unreachable(e, result);
                break;
        case STEP_FAIL_AMBIGUOUS:
                request_fail(e, resolve_outcome_reason(result->outcome), "ambiguous");
                break;
        default:
                execute(e, step, NULL);
        }
}

/* "Running" holds whatever other hosts would reply, unless they have a different domain of that name. */
static void on_there(const QueryResult *result, void *userdata) {
        bool runs = result->outcome == RESOLVE_FOUND && result->domain->power == POWER_ON &&
                    !result->domain->migration;
        RequestContext *e = userdata;

        e->query = NULL;
        if (runs)
                record_lookup(e, result);
        if (runs && find_namesakes(e) == NAMESAKES_NONE)
                on_resolved(result, e);
        else if (ask(e) < 0)
                request_fail(e, too_many, "failed");
}

static TaskRequest query_of(const RequestContext *e) {
        bool pings = e->request.action == ACTION_MONITOR, lists = e->request.action == ACTION_LIST;

        return (TaskRequest){ .kind = pings   ? WORKER_JOB_PING
                                      : lists ? WORKER_JOB_LIST
                                              : WORKER_JOB_RESOLVE,
                .target = pings || lists                    ? NULL
                          : e->decision.step == STEP_VERIFY ? e->request.uuid
                                                            : e->request.target,
                .labels = !pings && wants_labels(e),
                .deadline_usec = e->request.deadline_usec };
}

static int ask_first(RequestContext *e) {
        const TaskRequest request = query_of(e);

        e->inventory_serial = e->all->inventory.serial;
        return e->request.action == ACTION_STATUS && backends_have_peers(e->where)
                       ? query_new_there(e->where, &request, on_there, e, &e->query)
                       : -ENOENT;
}

static int ask(RequestContext *e) {
        const TaskRequest request = query_of(e);

        (void) snprintf(e->request.backend, sizeof(e->request.backend), "%s", e->where->list[0]->type->name);
        e->inventory_serial = e->all->inventory.serial;
        int r = query_new(e->where, &request,
                action_has_target((Action) e->request.action) && e->decision.wait != WAIT_FOR_NONE,
                request.kind == WORKER_JOB_PING   ? monitor_on_pinged
                : request.kind == WORKER_JOB_LIST ? request_on_listed
                                                  : on_resolved,
                e, &e->query);
        if (r >= 0 && e->decision.wait == WAIT_FOR_ALL)
                query_wait_for_all(e->query);
        return r;
}

static int begin(RequestContext *e) {
        const Requester *who = &e->request.requester;
        Action action = (Action) e->request.action;
        Reason why = {};

        if (who->unknown[0]) {
                if (action != ACTION_NULL)
                        request_record(e, AUDIT_FAILED, NULL, who->unknown, "failed", NULL);
                return request_reply_at(e, REPLY_FAILURE, e->began_usec);
        }
        if (policy_check_requester(e->then, who, action, &why) != VERDICT_ALLOW ||
                policy_check_requester(e->all->rules.policy, who, action, &why) != VERDICT_ALLOW) {
                request_record_denial(e, why.text);
                return request_reply_at(e, REPLY_DENIED, e->began_usec);
        }
        /* fence_virtd replies with failure. Agents send this first to synchronize a serial line. It is not recorded, so
         * that it does not bury the audit records of real decisions. */
        if (action == ACTION_NULL)
                return request_reply_at(e, REPLY_FAILURE, e->began_usec);
        if (find_repeated(e, &(CompletedRequest){}, &why))
                return sd_event_add_time(e->all->event, &e->retry, CLOCK_MONOTONIC, 0, 1, on_retry, e);
        if (ask_first(e) >= 0 || ask(e) >= 0)
                return 0;
        request_record(e, AUDIT_FAILED, "allow", too_many, "failed", NULL);
        return request_reply_at(e, REPLY_FAILURE, e->began_usec);
}

/* Allocates a request from the template `like`. */
static int make(const RequestContext *like, RequestContext **ret) {
        _cleanup_(request_freep) RequestContext *e = calloc(1, sizeof(*e));

        if (!e)
                return -ENOMEM;
        *e = *like;
        policy_ref(e->then);
        e->began_usec = event_now(e->all->event);
        e->decision = (Decision){ .action = (Action) e->request.action,
                .has_peers = backends_have_peers(e->where),
                .may_move = e->where->n > 1,
                .deadline_usec = e->request.deadline_usec,
                .jitter_usec = e->request.id[1] * USEC_PER_MSEC };
        LIST_INSERT_HEAD(&e->all->list, e, entry);
        int r = begin(e);
        if (r < 0)
                return r;
        *ret = TAKE(e, NULL);
        return 0;
}

int request_new(Dispatcher *all, const FenceRequest *request, Policy *then, RequestDone done, void *userdata,
        RequestContext **ret) {
        const RequestContext like = { .all = all,
                .where = &all->backends,
                .request = *request,
                .then = then,
                .done = done,
                .userdata = userdata };

        return make(&like, ret);
}

int request_new_forwarded(Dispatcher *all, const FenceRequest *request, RequestDone done,
        OperationReady ready, void *userdata, RequestContext **ret) {
        const RequestContext like = { .all = all,
                .where = &all->here,
                .request = *request,
                .then = all->rules.policy,
                .done = done,
                .ready = ready,
                .userdata = userdata };

        return make(&like, ret);
}

void request_revoke(const RequestContext *e) {
        if (e->waiter)
                waiter_revoke(e->waiter);
}

void request_grant(RequestContext *e, uint64_t expiry_usec) {
        if (e->waiter)
                waiter_grant(e->waiter, expiry_usec);
}

static bool is_waiting_fence(const RequestContext *e) {
        return (e->request.action == ACTION_OFF || e->request.action == ACTION_REBOOT) &&
               e->where == &e->all->backends && (e->query || e->retry) &&
               now_usec(e) < e->request.deadline_usec;
}

static bool may_fence(const RequestContext *e, const KnownDomain *known, Reason *ret_why) {
        Lookup domain = { .kind = LOOKUP_FOUND };
        const LookupResult found = {
                .text = e->request.target, .outcome = RESOLVE_FOUND, .domain = &domain
        };

        if (strcmp(e->request.target, known->name) != 0 && strcasecmp(e->request.target, known->uuid) != 0)
                return false;
        (void) snprintf(domain.name, sizeof(domain.name), "%s", known->name);
        (void) snprintf(domain.labels, sizeof(domain.labels), "%s", known->labels);
        memcpy(domain.uuid, known->uuid, sizeof(domain.uuid));
        return authorize(e, &found, ret_why) == VERDICT_ALLOW;
}

bool dispatcher_find_waiting(
        const Dispatcher *all, uint32_t node, DomainFilter filter, void *userdata, FenceRequest *ret) {
        const RequestContext *e;
        Reason why = {};

        LIST_FOREACH(e, &all->list, entry)
                for (size_t i = 0; is_waiting_fence(e) && i < all->inventory.n; i++) {
                        const KnownDomain *known = &all->inventory.list[i];

                        if (known->node != node || !(known->flags & DOMAIN_RUNNING) ||
                                !may_fence(e, known, &why) || !filter(known->uuid, userdata))
                                continue;
                        *ret = e->request;
                        (void) snprintf(ret->name, sizeof(ret->name), "%s", known->name);
                        memcpy(ret->uuid, known->uuid, sizeof(ret->uuid));
                        memcpy(ret->group, why.group, sizeof(ret->group));
                        return true;
                }
        return false;
}

int dispatcher_init(Dispatcher *all, sd_event *event, Audit *audit) {
        all->event = event;
        all->audit = audit;
        LIST_INIT(&all->list);
        int r = operations_new(audit, &all->backends, &all->inventory, INTENT_LOG_DIR, is_wanted_off,
                on_died, all, &all->operations);
        return r < 0 ? r : fence_limit_new(&all->fence_limit);
}

void dispatcher_done(Dispatcher *all) {
        inventory_done(&all->inventory);
        operations_free(all->operations);
        backends_replace(&all->backends, NULL, 0);
        backends_replace(&all->here, NULL, 0);
        settings_free(all->rules.settings);
        policy_unref(all->rules.policy);
        fence_limit_free(all->fence_limit);
        audit_free(all->audit);
}
