/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "order/answer.h"
#include "order/ruling.h"
#include "outcome.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

/* A domain that migrates is looked for again, for so long. */
#define MOVING_USEC     (10 * USEC_PER_SEC)
#define LOOK_AGAIN_USEC (200 * USEC_PER_MSEC)
/* The host that is to start a domain does not wait longer (PERMIT_USEC). */
#define ELSEWHERE_USEC (2 * USEC_PER_SEC)

static const char too_many[] = "too many requests are waiting for the hypervisors";

static bool wants_labels(const Errand *e) {
        return policy_uses_labels(e->then) || policy_uses_labels(e->all->rules.policy);
}

bool errand_has_begun(const Errand *e) {
        return e->killed.result != 0 || (e->waiter && waiter_started(e->waiter));
}

static int ask(Errand *e);

static int on_look_again(sd_event_source *s, uint64_t usec, void *userdata) {
        Errand *e = userdata;

        e->moving = sd_event_source_disable_unref(e->moving);
        if (ask(e) < 0)
                errand_fail(e, too_many, "failed");
        return 0;
}

/* It moves between backends. Returns false when that takes too long. */
static bool look_again(Errand *e) {
        uint64_t next = event_now(e->all->event) + LOOK_AGAIN_USEC;

        if (e->order.exclusive) /* two hosts that want to start it must not get in each other's way again */
                next += e->order.id[1] * USEC_PER_MSEC;
        if (e->again_usec == 0)
                e->again_usec = next;
        return e->where->n > 1 && next < e->again_usec + MOVING_USEC && next < e->order.deadline_usec &&
               sd_event_add_time(e->all->event, &e->moving, CLOCK_MONOTONIC, next, 1, on_look_again, e) >= 0;
}

/* It was not there any more, or left in the last moment. */
static bool has_moved(const Errand *e, const WorkerEvent *result) {
        return e->ran && (result->result == WORKER_NOT_FOUND ||
                                 (result->result == WORKER_FAILED && result->power == POWER_NOT_HERE));
}

/* There is no copy of the domain left, or never was. */
static void answer_end(Errand *e) {
        static const WorkerEvent off = { .result = WORKER_ALREADY_OFF,
                .power = POWER_OFF,
                .proof = "absence",
                .message = "It runs on no host of the cluster" };
        const WorkerEvent *event = e->killed.result ? &e->killed : &off;

        if (e->order.action == ACTION_STATUS) {
                errand_record(e, AUDIT_DONE, "allow", off.message, "status-off", off.proof);
                errand_answer(e, REPLY_OFF);
                return;
        }
        if (event == &off)
                outcome_record(e->all->audit, &e->order, event);
        errand_answer_with(e, &(ErrandResult){ .reply = REPLY_SUCCESS, .event = event });
}

static void on_resolved(const InquiryResult *result, void *userdata);

static void on_copies(const char *why, const InquiryResult *found, void *userdata) {
        Errand *e = userdata;

        e->copies = NULL;
        if (found)
                on_resolved(found, e);
        else if (!why)
                answer_end(e);
        else if (!look_again(e))
                errand_fail(e, why, "failed");
}

/* It was not found running, but may run on any host. Returns false when there is no other host. */
static bool disprove(Errand *e, const InquiryResult *seen) {
        if (e->order.action == ACTION_ON || !backends_ask_hosts(e->where))
                return false;
        if (copies_disprove(e->where, &e->all->census, &e->order, seen, on_copies, e, &e->copies) < 0 &&
                !look_again(e))
                errand_fail(e, "it cannot be proven that the domain runs nowhere", "failed");
        return true;
}

/* After a migration that broke off there may be a second copy. Both must die. */
static bool look_for_copy(Errand *e, const WorkerEvent *result) {
        bool died = result->result == WORKER_OFF_PROVEN || result->arrives;

        if (!died || (!result->arrives && !e->twice) || e->order.action != ACTION_OFF ||
                copies_find(e->where, &e->all->census, &e->order, wants_labels(e),
                        result->result == WORKER_OFF_PROVEN && !e->twice,
                        result->arrives != ARRIVED_LONG_AGO, on_copies, e, &e->copies) < 0)
                return false;
        e->killed = *result;
        e->killed.result = WORKER_OFF_PROVEN;
        return true;
}

static void on_operated(const WorkerEvent *result, void *userdata) {
        Errand *e = userdata;

        e->waiter = NULL;
        e->elsewhere = absence_free(e->elsewhere);
        if (has_moved(e, result) && look_again(e))
                return;
        if (!result->recorded) /* by the worker */
                outcome_record(e->all->audit, &e->order, result);
        if (look_for_copy(e, result))
                return;
        Outcome o = outcome_of_operation((Action) e->order.action, (WorkerResult) result->result);
        errand_answer_with(e, &(ErrandResult){ .reply = o.reply, .event = result });
}

