/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What "off" means for each fence agent, according to the sources of fence-agents (4.12.1, and upstream of June 2026)
 * and cluster-glue. fenced-delegate(8) and fenced-outage(8) list the same agents. */

#include "basic/base.h"

typedef enum AgentKind {
        /* Not reviewed, or it reports a machine as off that may be running. Nothing that it says is proof. */
        AGENT_UNTRUSTED = 0,
        /* "off" means that the power is off. */
        AGENT_POWER,
        /* Its "off" action cuts the power of a running machine. But it also reports as off a machine that can resume, and
         * then skips the action and succeeds. */
        AGENT_POWER_IF_RUNNING,
        /* Resets a cluster node, and has no power status. */
        AGENT_WATCHDOG,
        /* Cuts access to storage or the network. The machine keeps running. */
        AGENT_FABRIC,
        /* Succeeds when it hears that the machine's kernel has crashed, and leaves the power on for the dump. */
        AGENT_CRASH_WITNESS,
        /* Succeeds without acting on the machine. */
        AGENT_NO_POWER,
} AgentKind;

typedef struct FenceAgent { /* NOLINT(clang-analyzer-optin.performance.Padding): ordered by meaning */
        const char *name;
        AgentKind kind;
        const char *also_off; /* the other states that it reports as off, as in "... machines"; or NULL */
        /* After this time the platform may give up stopping a machine, which the agent then reports as powered off. 0: never */
        unsigned gives_up_sec;
        const char *
                flaw; /* why it is AGENT_UNTRUSTED, as in "the agent ...", unless also_off says so; or NULL */
        bool cycles_by_default; /* without method=onoff, its reboot does not wait for the power to go */
        bool counts_after_test; /* for fenced-power, whose real test and hourly checks would reveal the flaw */
        const char *
                default_options; /* lines that precede the configured options, which override them; or NULL */
} FenceAgent;

/* Never NULL: an unknown agent is AGENT_UNTRUSTED, with the name "". */
const FenceAgent *fence_agent_find(const char *name);

extern const FenceAgent fence_agents[]; /* ends with a row without a name */
