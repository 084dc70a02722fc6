/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Looks on this host for the reason why other hosts cannot be reached. */

#include "corosync-conf.h"
#include "doctor/checks.h"

#include <string.h>
#include <sys/stat.h>

#define CLUSTER_UNIT "fence-virt-cluster.socket"
#define AMQP_UNIT    "fence-virt-amqp.socket"

/* systemd passes these files as credentials, which it reads when the service starts. */
static void check_credential(Doctor *d, const char *path, const char *service) {
        DoctorUnit u = doctor_unit(d, service);
        struct stat st;

        if (!doctor_find_problem(d, "peer-unreachable") || !u.active || stat(path, &st) < 0 ||
                timespec_usec(&st.st_ctim) <= u.active_since_usec)
                return;
        Problem *p = problem_add(
                &d->checks, SEVERITY_WARN, "restart-needed", path, "%s has changed since it was read", path);
        problem_cause(p, "%s reads it only when it starts", service);
        problem_command(p, "systemctl restart %s", service);
}

/* An enabled socket is the concern of doctor_check_listeners(). */
static void check_transport(Doctor *d, const char *unit) {
        DoctorUnit u = doctor_unit(d, unit);

        if (!u.exists || u.active || u.enabled || u.failed)
                return;
        Problem *p = problem_add(&d->checks, doctor_severity(d), "peers-not-connected", unit,
                "this host is not connected to the other hosts");
        problem_cause(p, "%s is not enabled", unit);
        problem_cure(p, "enable it, on every host");
        if (u.masked)
                problem_command(p, "systemctl unmask %s", unit);
        problem_command(p, "systemctl enable --now %s", unit);
}

static void check_corosync(Doctor *d) {
        DoctorUnit u = doctor_unit(d, "corosync.service");
        Problem *p;

        if (u.exists && !u.active) {
                p = problem_add(&d->checks, doctor_severity(d), "corosync-stopped", "corosync.service",
                        "corosync is not running");
                problem_cause(p, "it carries the messages between the hosts");
                doctor_start_unit(d, p, "corosync.service");
        } else if (u.active && !u.enabled) {
                p = problem_add(&d->checks, SEVERITY_WARN, "corosync-not-enabled", "corosync.service",
                        "corosync will not run after a reboot");
                problem_cause(p,
                        "it is not enabled. Until it is started, the start gate holds this host's fenceable guests");
                problem_command(p, "systemctl enable corosync.service");
        }
}

/* On a host of a cluster, the cure for shared storage is not OnlyHost=yes. */
static void check_unconnected_cluster(Doctor *d) {
        Nodes nodes = {};

        if (doctor_find_problem(d, "shared-storage") && doctor_unit(d, "corosync.service").active &&
                nodes_read(COROSYNC_CONF, &nodes, NULL, &(ConfError){}) >= 0 && nodes.n > 1)
                check_transport(d, CLUSTER_UNIT);
}

void doctor_check_peers(Doctor *d) {
        size_t n_up = 0;

        if (strcmp(d->health.backend, "cluster") == 0) {
                check_corosync(d);
                check_transport(d, CLUSTER_UNIT);
        } else if (strcmp(d->health.backend, "amqp") == 0) {
                check_transport(d, AMQP_UNIT);
                check_credential(d, AMQP_CONF, "fence-virt-amqp.service");
                check_credential(d, AMQP_CERTIFICATE, "fence-virt-amqp.service");
        } else if (strcmp(d->health.backend, "libvirt") == 0)
                check_unconnected_cluster(d);

        for (size_t i = 0; i < d->health.n_hosts; i++)
                n_up += health_host_is_up(&d->health.hosts[i]);
        if (n_up > 1 && n_up == d->health.n_hosts)
                problem_add(&d->checks, SEVERITY_OK, "peers", "", "all %zu hosts answer", n_up);
}
