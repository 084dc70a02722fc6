/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* What the fence of a running member will need once that has stopped, or while libvirt or its storage hangs: the hook, and its log. */

#include "health/rules/rules.h"
#include "qemu/stop-rule.h"

/* True if the worker's rules would confirm the crashed member as off with the hook, but not without it. */
static bool needs_hook(const HostFacts *f, const HealthMember *member) {
        const Settings *settings = f->configuration.settings;
        const DomainFacts *domain = &member->facts->domain;

        if (f->executor.n_hosts > 1 || !settings || !member_runs_without_job(member->facts))
                return false;
        if (member->verdict.fenceable != HEALTH_YES || member->verdict.cause == MEMBER_CAUSE_OPEN_MIGRATION)
                return false;
        LogEnd end = log_end(&domain->files.log, domain->aborted_usec);
        if (stop_find_departure(end, settings->only_host, false) != DEPARTURE_NONE)
                return true;

        const StopFacts with_hook = {
                .has_ended_here = settings->ended_here_usec > 0,
                .corosync = unit_is_active(facts_unit(f, UNIT_COROSYNC)) ? PRESENCE_YES : PRESENCE_NO,
        };
        return health_member_has_shared_storage(member) && stop_counts_as_off(&with_hook);
}

static Problem *add_hook_problem(HookState state, Problems *out) {
        return problem_add(out, problem_key_variant(PROBLEM_HOOK_INACTIVE, hook_state_to_string(state)),
                HOOK_SCRIPT_PATH);
}

/* Only a libvirt that runs can have called the hook. */
static HookState examined_state(const HostFacts *f) {
        if (!f->costly || (!f->costly->libvirt && f->costly->hook != HOOK_NO_POLICY))
                return HOOK_ACTIVE;
        if (f->costly->hook == HOOK_ACTIVE && f->hook == HOOK_UNKNOWN)
                return HOOK_UNKNOWN;
        return f->costly->hook;
}

/* With several hosts, the executor reports it. */
void judge_hook(const HostFacts *f, const HealthMember *members, Problems *out) {
        if (executor_find_finding(&f->executor, PROBLEM_HOOK_INACTIVE, NULL))
                return;
        for (size_t i = 0; f->hook != HOOK_ACTIVE && i < f->n_members; i++)
                if (needs_hook(f, &members[i])) {
                        problem_set_warning(add_hook_problem(f->hook, out), LIMIT_STOPPED_GUEST);
                        return;
                }
        if (examined_state(f) != HOOK_ACTIVE)
                (void) add_hook_problem(examined_state(f), out);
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
