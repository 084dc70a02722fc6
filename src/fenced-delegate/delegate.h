/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Asks fence agents on behalf of a job. */

#include "map.h"
#include "serve.h"

typedef struct Delegate {
        ConfError trouble; /* why there is no map */
        Map *map;
        /* The last answer to RESOLVE. An order to kill that is older than this question needs no other answer */
        const Machine *seen;
        uint64_t seen_usec; /* when it was asked: CLOCK_BOOTTIME */
        PowerState seen_power;
        bool in_vain; /* what the agent says is no proof, so to ask again does not help */
        bool stuck; /* an agent does not die: this process must end, and its service kills all */
} Delegate;

/* Its open() takes the directory of credentials, and succeeds without a map: then each job fails, and says
 * what to write. */
extern const Backend backend_delegate;

/* No platform has a machine of this name. */
#define NOBODY "fence-virt-asks-for-a-machine-that-does-not-exist"

/* agent-call.c */

/* Runs an agent until it ends, or until this time. Until the job is granted, also until the executor hangs
 * up. plug: "" for none. Returns the exit status: 0 is success, or on; 2 is off. Negative errno when there is
 * none. Unless it is 0, the message of the answer is set. ret_output: free() it; NULL if nobody wants it. */
int agent_ask(Delegate *d, Job *j, const Agent *a, const char *action, const char *plug,
        uint64_t deadline_usec, char **ret_output);

/* Does the machine run? POWER_OFF is proof. ran: an agent has just said that it runs. On POWER_UNKNOWN, the
 * message of the answer is set. */
PowerState agent_look(Delegate *d, Job *j, const Machine *m, bool ran, uint64_t deadline_usec);

/* Half of the time that is left, for a question whose answer is not worth all of it. */
uint64_t half_time(const Job *j);

/* power.c: ACT */
void delegate_act(Delegate *d, Job *j);
