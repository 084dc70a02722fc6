/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Finds the members that have no job, but whose log keeps them from being fenced while libvirt or their storage hangs, or once they have stopped. */

#include "health/quiet.h"
#include "health/storage.h"
#include "qemu/activity.h"
#include "qemu/hook-state.h"
#include "qemu/migration-state.h"

static void require_hook(Health *h, HookState hook) {
        _cleanup_free_ char *key = text_format("hook-inactive/%s", hook_state_to_string(hook));

        if (hook != HOOK_ACTIVE && !problems_find(&h->problems, "hook-inactive", NULL))
                problem_add(&h->problems, key, HOOK_SCRIPT_PATH)->limit = LIMIT_STOPPED_GUEST;
}

/* Follows domain_departure() and assess_stopped() of the worker. A host with peers would ask them instead. */
static void predict_stop(Health *h, HealthMember *member, const LogInstance *log) {
        const Settings *settings = h->storage->settings;

        if (h->n_hosts > 1 || !settings || member->fenceable != HEALTH_YES)
                return;
        HookState hook = hook_report_read(DIR_HOOK_RUN).state;
        LogEnd end = log_end(log, log_mark_read(DIR_ABORTED, member->name));
        if (end == LOG_END_MIGRATION && (hook == HOOK_ACTIVE || !settings->only_host)) {
                member->fenceable_if_crashed = HEALTH_NO;
                member->cause = "open-migration";
                member->detail = "";
        } else if (!settings->only_host && (end == LOG_END_ARRIVAL || settings->ended_here_usec > 0))
                require_hook(h, hook);
}

void health_check_quiet(Health *h) {
        for (size_t i = 0; i < h->n_members; i++) {
                HealthMember *member = &h->members[i];

                if (!streq(member->state, "on") || !health_member_is_here(h, member))
                        continue;
                const DomainFiles files = domain_files_read(member->name, member->uuid);
                if (files.has_status != PRESENCE_YES || files.is_split ||
                        status_activity(&files.status) != ACTIVITY_QUIET)
                        continue;
                predict_stop(h, member, &files.log);
                if (files_activity(&files) == ACTIVITY_QUIET || health_member_is_repeated(h, member))
                        continue;
                if (!files.log.is_read)
                        problem_add(&h->problems, "needs-libvirt", member->name);
                else if (!streq(files.status.state, "running"))
                        problem_add(&h->problems, "needs-libvirt/paused", member->name);
        }
}
