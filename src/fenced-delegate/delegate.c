/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "delegate.h"

#include <stdio.h>
#include <string.h>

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

static void ping(Delegate *d, Job *j) {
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

static void resolve(Delegate *d, Job *j) {
        const Machine *m = map_find(d->map, j->request.target);

        if (!m) {
                /* Take as long as for a known machine, so that timing does not reveal which ones exist. */
                (void) agent_call(d, j, d->map->agents, "status", NONEXISTENT_PLUG, half_time(j), NULL);
                j->result.result = WORKER_NOT_FOUND;
                job_set_message(j, "Domain is not listed in " DELEGATE_CONF);
                return;
        }
        d->seen_usec = now_boottime();
        PowerState power = agent_get_power(d, j, m, false, half_time(j));
        d->seen = power == POWER_UNKNOWN ? NULL : m;
        d->seen_power = power;
        j->result.result = WORKER_FOUND;
        j->result.power = (uint32_t) power;
        j->result.state = state_of(power);
        memcpy(j->result.name, m->name, sizeof(j->result.name));
        memcpy(j->result.uuid, m->uuid, sizeof(j->result.uuid));
}

/* Lines of "list-status" look like "101,web1,OFF". */
static bool is_listed_off(const char *list, const char *plug) {
        size_t n = strlen(plug);

        for (const char *line = list, *end; line && *line; line = end ? end + 1 : NULL) {
                end = strchr(line, '\n');
                size_t length = end ? (size_t) (end - line) : strlen(line);
                if (length > n + 4 && strncmp(line, plug, n) == 0 && line[n] == ',' &&
                        strncmp(line + length - 4, ",OFF", 4) == 0)
                        return true;
        }
        return false;
}

/* The names come from the map. If an agent fails, its machines are listed as running. */
static void list(Delegate *d, Job *j) {
        const Map *map = d->map;
        uint32_t n = 0;

        j->records = calloc(map->n_machines, sizeof(*j->records));
        if (!j->records) {
                (void) job_fail(j, "Out of memory");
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

static void (*const steps[_WORKER_JOB_MAX])(Delegate *d, Job *j) = {
        [WORKER_JOB_PING] = ping,
        [WORKER_JOB_RESOLVE] = resolve,
        [WORKER_JOB_ACT] = delegate_act,
        [WORKER_JOB_LIST] = list,
};

static void delegate_run(void *state, Job *j) {
        Delegate *d = state;

        if (!steps[j->request.kind])
                (void) job_fail(j, "The delegate backend cannot run jobs of type %u", j->request.kind);
        else if (d->conf_error.path[0])
                job_refuse(j, &d->conf_error);
        else
                steps[j->request.kind](d, j);
}

/* On exit, systemd kills the remaining processes of the service. */
static void delegate_rest(void *state) {
        const Delegate *d = state;

        if (d->stuck)
                _exit(EXIT_FAILURE);
}

const Backend backend_delegate = {
        .name = "fence agents",
        .open = delegate_open,
        .run = delegate_run,
        .idle = delegate_rest,
        .close = delegate_close,
};
