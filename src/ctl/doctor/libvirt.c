/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Checks the units through which the executor reaches its backend, the libvirt hook, and what a destroy would delete. */

#include "daemon-uri.h"
#include "doctor/checks.h"
#include "hook-state.h"

#include <stdio.h>
#include <string.h>

enum { UNIT_SIZE = 64 };

/* Like libvirt's client, prefers the driver's own daemon if its socket file exists. */
static void choose_daemon(const Doctor *d, const DaemonUri *uri, char ret[static UNIT_SIZE]) {
        char path[DAEMON_SOCKET_SIZE], socket[2 * UNIT_SIZE];

        (void) snprintf(ret, UNIT_SIZE, "virt%sd", uri->driver);
        (void) snprintf(socket, sizeof(socket), "%s.socket", ret);
        daemon_uri_socket(uri, path);

        DoctorUnit modular = doctor_unit(d, socket), monolithic = doctor_unit(d, "libvirtd.socket");
        if (!modular.exists || modular.masked ||
                !(strstr(path, ret) || modular.enabled || !monolithic.exists || monolithic.masked))
                (void) snprintf(ret, UNIT_SIZE, "libvirtd");
}

static void refine_daemon(const Doctor *d, Problem *p, const DaemonUri *uri) {
        char daemon[UNIT_SIZE];

        choose_daemon(d, uri, daemon);
        _cleanup_free_ char *service_name = text_format("%s.service", daemon),
                            *socket_name = text_format("%s.socket", daemon),
                            *read_only_name = text_format("%s-ro.socket", daemon);
        DoctorUnit service = doctor_unit(d, service_name), socket = doctor_unit(d, socket_name),
                   read_only = doctor_unit(d, read_only_name);
        if (!socket.exists)
                return;

        doctor_clear_commands(p);
        if (service.masked || socket.masked || read_only.masked)
                problem_command(p, "systemctl unmask %s %s %s", service_name, socket_name, read_only_name);
        if (socket.active && read_only.active) {
                problem_cure(p,
                        "restart %s; its domains keep running. If it fails again, see journalctl -u %s",
                        daemon, daemon);
                problem_command(p, "systemctl restart %s", service_name);
                return;
        }
        problem_cause(p, "%s is not active", socket.active ? read_only_name : socket_name);
        problem_cure(p, "start the sockets of %s. Running domains are not affected", daemon);
        if (service.active) /* systemd refuses to start the socket of a running service */
                problem_command(p, "systemctl stop %s", service_name);
        problem_command(p, "systemctl %s %s %s", socket.enabled ? "start" : "enable --now", socket_name,
                read_only_name);
}

/* The executor starts these itself, so they are down only if they are masked or fail. */
static void check_helper(Doctor *d, const char *unit) {
        DoctorUnit u = doctor_unit(d, unit);

        if (!u.masked && !u.failed)
                return;
        Problem *p = problem_add(&d->checks, SEVERITY_FAIL, "unit-unavailable", unit, "%s is %s", unit,
                u.masked ? "masked" : "failed");
        problem_cause(p, "the executor needs this unit to serve requests");
        doctor_start_unit(d, p, unit);
}

/* With several hosts, the executor reports the same problem. */
static void check_hook(Doctor *d) {
        HookState state = hook_state(&hook_paths);

        if (doctor_find_problem(d, "hook-inactive") || (!d->domains && state != HOOK_NO_POLICY))
                return;
        if (state == HOOK_ACTIVE && d->health.executor_answered &&
                hook_report_read(HOOK_REPORT_PATH).state == HOOK_UNKNOWN)
                state = HOOK_UNKNOWN;
        if (state != HOOK_ACTIVE)
                health_add_hook_problem(&d->checks, state);
}

static void check_tpms(Doctor *d) {
        for (size_t i = 0; d->domains && i < d->domains->n; i++) {
                const ProbedDomain *domain = &d->domains->list[i];

                if (domain->persistent || !domain->has_volatile_tpm || !doctor_find_member(d, domain->uuid))
                        continue;
                Problem *p = problem_add(&d->checks, SEVERITY_WARN, "tpm-not-persistent", domain->name,
                        "%s will lose the contents of its TPM when it is fenced", domain->name);
                problem_cause(
                        p, "libvirt deletes the state of an emulated TPM when a transient domain stops");
                problem_cure(p,
                        "make the domain persistent: save the output of virsh dumpxml --migratable --security-info, and pass it to virsh define. To keep it transient, add persistent_state='yes' to the TPM's <backend> as well, shut it down, undefine it with --keep-tpm --keep-nvram, and create it from that file");
        }
}

void doctor_check_libvirt(Doctor *d) {
        const char *backend = d->health.backend;
        DaemonUri uri;

        check_helper(d, "fence-virt-exec.socket");
        check_helper(d, strcmp(backend, "delegate") == 0 ? "fence-virt-delegate.socket"
                        : strcmp(backend, "ovirt") == 0 || strcmp(backend, "rhevm") == 0
                                ? "fence-virt-manager.socket"
                                : "fence-virt-change.socket");
        if (health_has_transport(&d->health, "multicast"))
                check_helper(d, "fence-virt-callback.socket");
        for (size_t i = 0; i < d->health.problems.n; i++) {
                Problem *p = d->health.problems.list[i];

                if ((strcmp(p->id, "backend-unreachable") == 0 || strcmp(p->id, "backend-timeout") == 0) &&
                        daemon_uri_parse(p->subject, &uri))
                        refine_daemon(d, p, &uri);
        }
        if (d->domains)
                problem_add(&d->checks, SEVERITY_OK, "libvirt", "qemu:///system",
                        "libvirt answers in %llu ms, and has %zu domain%s",
                        (unsigned long long) (d->domains->latency_usec / USEC_PER_MSEC), d->domains->n,
                        d->domains->n == 1 ? "" : "s");
        check_hook(d);
        check_tpms(d);
}
