/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "management/load-check.h"
#include "backends/query.h"
#include "basic/log.h"
#include "conf/suggestion.h"
#include "request/listing.h"

enum { WARNINGS_MAX = 16 };

static void warn_of_member(const char *group, const char *member, const WorkerRecord *domains, size_t n) {
        Suggestion nearest = {};

        for (size_t i = 0; i < n; i++)
                suggestion_consider(&nearest, member, domains[i].name);
        log_warning("groups.d/%s.conf has the member %s, but no domain has that name.%s%s%s", group, member,
                nearest.name[0] ? " Did you mean " : "", nearest.name, nearest.name[0] ? "?" : "");
}

static void warn_of_never(const Policy *policy, const WorkerRecord *domains, size_t n) {
        _cleanup_free_ bool *matched = calloc(policy_n_never(policy) + 1, sizeof(*matched));
        unsigned n_warnings = 0;
        const char *entry;

        if (!matched)
                return;
        for (size_t i = 0; i < n; i++)
                policy_mark_never(policy, RECORD_DOMAIN(&domains[i]), matched);
        for (size_t i = 0; n_warnings++ < WARNINGS_MAX && policy_next_never(policy, matched, &i, &entry);) {
                Suggestion nearest = {};

                for (size_t k = 0; k < n; k++) {
                        suggestion_consider(
                                &nearest, entry, wire_is_uuid(entry) ? domains[k].uuid : domains[k].name);
                        if (domains[k].labels[0] && !wire_is_uuid(entry))
                                suggestion_consider(&nearest, entry, domains[k].labels);
                }
                log_warning("Never= names %s, but no domain has that name, UUID or label.%s%s%s", entry,
                        nearest.name[0] ? " Did you mean " : "", nearest.name, nearest.name[0] ? "?" : "");
        }
}

static void on_listed(const QueryResult *result, void *userdata) {
        LoadCheck *check = userdata;
        const char *name, *group;
        unsigned n_warnings = 0;

        check->domains_query = NULL;
        if (result->n_answered < result->n_asked)
                return;
        warn_of_never(check->dispatcher->rules.policy, result->records, result->n_records);
        _cleanup_free_ const char **names = list_sort_names(result->records, result->n_records);
        for (size_t i = 0; names && n_warnings < WARNINGS_MAX &&
                           policy_next_member(check->dispatcher->rules.policy, &i, &name, &group);)
                if (!list_has_name(names, result->n_records, name) &&
                        !member_may_be_elsewhere(check->dispatcher->rules.settings,
                                check->dispatcher->rules.policy, group, name)) {
                        warn_of_member(group, name, result->records, result->n_records);
                        n_warnings++;
                }
}

static bool is_member(const WorkerRecord *record, void *userdata) {
        const LoadCheck *check = userdata;

        return policy_has_member(check->dispatcher->rules.policy, RECORD_DOMAIN(record));
}

static void on_shared_listed(const QueryResult *result, void *userdata) {
        LoadCheck *check = userdata;

        check->shared_query = NULL;
        if (result->n_answered < result->n_asked)
                return;
        list_names(result->records, result->n_records, is_member, check, check->on_shared_storage,
                sizeof(check->on_shared_storage));
        if (check->on_shared_storage[0])
                log_notice(
                        "When these guests power themselves off, \"off\" cannot be confirmed, since other hosts "
                        "may reach their disks: %s. See OnlyHost= and EndedHereSec= in fence-virt.conf(5).",
                        check->on_shared_storage);
}

void load_check_done(LoadCheck *check) {
        check->domains_query = query_free(check->domains_query);
        check->shared_query = query_free(check->shared_query);
}

void load_check_start(LoadCheck *check) {
        const Dispatcher *dispatcher = check->dispatcher;
        const Settings *settings = dispatcher->rules.settings;
        const Policy *policy = dispatcher->rules.policy;
        bool has_groups = policy_n_groups(policy) > 0, has_never = policy_n_never(policy) > 0;
        bool disks_matter = !backends_have_peers(&dispatcher->backends) && !settings->only_host &&
                            settings->ended_here_usec == 0;
        TaskRequest request = { .kind = WORKER_JOB_LIST_SHARED,
                .labels = policy_uses_labels(policy),
                .deadline_usec = event_now(dispatcher->event) + settings->operation_timeout_usec };

        load_check_done(check);
        if (disks_matter && (has_groups || settings->policy_default == POLICY_DEFAULT_ALLOW))
                (void) query_new(&dispatcher->backends, &request, false, on_shared_listed, check,
                        &check->shared_query);
        else
                check->on_shared_storage[0] = '\0';

        request.kind = WORKER_JOB_LIST;
        request.labels = request.labels && has_never;
        if (has_groups || has_never)
                (void) query_new(
                        &dispatcher->backends, &request, false, on_listed, check, &check->domains_query);
}
