/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Has the executor check the power devices, and reports what happens if a host is lost. */

#include "doctor/checks.h"
#include "host-command.h"

#include <stdio.h>
#include <string.h>

/* For all hosts together. */
#define CHECK_TIMEOUT_USEC (POWER_READ_USEC + 5 * USEC_PER_SEC)

static bool can_be_checked(const HealthHost *host) {
        return host->n_devices > 0 && health_host_is_up(host);
}

/* EIO is a result, too: the health model then has the device's problem. */
static bool send_check(Doctor *d, const HealthHost *host, uint32_t flags, uint64_t deadline_usec) {
        HostCommand command = { .verb = HOST_CHECK_POWER, .flags = flags };
        uint64_t now = now_monotonic();
        HostReply reply;

        (void) snprintf(command.name, sizeof(command.name), "%s", host->name);
        int r = host_command(&command,
                1 + (unsigned) ((deadline_usec > now ? deadline_usec - now : 0) / USEC_PER_SEC), &reply);
        if (r >= 0 && (reply.error == 0 || reply.error == EIO))
                return true;
        _cleanup_free_ char *name = shell_quote(host->name);
        Problem *p = problem_add(&d->checks, SEVERITY_WARN, "power-not-checked", host->name,
                "the power devices of %s were not checked now", host->name);
        problem_cause(p, "%s",
                r < 0                   ? strerror(-r)
                : reply.error == EAGAIN ? "the check did not end in time"
                                        : reply.text);
        problem_cure(p, "try again: fence-virtctl host %s power", name);
        return false;
}

int doctor_refresh_power(Doctor *d) {
        uint64_t deadline_usec = now_monotonic() + CHECK_TIMEOUT_USEC;
        _cleanup_free_ bool *begun = must(calloc(d->health.n_hosts, sizeof(*begun)));
        const HealthHost *hosts = d->health.hosts;
        bool any = false;

        for (size_t i = 0; i < d->health.n_hosts; i++)
                begun[i] = can_be_checked(&hosts[i]) &&
                           send_check(d, &hosts[i], CHECK_POWER_BEGIN, deadline_usec);
        for (size_t i = 0; i < d->health.n_hosts; i++)
                if (begun[i] && send_check(d, &hosts[i], 0, deadline_usec))
                        any = true;
        if (!any)
                return 0;
        health_done(&d->health);
        return health_load(DOCTOR_MODEL_TIMEOUT_USEC, &d->health);
}

void doctor_check_power(Doctor *d) {
        const Health *h = &d->health;

        /* It does not keep the members of a group from fencing each other, so test goes on. */
        for (size_t i = 0; !d->group && i < h->problems.n; i++)
                if (strcmp(h->problems.list[i]->id, "power-device-disabled") == 0)
                        h->problems.list[i]->severity = SEVERITY_FAIL;

        for (const HealthHost *host = h->hosts; host < h->hosts + h->n_hosts; host++) {
                if (!host->if_lost[0] || !health_host_is_up(host))
                        continue;
                for (const HealthDevice *x = host->devices; x < host->devices + host->n_devices; x++)
                        if (strcmp(x->state, "working") == 0)
                                problem_add(&d->checks, SEVERITY_OK, "power-device", host->name,
                                        "the power device %s of %s works", x->agent, host->name);
                _cleanup_free_ char *outlook = health_host_outlook(host);
                if (!health_host_needs_person(host))
                        problem_add(&d->checks, SEVERITY_OK, "host-loss", host->name, "if %s is lost, %s",
                                host->name, outlook);
        }
}
