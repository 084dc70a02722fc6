/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Runs a fence agent and interprets its exit status and output. */

#include "basic/wait.h"
#include "delegate.h"

int agent_call(Delegate *delegate, Job *job, const Agent *agent, const char *action, const char *plug,
        uint64_t deadline_usec, char **ret_output) {
        AgentRun run = { .name = agent->name,
                .options = agent->options,
                .action = action,
                .plug = plug,
                .deadline_usec = deadline_usec,
                .watch = job->granted ? -1 : job->fd };

        job_trace(job, "Waiting for %s (%s%s%s).", agent->name, action, *plug ? " " : "", plug);
        int status = agent_run(&run, ret_output);
        job_trace(job, "%s.", status == 0 ? "The agent has succeeded" : run.message);
        delegate->stuck = delegate->stuck || status == -EDEADLK;
        if (status != 0)
                job_set_message(job, "%s", run.message);
        return status;
}

/* Some agents report any machine that they cannot find as off. True if this one does not. */
static bool detects_missing_machines(
        Delegate *delegate, Job *job, const Agent *agent, uint64_t deadline_usec) {
        int status = agent_call(delegate, job, agent, "status", NONEXISTENT_PLUG, deadline_usec, NULL);

        delegate->unreliable = status == 0 || status == AGENT_EXIT_OFF;
        if (delegate->unreliable)
                job_set_message(job,
                        "%s also reports \"%s\" for a machine that does not exist, so its status proves nothing. "
                        "Check that the command it runs is installed",
                        agent->name, status == 0 ? "on" : "off");
        return status > 0 && !delegate->unreliable;
}

PowerState agent_get_power(
        Delegate *delegate, Job *job, const Machine *machine, bool ran, uint64_t deadline_usec) {
        uint64_t allowed_usec = usec_until(deadline_usec);
        _cleanup_free_ char *output = NULL;
        int status =
                agent_call(delegate, job, machine->agent, "status", machine->plug, deadline_usec, &output);

        delegate->unreliable = false;
        if (status == 0)
                return POWER_ON;
        if (!agent_reports_off(status, output))
                return POWER_UNKNOWN;
        if (!ran && !detects_missing_machines(delegate, job, machine->agent, now_monotonic() + allowed_usec))
                return POWER_UNKNOWN;
        job->result.message[0] = '\0';
        return POWER_OFF;
}

AgentKind agent_kind(const Agent *agent) {
        AgentKind kind = agent->trust_off ? AGENT_POWER : fence_agent_find(agent->name)->kind;

        return kind == AGENT_POWER || kind == AGENT_POWER_IF_RUNNING ? kind : AGENT_UNTRUSTED;
}

void agent_explain_distrust(Job *job, const Agent *agent) {
        const FenceAgent *known = fence_agent_find(agent->name);

        if (known->also_off)
                job_set_message(job,
                        "%s also reports %s machines as off, so %s. To accept that risk, set TrustOff=yes in " DELEGATE_CONF,
                        agent->name, known->also_off,
                        known->kind == AGENT_POWER_IF_RUNNING ? "it can fence only a running machine"
                                                              : "its status proves nothing");
        else if (known->flaw)
                job_set_message(job, "%s %s. To accept that risk, set TrustOff=yes in " DELEGATE_CONF,
                        agent->name, known->flaw);
        else
                job_set_message(job,
                        "%s is not known to power machines off. If it does, set TrustOff=yes in " DELEGATE_CONF,
                        agent->name);
}

uint64_t half_time(const Job *job) {
        uint64_t now = now_monotonic(), end = job->input.deadline_usec;

        return now < end ? now + (end - now) / 2 : end;
}
