/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The first reply of systemd lists the units that it has loaded, which includes all that are active, failed, or wanted by another. Each further
 * detail costs a call. */

#include "health/sources/sources.h"
#include "health/sources/unit-query.h"

#include <sys/stat.h>

static void read_list(Gathering *g) {
        SystemdFacts *s = &g->facts.systemd;

        for (UnitId id = 0; id < _UNIT_MAX; id++)
                s->units[id].activity = UNIT_INACTIVE;
        for (ListedUnit unit = {}; unit_list_next(g->units.message, &unit);) {
                size_t id = find_word(unit_names, _UNIT_MAX, unit.name, _UNIT_MAX);

                if (id < _UNIT_MAX)
                        s->units[id] = unit.state;
                if (unit.state.activity == UNIT_ACTIVE && starts_with(unit.name, "fence-virt-vm@"))
                        s->has_own_channel = true;
                if (unit.state.activity == UNIT_FAILED && starts_with(unit.name, "fence-virt"))
                        APPEND(s->failed, s->n_failed, unit.name);
        }
        gathering_keep(g, s->failed);
}

static UnitState *load_unit(Gathering *g, UnitId id) {
        UnitState *unit = &g->facts.systemd.units[id];

        if (unit->load == UNIT_LOAD_UNKNOWN)
                *unit = unit_query_state(g->bus, unit_names[id]);
        return unit;
}

static void read_transport(Gathering *g, UnitId id) {
        UnitState *unit = &g->facts.systemd.units[id];

        if (!unit_exists(unit))
                return;
        unit->is_enabled = unit_query_is_enabled(g->bus, unit_names[id]);
        if ((id == UNIT_TCP || id == UNIT_MULTICAST) && unit->activity != UNIT_INACTIVE)
                unit_query_address(g->bus, unit_names[id], &unit->address);
}

static void read_service(Gathering *g, UnitId id) {
        UnitState *unit = load_unit(g, id);

        unit->error = unit_query_error(g->bus, unit_names[id]);
        unit->active_since_usec = unit_query_time(g->bus, unit_names[id], "ActiveEnterTimestamp");
}

static void read_corosync(Gathering *g) {
        UnitState *unit = load_unit(g, UNIT_COROSYNC);

        unit->is_enabled = unit_query_is_enabled(g->bus, COROSYNC_UNIT);
        unit->active_since_usec = unit_query_time(g->bus, COROSYNC_UNIT, "ActiveEnterTimestamp");
}

static ProgramState examine_program(const char *program) {
        struct stat st;

        if (!program || *program != '/')
                return PROGRAM_UNKNOWN;
        if (stat(program, &st) < 0)
                return errno == ENOENT ? PROGRAM_MISSING : PROGRAM_UNKNOWN;
        return st.st_mode & S_IXUSR ? PROGRAM_USABLE : PROGRAM_NOT_EXECUTABLE;
}

static void read_path_unit(Gathering *g, UnitId path, UnitId service) {
        UnitState *unit = load_unit(g, service);

        (void) load_unit(g, path);
        unit->program = gathering_keep(g, unit_query_program(g->bus, unit_names[service]));
        unit->program_state = examine_program(unit->program);
}

/* systemd has no state for a template, but loads any instance of it. */
static void read_helper(Gathering *g) {
        const char *socket = unit_names[facts_helper_socket(&g->facts)];
        _cleanup_free_ char *instance =
                text_format("%.*s@status.service", (int) strcspn(socket, "."), socket);

        (void) load_unit(g, facts_helper_socket(&g->facts));
        g->facts.systemd.is_helper_masked = unit_query_state(g->bus, instance).load == UNIT_MASKED;
}

/* A unit whose dependency has failed has never left "inactive". */
static void read_start_attempt(Gathering *g) {
        UnitState *corosync = load_unit(g, UNIT_COROSYNC);

        corosync->tried_usec = unit_query_time(g->bus, COROSYNC_UNIT, "InactiveExitTimestamp");
        if (corosync->tried_usec == 0 && unit_query_is_enabled(g->bus, COROSYNC_UNIT))
                corosync->tried_usec = unit_query_time(g->bus, "sysinit.target", "InactiveExitTimestamp");
}

/* The rules of every scope need these. */
static void read_causes_of_findings(Gathering *g) {
        const ExecutorFacts *e = &g->facts.executor;

        if (e->call == CALL_NO_NAME && facts_unit(&g->facts, UNIT_EXECUTOR)->activity == UNIT_ACTIVATING)
                g->facts.systemd.awaited = gathering_keep(g, unit_query_awaited(g->bus, EXECUTOR_UNIT));
        if (executor_find_finding(e, PROBLEM_BACKEND_UNREACHABLE, NULL) ||
                executor_find_finding(e, PROBLEM_BACKEND_READ_ONLY, NULL))
                read_helper(g);
        if (e->backend == BACKEND_AMQP && executor_find_finding(e, PROBLEM_PEER_UNREACHABLE, NULL))
                read_service(g, UNIT_AMQP_SERVICE);
        if (e->maintenance.stage != MAINTENANCE_NONE)
                read_start_attempt(g);
}

void gather_units(Gathering *g) {
        HostFacts *f = &g->facts;

        f->systemd.has_answered = g->bus;
        if (!g->bus)
                return;
        read_list(g);
        read_causes_of_findings(g);
        if (f->scope < SCOPE_HOST)
                return;
        if (f->executor.backend == BACKEND_AMQP)
                (void) load_unit(g, UNIT_AMQP);
        if (f->executor.backend == BACKEND_CLUSTER)
                read_corosync(g);
        if (f->executor.backend == BACKEND_CLUSTER || unit_is_active(facts_unit(f, UNIT_COROSYNC)))
                (void) load_unit(g, UNIT_CLUSTER);
        for (UnitId id = 0; id < _UNIT_TRANSPORT_MAX; id++)
                read_transport(g, id);
        if (facts_have_transport(f, UNIT_MULTICAST))
                read_service(g, UNIT_MULTICAST_SERVICE);
        if (facts_need_starter(f)) {
                read_path_unit(g, UNIT_START_PATH, UNIT_START_SERVICE);
                read_path_unit(g, UNIT_GATE_PATH, UNIT_GATE_SERVICE);
        }
}
