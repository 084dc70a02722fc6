/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "policy/policy-report.h"
#include "conf-list.h"
#include "hash.h"
#include "policy/policy-data.h"

#include <string.h>
#include <strings.h>

bool policy_next_entry(const Policy *p, size_t *i, const char **ret_entry, const char **ret_group) {
        return policy_table_next(p, &p->members, i, ret_entry, ret_group);
}

const char *policy_name_reading(const Policy *p, const char *group, const char *uuid) {
        char dashed[WIRE_UUID_SIZE + 1];

        for (size_t i = 0; i < p->members.n; i++) {
                const PolicyEntry *e = &p->members.entries[i];

                if (e->alias && conf_list_dashless_uuid(e->text, dashed) && strcasecmp(dashed, uuid) == 0 &&
                        strcmp(p->groups[e->group].name, group) == 0)
                        return e->text;
        }
        return NULL;
}

static uint64_t hash_word(const char *setting, const char *word) {
        return hash64_add(hash64_add(hash64_add(HASH64_INIT, setting), "="), word);
}

uint32_t group_name_hash(const char *name) {
        return (uint32_t) hash_word("Group", name);
}

static void add_table(const PolicyTable *t, const char *setting, GroupSummary *groups) {
        for (size_t i = 0; i < t->n; i++) {
                const PolicyEntry *e = &t->entries[i];

                if (!e->alias && (!e->again || t->entries[i - 1].group != e->group))
                        groups[e->group].digest += hash_word(setting, e->text);
        }
}

GroupSummary *policy_summarize(const Policy *p) {
        static const Action actions[] = { ACTION_OFF, ACTION_REBOOT, ACTION_ON, ACTION_STATUS, ACTION_LIST };
        GroupSummary *groups = calloc(p->n_groups + 1, sizeof(*groups));

        if (!groups)
                return NULL;
        for (size_t i = 0; i < p->n_groups; i++) {
                groups[i].name = p->groups[i].name;
                for (size_t k = 0; k < ELEMENTSOF(actions); k++)
                        if (p->groups[i].actions & 1U << actions[k])
                                groups[i].digest += hash_word("Actions", action_to_string(actions[k]));
        }
        add_table(&p->members, "Members", groups);
        add_table(&p->sources, "Sources", groups);
        for (size_t i = 0; i < p->sources.n; i++) {
                const PolicyEntry *e = &p->sources.entries[i];

                if (wire_is_uuid(e->text) || starts_with(e->text, "cid:"))
                        groups[e->group].has_guest_sources = true;
                else
                        groups[e->group].has_network_sources = true;
        }
        return groups;
}
