/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The executor's unit, and those that it needs. */

#include "health/rules/rules.h"

static void add_stopped_executor(const HostFacts *f, Problems *out) {
        if (f->executor.rejection)
                problem_add(out, PROBLEM_EXECUTOR_NOT_RUNNING_REJECTED, EXECUTOR_UNIT, "error",
                        f->executor.rejection);
        else if (facts_are_not_set_up(f))
                problem_add(out, PROBLEM_EXECUTOR_NOT_RUNNING_NOT_SET_UP, EXECUTOR_UNIT);
        else if (f->systemd.awaited)
                problem_add(
                        out, PROBLEM_EXECUTOR_NOT_RUNNING_QUEUED, EXECUTOR_UNIT, "unit", f->systemd.awaited);
        else
                problem_add(out, PROBLEM_EXECUTOR_NOT_RUNNING, EXECUTOR_UNIT, "state",
                        unit_activity_names[facts_unit(f, UNIT_EXECUTOR)->activity]);
}

void judge_executor(const HostFacts *f, const HealthMember *members, Problems *out) {
        const ExecutorFacts *e = &f->executor;

        if (e->call == CALL_ANSWERED)
                return;
        if (!f->systemd.has_answered)
                problem_add(out, PROBLEM_EXECUTOR_NOT_RUNNING_NO_BUS, EXECUTOR_UNIT, "error",
                        e->error ?: "neither systemd nor the executor replied");
        else if (e->call == CALL_NO_NAME && facts_unit(f, UNIT_EXECUTOR)->activity != UNIT_ACTIVE)
                add_stopped_executor(f, out);
        else if (e->call == CALL_NO_NAME)
                problem_add(out, PROBLEM_EXECUTOR_NOT_ANSWERING_NO_NAME, EXECUTOR_UNIT);
        else if (e->call == CALL_BUSY)
                problem_add(out, PROBLEM_EXECUTOR_NOT_ANSWERING_BUSY, EXECUTOR_UNIT);
        else
                problem_add(out, PROBLEM_EXECUTOR_NOT_ANSWERING, EXECUTOR_UNIT, "error",
                        e->error ?: "no reply arrived in time");
}

static void check_mask(const HostFacts *f, UnitId unit, Problems *out) {
        if (facts_if_masked(f, unit))
                problem_add(out, PROBLEM_UNIT_UNAVAILABLE, unit_names[unit], "state", "masked", "masked",
                        unit_names[unit]);
}

/* The executor starts these itself, so they are down only if they are masked or have failed. */
void judge_helpers(const HostFacts *f, const HealthMember *members, Problems *out) {
        check_mask(f, UNIT_EXECUTOR_SOCKET, out);
        check_mask(f, facts_helper_socket(f), out);
        if (facts_have_transport(f, UNIT_MULTICAST))
                check_mask(f, UNIT_CALLBACK_SOCKET, out);
}

static void explain_trial(const TrialResult *trial, Problem *p) {
        static const ProblemKey keys[_TRIAL_OUTCOME_MAX] = {
                [TRIAL_MASKED] = PROBLEM_ANY_TRIAL_MASKED,
                [TRIAL_START_FAILED] = PROBLEM_ANY_TRIAL_FAILS,
                [TRIAL_START_HANGS] = PROBLEM_ANY_TRIAL_HANGS,
                [TRIAL_NOT_CONNECTED] = PROBLEM_ANY_TRIAL_NOT_CONNECTED,
                [TRIAL_NO_ANSWER] = PROBLEM_ANY_TRIAL_NO_ANSWER,
        };
        bool is_template = trial->role == ROLE_POWER;

        problem_amend(p, keys[trial->outcome], "service", trial->service, "socket", trial->socket, "error",
                trial->detail, "running", is_template ? NULL : trial->service, "pattern",
                is_template ? "fence-virt-power@*" : trial->service);
}

/* judge_path_units() has those of the starter and the gate. */
void judge_trials(const HostFacts *f, const HealthMember *members, Problems *out) {
        for (size_t i = 0; i < f->n_trials; i++) {
                const TrialResult *trial = &f->trials[i];

                if (!trial_has_failed(trial) || trial->role == ROLE_STARTER || trial->role == ROLE_GATE)
                        continue;
                if (trial->role == ROLE_CALLBACK && facts_if_masked(f, UNIT_CALLBACK_SOCKET))
                        continue;
                explain_trial(trial, problem_add(out,
                                             trial->role == ROLE_POWER ? PROBLEM_UNIT_UNAVAILABLE_POWER
                                                                       : PROBLEM_UNIT_UNAVAILABLE_TRIAL,
                                             trial->service, "masked", NULL));
        }
}

typedef struct PathUnit {
        ProblemKey problem;
        UnitId path, service;
} PathUnit;

static const PathUnit path_units[] = {
        { PROBLEM_STARTER_INACTIVE, UNIT_START_PATH, UNIT_START_SERVICE },
        { PROBLEM_GATE_INACTIVE, UNIT_GATE_PATH, UNIT_GATE_SERVICE },
};

typedef struct PathFault {
        ProblemKey key; /* PROBLEM_UNKNOWN if there is none */
        const char *unit;
} PathFault;

