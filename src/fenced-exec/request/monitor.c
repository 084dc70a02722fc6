/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "request/monitor.h"
#include "basic/ellipsize.h"
#include "request/listing.h"
#include "request/node-check.h"
#include "request/node-request.h"

#include <stdio.h>

/* A list can block while a domain is being destroyed. */
#define MONITOR_STEP_MAX_USEC (5 * USEC_PER_SEC)

typedef struct FenceScope {
        PolicyScope off, reboot;
} FenceScope;

static FenceScope fence_scope_of(const RequestContext *request) {
        const Policy *policy = request->dispatcher->rules.policy;
        FenceScope scope;

        policy_scope(policy, &request->fence.requester, ACTION_OFF, &scope.off);
        policy_scope(policy, &request->fence.requester, ACTION_REBOOT, &scope.reboot);
        return scope;
}

static bool may_fence(const FenceScope *scope, const PolicyDomain *domain) {
        return policy_scope_check(&scope->off, domain) == VERDICT_ALLOW ||
               policy_scope_check(&scope->reboot, domain) == VERDICT_ALLOW;
}

static void monitor_succeed(RequestContext *request) {
        request_record(request, AUDIT_DONE, "allow", "every hypervisor can fence", "ok", NULL);
        request_reply(request, REPLY_SUCCESS);
}

/* Avoids a list in the usual cases. The requester's own domain counts, because its only peer may be a transient domain
 * that it has just fenced. */
static bool monitor_knows_target(const RequestContext *request) {
        const Requester *self = &request->fence.requester;
        const Inventory *inventory = &request->dispatcher->inventory;
        const FenceScope scope = fence_scope_of(request);

        if (self->uuid[0] && !backend_kind_is_remote(request->dispatcher->rules.settings->backend) &&
                may_fence(&scope, &(PolicyDomain){ self->name, self->uuid, self->labels }))
                return true;
        for (size_t i = 0; i < inventory->n; i++) {
                const KnownDomain *domain = &inventory->list[i];

                if (domain_is_target(domain->flags) &&
                        may_fence(&scope, &(PolicyDomain){ domain->name, domain->uuid, domain->labels }))
                        return true;
        }
        return false;
}

static void note_node_fault(const char *node, const Reason *reason, void *userdata) {
        ellipsize(userdata, WORKER_MESSAGE_SIZE, "the node %s cannot be fenced: %s", node, reason->text);
}

/* The inventory stands in for the hosts that have not answered. */
static bool finds_node_fault(
        const RequestContext *request, QueryResult list, char ret[static WORKER_MESSAGE_SIZE]) {
        _cleanup_free_ WorkerRecord *completed = NULL;
        size_t n = 0;

        (void) inventory_complete(&request->dispatcher->inventory, &list, &completed);
        _cleanup_free_ PolicyDomain *domains = calloc(list.n_records + 1, sizeof(*domains));
        for (size_t i = 0; domains && i < list.n_records; i++)
                domains[n++] = *RECORD_DOMAIN(&list.records[i]);
        ret[0] = '\0';
        nodes_dry_run(request->dispatcher->rules.policy, &request->fence.requester, domains, n,
                note_node_fault, ret);
        return ret[0];
}

/* Leaves half of the time for the rest. */
static uint64_t step_deadline(const RequestContext *request) {
        uint64_t now = event_now(request->dispatcher->event),
                 half = request->fence.deadline_usec > now ? (request->fence.deadline_usec - now) / 2 : 0;

        return now + (half < MONITOR_STEP_MAX_USEC ? half : MONITOR_STEP_MAX_USEC);
}

static void collect_nodes(RequestContext *request, const QueryResult *list) {
        const NodeNames names = node_names_for(request->dispatcher->rules.policy, &request->fence.requester);
        const FenceScope scope = fence_scope_of(request);
        RequestedNode *nodes = calloc(list->n_records + 1, sizeof(*nodes));
        size_t n = 0;

        for (size_t i = 0; nodes && i < list->n_records; i++) {
                const char *node = may_fence(&scope, RECORD_DOMAIN(&list->records[i]))
                                           ? node_name_of(&names, RECORD_DOMAIN(&list->records[i]))
                                           : NULL;
                size_t k = 0;

                if (!node)
                        continue;
                while (k < n && !streq(nodes[k].name, node))
                        k++;
                COPY_STRING(nodes[k].name, node);
                n += k == n;
        }
        request->unchecked.list = nodes;
        request->unchecked.n = n;
}

