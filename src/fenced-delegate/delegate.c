/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "delegate.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

static void delegate_close(void *state) {
        Delegate *d = state;

        map_free(d->map);
        free(d);
}

static int delegate_open(const char *credentials, void **ret) {
        Delegate *d = calloc(1, sizeof(*d));
        int r = d ? map_new(credentials, &d->map, &d->conf_error) : -ENOMEM;

        if (r < 0 && r != -EBADMSG) {
                free(d);
                return r;
        }
        *ret = d;
        return 0;
}

static void delegate_ping(Delegate *d, Job *j) {
        const Machine *m = d->map->machines, *end = m + d->map->n_machines;

        while (m < end && agent_kind(m->agent) == AGENT_UNTRUSTED)
                m++;
        if (m == end) {
                agent_explain_distrust(j, d->map->machines->agent);
                j->result.result = WORKER_UNREACHABLE;
                return;
        }
        for (const Agent *a = d->map->agents; a < d->map->agents + d->map->n_agents; a++)
                if (agent_call(d, j, a, "monitor", "", half_time(j), NULL) != 0) {
                        j->result.result = WORKER_UNREACHABLE;
                        return;
                }
        j->result.result = WORKER_OK;
}

/* A machine that may be running must not be reported as off. */
static uint8_t state_of(PowerState power) {
        return power == POWER_OFF ? WORKER_STATE_SHUTOFF : WORKER_STATE_RUNNING;
}

/* Tells beforehand that "off" would fail, now or once the machine has stopped. Returns the state to report. */
static PowerState apply_trust(Job *j, const Machine *m, PowerState power) {
        AgentKind kind = agent_kind(m->agent);

        if (kind == AGENT_POWER || power == POWER_UNKNOWN)
                return power;
        agent_explain_distrust(j, m->agent);
        (void) snprintf(j->result.proof, sizeof(j->result.proof), "%s",
                kind == AGENT_UNTRUSTED ? WORKER_UNFENCEABLE : WORKER_OFF_UNTRUSTED);
        if (power == POWER_ON)
                machine_set_left_off(m, false);
        return power == POWER_OFF && !machine_was_left_off(m) ? POWER_UNKNOWN : power;
}

static void delegate_resolve(Delegate *d, Job *j) {
        const Machine *m = map_find(d->map, j->request.target);

        if (!m) {
                /* Take as long as for a known machine, so that timing does not reveal which ones exist. */
                (void) agent_call(d, j, d->map->agents, "status", NONEXISTENT_PLUG, half_time(j), NULL);
                job_set_result(j, WORKER_NOT_FOUND, "Domain is not listed in " DELEGATE_CONF);
                return;
        }
        d->seen_usec = now_boottime();
        PowerState power = agent_get_power(d, j, m, false, half_time(j));
        d->seen = power == POWER_UNKNOWN ? NULL : m;
        d->seen_power = power;
        power = apply_trust(j, m, power);
        j->result.result = WORKER_FOUND;
        j->result.power = (uint32_t) power;
        j->result.state = state_of(power);
        memcpy(j->result.name, m->name, sizeof(j->result.name));
        memcpy(j->result.uuid, m->uuid, sizeof(j->result.uuid));
}

/* Lines of "list-status" look like "101,web1,off". Agents differ in the case of the state. */
static bool is_listed_off(const char *list, const char *plug) {
        static const char off[] = ",off";
        size_t n = strlen(plug);

        for (const char *line = list; line && *line; line += strspn(line, "\r\n")) {
                size_t length = strcspn(line, "\r\n");

                if (length > n + strlen(off) && strncmp(line, plug, n) == 0 && line[n] == ',' &&
                        strncasecmp(line + length - strlen(off), off, strlen(off)) == 0)
                        return true;
                line += length;
        }
        return false;
}

/* The names come from the map. If an agent fails, its machines are listed as running. */
static void delegate_list(Delegate *d, Job *j) {
        const Map *map = d->map;
        uint32_t n = 0;

        j->records = calloc(map->n_machines, sizeof(*j->records));
        if (!j->records) {
                job_fail(j, "Out of memory");
                return;
        }
        for (const Agent *a = map->agents; a < map->agents + map->n_agents; a++) {
                _cleanup_free_ char *output = NULL;
                int status = agent_call(d, j, a, "list-status", "", half_time(j), &output);

                for (const Machine *m = map->machines; m < map->machines + map->n_machines; m++) {
                        if (m->agent != a)
                                continue;
                        WorkerRecord *r = &j->records[n++];
                        memcpy(r->name, m->name, sizeof(r->name));
                        memcpy(r->uuid, m->uuid, sizeof(r->uuid));
                        r->state = state_of(
                                status == 0 && is_listed_off(output, m->plug) ? POWER_OFF : POWER_UNKNOWN);
                }
        }
        j->result.n_records = n;
        j->result.result = WORKER_OK;
}

static void (*const handlers[_WORKER_JOB_MAX])(Delegate *d, Job *j) = {
        [WORKER_JOB_PING] = delegate_ping,
        [WORKER_JOB_RESOLVE] = delegate_resolve,
        [WORKER_JOB_ACT] = delegate_act,
        [WORKER_JOB_LIST] = delegate_list,
};

static void delegate_run(void *state, Job *j) {
        Delegate *d = state;

        if (!handlers[j->request.kind])
                job_fail(j, "The delegate backend cannot run jobs of type %u", j->request.kind);
        else if (d->conf_error.path[0])
                job_refuse(j, &d->conf_error);
        else
                handlers[j->request.kind](d, j);
}

/* On exit, systemd kills the remaining processes of the service. */
static void delegate_rest(void *state) {
        Delegate *d = state;

        if (!d->stuck && !d->conf_error.path[0])
                delegate_idle(d);
        if (d->stuck)
                _exit(EXIT_FAILURE);
}

const Backend backend_delegate = {
        .name = "fence agents",
        .open = delegate_open,
        .run = delegate_run,
        .idle = delegate_rest,
        .close = delegate_close,
        .defers_sigterm = true,
};
