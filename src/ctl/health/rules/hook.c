/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* What the fence of a running member will need once that has stopped, or while libvirt or its storage hangs: the hook, and its log. */

#include "health/rules/rules.h"

/* With several hosts, the executor reports it. The executor also starts the service that watches the hook. */
void judge_hook(const HostFacts *f, const HealthMember *members, Problems *out) {
        if (f->later_hook_script[0] && facts_need_starter(f))
                problem_add(out, PROBLEM_HOOK_NOT_LAST, f->later_hook_script);
        if (f->hook == HOOK_ACTIVE || !facts_have_answer(f) || !facts_need_starter(f) ||
                executor_find_finding(&f->executor, PROBLEM_HOOK_INACTIVE, NULL))
                return;
        ProblemKey key = problem_key_variant(PROBLEM_HOOK_INACTIVE, hook_state_to_string(f->hook));
        problem_set_warning(problem_add(out, key, HOOK_SCRIPT_PATH), LIMIT_STOPPED_GUEST);
}

void judge_logs(const HostFacts *f, const HealthMember *members, Problems *out) {
        for (size_t i = 0; i < f->n_members; i++) {
                const MemberFacts *member = &f->members[i];
                const DomainFiles *files = &member->domain.files;

                if (member->is_repeated || !member_runs_without_job(member) ||
                        files_activity(files) == ACTIVITY_QUIET)
                        continue;
                if (!files->log.is_read)
                        problem_add(out, PROBLEM_NEEDS_LIBVIRT, member->name);
                else if (!streq(files->status.state, "running"))
                        problem_add(out, PROBLEM_NEEDS_LIBVIRT_PAUSED, member->name);
        }
}
