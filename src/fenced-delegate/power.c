/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Powers a machine off or on through its fence agent, and verifies the result. */

#include "basic/log.h"
#include "basic/wait.h"
#include "delegate.h"
#include "state/files.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>

#define PROOF "agent" /* its "status" action reports off */

#define POLL_USEC (500 * USEC_PER_MSEC)

/* Extra time to verify an action that ran just before the deadline. */
#define FINISH_USEC (10 * USEC_PER_SEC)
/* Timeout for the start phase of a reboot. */
#define START_USEC (60 * USEC_PER_SEC)

typedef struct PowerOperation {
        Delegate *delegate;
        const Machine *machine;
        bool ran; /* the agent has just reported it as on */
        bool switched_off; /* the agent found it running, and powered it off */
        uint64_t first_off_usec; /* when "off" was first run; its effect can outlast the agent */
        bool too_slow; /* the agent has reported success, but only after FenceAgent.gives_up_sec */
} PowerOperation;

static const char *left_off_name(const Machine *machine, char ret[static NAME_MAX]) {
        (void) snprintf(ret, NAME_MAX, "%s.off", machine->uuid);
        return ret;
}

bool machine_was_left_off(const Machine *machine) {
        return state_exists(remote_directory(DIR_DELEGATE), left_off_name(machine, (char[NAME_MAX]){}));
}

void machine_set_left_off(const Machine *machine, bool off) {
        StateDir dir = remote_directory(DIR_DELEGATE);
        char name[NAME_MAX];

        (void) left_off_name(machine, name);
        (void) (off ? state_touch(dir, name, 0) : state_remove(dir, name));
}

static void explain_missing_proof(const PowerOperation *operation, Job *job) {
        const Agent *agent = operation->machine->agent;

        if (operation->too_slow)
                job_set_message(job,
                        "%s took %u s or more, after which it reports success even if the machine could not be killed. "
                        "Check on its host that the machine's process has exited, then use stonith_admin --confirm",
                        agent->name, fence_agent_find(agent->name)->gives_up_sec);
        else
                agent_explain_distrust(job, agent);
}

/* Returns true if the action need not be repeated. Otherwise sets the job's message. */
static bool run_action(PowerOperation *operation, Job *job, PowerState wanted, uint64_t deadline) {
        const Agent *agent = operation->machine->agent;
        _cleanup_free_ char *output = NULL;

        if (wanted == POWER_OFF && operation->first_off_usec == 0)
                operation->first_off_usec = now_monotonic();
        if (agent_call(operation->delegate, job, agent, wanted == POWER_ON ? "on" : "off",
                    operation->machine->plug, deadline, &output) != 0)
                return false;
        if (wanted == POWER_ON || agent_kind(agent) == AGENT_POWER)
                return true;
        /* If the machine was suspended after our query, the agent does nothing and prints "Success: Already OFF". */
        bool acted = output && strstr(output, "Success: Powered OFF");
        uint64_t limit_usec = fence_agent_find(agent->name)->gives_up_sec * USEC_PER_SEC;

        operation->too_slow =
                acted && limit_usec > 0 && now_monotonic() - operation->first_off_usec >= limit_usec;
        operation->switched_off = acted && !operation->too_slow;
        if (!operation->switched_off)
                explain_missing_proof(operation, job);
        return operation->switched_off;
}

/* Runs the action, retrying until the deadline, and trusts only "status" for the outcome. On false the job's result is
 * set. */
static bool change_power(PowerOperation *operation, Job *job, PowerState wanted, uint64_t deadline) {
        char why[WORKER_MESSAGE_SIZE] = ""; /* the first failure; the last may be a mere timeout */
        bool done = false;

        for (;;) {
                if (!done && now_monotonic() < deadline) {
                        done = run_action(operation, job, wanted, deadline);
                        if (!done && !why[0])
                                memcpy(why, job->result.message, sizeof(why));
                }
                PowerState power = operation->delegate->stuck
                                           ? POWER_UNKNOWN
                                           : agent_get_power(operation->delegate, job, operation->machine,
                                                     operation->ran, deadline + FINISH_USEC);
                if (power == wanted) {
                        if (why[0])
                                log_warning("%s: %s", operation->machine->name, why);
                        return true;
                }
                if (operation->delegate->stuck || operation->delegate->unreliable ||
                        now_monotonic() >= deadline) {
                        if (!done)
                                job_fail(job, "%s", why[0] ? why : "Timed out before the agent was run");
                        else if (power != POWER_UNKNOWN)
                                job_fail(job, "%s reported success for \"%s\", but the machine is still %s",
                                        operation->machine->agent->name, wanted == POWER_ON ? "on" : "off",
                                        power == POWER_ON ? "on" : "off");
                        return false;
                }
                sleep_usec(POLL_USEC);
        }
}