static void on_node_looked_up(const QueryResult *result, void *userdata);

/* Makes the lookup that a fence of the next node would make. False if no node or no time is left. */
static bool look_up_next_node(RequestContext *request) {
        const NodeNames names = node_names_for(request->dispatcher->rules.policy, &request->fence.requester);
        NodeTarget target;

        if (request->unchecked.n == 0 ||
                event_now(request->dispatcher->event) >= request->unchecked.deadline_usec)
                return false;
        const char *node = request->unchecked.list[--request->unchecked.n].name;
        if (!node_find_target(&names, node, &target, &(Reason){}))
                return false; /* after a reload */
        request_claim_node(request, node);
        const TaskRequest lookup = { WORKER_JOB_RESOLVE, request->unchecked.deadline_usec,
                .target = target.text, .claim = &request->claim, .labels = policy_uses_labels(names.policy),
                .trace = fence_request_trace(&request->fence) };
        return query_new(request->backends, &lookup, false, on_node_looked_up, request, &request->query) >=
               0;
}

/* Goes on after a dispute, so that both hosts learn of every disputed node while they can still talk. */
static void check_nodes_with_peers(RequestContext *request) {
        if (look_up_next_node(request))
                return;
        if (request->dispute[0])
                request_fail(request, request->dispute, FENCE_CAUSE_DISPUTED);
        else
                monitor_succeed(request);
}

static void on_node_looked_up(const QueryResult *result, void *userdata) {
        RequestContext *request = userdata;

        request->query = NULL;
        (void) request_node_is_disputed(request, result);
        check_nodes_with_peers(request);
}

static bool is_listed(const QueryResult *list, const char *entry) {
        for (size_t i = 0; i < list->n_records; i++)
                if (policy_word_matches(entry, RECORD_DOMAIN(&list->records[i])))
                        return true;
        return false;
}

/* A member that has left the cluster, and was then deleted, is no reason to stop the device. */
static bool may_be_node(const RequestContext *request, const PolicyDomain *member) {
        const NodeNames names = node_names_for(request->dispatcher->rules.policy, &request->fence.requester);
        const NodeReport *report = request->report;
        const char *node = node_name_of(&names, member);

        return !report || report->end == REPORT_END_NONE || !node || wire_is_uuid(node) ||
               node_report_has(report, node);
}

static void collect_unlisted_members(RequestContext *request, const QueryResult *list) {
        const Policy *policy = request->dispatcher->rules.policy;
        const FenceScope scope = fence_scope_of(request);
        const char *entry, *group;

        for (size_t i = 0; policy_next_entry(policy, &i, &entry, &group);) {
                const PolicyDomain domain = { entry, wire_is_uuid(entry) ? entry : "", "" };

                if (!policy_word_is_label(entry) && !policy_allows_absent(policy, group, entry) &&
                        may_fence(&scope, &domain) && !is_listed(list, entry) &&
                        may_be_node(request, &domain))
                        (void) conf_list_add(&request->unlisted, entry);
        }
}

static void on_member_looked_up(const QueryResult *result, void *userdata);

/* A list lacks a transient domain that was fenced, and the guests of a host that is down. A lookup finds both. */
static void check_unlisted_members(RequestContext *request) {
        if (request->unlisted.n > 0 &&
                event_now(request->dispatcher->event) < request->unchecked.deadline_usec) {
                const TaskRequest lookup = { WORKER_JOB_RESOLVE, request->unchecked.deadline_usec,
                        .target = request->unlisted.words[request->unlisted.n - 1],
                        .trace = fence_request_trace(&request->fence) };

                if (query_new(request->backends, &lookup, false, on_member_looked_up, request,
                            &request->query) >= 0)
                        return;
        }
        check_nodes_with_peers(request);
}

