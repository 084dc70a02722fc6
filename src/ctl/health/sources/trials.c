/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Tries what a fence needs on this host: starts its idle services, and sends a harmless request through each listener whose socket is active.
 * Only root can. A trial leaves no audit record, and reaches no guest, other host or power device. What was stopped stays so, and has no trial. */

#include "basic/names.h"
#include "basic/unix-connect.h"
#include "basic/wait.h"
#include "health/sources/sources.h"
#include "health/sources/trial-request.h"
#include "health/sources/trial-service.h"
#include "health/sources/unit-query.h"
#include "ipc/power-protocol.h"

#include <stdio.h>
#include <sys/socket.h>

/* The listener may lose a datagram while it follows a change of the interfaces. */
#define RESEND_USEC (250 * USEC_PER_MSEC)

/* For the requests, if a backend or a peer has used up the time. The services were started meanwhile. */
#define LAST_STEPS_USEC (400 * USEC_PER_MSEC)

#define CALLBACK_SERVICE_UNIT "fence-virt-callback.service"
#define POWER_SERVICE_UNIT    "fence-virt-power@.service"
#define POWER_SOCKET_UNIT     "fence-virt-power.socket"

typedef enum TrialStep { STEP_START, STEP_REQUEST, STEP_POWER_REPLY } TrialStep;

typedef struct ServiceTrial {
        TrialResult result;
        TrialStep step;
        TrialStage stage; /* 0 if the start is all */
        bool is_started_again;
        int fd;
        uint64_t sent_usec;
} ServiceTrial;

typedef struct TrialRun {
        sd_bus *bus;
        uint64_t token; /* 0 if the executor has not given one, or has lost it */
        unsigned stages; /* that were reached */
        ServiceTrial *list;
        size_t n;
} TrialRun;

typedef struct Service {
        const char *name;
        UnitId activator;
        TrialRole role;
        TrialStage stage;
} Service;

static const Service services[] = {
        { "fence-virt-listen@serial.service", UNIT_SERIAL, ROLE_LISTENER, TRIAL_STAGE_CHANNEL },
        { "fence-virt-listen@vsock.service", UNIT_VSOCK, ROLE_LISTENER },
        { "fence-virt-listen@tcp.service", UNIT_TCP, ROLE_LISTENER, TRIAL_STAGE_TCP },
        { MULTICAST_SERVICE_UNIT, UNIT_MULTICAST, ROLE_LISTENER, TRIAL_STAGE_MULTICAST },
        { CALLBACK_SERVICE_UNIT, UNIT_CALLBACK_SOCKET, ROLE_CALLBACK, TRIAL_STAGE_CALLBACK },
        { START_SERVICE_UNIT, UNIT_START_PATH, ROLE_STARTER },
        { GATE_SERVICE_UNIT, UNIT_GATE_PATH, ROLE_GATE },
};

static void free_run(void *pointer) {
        TrialRun *run = pointer;

        for (size_t i = 0; i < run->n; i++)
                (void) safe_close(run->list[i].fd);
        free(run->list);
        free(run);
}

static bool is_tried(const TrialRun *run, const char *service) {
        for (size_t i = 0; i < run->n; i++)
                if (streq(run->list[i].result.service, service))
                        return true;
        return false;
}

static ServiceTrial *add_trial(TrialRun *run, TrialRole role, const char *service, const char *socket) {
        APPEND(run->list, run->n,
                (ServiceTrial){ { role, .service = service, .socket = socket }, .fd = -1 });
        return &run->list[run->n - 1];
}

static UnitState find_unit(const Gathering *g, const char *name) {
        for (ListedUnit unit = {}; unit_list_next(g->units.message, &unit);)
                if (streq(unit.name, name))
                        return unit.state;
        return (UnitState){ .activity = UNIT_INACTIVE };
}

static bool is_active(const Gathering *g, const char *name) {
        const UnitState unit = find_unit(g, name);

        return unit_is_active(&unit);
}

static bool is_down(const Gathering *g, const char *name) {
        const UnitState unit = find_unit(g, name);

        return unit_is_down(&unit);
}

static bool would_be_started(const Gathering *g, const Service *service) {
        if (is_down(g, unit_names[service->activator]))
                return false;
        if (service->role == ROLE_CALLBACK)
                return !is_down(g, MULTICAST_SOCKET_UNIT);
        /* No datagram arrives before the listener has joined the group. */
        return service->activator != UNIT_MULTICAST || !is_down(g, service->name);
}

static bool can_stay_idle(const Gathering *g, const Service *service) {
        TrialExtent wakes_it = service->role == ROLE_LISTENER ? TRY_LISTENERS : TRY_EVERYTHING;
        const UnitState unit = find_unit(g, service->name);

        return service->role != ROLE_CALLBACK && g->facts.trial_extent < wakes_it &&
               unit.load == UNIT_LOADED && unit.activity == UNIT_INACTIVE &&
               service_has_succeeded(g->connection, service->name);
}

