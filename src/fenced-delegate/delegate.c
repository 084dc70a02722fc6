/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "delegate.h"

#include <stdio.h>

static void delegate_close(void *state) {
        Delegate *delegate = state;

        map_free(delegate->map);
        free(delegate);
}

static int delegate_open(const char *credentials, void **ret) {
        Delegate *delegate = calloc(1, sizeof(*delegate));
        int r = delegate ? map_new(credentials, &delegate->map, &delegate->conf_error) : -ENOMEM;

        if (r < 0 && r != -EBADMSG) {
                free(delegate);
                return r;
        }
        *ret = delegate;
        return 0;
}

/* An agent's "monitor" succeeds even if its account is shown none of our machines. On NULL the job's message is set. */
static const Machine *find_visible_machine(Delegate *delegate, Job *job) {
        uint64_t deadline_usec = half_time(job);
        char why[WORKER_MESSAGE_SIZE] = ""; /* the first failure; the last may be a mere timeout */
        const Map *map = delegate->map;

        for (const Machine *machine = map->machines; machine < map->machines + map->n_machines; machine++) {
                if (agent_kind(machine->agent) == AGENT_UNTRUSTED)
                        continue;
                if (agent_get_power(delegate, job, machine, false, deadline_usec) != POWER_UNKNOWN) {
                        job->result.message[0] = '\0';
                        return machine;
                }
                if (!why[0])
                        COPY_STRING(why, job->result.message);
                if (delegate->stuck || now_monotonic() >= deadline_usec)
                        break;
        }
        job_set_message(job, "No machine of delegate.conf has a known state: %s", why);
        return NULL;
}

static void delegate_ping(Delegate *delegate, Job *job) {
        const Machine *machine = delegate->map->machines, *end = machine + delegate->map->n_machines;

        job->result.result = WORKER_UNREACHABLE;
        while (machine < end && agent_kind(machine->agent) == AGENT_UNTRUSTED)
                machine++;
        if (machine == end) {
                agent_explain_distrust(job, delegate->map->machines->agent);
                return;
        }
        machine = find_visible_machine(delegate, job);
        if (!machine)
                return;
        /* That machine's agent has just logged in. */
        for (const Agent *agent = delegate->map->agents;
                agent < delegate->map->agents + delegate->map->n_agents; agent++)
                if (agent != machine->agent &&
                        agent_call(delegate, job, agent, "monitor", "", half_time(job), NULL) != 0)
                        return;
        job->result.result = WORKER_OK;
}

/* A machine that may be running must not be reported as off. */
static uint8_t state_of(PowerState power) {
        return power == POWER_OFF ? WORKER_STATE_SHUTOFF : WORKER_STATE_RUNNING;
}

/* Tells beforehand that "off" would fail, now or once the machine has stopped. Returns the state to report. */
static PowerState apply_trust(Job *job, const Machine *machine, PowerState power) {
        AgentKind kind = agent_kind(machine->agent);

        if (kind == AGENT_POWER || power == POWER_UNKNOWN)
                return power;
        agent_explain_distrust(job, machine->agent);
        job->result.resolve.obstacle =
                kind == AGENT_UNTRUSTED ? OBSTACLE_UNFENCEABLE : OBSTACLE_OFF_UNTRUSTED;
        if (power == POWER_OFF && remote_left_off_usec(remote_directory(DIR_DELEGATE), machine->uuid) == 0)
                return POWER_UNKNOWN;
        return power;
}

static void delegate_resolve(Delegate *delegate, Job *job) {
        const Machine *machine = map_find(delegate->map, job->input.target);

        if (!machine) {
                /* Take as long as for a known machine, so that timing does not reveal which ones exist. */
                (void) agent_call(delegate, job, delegate->map->agents, "status", NONEXISTENT_PLUG,
                        half_time(job), NULL);
                job_set_result(job, WORKER_NOT_FOUND, "Domain is not listed in " DELEGATE_CONF);
                return;
        }
        delegate->seen_usec = now_boottime();
        PowerState power = agent_get_power(delegate, job, machine, false, half_time(job));
        delegate->seen = power == POWER_UNKNOWN ? NULL : machine;
        delegate->seen_power = power;
        /* Another worker may have stopped the machine while the agent ran. */
        if (power == POWER_ON &&
                remote_left_off_usec(remote_directory(DIR_DELEGATE), machine->uuid) < delegate->seen_usec)
                remote_forget_left_off(remote_directory(DIR_DELEGATE), machine->uuid);
        power = apply_trust(job, machine, power);
        job->result.result = WORKER_FOUND;
        job->result.power = (uint32_t) power;
        job->result.resolve.is_executing = power == POWER_ON;
        memcpy(job->result.name, machine->name, sizeof(job->result.name));
        memcpy(job->result.uuid, machine->uuid, sizeof(job->result.uuid));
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
static void delegate_list(Delegate *delegate, Job *job) {
        const Map *map = delegate->map;
        uint32_t n = 0;

        job->records = calloc(map->n_machines, sizeof(*job->records));
        if (!job->records) {
                job_fail(job, "Out of memory");
                return;
        }
        for (const Agent *agent = map->agents; agent < map->agents + map->n_agents; agent++) {
                _cleanup_free_ char *output = NULL;
                int status = agent_call(delegate, job, agent, "list-status", "", half_time(job), &output);

                for (const Machine *machine = map->machines; machine < map->machines + map->n_machines;
                        machine++) {
                        if (machine->agent != agent)
                                continue;
                        WorkerRecord *record = &job->records[n++];
                        memcpy(record->name, machine->name, sizeof(record->name));
                        memcpy(record->uuid, machine->uuid, sizeof(record->uuid));
                        record->state = state_of(status == 0 && is_listed_off(output, machine->plug)
                                                         ? POWER_OFF
                                                         : POWER_UNKNOWN);
                }
        }
        job->result.n_records = n;
        job->result.result = WORKER_OK;
}

static void (*const handlers[_WORKER_JOB_MAX])(Delegate *delegate, Job *job) = {
        [WORKER_JOB_PING] = delegate_ping,
        [WORKER_JOB_RESOLVE] = delegate_resolve,
        [WORKER_JOB_ACT] = delegate_act,
        [WORKER_JOB_LIST] = delegate_list,
};

static void delegate_run(void *state, Job *job) {
        Delegate *delegate = state;

        if (!handlers[job->input.kind])
                job_fail(job, "The delegate backend cannot run jobs of type %u", job->input.kind);
        else if (delegate->conf_error.path[0])
                job_refuse(job, &delegate->conf_error);
        else
                handlers[job->input.kind](delegate, job);
}

/* On exit, systemd kills the remaining processes of the service. */
static void delegate_rest(void *state) {
        Delegate *delegate = state;

        if (!delegate->stuck && !delegate->conf_error.path[0])
                delegate_idle(delegate);
        if (delegate->stuck)
                _exit(EXIT_FAILURE);
}

const WorkerBackend backend_delegate = {
        .name = "fence agents",
        .open = delegate_open,
        .run = delegate_run,
        .idle = delegate_rest,
        .close = delegate_close,
        .defers_sigterm = true,
};