static void on_member_looked_up(const QueryResult *result, void *userdata) {
        RequestContext *request = userdata;
        _cleanup_free_ char *member = TAKE(request->unlisted.words[request->unlisted.n - 1], NULL);
        char reason[WORKER_MESSAGE_SIZE];

        request->query = NULL;
        request->unlisted.n--;
        if (result->outcome != RESOLVE_NOT_FOUND) {
                check_unlisted_members(request);
                return;
        }
        ellipsize(reason, sizeof(reason),
                "the member %s cannot be fenced: no host has that domain. For the cure, run: fence-virtctl",
                member);
        request_fail(request, reason, FENCE_CAUSE_NOT_FOUND);
}

static void on_monitor_listed(const QueryResult *result, void *userdata) {
        RequestContext *request = userdata;
        const FenceScope scope = fence_scope_of(request);
        /* The targets may be on a host that is down. Without node names, the list was requested only because
         * no target is known. */
        bool found = result->n_answered < result->n_asked ||
                     (request->node.is_target && monitor_knows_target(request));
        char reason[2 * WORKER_MESSAGE_SIZE];

        request->query = NULL;
        if (request->node.is_target && finds_node_fault(request, *result, reason)) {
                request_fail(request, reason, FENCE_CAUSE_DISPUTED);
                return;
        }
        for (size_t i = 0; !found && i < result->n_records; i++)
                found = may_fence(&scope, RECORD_DOMAIN(&result->records[i]));
        if (found) {
                if (request->node.is_target && request->decision.has_peers)
                        collect_nodes(request, result);
                /* Other devices may be older than their groups, whose members fence_virtd did not need to exist. */
                if (request->node.is_target && result->n_answered == result->n_asked)
                        collect_unlisted_members(request, result);
                request->unchecked.deadline_usec = step_deadline(request);
                check_unlisted_members(request);
                return;
        }
        (void) snprintf(reason, sizeof(reason),
                "none of the domains that the requester may fence exists. %s",
                result->last_error[0] ? result->last_error : "For the cause, run: fence-virtctl");
        request_fail(request, reason, FENCE_CAUSE_NOT_FOUND);
}

static void check_members(RequestContext *request) {
        const TaskRequest list = { .kind = WORKER_JOB_LIST,
                .trace = fence_request_trace(&request->fence),
                .labels = policy_uses_labels(request->dispatcher->rules.policy),
                .deadline_usec = step_deadline(request) };

        if ((!request->node.is_target && monitor_knows_target(request)) ||
                query_new(request->backends, &list, false, on_monitor_listed, request, &request->query) < 0)
                monitor_succeed(request);
}

static void on_witnesses_heard(const Objection *objection, void *userdata) {
        RequestContext *request = userdata;

        request->node_check = NULL;
        if (objection)
                request_refuse(request, objection);
        else
                check_members(request);
}

/* False if they have nothing to say. */
static bool hear_witnesses(RequestContext *request) {
        static const NodeReport none = {};
        Dispatcher *dispatcher = request->dispatcher;
        const NodeCheckRequest check = { &request->fence.requester, request->node.is_target,
                request->report ?: &none, request->report_usec, step_deadline(request),
                fence_request_trace(&request->fence), on_witnesses_heard, request };

        node_check_watch_bridges(dispatcher);
        if (check.report->n == 0 && !sightings_concern(&dispatcher->sightings, dispatcher->rules.policy,
                                            check.requester, clock_usec(CLOCK_REALTIME)))
                return false;
        return node_check_new(dispatcher, &check, &request->node_check) >= 0;
}

void request_take_report(RequestContext *request, const char *text, uint64_t usec) {
        assert(request->fence.action == ACTION_MONITOR && !request->report);
        request->report = malloc(sizeof(*request->report));
        request->report_usec = clock_usec(CLOCK_REALTIME) - (now_monotonic() - usec);
        if (request->report)
                *request->report = node_report_parse(text);
}

/* Pacemaker stops a device whose monitor fails, so it fails only if a local backend does not answer, if a witness objects, if a node cannot be
 * translated, is disputed or has no domain, or if all backends have answered and none has a domain that the requester may fence. */
void request_reply_monitor(const QueryResult *result, void *userdata) {
        RequestContext *request = userdata;

        request->query = NULL;
        if (result->n_answered < result->n_asked)
                request_fail(request, result->last_error, FENCE_CAUSE_UNREACHABLE);
        else if (!hear_witnesses(request))
                check_members(request);
}