/* Starting such a service would still start the units that it wants, among them the repair of channels. */
static bool is_started(const Gathering *g, const char *name) {
        const UnitState unit = find_unit(g, name);

        return unit.load == UNIT_LOADED && (unit_is_active(&unit) || unit.activity == UNIT_ACTIVATING);
}

/* QEMU stays connected to the listener of its domain, so that runs unless it cannot. */
static void watch_domain_listeners(Gathering *g) {
        for (ListedUnit unit = {}; unit_list_next(g->units.message, &unit);) {
                bool is_listener = starts_with(unit.name, "fence-virt-vm@") ||
                                   starts_with(unit.name, "fence-virt-dial@");

                if (is_listener && unit.state.activity == UNIT_ACTIVATING &&
                        streq(strrchr(unit.name, '.'), ".service"))
                        add_trial(g->trials, ROLE_DOMAIN_LISTENER, unit.name, NULL);
        }
}

static void set_error(ServiceTrial *trial, TrialOutcome outcome, int error) {
        trial->result.outcome = outcome;
        (void) snprintf(trial->result.detail, sizeof(trial->result.detail), "%s", strerror(-error));
}

static void try_power(TrialRun *run) {
        ServiceTrial *trial = add_trial(run, ROLE_POWER, POWER_SERVICE_UNIT, POWER_SOCKET_UNIT);

        trial->step = STEP_POWER_REPLY;
        trial->fd = unix_connect(POWER_SOCKET_PATH, SOCK_SEQPACKET | SOCK_NONBLOCK);
        int r = trial->fd < 0 ? trial->fd
                              : ipc_send(trial->fd, IPC_POWER_JOB, &(PowerJob){ POWER_JOB_TRIAL },
                                        sizeof(PowerJob), 0);
        if (r < 0)
                set_error(trial, TRIAL_NOT_CONNECTED, r);
}

void gathering_begin_trials(Gathering *g) {
        if (g->facts.scope < SCOPE_HOST || g->facts.trial_extent == TRY_NOTHING || geteuid() != 0 ||
                !is_active(g, EXECUTOR_UNIT))
                return;
        if (!g->trials) {
                g->trials = gathering_keep_with(g, must(calloc(1, sizeof(TrialRun))), free_run);
                *g->trials = (TrialRun){ g->connection };
        }
        for (const Service *service = services; service < services + ELEMENTSOF(services); service++) {
                if (is_tried(g->trials, service->name) || !would_be_started(g, service) ||
                        can_stay_idle(g, service))
                        continue;

                ServiceTrial *trial =
                        add_trial(g->trials, service->role, service->name, unit_names[service->activator]);
                trial->stage = service->stage;
                if (!is_started(g, service->name))
                        service_trial_begin(g->connection, &trial->result);
        }
        /* systemd logs the credentials of each instance. The executor's hourly checks try that service anyway. */
        if (!is_tried(g->trials, POWER_SERVICE_UNIT) && access(POWER_CONF, F_OK) == 0 &&
                is_active(g, POWER_SOCKET_UNIT) &&
                (g->facts.trial_extent == TRY_EVERYTHING ||
                        unit_query_state(g->connection, "fence-virt-power@status.service").load !=
                                UNIT_LOADED))
                try_power(g->trials);
}

static void poll_start(const TrialRun *run, ServiceTrial *trial) {
        TrialOutcome outcome = service_trial_poll(run->bus, &trial->result, &trial->is_started_again);

        if (outcome == TRIAL_PASSED && trial->stage != 0)
                trial->step = STEP_REQUEST;
        else if (outcome == TRIAL_PASSED && trial->result.role == ROLE_LISTENER)
                trial->result.outcome = TRIAL_ONLY_STARTED;
        else if (outcome != TRIAL_PENDING)
                trial->result.outcome = outcome;
}

static void send_request(const TrialRun *run, ServiceTrial *trial) {
        (void) safe_close(trial->fd);
        trial->fd = trial_request_send(run->bus, trial->stage, run->token);
        trial->sent_usec = now_monotonic();
        if (trial->fd == -EOPNOTSUPP)
                trial->result.outcome = TRIAL_ONLY_STARTED;
        else if (trial->fd < 0)
                set_error(trial, TRIAL_NOT_CONNECTED, trial->fd);
}

static bool awaits_datagram(const TrialRun *run) {
        for (const ServiceTrial *trial = run->list; trial && trial < run->list + run->n; trial++)
                if (trial->stage == TRIAL_STAGE_MULTICAST)
                        return trial->result.outcome == TRIAL_PENDING;
        return false;
}

/* Only a datagram makes the executor ask fenced-callback. Without one, the start of that service is all. */
static void poll_request(const TrialRun *run, ServiceTrial *trial) {
        bool is_callback = trial->stage == TRIAL_STAGE_CALLBACK;
        bool lacks_datagram = is_callback && !(run->stages & TRIAL_STAGE_MULTICAST) && !awaits_datagram(run);
        bool is_due = trial->sent_usec == 0 || (trial->stage == TRIAL_STAGE_MULTICAST &&
                                                       now_monotonic() > trial->sent_usec + RESEND_USEC);

        if (run->stages & trial->stage)
                trial->result.outcome = TRIAL_PASSED;
        else if (run->token == 0 || lacks_datagram)
                trial->result.outcome = TRIAL_ONLY_STARTED;
        else if (!is_callback && is_due)
                send_request(run, trial);
}