static void on_ready(void *userdata) {
        const Errand *e = userdata;

        e->ready(e->userdata);
}

static void on_elsewhere(const char *why, void *userdata) {
        Errand *e = userdata;

        e->elsewhere = NULL;
        if (!why) {
                waiter_permit(e->waiter, UINT64_MAX);
                return;
        }
        e->waiter = waiter_free(e->waiter);
        if (!look_again(e))
                errand_fail(e, why, "failed");
}

/* One backend could start it, and waits. Without memory it waits in vain. */
static void on_startable(void *userdata) {
        Errand *e = userdata;
        uint64_t end = event_now(e->all->event) + ELSEWHERE_USEC, deadline = e->order.deadline_usec;

        (void) absence_new_claim(e->where, waiter_backend(e->waiter), e->order.uuid,
                end < deadline ? end : deadline, NULL, on_elsewhere, e, &e->elsewhere);
}

/* The brake on fence storms. The answer is a failure, not "denied": the requester may ask again. */
static bool is_held_back(Errand *e) {
        Errands *all = e->all;
        uint64_t now = event_now(all->event);

        if (e->order.action == ACTION_ON || operation_exists(all->operations, &e->order))
                return false;
        BrakeVerdict verdict = brake_ask(all->brake, &all->rules.settings->brake, &e->order.requester, now);
        if (verdict == BRAKE_FREE)
                return false;
        const char *reason = brake_reason(verdict);
        if (brake_is_news(all->brake, verdict, now))
                errand_record(e, AUDIT_STORM, NULL, reason, NULL, NULL);
        errand_record(e, AUDIT_DENIED, "deny", reason, "denied", NULL);
        e->allowed = false;
        errand_answer(e, REPLY_FAILURE);
        return true;
}

static void operate(Errand *e, Backend *b) {
        const RecentEntry *recent = recent_find(&e->all->recent, &e->order, event_now(e->all->event));

        if (recent) {
                static const char reason[] = "the same request was answered a moment ago";

                errand_record(e, AUDIT_DONE, "allow", reason, "repeated", NULL);
                errand_answer_with(e, &(ErrandResult){ .reply = recent->reply, .reason = reason });
                return;
        }
        if (is_held_back(e))
                return;
        OperationReady ready = e->ready                                             ? on_ready
                               : e->order.exclusive && backends_ask_hosts(e->where) ? on_startable
                                                                                    : NULL;
        if (operation_join(e->all->operations, &e->order, b, wants_labels(e), ready, on_operated, e,
                    &e->waiter) < 0)
                errand_fail(e, "too many operations are under way", "failed");
        else
                waiter_settle(e->waiter);
}

/* The policy when the order was made and the policy in force now must both allow it. */
static Verdict judge(const Errand *e, const Finding *found, Reason *ret_why) {
        const Policy *now = e->all->rules.policy;
        Action action = (Action) e->order.action;
        Verdict v = rule(e->then, &e->order.requester, action, found, ret_why);

        return v != VERDICT_ALLOW || now == e->then ? v
                                                    : rule(now, &e->order.requester, action, found, ret_why);
}

/* A backend may not answer questions about a domain while it kills the domain. So an order to
 * switch it off can still wait for the lookup when a reboot asks whether to start the domain
 * again. */
