/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "management/member-check.h"
#include "backends/query.h"
#include "log.h"
#include "request/listing.h"
#include "suggestion.h"

enum { WARNINGS_MAX = 16 };

static void warn(const char *group, const char *member, const WorkerRecord *domains, size_t n) {
        Suggestion g = {};

        for (size_t i = 0; i < n; i++)
                suggestion_consider(&g, member, domains[i].name);
        log_warning("groups.d/%s.conf has the member %s, but no domain has that name.%s%s%s", group, member,
                g.name[0] ? " Did you mean " : "", g.name, g.name[0] ? "?" : "");
}

static void warn_of_never(const Policy *p, const WorkerRecord *domains, size_t n) {
        _cleanup_free_ bool *matched = calloc(policy_n_never(p) + 1, sizeof(*matched));
        unsigned n_warnings = 0;
        const char *entry;

        if (!matched)
                return;
        for (size_t i = 0; i < n; i++)
                if (domains[i].state != WORKER_STATE_LABELS)
                        policy_mark_never(p,
                                &(PolicyDomain){
                                        domains[i].name, domains[i].uuid, list_labels_of(domains, n, i) },
                                matched);
        for (size_t i = 0; n_warnings++ < WARNINGS_MAX && policy_next_never(p, matched, &i, &entry);) {
                Suggestion g = {};

                for (size_t k = 0; k < n; k++)
                        suggestion_consider(
                                &g, entry, wire_is_uuid(entry) ? domains[k].uuid : domains[k].name);
                log_warning("Never= names %s, but no domain has that name, UUID or label.%s%s%s", entry,
                        g.name[0] ? " Did you mean " : "", g.name, g.name[0] ? "?" : "");
        }
}

static void on_listed(const QueryResult *result, void *userdata) {
        MemberCheck *s = userdata;
        const char *name, *group;
        unsigned n_warnings = 0;

        s->query = NULL;
        if (result->n_answered < result->n_asked)
                return;
        warn_of_never(s->dispatcher->rules.policy, result->records, result->n_records);
        _cleanup_free_ const char **names = list_sort_names(result->records, result->n_records);
        for (size_t i = 0; names && n_warnings < WARNINGS_MAX &&
                           policy_next_member(s->dispatcher->rules.policy, &i, &name, &group);)
                if (!list_has_name(names, result->n_records, name)) {
                        warn(group, name, result->records, result->n_records);
                        n_warnings++;
                }
}

void member_check_done(MemberCheck *s) {
        s->query = query_free(s->query);
}

void member_check_loaded(MemberCheck *s) {
        const Dispatcher *e = s->dispatcher;
        const TaskRequest request = { .kind = WORKER_JOB_LIST,
                .labels = policy_n_never(e->rules.policy) > 0 && policy_uses_labels(e->rules.policy),
                .deadline_usec = event_now(e->event) + e->rules.settings->operation_timeout_usec };

        member_check_done(s);
        if (policy_n_groups(e->rules.policy) > 0 || policy_n_never(e->rules.policy) > 0)
                (void) query_new(&e->backends, &request, false, on_listed, s, &s->query);
}