/* A path unit stays active until it first fails to start its service. */
static PathFault find_path_fault(const HostFacts *f, const PathUnit *u) {
        const UnitState *path = facts_unit(f, u->path), *service = facts_unit(f, u->service);
        const UnitId both[] = { u->path, u->service };

        if (!facts_need_starter(f))
                return (PathFault){};
        for (size_t i = 0; i < ELEMENTSOF(both); i++) {
                UnitLoad load = facts_unit(f, both[i])->load;

                if (load == UNIT_MASKED)
                        return (PathFault){ PROBLEM_ANY_PATH_MASKED, unit_names[both[i]] };
                if (load == UNIT_INVALID || load == UNIT_NOT_FOUND)
                        return (PathFault){ PROBLEM_ANY_PATH_INVALID, unit_names[both[i]] };
        }
        if (service->program_state == PROGRAM_MISSING)
                return (PathFault){ PROBLEM_ANY_PATH_NO_PROGRAM };
        if (service->program_state == PROGRAM_NOT_EXECUTABLE)
                return (PathFault){ PROBLEM_ANY_PATH_NOT_EXECUTABLE };
        if (path->load == UNIT_LOADED && !unit_is_active(path))
                return (PathFault){ PROBLEM_ANY_PATH_STOPPED };
        return (PathFault){};
}

static const char *if_failed(const HostFacts *f, UnitId unit) {
        return facts_unit(f, unit)->activity == UNIT_FAILED ? unit_names[unit] : NULL;
}

static void explain_path_fault(const HostFacts *f, const PathUnit *u, PathFault fault, Problem *p) {
        problem_amend(p, fault.key, "unit", fault.unit, "path", unit_names[u->path], "service",
                unit_names[u->service], "program", facts_unit(f, u->service)->program, "failed_service",
                if_failed(f, u->service), "failed_path", if_failed(f, u->path));
}

void judge_path_units(const HostFacts *f, const HealthMember *members, Problems *out) {
        for (const PathUnit *u = path_units; u < path_units + ELEMENTSOF(path_units); u++) {
                const PathFault fault = find_path_fault(f, u);
                const TrialResult *trial = facts_find_trial(f, unit_names[u->service]);

                if (fault.key != PROBLEM_UNKNOWN)
                        explain_path_fault(f, u, fault, problem_add(out, u->problem, unit_names[u->path]));
                else if (trial_has_failed(trial))
                        explain_trial(trial, problem_add(out, u->problem, unit_names[u->path]));
        }
}

/* Another backend needs it, or what it has left undone is a problem of its own, such as a channel that is not connected. */
static bool is_auxiliary(const HostFacts *f, const char *unit) {
        static const char *const prefixes[] = { "fence-virt-arm.", "fence-virt-hook-watch.",
                "fence-virt-keygen.", "fence-virt-metrics.", "fence-virt-power.", "fence-virt-reattach.",
                "fence-virt-verdict." };
        static const UnitId helpers[] = { UNIT_CHANGE_SOCKET, UNIT_DELEGATE_SOCKET, UNIT_MANAGER_SOCKET };

        for (size_t i = 0; i < ELEMENTSOF(prefixes); i++)
                if (starts_with(unit, prefixes[i]))
                        return true;
        for (size_t i = 0; i < ELEMENTSOF(helpers); i++)
                if (streq(unit, unit_names[helpers[i]]))
                        return facts_have_answer(f) && helpers[i] != facts_helper_socket(f);
        return streq(unit, unit_names[UNIT_CALLBACK_SOCKET]) && !facts_have_transport(f, UNIT_MULTICAST);
}

/* A service with an instance for each connection or domain is started anew by the next one. */
static ProblemKey key_for_failed(const HostFacts *f, const char *unit) {
        bool is_instance = strchr(unit, '@') && streq(strrchr(unit, '.') ?: "", ".service");

        if (is_instance && !starts_with(unit, "fence-virt-listen@"))
                return PROBLEM_UNIT_FAILED_INSTANCE;
        return is_auxiliary(f, unit) ? PROBLEM_UNIT_FAILED_AUXILIARY : PROBLEM_UNIT_FAILED;
}

/* It could not be started before this cure. */
static void explain_failed_path_unit(const HostFacts *f, Problem *p) {
        for (const PathUnit *u = path_units; u < path_units + ELEMENTSOF(path_units); u++) {
                if (!streq(p->subject, unit_names[u->path]) && !streq(p->subject, unit_names[u->service]))
                        continue;
                const PathFault fault = find_path_fault(f, u);
                if (fault.key != PROBLEM_UNKNOWN && fault.key != PROBLEM_ANY_PATH_STOPPED)
                        explain_path_fault(f, u, fault, p);
        }
}

void judge_failed_units(const HostFacts *f, const HealthMember *members, Problems *out) {
        for (size_t i = 0; i < f->systemd.n_failed; i++) {
                const char *unit = f->systemd.failed[i];

                /* A trial is newer than the list, and says what the failure prevents. */
                if (!streq(unit, EXECUTOR_UNIT) && !facts_find_trial(f, unit))
                        explain_failed_path_unit(f, problem_add(out, key_for_failed(f, unit), unit));
        }
}