static bool wants_off(const Errand *e, const Order *o) {
        const char *target = e->order.target;
        const Place *place = memory_find(&e->where->memory, target);
        Sighting domain = { .kind = SIGHTING_FOUND };
        const Finding found = { .text = target, .outcome = RESOLVE_FOUND, .domain = &domain };
        Reason why = {};

        if (!e->inquiry || e->order.action != ACTION_OFF ||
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

static bool is_wanted_off(const Order *o, void *userdata) {
        const Errands *all = userdata;
        const Errand *e;

        LIST_FOREACH(e, &all->list, entry)
                if (wants_off(e, o))
                        return true;
        return false;
}

/* The errands that a dead domain has left, and that still look for their target. The search starts again
 * after each, since an answer can end others. */
static void on_died(const char *uuid, void *userdata) {
        const Errands *all = userdata;
        Errand *e;

        do {
                LIST_FOREACH(e, &all->list, entry)
                        if (!errand_has_begun(e) && !e->waiter && !e->later &&
                                action_changes_power((Action) e->order.action) &&
                                strcasecmp(requester_uuid(&e->order.requester), uuid) == 0)
                                break;
                if (e)
                        errand_fail(e, "the domain that asked was fenced itself before this was begun",
                                "cancelled");
        } while (e);
}

static void on_found(Errand *e, const InquiryResult *result, const Reason *why) {
        e->allowed = true;
        e->ran = result->domain->power == POWER_ON;
        memcpy(e->order.group, why->group, sizeof(e->order.group));
        if ((result->domain->power == POWER_NOT_HERE || result->domain->power == POWER_OFF) &&
                (!resolve_is_off(result->domain) || copies_has_twins(&e->all->census, &e->order)) &&
                disprove(e, result))
                return;
        if (e->order.action == ACTION_ON && backends_ask_hosts(e->where))
                e->order.exclusive = !e->ran && !resolve_is_off(result->domain);
        if (e->order.action != ACTION_STATUS) {
                operate(e, result->backend);
                return;
        }
        Outcome o = outcome_of_status(result->domain->power);
        errand_record(
                e, o.kind, "allow", o.kind == AUDIT_FAILED ? result->trouble : why->text, o.result, NULL);
        errand_answer(e, o.reply);
}

static void on_not_found(Errand *e, const InquiryResult *result, const Place *known) {
        const char *reason = resolve_outcome_reason(RESOLVE_NOT_FOUND);

        if (known) {
                memcpy(e->order.name, known->domain.name, sizeof(e->order.name));
                memcpy(e->order.uuid, known->domain.uuid, sizeof(e->order.uuid));
                if (census_is_undefined(&e->all->census, &known->domain)) /* it may run as another domain */
                        reason = "no host has this domain any more: somebody has undefined or renamed it";
                else if (disprove(e, result))
                        return;
        }
        /* another host may have it a moment later, or may not be known yet */
        if (e->order.action == ACTION_STATUS && e->all->rules.settings->status_unknown_is_off &&
                !backends_ask_hosts(e->where)) {
                errand_record(
                        e, AUDIT_DONE, "allow", "no such domain; UnknownIsOff=yes", "status-off", NULL);
                errand_answer(e, REPLY_OFF);
                return;
        }
        const WorkerEvent event = { .result = WORKER_NOT_FOUND };
        errand_record(e, AUDIT_FAILED, "allow", reason, "not-found", NULL);
        errand_answer_with(e, &(ErrandResult){ .reply = REPLY_FAILURE, .reason = reason, .event = &event });
}

static void remember(Errand *e, const InquiryResult *result) {
        Memory *m = &e->where->memory;

        if (result->outcome == RESOLVE_AMBIGUOUS || result->outcome == RESOLVE_TWICE ||
                result->outcome == RESOLVE_NOT_FOUND)
                memory_forget(m, e->order.target);
        if (!result->domain)
                return;
        memcpy(e->order.name, result->domain->name, sizeof(e->order.name));
        memcpy(e->order.uuid, result->domain->uuid, sizeof(e->order.uuid));
        (void) snprintf(e->order.backend, sizeof(e->order.backend), "%s", result->backend->type->name);
        if (result->outcome == RESOLVE_FOUND)
                census_note(&e->all->census, result->domain);
        if (result->certain)
                memory_store(m, e->order.target, result->backend, result->domain);
}

static void on_resolved(const InquiryResult *result, void *userdata) {
        Errand *e = userdata;
        char reason[INQUIRY_SENTENCE_SIZE];
        Reason why = {};
        Place known;

        e->inquiry = NULL;
        remember(e, result); /* before anybody asks whether the requester may know */
        Finding found = finding_of(result, e->order.target, &e->where->memory);
        if (!found.domain && !found.remembered && census_find(&e->all->census, e->order.target, &known))
                found.remembered = &known;
        if (judge(e, &found, &why) != VERDICT_ALLOW) {
                errand_deny_in_time(e, why.text);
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
                if (result->outcome == RESOLVE_TWICE && e->order.action == ACTION_REBOOT)
                        e->order.action = ACTION_OFF; /* who would say which of them is to run again? */
                if (result->outcome == RESOLVE_TWICE && e->order.action == ACTION_OFF) {
                        on_found(e, result, &why);
                        return;
                }
                inquiry_say(result, reason);
                errand_fail(e, reason, result->outcome == RESOLVE_UNREACHABLE ? "unreachable" : "ambiguous");
        }
}

/* That it runs is true whatever other hosts would say, unless they know another domain of that name. */
static void on_there(const InquiryResult *result, void *userdata) {
        bool runs = result->outcome == RESOLVE_FOUND && result->domain->power == POWER_ON &&
                    !result->domain->arrives;
        Errand *e = userdata;

        e->inquiry = NULL;
        if (runs)
                remember(e, result);
        if (runs && !copies_has_twins(&e->all->census, &e->order))
                on_resolved(result, e);
        else if (ask(e) < 0)
                errand_fail(e, too_many, "failed");
}

static TaskRequest question_of(const Errand *e) {
        bool pings = e->order.action == ACTION_MONITOR, lists = e->order.action == ACTION_LIST;

        return (TaskRequest){ .kind = pings   ? WORKER_JOB_PING
                                      : lists ? WORKER_JOB_LIST
                                              : WORKER_JOB_RESOLVE,
                .target = pings || lists ? NULL : e->order.target,
                .labels = !pings && wants_labels(e),
                .deadline_usec = e->order.deadline_usec };
}

static int ask_first(Errand *e) {
        const TaskRequest request = question_of(e);

        return e->order.action == ACTION_STATUS && backends_ask_hosts(e->where)
                       ? inquiry_new_there(e->where, &request, on_there, e, &e->inquiry)
                       : -ENOENT;
}

static int ask(Errand *e) {
        const TaskRequest request = question_of(e);

        (void) snprintf(e->order.backend, sizeof(e->order.backend), "%s", e->where->list[0]->type->name);
        return inquiry_new(e->where, &request, action_has_target((Action) e->order.action),
                request.kind == WORKER_JOB_PING   ? errand_on_pinged
                : request.kind == WORKER_JOB_LIST ? errand_on_listed
                                                  : on_resolved,
                e, &e->inquiry);
}

static int begin(Errand *e) {
        const Requester *who = &e->order.requester;
        Action action = (Action) e->order.action;
        Reason why = {};

        if (who->unknown[0]) {
                if (action != ACTION_NULL)
                        errand_record(e, AUDIT_FAILED, NULL, who->unknown, "failed", NULL);
                return errand_answer_at(e, REPLY_FAILURE, e->began_usec);
        }
        if (policy_check_requester(e->then, who, action, &why) != VERDICT_ALLOW ||
                policy_check_requester(e->all->rules.policy, who, action, &why) != VERDICT_ALLOW) {
                errand_record_denial(e, why.text);
                return errand_answer_at(e, REPLY_DENIED, e->began_usec);
        }
        /* fence_virtd answers failure. Agents ask this first, to synchronise a line. No record: it
         * would bury those of decisions. */
        if (action == ACTION_NULL)
                return errand_answer_at(e, REPLY_FAILURE, e->began_usec);
        if (ask_first(e) >= 0 || ask(e) >= 0)
                return 0;
        errand_record(e, AUDIT_FAILED, "allow", too_many, "failed", NULL);
        return errand_answer_at(e, REPLY_FAILURE, e->began_usec);
}

/* Takes over what is in `like`. */
static int make(const Errand *like, Errand **ret) {
        _cleanup_(errand_freep) Errand *e = calloc(1, sizeof(*e));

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

int errand_new(
        Errands *all, const Order *order, Policy *then, ErrandDone done, void *userdata, Errand **ret) {
        const Errand like = { .all = all,
                .where = &all->backends,
                .order = *order,
                .then = then,
                .done = done,
                .userdata = userdata };

        return make(&like, ret);
}

int errand_new_passed_on(Errands *all, const Order *order, ErrandDone done, OperationReady ready,
        void *userdata, Errand **ret) {
        const Errand like = { .all = all,
                .where = &all->here,
                .order = *order,
                .then = all->rules.policy,
                .done = done,
                .ready = ready,
                .userdata = userdata };

        return make(&like, ret);
}

void errand_recall(const Errand *e) {
        if (e->waiter)
                waiter_recall(e->waiter);
}

void errand_permit(Errand *e, uint64_t expiry_usec) {
        if (e->waiter)
                waiter_permit(e->waiter, expiry_usec);
}

int errands_init(Errands *all, sd_event *event, Audit *audit) {
        all->event = event;
        all->audit = audit;
        LIST_INIT(&all->list);
        int r = operations_new(audit, is_wanted_off, on_died, all, &all->operations);
        return r < 0 ? r : brake_new(&all->brake);
}

void errands_done(Errands *all) {
        census_done(&all->census);
        operations_free(all->operations);
        backends_replace(&all->backends, NULL, 0);
        backends_replace(&all->here, NULL, 0);
        settings_free(all->rules.settings);
        policy_unref(all->rules.policy);
        brake_free(all->brake);
        audit_free(all->audit);
}
