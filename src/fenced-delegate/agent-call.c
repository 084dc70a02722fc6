/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Runs a fence agent and interprets its exit status and output. */

#include "delegate.h"

int agent_call(Delegate *d, Job *j, const Agent *a, const char *action, const char *plug,
        uint64_t deadline_usec, char **ret_output) {
        AgentRun r = { .name = a->name,
                .options = a->options,
                .action = action,
                .plug = plug,
                .deadline_usec = deadline_usec,
                .watch = j->granted ? -1 : j->fd };
        int status = agent_run(&r, ret_output);

        d->stuck = d->stuck || status == -EDEADLK;
        if (status != 0)
                job_set_message(j, "%s", r.message);
        return status;
}

/* Some agents report any machine that they cannot find as off. True if this one does not. */
static bool detects_missing_machines(Delegate *d, Job *j, const Agent *a, uint64_t deadline_usec) {
        int status = agent_call(d, j, a, "status", NONEXISTENT_PLUG, deadline_usec, NULL);

        d->unreliable = status == 0 || status == AGENT_EXIT_OFF;
        if (d->unreliable)
                job_set_message(j,
                        "%s also reports \"%s\" for a machine that does not exist, so its status proves nothing. "
                        "Check that the command it runs is installed",
                        a->name, status == 0 ? "on" : "off");
        return status > 0 && !d->unreliable;
}

PowerState agent_get_power(Delegate *d, Job *j, const Machine *m, bool ran, uint64_t deadline_usec) {
        _cleanup_free_ char *output = NULL;
        int status = agent_call(d, j, m->agent, "status", m->plug, deadline_usec, &output);

        d->unreliable = false;
        if (status == 0)
                return POWER_ON;
        if (!agent_reports_off(status, output))
                return POWER_UNKNOWN;
        if (!ran && !detects_missing_machines(d, j, m->agent, deadline_usec))
                return POWER_UNKNOWN;
        j->result.message[0] = '\0';
        return POWER_OFF;
}

AgentKind agent_kind(const Agent *a) {
        AgentKind kind = a->trust_off ? AGENT_POWER : fence_agent_find(a->name)->kind;

        return kind == AGENT_POWER || kind == AGENT_POWER_IF_RUNNING ? kind : AGENT_UNTRUSTED;
}

void agent_explain_distrust(Job *j, const Agent *a) {
        const FenceAgent *known = fence_agent_find(a->name);

        if (known->also_off)
                job_set_message(j,
                        "%s also reports %s machines as off, so %s. To accept that risk, set TrustOff=yes in " DELEGATE_CONF,
                        a->name, known->also_off,
                        known->kind == AGENT_POWER_IF_RUNNING ? "it can fence only a running machine"
                                                              : "its status proves nothing");
        else if (known->flaw)
                job_set_message(j, "%s %s. To accept that risk, set TrustOff=yes in " DELEGATE_CONF, a->name,
                        known->flaw);
        else
                job_set_message(j,
                        "%s is not known to power machines off. If it does, set TrustOff=yes in " DELEGATE_CONF,
                        a->name);
}

uint64_t half_time(const Job *j) {
        uint64_t now = now_monotonic(), end = j->request.deadline_usec;

        return now < end ? now + (end - now) / 2 : end;
}
