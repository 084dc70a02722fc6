/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Powers a machine off or on through its fence agent, and verifies the result. */

#include "delegate.h"
#include "fence-record.h"

#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>

#define FENCE_RECORD_DIR "/run/fence-virt-delegate" /* RuntimeDirectory= of the unit */
#define PROOF            "agent" /* its "status" action reports off */

enum { POLL_MSEC = 500 };

/* Extra time to verify an action that ran just before the deadline. */
#define FINISH_USEC (10 * USEC_PER_SEC)
/* Timeout for the start phase of a reboot. */
#define START_USEC (60 * USEC_PER_SEC)

typedef struct PowerOperation {
        Delegate *delegate;
        const Machine *machine;
        bool ran; /* the agent has just reported it as on */
} PowerOperation;

/* Runs the action, retrying until the deadline, and trusts only "status" for the outcome. On false the job's result is
 * set. */
static bool change_power(
        const PowerOperation *x, Job *j, const char *verb, PowerState wanted, uint64_t deadline) {
        char why[WORKER_MESSAGE_SIZE] = ""; /* the first failure; the last may be a mere timeout */
        bool done = false;

        for (;;) {
                if (!done && now_monotonic() < deadline) {
                        done = agent_call(x->delegate, j, x->machine->agent, verb, x->machine->plug,
                                       deadline, NULL) == 0;
                        if (!done && !why[0])
                                memcpy(why, j->result.message, sizeof(why));
                }
                PowerState power = x->delegate->stuck ? POWER_UNKNOWN
                                                      : agent_get_power(x->delegate, j, x->machine, x->ran,
                                                                deadline + FINISH_USEC);
                if (power == wanted)
                        return true;
                if (x->delegate->stuck || x->delegate->unreliable || now_monotonic() >= deadline) {
                        if (!done)
                                (void) job_fail(
                                        j, "%s", why[0] ? why : "Timed out before the agent was run");
                        else if (power != POWER_UNKNOWN)
                                (void) job_fail(j,
                                        "%s reported success for \"%s\", but the machine is still %s",
                                        x->machine->agent->name, verb, power == POWER_ON ? "on" : "off");
                        return false;
                }
                (void) poll(NULL, 0, POLL_MSEC);
        }
}

static bool start_again(void *state, Job *j) {
        return change_power(state, j, "on", POWER_ON, now_monotonic() + START_USEC);
}

/* Serializes operations on a machine, including those whose executor has exited. A request that waits here too long is
 * no longer granted. */
static int lock(const FenceRequest *o) {
        char path[128];

        (void) snprintf(path, sizeof(path), FENCE_RECORD_DIR "/%s.lock", o->uuid);
        _cleanup_close_ int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
        if (fd < 0 || TEMP_FAILURE_RETRY(flock(fd, LOCK_EX)) < 0)
                return -errno;
        return TAKE(fd, -1);
}

static void act(Delegate *d, Job *j, const Machine *m) {
        uint64_t deadline = j->request.deadline_usec; /* job_begin() changes it */
        bool on = j->request.request.action == ACTION_ON;
        PowerOperation x = { .delegate = d, .machine = m };

        if (!on && fence_record_satisfies(FENCE_RECORD_DIR, j, PROOF))
                return;
        bool known = TAKE(d->seen, NULL) == m && !on && d->seen_usec > j->request.request.received_usec;
        PowerState power = known ? d->seen_power : agent_get_power(d, j, m, false, half_time(j));
        if (power == (on ? POWER_ON : POWER_OFF)) {
                job_succeed(j, on ? WORKER_ALREADY_ON : WORKER_ALREADY_OFF, PROOF);
                return;
        }
        x.ran = power == POWER_ON;
        if (d->stuck || job_begin(j) < 0)
                return;
        if (on && change_power(&x, j, "on", POWER_ON, deadline))
                job_succeed(j, WORKER_ON, PROOF);
        else if (!on && change_power(&x, j, "off", POWER_OFF, deadline))
                fence_record_complete(FENCE_RECORD_DIR, j, true, PROOF, start_again, &x);
        job_record(j);
}

void delegate_act(Delegate *d, Job *j) {
        const Machine *m = map_find(d->map, j->request.request.uuid);
        _cleanup_close_ int lock_fd = lock(&j->request.request);

        if (lock_fd < 0) {
                errno = -lock_fd;
                (void) job_fail(j, "Cannot lock the domain in " FENCE_RECORD_DIR ": %m");
        } else if (m)
                act(d, j, m);
        else {
                j->result.result = WORKER_NOT_FOUND;
                job_set_message(j, "Domain is no longer listed in " DELEGATE_CONF);
        }
}
