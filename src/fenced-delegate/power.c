/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Powers a machine off or on through its fence agent, and verifies the result. */

#include "basic/log.h"
#include "basic/wait.h"
#include "delegate.h"

#define PROOF "agent" /* its "status" action reports off */

#define POLL_USEC       (500 * USEC_PER_MSEC)
#define START_POLL_USEC (2 * USEC_PER_SEC)

/* Extra time to verify an action that ran just before the deadline. */
#define FINISH_USEC (10 * USEC_PER_SEC)
/* An action gets at least this long, whatever the deadline. It is Pacemaker's default for the agent alone. */
#define ACTION_USEC (60 * USEC_PER_SEC)
/* A machine that fence-virt has stopped cannot have booted, joined its cluster and been suspended within this time. */
#define LEFT_OFF_TRUST_USEC (120 * USEC_PER_SEC)

typedef struct PowerOperation {
        Delegate *delegate;
        const Machine *machine;
        bool ran; /* the agent has just reported it as on */
        bool switched_off; /* the agent found it running, and powered it off */
        bool may_have_acted; /* an "off" has failed or was interrupted, perhaps after it had reached the platform */
        bool stop_may_come; /* an "off" has not been refused, so the platform may be executing it */
        uint64_t first_off_usec; /* when "off" was first run; its effect can outlast the agent */
        bool too_slow; /* the agent has reported success, but only after FenceAgent.gives_up_sec */
} PowerOperation;

typedef enum ActionResult {
        ACTION_FAILED = 0, /* the job's message is set */
        ACTION_CLAIMED, /* the agent has succeeded */
        ACTION_CONFIRMED, /* it has also read the new state from the platform, which saves another login */
} ActionResult;

static RemoteBackend remote_backend(Delegate *delegate);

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

/* The agents that we have reviewed print this only after they have polled the state. */
static bool has_read_back(const Agent *agent, const char *output, PowerState wanted) {
        return fence_agent_find(agent->name)->kind != AGENT_UNTRUSTED && output &&
               strstr(output, wanted == POWER_ON ? "Success: Powered ON" : "Success: Powered OFF");
}

/* The start of a reboot may follow the deadline, so a start gets as long as the whole request had. */
static uint64_t action_time(const Job *job, PowerState wanted) {
        const FenceRequest *request = &job->input.request;
        uint64_t deadline = request->deadline_usec + now_boottime() - now_monotonic();

        return wanted == POWER_ON && deadline > request->received_usec + ACTION_USEC
                       ? deadline - request->received_usec
                       : ACTION_USEC;
}

static bool start_is_pending(const Machine *machine) {
        return remote_start_is_pending(remote_directory(DIR_DELEGATE), machine->uuid);
}

/* For the result of agent_call(). False if the platform may still execute the action. */
static bool was_refused(const Job *job, int status) {
        return status > 0 && !strcasestr(job->result.message, "timed out");
}

/* Runs "on" or "off", and returns like agent_call(). */
static int call_action(
        PowerOperation *operation, Job *job, PowerState wanted, uint64_t deadline, char **ret_output) {
        const Machine *machine = operation->machine;
        StateDir directory = remote_directory(DIR_DELEGATE);

        if (wanted == POWER_OFF) {
                int status = agent_call(operation->delegate, job, machine->agent, "off", machine->plug,
                        deadline, ret_output);

                operation->stop_may_come = operation->stop_may_come || !was_refused(job, status);
                return status;
        }
        bool was_pending = start_is_pending(machine);

        remote_expect_start(directory, machine->uuid); /* this process may not outlive the agent */
        int status = agent_call(
                operation->delegate, job, machine->agent, "on", machine->plug, deadline, ret_output);
        if (!was_refused(job, status))
                remote_expect_start(directory, machine->uuid);
        else if (!was_pending)
                remote_forget_start(directory, machine->uuid);
        return status;
}

static ActionResult run_action(PowerOperation *operation, Job *job, PowerState wanted, uint64_t deadline) {
        const Agent *agent = operation->machine->agent;
        uint64_t own_end = now_monotonic() + action_time(job, wanted);
        _cleanup_free_ char *output = NULL;

        if (wanted == POWER_OFF && operation->first_off_usec == 0)
                operation->first_off_usec = now_monotonic();
        if (call_action(operation, job, wanted, deadline > own_end ? deadline : own_end, &output) != 0) {
                operation->may_have_acted = true;
                return ACTION_FAILED;
        }
        ActionResult success = has_read_back(agent, output, wanted) ? ACTION_CONFIRMED : ACTION_CLAIMED;
        if (wanted == POWER_ON || agent_kind(agent) == AGENT_POWER)
                return success;
        /* If the machine was suspended after our query, the agent does nothing and prints "Success: Already OFF". */
        bool acted = success == ACTION_CONFIRMED;
        uint64_t limit_usec = fence_agent_find(agent->name)->gives_up_sec * USEC_PER_SEC;

        operation->too_slow =
                acted && limit_usec > 0 && now_monotonic() - operation->first_off_usec >= limit_usec;
        operation->switched_off = acted && !operation->too_slow;
        if (operation->switched_off)
                return ACTION_CONFIRMED;
        explain_missing_proof(operation, job);
        return ACTION_FAILED;
}

