/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "management/explain.h"
#include "backends/query.h"
#include "basic/names.h"
#include "management/polkit.h"
#include "policy/requester.h"
#include "request/authorization.h"
#include "request/listing.h"

/* Covers the whole call, which may include a password prompt. */
#define EXPLAIN_USEC (2 * 60 * USEC_PER_SEC)

typedef struct Explain {
        Explains *all;
        sd_bus_message *call;
        sd_event_source *deadline;
        Authorization *authorization;
        const char *wanted; /* queued lookup: the domain, or "" for all */
        QueryDone done;
        Query *query;
        bool lists_members; /* otherwise Explain, with the arguments below */
        Requester requester;
        Action action;
        char target[WIRE_TARGET_MAX + 1];
        LIST_ENTRY(Explain) entry;
} Explain;

static void explain_free(Explain *e) {
        LIST_REMOVE(e, entry);
        e->all->n--;
        authorization_free(e->authorization);
        query_free(e->query);
        sd_event_source_disable_unref(e->deadline);
        sd_bus_message_unref(e->call);
        free(e);
}

void explains_clear(Explains *all) {
        while (!LIST_EMPTY(&all->list))
                explain_free(LIST_FIRST(&all->list));
}

static void start_next_lookup(Explains *all);

static void explain_fail(Explain *e, const char *name, const char *message) {
        Explains *all = e->all;

        (void) sd_bus_reply_method_errorf(e->call, name, "%s", message);
        explain_free(e);
        start_next_lookup(all);
}

/* Explain has the shorter signature, which leaves the last arguments unused. */
static int send_reply(const Explain *e, Verdict verdict, const Reason *why, const char *reason,
        const Lookup *domain, bool with_labels) {
        const PolicyDomain judged = why->domain.name ? why->domain : (PolicyDomain){ "", "", "" };
        const Requester *requester = &e->requester;
        bool detailed = sd_bus_message_is_method_call(e->call, NULL, "ExplainDetails") > 0;

        return sd_bus_reply_method_return(e->call, detailed ? "bssssb(sss)(sss)" : "bssss",
                verdict == VERDICT_ALLOW, why->group, reason, domain ? domain->name : "",
                domain ? domain->uuid : "", why->by_never, requester->name, requester->uuid,
                with_labels ? requester->labels : "", judged.name, judged.uuid,
                with_labels ? judged.labels : "");
}

static void explain_finish(
        Explain *e, Verdict verdict, const Reason *why, const char *reason, const Lookup *domain) {
        Explains *all = e->all;

        /* A label may have a Unicode noncharacter, which sd-bus refuses. */
        if (send_reply(e, verdict, why, reason, domain, true) == -EINVAL)
                (void) send_reply(e, verdict, why, reason, domain, false);
        explain_free(e);
        start_next_lookup(all);
}

static void start_next_lookup(Explains *all) {
        const Dispatcher *dispatcher = all->dispatcher;
        Explain *e, *oldest = NULL;

        LIST_FOREACH(e, &all->list, entry) {
                if (e->query)
                        return;
                if (e->wanted)
                        oldest = e;
        }
        if (!oldest)
                return;
        const char *wanted = TAKE(oldest->wanted, NULL);
        const TaskRequest request = { .kind = *wanted ? WORKER_JOB_RESOLVE : WORKER_JOB_LIST,
                .target = *wanted ? wanted : NULL,
                .labels = policy_uses_labels(dispatcher->rules.policy),
                .deadline_usec =
                        event_now(dispatcher->event) + dispatcher->rules.settings->operation_timeout_usec };
        /* another host that is down must not hide the domains of this one */
        bool all_hosts = backends_have_peers(&dispatcher->backends);
        const Backends *where = all_hosts && !*wanted ? &dispatcher->local : &dispatcher->backends;
        if (query_new(where, &request, false, oldest->done, oldest, &oldest->query) < 0)
                explain_fail(oldest, BUS_ERROR_BUSY,
                        "Too many requests are waiting for the hypervisors. Try again later.");
}

/* `target` must stay valid as long as e. */
static void look_up(Explain *e, const char *target, QueryDone done) {
        e->wanted = target;
        e->done = done;
        start_next_lookup(e->all);
}

static void on_resolved(const QueryResult *result, void *userdata) {
        Explain *e = userdata;
        const Dispatcher *dispatcher = e->all->dispatcher;
        const LookupResult found = lookup_result_of(result, e->target, &dispatcher->backends.locations);
        char last_error[QUERY_SENTENCE_SIZE];
        Reason why = {};

        e->query = NULL;
        Verdict verdict = authorize_target(dispatcher->rules.policy, &e->requester, e->action, &found, &why);
        if (verdict != VERDICT_ALLOW || result->outcome == RESOLVE_FOUND)
                explain_finish(e, verdict, &why, why.text, result->domain);
        else {
                query_describe(result, last_error);
                explain_finish(e, verdict, &why, last_error, NULL);
        }
}

static void decide(Explain *e) {
        Reason why = {};

        Verdict verdict =
                policy_check_requester(e->all->dispatcher->rules.policy, &e->requester, e->action, &why);
        if (verdict != VERDICT_ALLOW || !e->target[0])
                explain_finish(e, verdict, &why, why.text, NULL);
        else
                look_up(e, e->target, on_resolved);
}

