/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "outcome.h"
#include "request/authorization.h"
#include "request/reply.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

/* A domain that migrates is looked for again, for so long. */
#define MOVING_USEC     (10 * USEC_PER_SEC)
#define LOOK_AGAIN_USEC (200 * USEC_PER_MSEC)
/* The host that is to start a domain does not wait longer (PERMIT_USEC). */
#define ELSEWHERE_USEC (2 * USEC_PER_SEC)

static const char too_many[] = "too many requests are waiting for the hypervisors";

static bool wants_labels(const RequestContext *e) {
        return policy_uses_labels(e->then) || policy_uses_labels(e->all->rules.policy);
}

bool request_has_begun(const RequestContext *e) {
        return e->killed.result != 0 || (e->waiter && waiter_started(e->waiter));
}

static int ask(RequestContext *e);

static int on_look_again(sd_event_source *s, uint64_t usec, void *userdata) {
        RequestContext *e = userdata;

        e->moving = sd_event_source_disable_unref(e->moving);
        if (ask(e) < 0)
                request_fail(e, too_many, "failed");
        return 0;
}

/* It moves between backends. Returns false when that takes too long. */
static bool look_again(RequestContext *e) {
        uint64_t next = event_now(e->all->event) + LOOK_AGAIN_USEC;

        if (e->request.exclusive) /* two hosts that want to start it must not get in each other's way again */
                next += e->request.id[1] * USEC_PER_MSEC;
        if (e->again_usec == 0)
                e->again_usec = next;
        return e->where->n > 1 && next < e->again_usec + MOVING_USEC && next < e->request.deadline_usec &&
               sd_event_add_time(e->all->event, &e->moving, CLOCK_MONOTONIC, next, 1, on_look_again, e) >= 0;
}

/* It was not there any more, or left in the last moment. */
static bool has_moved(const RequestContext *e, const WorkerEvent *result) {
        return e->ran && (result->result == WORKER_NOT_FOUND ||
                                 (result->result == WORKER_FAILED && result->power == POWER_NOT_HERE));
}

/* There is no copy of the domain left, or never was. */
static void answer_end(RequestContext *e) {
        static const WorkerEvent off = { .result = WORKER_ALREADY_OFF,
                .power = POWER_OFF,
                .proof = "absence",
                .message = "It runs on no host of the cluster" };
        const WorkerEvent *event = e->killed.result ? &e->killed : &off;

        if (e->request.action == ACTION_STATUS) {
                request_record(e, AUDIT_DONE, "allow", off.message, "status-off", off.proof);
                request_answer(e, REPLY_OFF);
                return;
        }
        if (event == &off)
                outcome_record(e->all->audit, &e->request, event);
        request_answer_with(e, &(RequestResult){ .reply = REPLY_SUCCESS, .event = event });
}

static void on_resolved(const QueryResult *result, void *userdata);

static void on_copies(const char *why, const QueryResult *found, void *userdata) {
        RequestContext *e = userdata;

        e->copies = NULL;
        if (found)
                on_resolved(found, e);
        else if (!why)
                answer_end(e);
        else if (!look_again(e))
                request_fail(e, why, "failed");
}

/* It was not found running, but may run on any host. Returns false when there is no other host. */
static bool disprove(RequestContext *e, const QueryResult *seen) {
        if (e->request.action == ACTION_ON || !backends_ask_hosts(e->where))
                return false;
        if (duplicates_disprove(e->where, &e->all->inventory, &e->request, seen, on_copies, e, &e->copies) <
                        0 &&
                !look_again(e))
                request_fail(e, "it cannot be proven that the domain runs nowhere", "failed");
        return true;
}

/* After a migration that broke off there may be a second copy. Both must die. */
static bool look_for_copy(RequestContext *e, const WorkerEvent *result) {
        bool died = result->result == WORKER_OFF_PROVEN || result->arrives;

        if (!died || (!result->arrives && !e->twice) || e->request.action != ACTION_OFF ||
                duplicates_find(e->where, &e->all->inventory, &e->request, wants_labels(e),
                        result->result == WORKER_OFF_PROVEN && !e->twice,
                        result->arrives != ARRIVED_LONG_AGO, on_copies, e, &e->copies) < 0)
                return false;
        e->killed = *result;
        e->killed.result = WORKER_OFF_PROVEN;
        return true;
}

static void on_operated(const WorkerEvent *result, void *userdata) {
        RequestContext *e = userdata;

        e->waiter = NULL;
        e->elsewhere = absence_free(e->elsewhere);
        if (has_moved(e, result) && look_again(e))
                return;
        if (!result->recorded) /* by the worker */
                outcome_record(e->all->audit, &e->request, result);
        if (look_for_copy(e, result))
                return;
        Outcome o = outcome_of_operation((Action) e->request.action, (WorkerResult) result->result);
        request_answer_with(e, &(RequestResult){ .reply = o.reply, .event = result });
}