/* Runs the action, and repeats it until the deadline while the requester waits. Returns the last known state. Unless that is the wanted
 * one, the job's result is set. */
static PowerState change_power(PowerOperation *operation, Job *job, PowerState wanted, uint64_t deadline) {
        char why[WORKER_MESSAGE_SIZE] = ""; /* the first failure; the last may be a mere timeout */
        ActionResult result = ACTION_FAILED;
        uint64_t login_usec = 0; /* at most */

        for (bool may_act = true;; may_act = now_monotonic() < deadline && !job_has_lost_requester(job)) {
                uint64_t began = now_monotonic();

                if (result == ACTION_FAILED && may_act) {
                        result = run_action(operation, job, wanted, deadline);
                        login_usec = min_usec(now_monotonic() - began, action_time(job, wanted));
                        if (result == ACTION_FAILED && !why[0])
                                memcpy(why, job->result.message, sizeof(why));
                }
                PowerState power = result == ACTION_CONFIRMED ? wanted : POWER_UNKNOWN;
                if (result != ACTION_CONFIRMED && !operation->delegate->stuck)
                        power = agent_get_power(operation->delegate, job, operation->machine, operation->ran,
                                now_monotonic() + usec_until(deadline) + login_usec + FINISH_USEC);
                if (power == POWER_ON)
                        remote_forget_start(remote_directory(DIR_DELEGATE), operation->machine->uuid);
                if (power == wanted) {
                        if (why[0])
                                log_warning("%s: %s", operation->machine->name, why);
                        return power;
                }
                if (operation->delegate->stuck || operation->delegate->unreliable ||
                        now_monotonic() >= deadline || (result == ACTION_FAILED && !may_act)) {
                        if (result == ACTION_FAILED)
                                job_fail(job, "%s", why);
                        else if (power != POWER_UNKNOWN)
                                job_fail(job, "%s reported success for \"%s\", but the machine is still %s",
                                        operation->machine->agent->name, wanted == POWER_ON ? "on" : "off",
                                        power == POWER_ON ? "on" : "off");
                        return power;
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

static RemoteStart start_again(void *state, Job *job) {
        PowerOperation operation = { .delegate = state, .machine = find_machine(state, job), .ran = true };

        operation.delegate->seen = NULL;
        if (!operation.machine)
                return REMOTE_START_FAILED;
        PowerState power = change_power(&operation, job, POWER_ON, now_monotonic());
        if (power == POWER_ON)
                return REMOTE_START_DONE;
        if (operation.delegate->stuck)
                return REMOTE_START_FAILED;
        if (power != POWER_OFF)
                return REMOTE_START_UNCONFIRMED;
        return start_is_pending(operation.machine) ? REMOTE_START_PENDING : REMOTE_START_REFUSED;
}

/* The state since the request was received. Each run of the agent is a login, so this reuses the request's lookup. */
static PowerState get_power(void *state, Job *job) {
        Delegate *delegate = state;
        const Machine *machine = map_find(delegate->map, job->input.request.uuid);

        if (!machine)
                return POWER_UNKNOWN;
        if (delegate->seen == machine && !job->granted &&
                delegate->seen_usec > job->input.request.received_usec)
                return delegate->seen_power;
        return agent_get_power(delegate, job, machine, false, half_time(job));
}

static bool has_stopped(void *state, Job *job) {
        return get_power(state, job) == POWER_OFF;
}

static void switch_on(PowerOperation *operation, Job *job, RemoteOperation *op) {
        uint64_t deadline = job->input.deadline_usec; /* remote_begin() changes it */

        /* An earlier operation may have stopped the machine since the lookup. */
        if (operation->delegate->seen_power != POWER_OFF)
                operation->delegate->seen = NULL;
        if (get_power(operation->delegate, job) == POWER_ON) {
                job_succeed(job, WORKER_ALREADY_ON, PROOF);
                return;
        }
        if (operation->delegate->stuck || remote_begin(op, job, false) < 0)
                return;
        if (change_power(operation, job, POWER_ON, deadline) == POWER_ON)
                job_succeed(job, WORKER_ON, PROOF);
}

static bool was_just_left_off(const Machine *machine, const Job *job) {
        uint64_t usec = remote_left_off_usec(remote_directory(DIR_DELEGATE), machine->uuid);

        return usec > REMOTE_LEFT_OFF_UNDATED &&
               usec + LEFT_OFF_TRUST_USEC > job->input.request.received_usec;
}

/* The agent reports the machine as off, but it may have been suspended. */
static void fail_without_proof(const PowerOperation *operation, Job *job, RemoteOperation *op) {
        const RemoteBackend backend = remote_backend(operation->delegate);

        if (operation->may_have_acted && !operation->too_slow && remote_undo_stop(&backend, op, job))
                job_fail(job,
                        "%s did not confirm the power-off, so the machine may only have been suspended. It was started again "
                        "for the next attempt",
                        operation->machine->agent->name);
        else
                explain_missing_proof(operation, job);
}

/* Waits until the machine runs, or an earlier start can no longer come. On false the job's result is set. */
static bool await_pending_start(const PowerOperation *operation, Job *job) {
        Delegate *delegate = operation->delegate;

        while (start_is_pending(operation->machine)) {
                PowerState power =
                        agent_get_power(delegate, job, operation->machine, true, job->input.deadline_usec);

                if (power == POWER_OFF && was_just_left_off(operation->machine, job))
                        remote_mark_left_off(remote_directory(DIR_DELEGATE), operation->machine->uuid);
                if (power == POWER_ON)
                        remote_forget_start(remote_directory(DIR_DELEGATE), operation->machine->uuid);
                else if (delegate->stuck || job_is_abandoned(job) ||
                         !wait_interval(START_POLL_USEC, job->input.deadline_usec)) {
                        job_fail(job,
                                "The platform may still execute an earlier start of the machine, for up to %d minutes. Keep trying",
                                REMOTE_PENDING_START_MIN);
                        return false;
                }
        }
        return true;
}

static void switch_off(PowerOperation *operation, Job *job, RemoteOperation *op) {
        uint64_t deadline = job->input.deadline_usec; /* remote_begin() changes it */
        PowerState power = get_power(operation->delegate, job);

        operation->ran = power == POWER_ON;
        operation->may_have_acted = operation->stop_may_come = job->granted; /* it is resumed */
        if (operation->ran) {
                remote_forget_left_off(remote_directory(DIR_DELEGATE), operation->machine->uuid);
                remote_forget_start(remote_directory(DIR_DELEGATE), operation->machine->uuid);
        }
        if (power != POWER_OFF && (operation->delegate->stuck || remote_begin(op, job, true) < 0))
                return;
        if (power != POWER_OFF && change_power(operation, job, POWER_OFF, deadline) != POWER_OFF) {
                if (operation->stop_may_come)
                        remote_expect_stop(op, job);
                return;
        }
        if (operation->switched_off || agent_kind(operation->machine->agent) == AGENT_POWER ||
                (power == POWER_OFF && was_just_left_off(operation->machine, job)))
                job_succeed(job, power == POWER_OFF ? WORKER_ALREADY_OFF : WORKER_OFF_PROVEN, PROOF);
        else
                fail_without_proof(operation, job, op);
}

static void execute_request(void *state, Job *job, RemoteOperation *op) {
        Delegate *delegate = state;
        PowerOperation operation = { .delegate = delegate, .machine = find_machine(delegate, job) };

        if (!operation.machine)
                return;
        if (start_is_pending(operation.machine) ||
                (delegate->seen_power == POWER_OFF && remote_was_started_since(op, delegate->seen_usec)))
                delegate->seen = NULL;
        if (job->input.request.action == ACTION_ON)
                switch_on(&operation, job, op);
        else if (agent_kind(operation.machine->agent) == AGENT_UNTRUSTED)
                agent_explain_distrust(job, operation.machine->agent);
        else if (job->input.request.action == ACTION_REBOOT || await_pending_start(&operation, job))
                switch_off(&operation, job, op);
        delegate->seen = NULL;
}

static RemoteBackend remote_backend(Delegate *delegate) {
        return (RemoteBackend){ .directory = remote_directory(DIR_DELEGATE),
                .proof = PROOF,
                .resume_usec = REMOTE_RESUME_USEC,
                .state = delegate,
                .act = execute_request,
                .start = start_again,
                .get_power = get_power,
                .has_stopped = has_stopped };
}

void delegate_act(Delegate *delegate, Job *job) {
        const RemoteBackend backend = remote_backend(delegate);

        remote_act(&backend, job);
        delegate->search_usec = 0;
}

void delegate_idle(Delegate *delegate) {
        const RemoteBackend backend = remote_backend(delegate);

        remote_idle(&backend, &delegate->search_usec);
}
