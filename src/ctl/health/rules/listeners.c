/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The sockets of the transports: whether they listen, now and after a reboot. */

#include "health/rules/imported.h"
#include "health/rules/rules.h"

static void check_fence_virtd(const HostFacts *f, Problems *out) {
        ProblemKey key =
                facts_have_failed_port(f) ? PROBLEM_FENCE_VIRTD_RUNNING_BLOCKS : PROBLEM_FENCE_VIRTD_RUNNING;

        if (f->imported.fence_virtd == 0)
                return;
        if (f->imported.fence_virtd_has_unit)
                problem_add(out, key, "fence_virtd", "unit", "fence_virtd.service");
        else
                problem_add(out, key, "fence_virtd", "pid", DECIMAL(f->imported.fence_virtd));
}

static ProblemKey key_for_stopped(const HostFacts *f, UnitId transport) {
        const UnitState *unit = facts_unit(f, transport);

        if (unit->activity != UNIT_FAILED)
                return PROBLEM_SOCKET_STOPPED;
        if (transport_has_port(transport) && f->imported.fence_virtd > 0)
                return PROBLEM_SOCKET_STOPPED_FENCE_VIRTD;
        return unit->address.port > 0 ? PROBLEM_SOCKET_STOPPED_PORT : PROBLEM_SOCKET_STOPPED_FAILED;
}

static void check_socket(const HostFacts *f, UnitId transport, Problems *out) {
        const UnitState *unit = facts_unit(f, transport);

        if (unit_is_active(unit) && !unit->is_enabled)
                problem_add(out, PROBLEM_SOCKET_NOT_ENABLED, unit_names[transport]);
        else if (unit->activity == UNIT_FAILED || (unit->is_enabled && unit_is_down(unit)))
                problem_add(out, key_for_stopped(f, transport), unit_names[transport], "port",
                        DECIMAL(unit->address.port), "masked", facts_if_masked(f, transport));
}

static ProblemKey key_for_no_listener(const HostFacts *f, const char *imported_socket) {
        if (!imported_socket)
                return PROBLEM_NO_LISTENER;
        return f->imported.fence_virtd > 0 ? PROBLEM_NO_LISTENER_NOT_SWAPPED : PROBLEM_NO_LISTENER_IMPORTED;
}

static void check_any_listens(const HostFacts *f, Problems *out) {
        const char *imported = imported_find_socket(f, false);
        size_t n = facts_count_transports(f);
        bool has_peer_socket = facts_have_transport(f, UNIT_CLUSTER) || facts_have_transport(f, UNIT_AMQP);

        if (n == 0 && !facts_are_not_set_up(f))
                problem_add(out, key_for_no_listener(f, imported), "", "unit", imported);
        else if (n == 1 && has_peer_socket)
                problem_add(out, PROBLEM_NO_LISTENER_ONLY_PEERS, "");
}

static void check_multicast_service(const HostFacts *f, Problems *out) {
        const UnitState *service = facts_unit(f, UNIT_MULTICAST_SERVICE);
        bool has_other_listener = facts_have_transport(f, UNIT_SERIAL) ||
                                  facts_have_transport(f, UNIT_TCP) || facts_have_transport(f, UNIT_VSOCK);

        if (unit_exists(service) && unit_is_down(service))
                problem_add(out, PROBLEM_UNIT_UNAVAILABLE_MULTICAST, MULTICAST_SERVICE_UNIT, "masked",
                        facts_if_masked(f, UNIT_MULTICAST_SERVICE));
        else if (service->error == ENODEV) {
                Problem *p = problem_add(
                        out, PROBLEM_MULTICAST_INTERFACE_NONE, "", "service", MULTICAST_SERVICE_UNIT);

                if (has_other_listener)
                        problem_set_warning(p, LIMIT_NONE);
        }
}

void judge_listeners(const HostFacts *f, const HealthMember *members, Problems *out) {
        if (!f->systemd.has_answered) {
                if (facts_have_answer(f))
                        problem_add(out, PROBLEM_NO_LISTENER_UNKNOWN, "");
                return;
        }
        check_fence_virtd(f, out);
        for (UnitId transport = 0; transport < _UNIT_TRANSPORT_MAX; transport++)
                check_socket(f, transport, out);
        check_any_listens(f, out);
        if (facts_have_transport(f, UNIT_MULTICAST))
                check_multicast_service(f, out);
}