static void poll_power(ServiceTrial *trial) {
        PowerReply reply;
        int r = ipc_recv(trial->fd, IPC_POWER_REPLY, &reply, sizeof(reply), MSG_DONTWAIT);

        if (r >= 0)
                trial->result.outcome = TRIAL_PASSED;
        else if (r != -EAGAIN)
                set_error(trial, TRIAL_START_FAILED, r);
}

/* An executor that was restarted meanwhile has lost the token. */
static void read_stages(TrialRun *run) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *reply = NULL;

        if (run->token != 0 && (sd_bus_call_method(run->bus, MANAGER_NAME, BUS_PATH, TRIAL_INTERFACE, "Get",
                                        NULL, &reply, "t", run->token) < 0 ||
                                       sd_bus_message_read(reply, "u", &run->stages) <= 0))
                run->token = 0;
}

/* Returns true if a trial is still pending. */
static bool poll_all(TrialRun *run) {
        bool is_pending = false;

        read_stages(run);
        for (ServiceTrial *trial = run->list; trial && trial < run->list + run->n; trial++) {
                if (trial->result.outcome == TRIAL_PENDING && trial->step == STEP_START)
                        poll_start(run, trial);
                if (trial->result.outcome == TRIAL_PENDING && trial->step == STEP_REQUEST)
                        poll_request(run, trial);
                if (trial->result.outcome == TRIAL_PENDING && trial->step == STEP_POWER_REPLY)
                        poll_power(trial);
                is_pending = is_pending || trial->result.outcome == TRIAL_PENDING;
        }
        return is_pending;
}

static TrialOutcome outcome_at_deadline(const TrialRun *run, const ServiceTrial *trial) {
        if (trial->step != STEP_REQUEST)
                return trial->result.detail[0] ? TRIAL_START_FAILED : TRIAL_START_HANGS;
        if (trial->stage == TRIAL_STAGE_CALLBACK && !(run->stages & TRIAL_STAGE_MULTICAST))
                return TRIAL_ONLY_STARTED;
        return TRIAL_NO_ANSWER;
}

static bool has_power_devices(const ExecutorFacts *e) {
        for (size_t i = 0; i < e->n_hosts; i++)
                if (e->hosts[i].n_devices > 0)
                        return true;
        return false;
}

static bool is_needed(const HostFacts *f, TrialRole role) {
        if (role == ROLE_STARTER || role == ROLE_GATE)
                return facts_need_starter(f);
        return role != ROLE_POWER || has_power_devices(&f->executor);
}

/* Adds the trials that need the executor's answer, and ends those that it shows to be needless. */
static void complete_list(Gathering *g) {
        const HostFacts *f = &g->facts;
        TrialRun *run = g->trials;

        watch_domain_listeners(g);
        if (has_power_devices(&f->executor) && !is_active(g, POWER_SOCKET_UNIT))
                try_power(run);
        if (facts_have_transport(f, UNIT_MULTICAST) && !is_tried(run, CALLBACK_SERVICE_UNIT))
                set_error(add_trial(run, ROLE_CALLBACK, CALLBACK_SERVICE_UNIT,
                                  unit_names[UNIT_CALLBACK_SOCKET]),
                        TRIAL_NOT_CONNECTED, -ECONNREFUSED);
        for (ServiceTrial *trial = run->list; trial && trial < run->list + run->n; trial++)
                if (!is_needed(f, trial->result.role))
                        trial->result.outcome = TRIAL_PASSED;
}

void gather_trials(Gathering *g) {
        _cleanup_(sd_bus_message_unrefp) sd_bus_message *reply = NULL;
        uint64_t deadline_usec = now_monotonic() + LAST_STEPS_USEC;
        HostFacts *f = &g->facts;
        TrialRun *run = g->trials;

        if (!run || !g->bus || !facts_have_answer(f))
                return;
        if (deadline_usec < g->trial_deadline_usec)
                deadline_usec = g->trial_deadline_usec;
        complete_list(g);
        if (sd_bus_call_method(g->bus, MANAGER_NAME, BUS_PATH, TRIAL_INTERFACE, "Begin", NULL, &reply, "") >=
                0)
                (void) sd_bus_message_read(reply, "t", &run->token);
        for (uint64_t began_usec = now_monotonic(); poll_all(run) && now_monotonic() < deadline_usec;)
                sleep_usec(USEC_PER_MSEC + (now_monotonic() - began_usec) / 10);
        for (ServiceTrial *trial = run->list; trial && trial < run->list + run->n; trial++) {
                if (trial->result.outcome == TRIAL_PENDING)
                        trial->result.outcome = outcome_at_deadline(run, trial);
                if (is_needed(f, trial->result.role))
                        APPEND(f->trials, f->n_trials, trial->result);
                trial->fd = safe_close(trial->fd);
        }
        gathering_keep(g, f->trials);
}