/* On NULL the job's result is set. */
static const Machine *find_machine(const Delegate *delegate, Job *job) {
        const Machine *machine = map_find(delegate->map, job->input.request.uuid);

        if (!machine)
                job_set_result(job, WORKER_NOT_FOUND, "Domain is no longer listed in " DELEGATE_CONF);
        return machine;
}

static bool start_again(void *state, Job *job) {
        PowerOperation operation = { .delegate = state, .machine = find_machine(state, job), .ran = true };

        operation.delegate->seen = NULL;
        if (!operation.machine)
                return false;
        machine_set_left_off(operation.machine, false);
        return change_power(&operation, job, POWER_ON, now_monotonic() + START_USEC);
}

static void switch_on(PowerOperation *operation, Job *job, RemoteOperation *op) {
        uint64_t deadline = job->input.deadline_usec; /* remote_begin() changes it */

        if (agent_get_power(operation->delegate, job, operation->machine, false, half_time(job)) ==
                POWER_ON) {
                job_succeed(job, WORKER_ALREADY_ON, PROOF);
                return;
        }
        if (operation->delegate->stuck || remote_begin(op, job, false) < 0)
                return;
        machine_set_left_off(operation->machine, false);
        if (change_power(operation, job, POWER_ON, deadline))
                job_succeed(job, WORKER_ON, PROOF);
}

/* power: what the agent has reported since the request was received. */
static void switch_off(PowerOperation *operation, Job *job, RemoteOperation *op, PowerState power) {
        uint64_t deadline = job->input.deadline_usec; /* remote_begin() changes it */

        operation->ran = power == POWER_ON;
        if (power != POWER_OFF && (operation->delegate->stuck || remote_begin(op, job, true) < 0 ||
                                          !change_power(operation, job, POWER_OFF, deadline)))
                return;
        if (operation->switched_off)
                machine_set_left_off(operation->machine, true);
        if (operation->switched_off || agent_kind(operation->machine->agent) == AGENT_POWER)
                job_succeed(job, power == POWER_OFF ? WORKER_ALREADY_OFF : WORKER_OFF_PROVEN, PROOF);
        else
                explain_missing_proof(operation, job);
}

static void execute_request(void *state, Job *job, RemoteOperation *op) {
        Delegate *delegate = state;
        const Machine *machine = find_machine(delegate, job), *seen = TAKE(delegate->seen, NULL);
        PowerOperation operation = { .delegate = delegate, .machine = machine };

        if (!machine)
                return;
        if (job->input.request.action == ACTION_ON)
                switch_on(&operation, job, op);
        else if (agent_kind(machine->agent) == AGENT_UNTRUSTED)
                agent_explain_distrust(job, machine->agent);
        else if (seen == machine && !job->granted && delegate->seen_usec > job->input.request.received_usec)
                switch_off(&operation, job, op, delegate->seen_power);
        else
                switch_off(
                        &operation, job, op, agent_get_power(delegate, job, machine, false, half_time(job)));
}

static RemoteBackend remote_backend(Delegate *delegate) {
        return (RemoteBackend){ .directory = remote_directory(DIR_DELEGATE),
                .proof = PROOF,
                .resume_usec = REMOTE_RESUME_USEC,
                .state = delegate,
                .act = execute_request,
                .start = start_again };
}

void delegate_act(Delegate *delegate, Job *job) {
        const RemoteBackend backend = remote_backend(delegate);

        remote_act(&backend, job);
}

void delegate_idle(Delegate *delegate) {
        const RemoteBackend backend = remote_backend(delegate);

        remote_idle(&backend, &delegate->search_usec);
}
