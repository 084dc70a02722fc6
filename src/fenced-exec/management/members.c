/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "management/members.h"
#include "request/listing.h"

static int add_domains(sd_bus_message *m, const Policy *p, const WorkerRecord *records, size_t n) {
        int r = 0;

        for (size_t i = 0; i < n && r >= 0; i++) {
                const WorkerRecord *d = &records[i];
                const PolicyDomain domain = { d->name, d->uuid, list_labels_of(records, n, i) };
                const char *group;

                if (d->state == WORKER_STATE_LABELS)
                        continue;
                const PolicyGroupSet groups = policy_groups_of(p, &domain);
                for (size_t k = 0; r >= 0 && policy_next_group(p, &groups, &k, &group);)
                        r = sd_bus_message_append(m, "(sssb)", group, d->name, d->uuid, d->state == 1);
        }
        return r;
}

/* Only names: a label or UUID may well belong to another host's domain. */
static int add_unknown_members(sd_bus_message *m, const Policy *p, const WorkerRecord *records, size_t n) {
        _cleanup_free_ const char **names = list_sort_names(records, n);
        const char *name, *group;
        int r = names ? 0 : -ENOMEM;

        for (size_t i = 0; r >= 0 && policy_next_member(p, &i, &name, &group);)
                if (!list_has_name(names, n, name))
                        r = sd_bus_message_append(m, "(sssb)", group, name, "", false);
        return r;
}

int members_reply(sd_bus_message *call, const Policy *p, const WorkerRecord *records, size_t n) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *m = NULL;
        int r = sd_bus_message_new_method_return(call, &m);

        if (r >= 0)
                r = sd_bus_message_open_container(m, 'a', "(sssb)");
        if (r >= 0)
                r = add_domains(m, p, records, n);
        if (r >= 0)
                r = add_unknown_members(m, p, records, n);
        if (r >= 0)
                r = sd_bus_message_close_container(m);
        return r < 0 ? r : sd_bus_send(NULL, m, NULL);
}
