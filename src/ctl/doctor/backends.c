/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Checks the units through which the executor reaches its backend, the libvirt hook, and what a destroy would delete. */

#include "doctor/doctor.h"
#include "qemu/daemon-uri.h"
#include "qemu/hook-state.h"

enum { UNIT_SIZE = 64 };

/* Like libvirt's client, prefers the driver's own daemon if its socket file exists. */
static void choose_daemon(const Doctor *d, const DaemonUri *uri, char ret[static UNIT_SIZE]) {
        char path[DAEMON_SOCKET_SIZE], socket[2 * UNIT_SIZE];

        (void) snprintf(ret, UNIT_SIZE, "virt%sd", uri->driver);
        (void) snprintf(socket, sizeof(socket), "%s.socket", ret);
        daemon_uri_socket(uri, path);

        UnitState modular = health_unit_state(&d->health, socket),
                  monolithic = health_unit_state(&d->health, "libvirtd.socket");
        if (!modular.exists || modular.masked ||
                !(strstr(path, ret) || modular.enabled || !monolithic.exists || monolithic.masked))
                (void) snprintf(ret, UNIT_SIZE, "libvirtd");
}

void doctor_amend_unreachable(const Doctor *d, Problem *p) {
        char daemon[UNIT_SIZE];
        DaemonUri uri;

        if (!daemon_uri_parse(p->subject, &uri))
                return;
        choose_daemon(d, &uri, daemon);
        _cleanup_free_ char *service_name = text_format("%s.service", daemon),
                            *socket_name = text_format("%s.socket", daemon),
                            *read_only_name = text_format("%s-ro.socket", daemon);
        UnitState service = health_unit_state(&d->health, service_name),
                  socket = health_unit_state(&d->health, socket_name),
                  read_only = health_unit_state(&d->health, read_only_name);
        if (!socket.exists)
                return;

        bool is_masked = service.masked || socket.masked || read_only.masked;
        problem_amend(p, socket.active && read_only.active ? "any/libvirt-hangs" : "any/libvirt-stopped",
                "daemon", daemon, "socket", socket_name, "read_only_socket", read_only_name,
                "masked_service", is_masked ? service_name : NULL, "running_service",
                service.active ? service_name : NULL, "stopped_socket",
                socket.active ? read_only_name : socket_name,
                socket.enabled ? "enabled_socket" : "disabled_socket", socket_name);
}

/* The executor starts these itself, so they are down only if they are masked, or fail, which the health model reports. */
static void check_helper(Doctor *d, const char *unit) {
        UnitState state = health_unit_state(&d->health, unit);

        if (state.masked)
                problem_add(&d->checks, "unit-unavailable", unit, "state", "masked", "masked", unit);
}

/* With several hosts, the executor reports the same problem. */
static void check_hook(Doctor *d) {
        HookState state = hook_state(&hook_paths);

        if (problems_find(&d->health.problems, "hook-inactive", NULL) ||
                (!d->domains && state != HOOK_NO_POLICY))
                return;
        if (state == HOOK_ACTIVE && d->health.executor_answered &&
                hook_report_read(HOOK_REPORT_PATH).state == HOOK_UNKNOWN)
                state = HOOK_UNKNOWN;
        if (state == HOOK_ACTIVE)
                return;

        _cleanup_free_ char *key = text_format("hook-inactive/%s", hook_state_to_string(state));
        problem_add(&d->checks, key, HOOK_SCRIPT_PATH);
}

static void check_tpms(Doctor *d) {
        for (size_t i = 0; d->domains && i < d->domains->n; i++) {
                const ProbedDomain *domain = &d->domains->list[i];

                if (!domain->persistent && domain->has_volatile_tpm && doctor_find_member(d, domain->uuid))
                        problem_add(&d->checks, "tpm-not-persistent", domain->name);
        }
}

void doctor_check_backend(Doctor *d) {
        check_helper(d, "fence-virt-exec.socket");
        if (streq(d->health.backend, "delegate"))
                check_helper(d, "fence-virt-delegate.socket");
        else if (health_backend_is_engine(&d->health))
                check_helper(d, "fence-virt-manager.socket");
        else
                check_helper(d, "fence-virt-change.socket");
        if (health_has_transport(&d->health, "multicast"))
                check_helper(d, "fence-virt-callback.socket");

        if (d->domains)
                problem_add(&d->checks, "libvirt", "qemu:///system", "msec",
                        DECIMAL(d->domains->latency_usec / USEC_PER_MSEC), "count", DECIMAL(d->domains->n),
                        "domains", d->domains->n == 1 ? "domain" : "domains");
        check_hook(d);
        check_tpms(d);
}
