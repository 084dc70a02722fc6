/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Checks the units through which the executor reaches its backend, the libvirt hook, and what a destroy would delete. */

#include "doctor/doctor.h"
#include "qemu/hook-state.h"

/* The executor starts these itself, so they are down only if they are masked, or fail, which the health model reports. */
static void check_helper(Doctor *d, const char *unit) {
        UnitState state = health_unit_state(&d->health, unit);

        if (state.masked)
                problem_add(&d->checks, "unit-unavailable", unit, "state", "masked", "masked", unit);
}

/* With several hosts, the executor reports the same problem. */
static void check_hook(Doctor *d) {
        HookState state = hook_state(&hook_paths);

        if (problems_find(&d->health.problems, "hook-inactive", NULL) ||
                (!d->domains && state != HOOK_NO_POLICY))
                return;
        if (state == HOOK_ACTIVE && d->health.executor_answered &&
                hook_report_read(DIR_HOOK_RUN).state == HOOK_UNKNOWN)
                state = HOOK_UNKNOWN;
        if (state == HOOK_ACTIVE)
                return;

        _cleanup_free_ char *key = text_format("hook-inactive/%s", hook_state_to_string(state));
        problem_add(&d->checks, key, HOOK_SCRIPT_PATH);
}

static void check_tpms(Doctor *d) {
        for (size_t i = 0; d->domains && i < d->domains->n; i++) {
                const ProbedDomain *domain = &d->domains->list[i];

                if (!domain->persistent && domain->has_volatile_tpm && doctor_find_member(d, domain->uuid))
                        problem_add(&d->checks, "tpm-not-persistent", domain->name);
        }
}

void doctor_check_backend(Doctor *d) {
        check_helper(d, "fence-virt-exec.socket");
        if (streq(d->health.backend, "delegate"))
                check_helper(d, "fence-virt-delegate.socket");
        else if (health_backend_is_engine(&d->health))
                check_helper(d, "fence-virt-manager.socket");
        else
                check_helper(d, "fence-virt-change.socket");
        if (health_has_transport(&d->health, "multicast"))
                check_helper(d, "fence-virt-callback.socket");

        if (d->domains)
                problem_add(&d->checks, "libvirt", "qemu:///system", "msec",
                        DECIMAL(d->domains->latency_usec / USEC_PER_MSEC), "count", DECIMAL(d->domains->n),
                        "domains", d->domains->n == 1 ? "domain" : "domains");
        check_hook(d);
        check_tpms(d);
}
