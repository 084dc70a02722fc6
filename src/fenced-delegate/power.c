/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Powers a machine off or on through its fence agent, and verifies the result. */

#include "delegate.h"
#include "log.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#define PROOF "agent" /* its "status" action reports off */

enum { POLL_MSEC = 500 };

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

static void left_off_path(const Machine *m, char ret[static PATH_MAX]) {
        (void) snprintf(ret, PATH_MAX, "%s/%s.off", remote_directory(DELEGATE_RUNTIME_DIR), m->uuid);
}

bool machine_was_left_off(const Machine *m) {
        char path[PATH_MAX];

        left_off_path(m, path);
        return access(path, F_OK) == 0;
}

void machine_set_left_off(const Machine *m, bool off) {
        char path[PATH_MAX];

        left_off_path(m, path);
        if (off)
                (void) safe_close(open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600));
        else
                (void) unlink(path);
}

static void explain_missing_proof(const PowerOperation *x, Job *j) {
        const Agent *a = x->machine->agent;

        if (x->too_slow)
                job_set_message(j,
                        "%s took %u s or more, after which it reports success even if the machine could not be killed. "
                        "Check on its host that the machine's process has exited, then use stonith_admin --confirm",
                        a->name, fence_agent_find(a->name)->gives_up_sec);
        else
                agent_explain_distrust(j, a);
}

/* Returns true if the action need not be repeated. Otherwise sets the job's message. */
static bool run_action(PowerOperation *x, Job *j, PowerState wanted, uint64_t deadline) {
        const Agent *a = x->machine->agent;
        _cleanup_free_ char *output = NULL;

        if (wanted == POWER_OFF && x->first_off_usec == 0)
                x->first_off_usec = now_monotonic();
        if (agent_call(x->delegate, j, a, wanted == POWER_ON ? "on" : "off", x->machine->plug, deadline,
                    &output) != 0)
                return false;
        if (wanted == POWER_ON || agent_kind(a) == AGENT_POWER)
                return true;
        /* If the machine was suspended after our query, the agent does nothing and prints "Success: Already OFF". */
        bool acted = output && strstr(output, "Success: Powered OFF");
        uint64_t limit_usec = fence_agent_find(a->name)->gives_up_sec * USEC_PER_SEC;

        x->too_slow = acted && limit_usec > 0 && now_monotonic() - x->first_off_usec >= limit_usec;
        x->switched_off = acted && !x->too_slow;
        if (!x->switched_off)
                explain_missing_proof(x, j);
        return x->switched_off;
}

/* Runs the action, retrying until the deadline, and trusts only "status" for the outcome. On false the job's result is
 * set. */
static bool change_power(PowerOperation *x, Job *j, PowerState wanted, uint64_t deadline) {
        char why[WORKER_MESSAGE_SIZE] = ""; /* the first failure; the last may be a mere timeout */
        bool done = false;

        for (;;) {
                if (!done && now_monotonic() < deadline) {
                        done = run_action(x, j, wanted, deadline);
                        if (!done && !why[0])
                                memcpy(why, j->result.message, sizeof(why));
                }
                PowerState power = x->delegate->stuck ? POWER_UNKNOWN
                                                      : agent_get_power(x->delegate, j, x->machine, x->ran,
                                                                deadline + FINISH_USEC);
                if (power == wanted) {
                        if (why[0])
                                log_warning("%s: %s", x->machine->name, why);
                        return true;
                }
                if (x->delegate->stuck || x->delegate->unreliable || now_monotonic() >= deadline) {
                        if (!done)
                                job_fail(j, "%s", why[0] ? why : "Timed out before the agent was run");
                        else if (power != POWER_UNKNOWN)
                                job_fail(j, "%s reported success for \"%s\", but the machine is still %s",
                                        x->machine->agent->name, wanted == POWER_ON ? "on" : "off",
                                        power == POWER_ON ? "on" : "off");
                        return false;
                }
                (void) poll(NULL, 0, POLL_MSEC);
        }
}

/* On NULL the job's result is set. */
static const Machine *find_machine(const Delegate *d, Job *j) {
        const Machine *m = map_find(d->map, j->request.request.uuid);

        if (!m) {
                job_set_result(j, WORKER_NOT_FOUND, "Domain is no longer listed in " DELEGATE_CONF);
        }
        return m;
}

static bool start_again(void *state, Job *j) {
        PowerOperation x = { .delegate = state, .machine = find_machine(state, j), .ran = true };

        x.delegate->seen = NULL;
        if (!x.machine)
                return false;
        machine_set_left_off(x.machine, false);
        return change_power(&x, j, POWER_ON, now_monotonic() + START_USEC);
}

static void switch_on(PowerOperation *x, Job *j, RemoteOperation *op) {
        uint64_t deadline = j->request.deadline_usec; /* remote_begin() changes it */

        if (agent_get_power(x->delegate, j, x->machine, false, half_time(j)) == POWER_ON) {
                job_succeed(j, WORKER_ALREADY_ON, PROOF);
                return;
        }
        if (x->delegate->stuck || remote_begin(op, j, false) < 0)
                return;
        machine_set_left_off(x->machine, false);
        if (change_power(x, j, POWER_ON, deadline))
                job_succeed(j, WORKER_ON, PROOF);
}

/* power: what the agent has reported since the request was received. */
static void switch_off(PowerOperation *x, Job *j, RemoteOperation *op, PowerState power) {
        uint64_t deadline = j->request.deadline_usec; /* remote_begin() changes it */

        x->ran = power == POWER_ON;
        if (power != POWER_OFF && (x->delegate->stuck || remote_begin(op, j, true) < 0 ||
                                          !change_power(x, j, POWER_OFF, deadline)))
                return;
        if (x->switched_off)
                machine_set_left_off(x->machine, true);
        if (x->switched_off || agent_kind(x->machine->agent) == AGENT_POWER)
                job_succeed(j, power == POWER_OFF ? WORKER_ALREADY_OFF : WORKER_OFF_PROVEN, PROOF);
        else
                explain_missing_proof(x, j);
}

static void act(void *state, Job *j, RemoteOperation *op) {
        Delegate *d = state;
        const Machine *m = find_machine(d, j), *seen = TAKE(d->seen, NULL);
        PowerOperation x = { .delegate = d, .machine = m };

        if (!m)
                return;
        if (j->request.request.action == ACTION_ON)
                switch_on(&x, j, op);
        else if (agent_kind(m->agent) == AGENT_UNTRUSTED)
                agent_explain_distrust(j, m->agent);
        else if (seen == m && !j->granted && d->seen_usec > j->request.request.received_usec)
                switch_off(&x, j, op, d->seen_power);
        else
                switch_off(&x, j, op, agent_get_power(d, j, m, false, half_time(j)));
}

static RemoteBackend remote_backend(Delegate *d) {
        return (RemoteBackend){ .directory = remote_directory(DELEGATE_RUNTIME_DIR),
                .proof = PROOF,
                .resume_usec = REMOTE_RESUME_USEC,
                .state = d,
                .act = act,
                .start = start_again };
}

void delegate_act(Delegate *d, Job *j) {
        const RemoteBackend b = remote_backend(d);

        remote_act(&b, j);
}

void delegate_idle(Delegate *d) {
        const RemoteBackend b = remote_backend(d);

        remote_idle(&b, &d->search_usec);
}
