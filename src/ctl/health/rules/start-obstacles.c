/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* What would keep this host from starting a member again: the directories of fenced-gate(8), the networks and pools of libvirt, and the
 * files of the guest. */

#include "health/rules/rules.h"

enum { NAMED_MAX = 10 };

static bool are_all_fenceable(const HostFacts *f) {
        for (size_t i = 0; i < f->n_members; i++)
                if (f->members[i].answer.fenceable == HEALTH_NO)
                        return false;
        return true;
}

void judge_directories(const HostFacts *f, const HealthMember *members, Problems *out) {
        static const ProblemKey keys[_DIRECTORY_FAULT_MAX] = {
                [DIRECTORY_UNPREPARED] = PROBLEM_DIRECTORY_UNUSABLE_PREPARED,
                [DIRECTORY_CLOSED] = PROBLEM_DIRECTORY_UNUSABLE_CLOSED,
                [DIRECTORY_READ_ONLY] = PROBLEM_DIRECTORY_UNUSABLE_READ_ONLY,
                [DIRECTORY_FULL] = PROBLEM_DIRECTORY_UNUSABLE_FULL,
                [DIRECTORY_LACKS_IMAGES] = PROBLEM_DIRECTORY_UNUSABLE_IMAGES,
                [DIRECTORY_LACKS_RECORDS] = PROBLEM_DIRECTORY_UNUSABLE,
        };

        for (size_t i = 0; i < f->n_bad_directories; i++) {
                const BadDirectory *directory = &f->bad_directories[i];
                Problem *p =
                        problem_add(out, keys[directory->fault], directory->path, "mount", directory->mount);

                if (directory->fault == DIRECTORY_CLOSED && are_all_fenceable(f))
                        problem_set_warning(p, LIMIT_STOPPED_GUEST);
        }
}

/* A restart tries the live definition, and then the stored one. Returns what the last of them lacks. */
static const StartObstacles *find_obstacles(const MemberFacts *member) {
        static const StartObstacles none = {};
        const DomainFacts *domain = &member->domain;

        if (member->is_repeated)
                return &none;
        if (domain->live.is_read && !has_start_obstacle(&domain->live.obstacles))
                return &none;
        return domain->stored.is_read ? &domain->stored.obstacles : &domain->live.obstacles;
}

static bool needs_resource(const MemberFacts *member, const InactiveResource *resource) {
        const InactiveResource *own = &find_obstacles(member)->resource;

        return own->kind == resource->kind && streq(own->name, resource->name);
}

/* Adds one problem for this member and all that need the same, unless an earlier one has it. */
static void add_resource_problem(const HostFacts *f, size_t first, Problems *out) {
        static const struct {
                const char *name, *verb;
        } kinds[_RESOURCE_KIND_MAX] = {
                [RESOURCE_NETWORK] = { "network", "net-start" },
                [RESOURCE_POOL] = { "storage pool", "pool-start" },
        };
        const InactiveResource *resource = &find_obstacles(&f->members[first])->resource;
        _cleanup_free_ char *names = NULL;
        size_t n = 0;

        for (size_t i = 0; i < f->n_members; i++) {
                if (!needs_resource(&f->members[i], resource))
                        continue;
                if (i < first)
                        return;
                if (n++ < NAMED_MAX)
                        text_append(&names, ", ", f->members[i].name);
        }
        if (n > NAMED_MAX)
                free(TAKE(names, text_format("%s and %zu more", names, n - NAMED_MAX)));
        problem_add(out,
                resource->is_defined ? PROBLEM_RESOURCE_INACTIVE : PROBLEM_RESOURCE_INACTIVE_UNDEFINED,
                resource->name, "kind", kinds[resource->kind].name, "verb", kinds[resource->kind].verb,
                "members", names, "member", f->members[first].name);
}

static ProblemKey key_for_missing(const MemberFacts *member, const MissingFile *file) {
        switch (file->kind) {
        case MISSING_BACKING_FILE:
                return PROBLEM_FILE_MISSING_BACKING;
        case MISSING_MEDIUM:
                return member->domain.stored.is_read ? PROBLEM_FILE_MISSING_MEDIUM
                                                     : PROBLEM_FILE_MISSING_TRANSIENT_MEDIUM;
        case MISSING_BRIDGE:
                return PROBLEM_BRIDGE_MISSING;
        default:
                return PROBLEM_FILE_MISSING;
        }
}

/* All guests may lack the same directory. */
static void add_missing_files(const HostFacts *f, Problems *out) {
        size_t n = 0;

        for (size_t i = 0; i < f->n_members; i++) {
                const MemberFacts *member = &f->members[i];
                const StartObstacles *obstacles = find_obstacles(member);

                for (size_t k = 0; k < obstacles->n_missing; k++) {
                        const MissingFile *file = &obstacles->missing[k];

                        if (n++ < NAMED_MAX)
                                problem_add(out, key_for_missing(member, file), member->name, "kind",
                                        file->role, "path", file->path, "target", file->target, "uuid",
                                        member->uuid);
                }
        }
        if (n > NAMED_MAX)
                problem_add(out, PROBLEM_FILE_MISSING_MORE, "", "count", DECIMAL(n - NAMED_MAX));
}

void judge_start_obstacles(const HostFacts *f, const HealthMember *members, Problems *out) {
        for (size_t i = 0; i < f->n_members; i++)
                if (find_obstacles(&f->members[i])->resource.kind != RESOURCE_NONE)
                        add_resource_problem(f, i, out);
        add_missing_files(f, out);
}
