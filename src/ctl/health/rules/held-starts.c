/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The starts that this host holds or has dropped. */

#include "conf/labels.h"
#include "health/rules/rules.h"

/* The hook knows only the UUID. NULL if no member has it. */
static const MemberFacts *find_member_by_uuid(const HostFacts *f, const char *uuid) {
        for (size_t i = 0; i < f->n_members; i++)
                if (uuid_equal(f->members[i].uuid, uuid))
                        return &f->members[i];
        return NULL;
}

static bool is_start_of(const HeldStart *held, const MemberFacts *member) {
        return uuid_equal(member->uuid, held->uuid) || uuid_equal(member->name, held->uuid) ||
               streq(member->name, held->name);
}

static bool runs(const HostFacts *f, const HeldStart *held) {
        for (size_t i = 0; i < f->n_members; i++)
                if (is_start_of(held, &f->members[i]) && f->members[i].answer.state == MEMBER_ON)
                        return true;
        return false;
}

static bool uses_labels(const GroupFiles *files) {
        for (size_t i = 0; i < files->n; i++) {
                const ConfWords *members = &files->list[i].words[GROUP_MEMBERS];

                for (size_t k = 0; k < members->n; k++)
                        if (starts_with(members->list[k].text, LABEL_PREFIX))
                                return true;
        }
        return false;
}

/* A stopped transient domain is listed only where a group names it, not for a label or Default=allow. */
static bool may_be_member(const HostFacts *f, const HeldStart *held) {
        const GroupFiles *files = &f->configuration.groups;

        if (!facts_have_answer(f))
                return true;
        for (size_t i = 0; i < f->n_members; i++)
                if (is_start_of(held, &f->members[i]))
                        return true;
        return held->is_transient && (files->n == 0 || uses_labels(files));
}

/* word: how a command can name the domain. */
static void add_start_problem(const HostFacts *f, ProblemKey key, const StartRecord *start, const char *name,
        const char *word, Problems *out) {
        Problem *p = problem_add(out, key, name, "start", start_kind_name(&start->held), "reason",
                start->reason, "domain", *word && *word != '-' ? word : start->held.uuid);

        /* The first line of the status is about the members. */
        if (!may_be_member(f, &start->held))
                problem_set_warning(p, LIMIT_NONE);
}

static ProblemKey key_for_dropped(const StartRecord *start) {
        if (!start->held.is_transient)
                return PROBLEM_START_DROPPED;
        return start->has_kept_definition ? PROBLEM_START_DROPPED_TRANSIENT : PROBLEM_START_DROPPED_LOST;
}

/* The domain may have been renamed or undefined since. */
static void check_dropped(const HostFacts *f, const StartRecord *start, Problems *out) {
        const HeldStart *held = &start->held;
        const MemberFacts *current = held->is_transient ? NULL : find_member_by_uuid(f, held->uuid);
        const char *name = current ? current->name : held->name;
        bool is_gone = !held->is_transient && !current && start->is_undefined;

        if (!is_gone && !runs(f, held))
                add_start_problem(f, key_for_dropped(start), start, name, name, out);
}

static const char *name_of(const HostFacts *f, const HeldStart *held) {
        if (*held->name)
                return held->name;
        const MemberFacts *member = find_member_by_uuid(f, held->uuid);
        return member ? member->name : held->uuid;
}

void judge_held_starts(const HostFacts *f, const HealthMember *members, Problems *out) {
        for (size_t i = 0; i < f->n_starts; i++) {
                const StartRecord *start = &f->starts[i];
                const HeldStart *held = &start->held;

                if (start->is_dropped)
                        check_dropped(f, start, out);
                else
                        add_start_problem(f, PROBLEM_START_HELD, start, name_of(f, held), held->name, out);
        }
}