/* Groups may refer to the requester's domain by name or label, not only by UUID. */
static void on_requester(const QueryResult *result, void *userdata) {
        Explain *e = userdata;
        const Lookup *found = result->outcome == RESOLVE_FOUND ? result->domain : NULL;

        e->query = NULL;
        if (found)
                requester_set_domain(&e->requester, found->name, found->uuid, found->labels);
        if (found && e->requester.family == AF_UNSPEC && e->requester.name[0]) /* as on a channel */
                COPY_STRING(e->requester.source, e->requester.name);
        decide(e);
}

static int add_domains(sd_bus_message *m, const Policy *policy, const WorkerRecord *records, size_t n) {
        int r = 0;

        for (size_t i = 0; r >= 0 && i < n; i++) {
                const PolicyGroupSet groups = policy_groups_of(policy, RECORD_DOMAIN(&records[i]));
                const char *group;

                for (size_t k = 0; r >= 0 && policy_next_group(policy, &groups, &k, &group);)
                        r = sd_bus_message_append(m, "(sssb)", group, records[i].name, records[i].uuid,
                                records[i].state == WORKER_STATE_RUNNING);
        }
        return r;
}

/* Only names: a label or UUID may well belong to another host's domain. */
static int add_unknown_members(
        sd_bus_message *m, const Policy *policy, const WorkerRecord *records, size_t n) {
        _cleanup_free_ const char **names = list_sort_names(records, n);
        const char *name, *group;
        int r = names ? 0 : -ENOMEM;

        for (size_t i = 0; r >= 0 && policy_next_member(policy, &i, &name, &group);)
                if (!list_has_name(names, n, name))
                        r = sd_bus_message_append(m, "(sssb)", group, name, "", false);
        return r;
}

static int send_members(sd_bus_message *call, const Policy *policy, const WorkerRecord *records, size_t n) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *m = NULL;

        int r = sd_bus_message_new_method_return(call, &m);
        if (r < 0)
                return r;
        r = sd_bus_message_open_container(m, 'a', "(sssb)");
        if (r < 0)
                return r;
        r = add_domains(m, policy, records, n);
        if (r < 0)
                return r;
        r = add_unknown_members(m, policy, records, n);
        if (r < 0)
                return r;
        r = sd_bus_message_close_container(m);
        if (r < 0)
                return r;
        return sd_bus_send(NULL, m, NULL);
}

static void on_listed(const QueryResult *result, void *userdata) {
        Explain *e = userdata;
        Explains *all = e->all;

        e->query = NULL;
        if (result->n_answered < result->n_asked) {
                explain_fail(e, BUS_ERROR_UNREACHED, result->last_error);
                return;
        }
        (void) send_members(e->call, all->dispatcher->rules.policy, result->records, result->n_records);
        explain_free(e);
        start_next_lookup(all);
}

static void on_authorized(bool allowed, void *userdata) {
        Explain *e = userdata;

        e->authorization = NULL;
        if (!allowed)
                explain_fail(e, SD_BUS_ERROR_ACCESS_DENIED, "polkit does not allow " POLKIT_ACTION_EXPLAIN);
        else if (e->lists_members)
                look_up(e, "", on_listed);
        else if (!e->requester.uuid[0])
                decide(e);
        else
                look_up(e, e->requester.uuid, on_requester);
}

static int on_deadline(sd_event_source *s, uint64_t usec, void *userdata) {
        explain_fail(userdata, SD_BUS_ERROR_TIMEOUT, "Timed out waiting for polkit or the hypervisors");
        return 0;
}

static int refuse_arguments(sd_bus_error *error, const char *why) {
        return sd_bus_error_set_const(error, SD_BUS_ERROR_INVALID_ARGS, why);
}

static int read_arguments(sd_bus_message *call, Explain *e, sd_bus_error *error) {
        const char *requester, *action, *target, *reason = NULL;
        int r = sd_bus_message_read(call, "sss", &requester, &action, &target);

        if (r < 0)
                return r;
        r = requester_parse(requester, &e->requester, &reason);
        if (r < 0)
                return reason ? refuse_arguments(error, reason) : r;
        if (action_from_string(action, &e->action) < 0)
                return refuse_arguments(error, "there is no such action");
        if (*target && !wire_target_is_valid(target))
                return refuse_arguments(error, "a target has 1 to 63 bytes, all printable");
        if (!*target && action_has_target(e->action))
                return refuse_arguments(error, "this action needs a target");
        if (*target && !action_has_target(e->action) && e->action != ACTION_LIST)
                return refuse_arguments(error, "this action has no target");
        COPY_STRING(e->target, target);
        return 0;
}

int explain(sd_bus_message *call, Explains *all, bool lists_members, sd_bus_error *error) {
        if (all->n >= EXPLAINS_MAX)
                return sd_bus_error_set_const(
                        error, BUS_ERROR_BUSY, "Too many callers are waiting. Try again later.");
        Explain *e = calloc(1, sizeof(*e));
        if (!e)
                return -ENOMEM;
        e->lists_members = lists_members;
        int r = lists_members ? 0 : read_arguments(call, e, error);
        if (r < 0) {
                free(e);
                return r;
        }
        e->all = all;
        e->call = sd_bus_message_ref(call);
        LIST_INSERT_HEAD(&all->list, e, entry);
        all->n++;
        r = sd_event_add_time_relative(all->dispatcher->event, &e->deadline, CLOCK_MONOTONIC, EXPLAIN_USEC,
                USEC_PER_SEC, on_deadline, e);
        if (r >= 0)
                r = authorization_new(
                        call, POLKIT_ACTION_EXPLAIN, &all->n_waiting, on_authorized, e, &e->authorization);
        if (r < 0) {
                explain_free(e);
                return r;
        }
        return 1;
}