static void on_ready(void *userdata) {
        const RequestContext *e = userdata;

        e->ready(e->userdata);
}

static void on_elsewhere(const char *why, void *userdata) {
        RequestContext *e = userdata;

        e->elsewhere = NULL;
        if (!why) {
                waiter_grant(e->waiter, UINT64_MAX);
                return;
        }
        e->waiter = waiter_free(e->waiter);
        if (!look_again(e))
                request_fail(e, why, "failed");
}

/* One backend could start it, and waits. Without memory it waits in vain. */
static void on_startable(void *userdata) {
        RequestContext *e = userdata;
        uint64_t end = event_now(e->all->event) + ELSEWHERE_USEC, deadline = e->request.deadline_usec;

        (void) absence_new_locked(e->where, waiter_backend(e->waiter), e->request.uuid,
                end < deadline ? end : deadline, NULL, on_elsewhere, e, &e->elsewhere);
}

/* The brake on fence storms. The answer is a failure, not "denied": the requester may ask again. */
static bool is_held_back(RequestContext *e) {
        Dispatcher *all = e->all;
        uint64_t now = event_now(all->event);

        if (e->request.action == ACTION_ON || operation_exists(all->operations, &e->request))
                return false;
        BrakeVerdict verdict =
                brake_ask(all->brake, &all->rules.settings->brake, &e->request.requester, now);
        if (verdict == BRAKE_FREE)
                return false;
        const char *reason = brake_reason(verdict);
        if (brake_is_news(all->brake, verdict, now))
                request_record(e, AUDIT_STORM, NULL, reason, NULL, NULL);
        request_record(e, AUDIT_DENIED, "deny", reason, "denied", NULL);
        e->allowed = false;
        request_answer(e, REPLY_FAILURE);
        return true;
}

static void operate(RequestContext *e, Backend *b) {
        const RecentEntry *recent = reply_cache_find(&e->all->recent, &e->request, event_now(e->all->event));

        if (recent) {
                static const char reason[] = "the same request was answered a moment ago";

                request_record(e, AUDIT_DONE, "allow", reason, "repeated", NULL);
                request_answer_with(e, &(RequestResult){ .reply = recent->reply, .reason = reason });
                return;
        }
        if (is_held_back(e))
                return;
        OperationReady ready = e->ready                                               ? on_ready
                               : e->request.exclusive && backends_ask_hosts(e->where) ? on_startable
                                                                                      : NULL;
        if (operation_join(e->all->operations, &e->request, b, wants_labels(e), ready, on_operated, e,
                    &e->waiter) < 0)
                request_fail(e, "too many operations are under way", "failed");
        else
                waiter_settle(e->waiter);
}

/* The policy when the order was made and the policy in force now must both allow it. */
static Verdict judge(const RequestContext *e, const Finding *found, Reason *ret_why) {
        const Policy *now = e->all->rules.policy;
        Action action = (Action) e->request.action;
        Verdict v = rule(e->then, &e->request.requester, action, found, ret_why);

        return v != VERDICT_ALLOW || now == e->then
                       ? v
                       : rule(now, &e->request.requester, action, found, ret_why);
}

/* A backend may not answer questions about a domain while it kills the domain. So an order to
 * switch it off can still wait for the lookup when a reboot asks whether to start the domain
 * again. */
static bool wants_off(const RequestContext *e, const FenceRequest *o) {
        const char *target = e->request.target;
        const Place *place = location_cache_find(&e->where->memory, target);
        Lookup domain = { .kind = LOOKUP_FOUND };
        const Finding found = { .text = target, .outcome = RESOLVE_FOUND, .domain = &domain };
        Reason why = {};

        if (!e->query || e->request.action != ACTION_OFF ||
                (strcasecmp(target, o->uuid) != 0 && strcmp(target, o->name) != 0))
                return false;
        if (place && strcasecmp(place->domain.uuid, o->uuid) == 0)
                domain = place->domain;
        else {
                memcpy(domain.name, o->name, sizeof(domain.name));
                memcpy(domain.uuid, o->uuid, sizeof(domain.uuid));
        }
        return judge(e, &found, &why) == VERDICT_ALLOW;
}

static bool is_wanted_off(const FenceRequest *o, void *userdata) {
        const Dispatcher *all = userdata;
        const RequestContext *e;

        LIST_FOREACH(e, &all->list, entry)
                if (wants_off(e, o))
                        return true;
        return false;
}

