/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "management/storage-check.h"
#include "backends/query.h"
#include "log.h"
#include "request/listing.h"

static bool is_member(const WorkerRecord *record, const char *labels, void *userdata) {
        const StorageCheck *s = userdata;

        return policy_has_member(
                s->dispatcher->rules.policy, &(PolicyDomain){ record->name, record->uuid, labels });
}

static void on_listed(const QueryResult *result, void *userdata) {
        StorageCheck *s = userdata;

        s->query = NULL;
        list_names(result->records, result->n_records, is_member, s, s->affected, sizeof(s->affected));
        if (s->affected[0])
                log_notice(
                        "When these guests power themselves off, \"off\" cannot be confirmed, since other hosts "
                        "may reach their disks: %s. See OnlyHost= and EndedHereSec= in fence-virt.conf(5).",
                        s->affected);
}

void storage_check_done(StorageCheck *s) {
        s->query = query_free(s->query);
}

void storage_check_loaded(StorageCheck *s) {
        const Dispatcher *e = s->dispatcher;
        const Settings *now = e->rules.settings;
        const TaskRequest request = { .kind = WORKER_JOB_LIST_SHARED,
                .labels = policy_uses_labels(e->rules.policy),
                .deadline_usec = event_now(e->event) + now->operation_timeout_usec };

        storage_check_done(s);
        s->affected[0] = '\0';
        if (!backends_have_peers(&e->backends) && !now->only_host && now->ended_here_usec == 0 &&
                (policy_n_groups(e->rules.policy) > 0 || now->policy_default == POLICY_DEFAULT_ALLOW))
                (void) query_new(&e->backends, &request, false, on_listed, s, &s->query);
}
