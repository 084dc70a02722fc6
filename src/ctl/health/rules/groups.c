/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The groups that allow less than a cluster needs, or whose fence device is out of date. */

#include "health/rules/rules.h"

static bool has_sources(const HealthGroup *group) {
        return group->has_guest_sources || group->has_network_sources;
}

static bool is_group_of_one(const HostFacts *f, size_t first) {
        const HealthGroup *group = executor_find_group(&f->executor, f->members[first].group);

        return group && !has_sources(group) && facts_group_size(f, first) == 1;
}

/* Whether some group of the domain has a requester other than the domain itself. */
static bool has_other_requester(const HostFacts *f, const char *uuid) {
        for (size_t first = 0, n; first < f->n_members; first += n) {
                n = facts_group_size(f, first);
                for (size_t i = first; i < first + n; i++)
                        if (streq(f->members[i].uuid, uuid) && !is_group_of_one(f, first))
                                return true;
        }
        return false;
}

/* A domain that is created again gets a new UUID, unless its XML has one. */
static void check_mapped(const HostFacts *f, const MappedDomain *mapped, Problems *out) {
        for (size_t i = 0; i < f->n_members; i++) {
                const MemberFacts *member = &f->members[i];

                if (!streq(member->name, mapped->name) || !streq(member->group, mapped->group))
                        continue;
                if (*member->uuid && !uuid_equal(member->uuid, mapped->uuid))
                        problem_add(out, PROBLEM_DEVICE_MAP_OUTDATED, member->name, "group", member->group,
                                "old_uuid", mapped->uuid, "uuid", member->uuid, "word",
                                facts_member_word(f, member) ?: member->name);
        }
}

void judge_groups(const HostFacts *f, const HealthMember *members, Problems *out) {
        for (size_t first = 0; first < f->n_members; first += facts_group_size(f, first)) {
                const MemberFacts *member = &f->members[first];
                const GroupFile *file = group_files_find(&f->configuration.groups, member->group);

                if (file && group_file_has_only_off(file))
                        problem_add(out, PROBLEM_GROUP_WITHOUT_REBOOT, member->group);
                if (*member->uuid && is_group_of_one(f, first) && !has_other_requester(f, member->uuid))
                        problem_add(out, PROBLEM_MEMBER_ALONE, member->name, "group", member->group);
        }
        for (size_t i = 0; i < f->configuration.n_mapped; i++)
                if (facts_want_group(f, f->configuration.mapped[i].group))
                        check_mapped(f, &f->configuration.mapped[i], out);
}