/* The requests that a dead domain has left, and that still look for their target. The search starts again
 * after each, since an answer can end others. */
static void on_died(const char *uuid, void *userdata) {
        const Dispatcher *all = userdata;
        RequestContext *e;

        do {
                LIST_FOREACH(e, &all->list, entry)
                        if (!request_has_begun(e) && !e->waiter && !e->later &&
                                action_changes_power((Action) e->request.action) &&
                                strcasecmp(requester_uuid(&e->request.requester), uuid) == 0)
                                break;
                if (e)
                        request_fail(e, "the domain that asked was fenced itself before this was begun",
                                "cancelled");
        } while (e);
}

static void on_found(RequestContext *e, const QueryResult *result, const Reason *why) {
        e->allowed = true;
        e->ran = result->domain->power == POWER_ON;
        memcpy(e->request.group, why->group, sizeof(e->request.group));
        if ((result->domain->power == POWER_NOT_HERE || result->domain->power == POWER_OFF) &&
                (!resolve_is_off(result->domain) || duplicates_has_twins(&e->all->inventory, &e->request)) &&
                disprove(e, result))
                return;
        if (e->request.action == ACTION_ON && backends_ask_hosts(e->where))
                e->request.exclusive = !e->ran && !resolve_is_off(result->domain);
        if (e->request.action != ACTION_STATUS) {
                operate(e, result->backend);
                return;
        }
        Outcome o = outcome_of_status(result->domain->power);
        request_record(
                e, o.kind, "allow", o.kind == AUDIT_FAILED ? result->trouble : why->text, o.result, NULL);
        request_answer(e, o.reply);
}

static void on_not_found(RequestContext *e, const QueryResult *result, const Place *known) {
        const char *reason = resolve_outcome_reason(RESOLVE_NOT_FOUND);

        if (known) {
                memcpy(e->request.name, known->domain.name, sizeof(e->request.name));
                memcpy(e->request.uuid, known->domain.uuid, sizeof(e->request.uuid));
                if (inventory_is_undefined(
                            &e->all->inventory, &known->domain)) /* it may run as another domain */
                        reason = "no host has this domain any more: somebody has undefined or renamed it";
                else if (disprove(e, result))
                        return;
        }
        /* another host may have it a moment later, or may not be known yet */
        if (e->request.action == ACTION_STATUS && e->all->rules.settings->status_unknown_is_off &&
                !backends_ask_hosts(e->where)) {
                request_record(
                        e, AUDIT_DONE, "allow", "no such domain; UnknownIsOff=yes", "status-off", NULL);
                request_answer(e, REPLY_OFF);
                return;
        }
        const WorkerEvent event = { .result = WORKER_NOT_FOUND };
        request_record(e, AUDIT_FAILED, "allow", reason, "not-found", NULL);
        request_answer_with(
                e, &(RequestResult){ .reply = REPLY_FAILURE, .reason = reason, .event = &event });
}

static void remember(RequestContext *e, const QueryResult *result) {
        LocationCache *m = &e->where->memory;

        if (result->outcome == RESOLVE_AMBIGUOUS || result->outcome == RESOLVE_TWICE ||
                result->outcome == RESOLVE_NOT_FOUND)
                location_cache_forget(m, e->request.target);
        if (!result->domain)
                return;
        memcpy(e->request.name, result->domain->name, sizeof(e->request.name));
        memcpy(e->request.uuid, result->domain->uuid, sizeof(e->request.uuid));
        (void) snprintf(e->request.backend, sizeof(e->request.backend), "%s", result->backend->type->name);
        if (result->outcome == RESOLVE_FOUND)
                inventory_note(&e->all->inventory, result->domain);
        if (result->certain)
                location_cache_store(m, e->request.target, result->backend, result->domain);
}

static void on_resolved(const QueryResult *result, void *userdata) {
        RequestContext *e = userdata;
        char reason[QUERY_SENTENCE_SIZE];
        Reason why = {};
        Place known;

        e->query = NULL;
        remember(e, result); /* before anybody asks whether the requester may know */
        Finding found = finding_of(result, e->request.target, &e->where->memory);
        if (!found.domain && !found.remembered &&
                inventory_find(&e->all->inventory, e->request.target, &known))
                found.remembered = &known;
        if (judge(e, &found, &why) != VERDICT_ALLOW) {
                request_deny_in_time(e, why.text);
                return;
        }
        switch (result->outcome) {
        case RESOLVE_FOUND:
                on_found(e, result, &why);
                break;
        case RESOLVE_NOT_FOUND:
                on_not_found(e, result, found.remembered);
                break;
        default:
                e->twice = e->twice || result->outcome == RESOLVE_TWICE;
                if (result->outcome == RESOLVE_TWICE && look_again(e))
                        return;
                if (result->outcome == RESOLVE_TWICE && e->request.action == ACTION_REBOOT)
                        e->request.action = ACTION_OFF; /* who would say which of them is to run again? */
                if (result->outcome == RESOLVE_TWICE && e->request.action == ACTION_OFF) {
                        on_found(e, result, &why);
                        return;
                }
                query_say(result, reason);
                request_fail(
                        e, reason, result->outcome == RESOLVE_UNREACHABLE ? "unreachable" : "ambiguous");
        }
}

