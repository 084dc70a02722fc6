/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The backend that delegates jobs to other fence agents. */

#include "agents/fence-agents.h"
#include "map.h"
#include "worker/remote-operation.h"
#include "worker/serve.h"

typedef struct Delegate {
        ConfError conf_error; /* why the map could not be loaded */
        Map *map;
        /* The last RESOLVE result. A fence request received before that lookup can reuse it. */
        const Machine *seen;
        uint64_t seen_usec; /* start of that lookup, CLOCK_BOOTTIME */
        PowerState seen_power;
        bool unreliable; /* the agent's status proves nothing, so do not retry */
        bool stuck; /* an agent cannot be killed: exit, and leave it to systemd */
        uint64_t search_usec; /* see remote_idle() */
} Delegate;

/* open() takes the credentials directory and succeeds even without a valid map; each job then fails with the
 * configuration error. */
extern const WorkerBackend backend_delegate;

/* No platform has a machine of this name. */
#define NONEXISTENT_PLUG "fence-virt-asks-for-a-machine-that-does-not-exist"

/* agent-call.c */

/* Runs an agent until it exits, the deadline passes, or the executor disconnects before the job is granted. plug may be
 * "". Returns the exit status (0: success or on, 2: off) or a negative errno, and sets the job's message unless it is
 * 0. ret_output is optional; the caller frees it. */
int agent_call(Delegate *delegate, Job *job, const Agent *agent, const char *action, const char *plug,
        uint64_t deadline_usec, char **ret_output);

/* Queries the power state. POWER_OFF is proof only for AGENT_POWER; POWER_UNKNOWN sets the job's message. ran: the agent has just reported
 * the machine as on. Otherwise an "off" needs a second run of the agent, which gets as much time as the first. */
[[nodiscard]] PowerState agent_get_power(
        Delegate *delegate, Job *job, const Machine *machine, bool ran, uint64_t deadline_usec);

/* What the agent's "off" proves, considering TrustOff=: AGENT_POWER, AGENT_POWER_IF_RUNNING or AGENT_UNTRUSTED. */
AgentKind agent_kind(const Agent *agent);

/* Sets the job's message to why the agent is not AGENT_POWER, and how to override that. */
void agent_explain_distrust(Job *job, const Agent *agent);

/* A deadline halfway to the job's, for calls that must leave time for others. */
uint64_t half_time(const Job *job);

/* power.c */

/* ACT, and remote_idle() */
void delegate_act(Delegate *delegate, Job *job);
void delegate_idle(Delegate *delegate);
