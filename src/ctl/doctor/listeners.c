/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Checks that the sockets of the transports listen, now and after a reboot. */

#include "doctor/checks.h"
#include "file-io.h"

#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <systemd/sd-login.h>

static const struct {
        const char *name, *unit;
        bool has_port;
} transports[] = {
        { "serial", "fence-virt-listen@serial.socket", false },
        { "vsock", "fence-virt-listen@vsock.socket", true },
        { "tcp", "fence-virt-listen@tcp.socket", true },
        { "multicast", "fence-virt-listen@multicast.socket", true },
        { "corosync", "fence-virt-cluster.socket", false },
        { "AMQP", "fence-virt-amqp.socket", false },
};

/* Returns the PID of a fence_virtd in this network namespace, or 0. */
static pid_t find_fence_virtd(void) {
        _cleanup_(globfree) glob_t files = {};
        char name[32], ours[64] = "";

        if (readlink("/proc/self/ns/net", ours, sizeof(ours) - 1) < 0 ||
                glob("/proc/[0-9]*/comm", GLOB_NOSORT, NULL, &files) != 0)
                return 0;
        for (size_t i = 0; i < files.gl_pathc; i++) {
                if (read_file_string(AT_FDCWD, files.gl_pathv[i], 0, name, sizeof(name)) < 0 ||
                        strcmp(name, "fence_virtd\n") != 0)
                        continue;
                pid_t pid = (pid_t) strtol(files.gl_pathv[i] + strlen("/proc/"), NULL, 10);
                _cleanup_free_ char *path = text_format("/proc/%d/ns/net", (int) pid);
                char theirs[64] = "";

                if (readlink(path, theirs, sizeof(theirs) - 1) > 0 && strcmp(ours, theirs) == 0)
                        return pid;
        }
        return 0;
}

static void report_fence_virtd(Doctor *d, pid_t pid, bool blocks) {
        Problem *p = problem_add(&d->checks, blocks ? SEVERITY_FAIL : SEVERITY_WARN, "fence-virtd-running",
                "fence_virtd", "fence_virtd is still running");
        _cleanup_free_ char *unit = NULL;

        problem_cause(p, "it %s, and ignores the groups of fence-virt",
                blocks ? "holds the port of a listener" : "may answer the guests too");
        problem_cure(p,
                "stop it. If its configuration was not imported yet, first run fence-virtctl import /etc/fence_virt.conf");
        if (sd_pid_get_unit(pid, &unit) >= 0 && strcmp(unit, "fence_virtd.service") == 0)
                problem_command(p, "systemctl disable --now fence_virtd.service");
        else
                problem_command(p, "kill %d", (int) pid);
}

static void report_stopped(
        Doctor *d, const char *unit, const DoctorUnit *u, bool has_port, pid_t fence_virtd) {
        Problem *p =
                problem_add(&d->checks, SEVERITY_FAIL, "socket-stopped", unit, "%s is not listening", unit);
        char address[DOCTOR_ADDRESS_SIZE];
        unsigned port;

        if (!u->failed)
                problem_cause(p, "it is enabled, but was stopped or never started");
        else if (has_port && fence_virtd > 0)
                problem_cause(p, "it failed to start, and fence_virtd uses the same port");
        else if (doctor_socket_address(d, unit, address, &port))
                problem_cause(p,
                        "it failed to start: the configuration was invalid, or another process had the port. See journalctl -u %s, and ss -lnp sport = :%u",
                        unit, port);
        else
                problem_cause(p, "it failed to start. See journalctl -u %s", unit);
        doctor_start_unit(d, p, unit);
}

static void report_not_enabled(Doctor *d, const char *unit) {
        Problem *p = problem_add(&d->checks, SEVERITY_WARN, "socket-not-enabled", unit,
                "%s will not listen after a reboot", unit);

        problem_cause(p, "it was started, possibly through its service, but is not enabled");
        problem_command(p, "systemctl enable %s", unit);
}

/* The health model accepts this, since requests may arrive at another host. */
static void check_only_peers(Doctor *d) {
        const Health *h = &d->health;

        if (h->n_transports != 1 ||
                !(health_has_transport(h, "corosync") || health_has_transport(h, "AMQP")))
                return;
        Problem *p = problem_add(
                &d->checks, SEVERITY_WARN, "no-listener", "", "guests cannot send requests to this host");
        problem_cause(p, "only the socket for other hosts is active");
        problem_cure(p,
                "unless all guests ask another host, run fence-virtctl add here, or enable the socket of their transport");
}

void doctor_check_listeners(Doctor *d) {
        DoctorUnit units[ELEMENTSOF(transports)];
        pid_t fence_virtd = find_fence_virtd();
        bool blocked = false;

        for (size_t i = 0; i < ELEMENTSOF(transports); i++) {
                units[i] = doctor_unit(d, transports[i].unit);
                blocked |= transports[i].has_port && units[i].failed;
        }
        check_only_peers(d);
        if (fence_virtd > 0)
                report_fence_virtd(d, fence_virtd, blocked);
        for (size_t i = 0; i < ELEMENTSOF(transports); i++) {
                const char *unit = transports[i].unit;

                if (units[i].active && units[i].enabled)
                        problem_add(&d->checks, SEVERITY_OK, "socket", unit, "requests are accepted over %s",
                                transports[i].name);
                else if (units[i].active)
                        report_not_enabled(d, unit);
                else if (units[i].enabled || units[i].failed) {
                        report_stopped(d, unit, &units[i], transports[i].has_port, fence_virtd);
                        /* Its cure would enable a transport that this host was not set up for. */
                        if (strstr(unit, "-listen@"))
                                doctor_drop_problem(d, "no-listener");
                }
        }
}