/* That it runs is true whatever other hosts would say, unless they know another domain of that name. */
static void on_there(const QueryResult *result, void *userdata) {
        bool runs = result->outcome == RESOLVE_FOUND && result->domain->power == POWER_ON &&
                    !result->domain->arrives;
        RequestContext *e = userdata;

        e->query = NULL;
        if (runs)
                remember(e, result);
        if (runs && !duplicates_has_twins(&e->all->inventory, &e->request))
                on_resolved(result, e);
        else if (ask(e) < 0)
                request_fail(e, too_many, "failed");
}

static TaskRequest question_of(const RequestContext *e) {
        bool pings = e->request.action == ACTION_MONITOR, lists = e->request.action == ACTION_LIST;

        return (TaskRequest){ .kind = pings   ? WORKER_JOB_PING
                                      : lists ? WORKER_JOB_LIST
                                              : WORKER_JOB_RESOLVE,
                .target = pings || lists ? NULL : e->request.target,
                .labels = !pings && wants_labels(e),
                .deadline_usec = e->request.deadline_usec };
}

static int ask_first(RequestContext *e) {
        const TaskRequest request = question_of(e);

        return e->request.action == ACTION_STATUS && backends_ask_hosts(e->where)
                       ? query_new_there(e->where, &request, on_there, e, &e->query)
                       : -ENOENT;
}

static int ask(RequestContext *e) {
        const TaskRequest request = question_of(e);

        (void) snprintf(e->request.backend, sizeof(e->request.backend), "%s", e->where->list[0]->type->name);
        return query_new(e->where, &request, action_has_target((Action) e->request.action),
                request.kind == WORKER_JOB_PING   ? request_on_pinged
                : request.kind == WORKER_JOB_LIST ? request_on_listed
                                                  : on_resolved,
                e, &e->query);
}

static int begin(RequestContext *e) {
        const Requester *who = &e->request.requester;
        Action action = (Action) e->request.action;
        Reason why = {};

        if (who->unknown[0]) {
                if (action != ACTION_NULL)
                        request_record(e, AUDIT_FAILED, NULL, who->unknown, "failed", NULL);
                return request_answer_at(e, REPLY_FAILURE, e->began_usec);
        }
        if (policy_check_requester(e->then, who, action, &why) != VERDICT_ALLOW ||
                policy_check_requester(e->all->rules.policy, who, action, &why) != VERDICT_ALLOW) {
                request_record_denial(e, why.text);
                return request_answer_at(e, REPLY_DENIED, e->began_usec);
        }
        /* fence_virtd answers failure. Agents ask this first, to synchronise a line. No record: it
         * would bury those of decisions. */
        if (action == ACTION_NULL)
                return request_answer_at(e, REPLY_FAILURE, e->began_usec);
        if (ask_first(e) >= 0 || ask(e) >= 0)
                return 0;
        request_record(e, AUDIT_FAILED, "allow", too_many, "failed", NULL);
        return request_answer_at(e, REPLY_FAILURE, e->began_usec);
}

/* Takes over what is in `like`. */
static int make(const RequestContext *like, RequestContext **ret) {
        _cleanup_(request_freep) RequestContext *e = calloc(1, sizeof(*e));

        if (!e)
                return -ENOMEM;
        *e = *like;
        policy_ref(e->then);
        e->began_usec = event_now(e->all->event);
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

int dispatcher_init(Dispatcher *all, sd_event *event, Audit *audit) {
        all->event = event;
        all->audit = audit;
        LIST_INIT(&all->list);
        int r = operations_new(audit, is_wanted_off, on_died, all, &all->operations);
        return r < 0 ? r : brake_new(&all->brake);
}

void dispatcher_done(Dispatcher *all) {
        inventory_done(&all->inventory);
        operations_free(all->operations);
        backends_replace(&all->backends, NULL, 0);
        backends_replace(&all->here, NULL, 0);
        settings_free(all->rules.settings);
        policy_unref(all->rules.policy);
        brake_free(all->brake);
        audit_free(all->audit);
}
