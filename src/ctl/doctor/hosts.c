/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Looks on this host for the reason why other hosts cannot be reached, and reports what happens if one of them is lost. */

#include "agents/power-conf.h"
#include "basic/file-io.h"
#include "basic/ip-address.h"
#include "conf/corosync-conf.h"
#include "doctor/doctor.h"
#include "health/host-views.h"
#include "ipc/host-command.h"
#include "util/waiting.h"

#include <sys/stat.h>

#define CLUSTER_UNIT "fence-virt-cluster.socket"
#define AMQP_UNIT    "fence-virt-amqp.socket"

enum { ADDRESSES_MAX = 16 };

#define RESOLVE_USEC (3 * USEC_PER_SEC)
/* For all hosts together. */
#define CHECK_TIMEOUT_USEC (POWER_READ_USEC + 5 * USEC_PER_SEC)

/* For a defect that does not always prevent fencing: a failure if the health model has one, too. */
static void add_unit_problem(Doctor *d, const char *key, const char *unit) {
        Problem *p = problem_add(&d->checks, key, unit, "masked", doctor_if_masked(d, unit));

        p->severity = d->health.ready ? SEVERITY_WARN : SEVERITY_FAIL;
}

/* systemd passes these files as credentials, which it reads when the service starts. */
static void check_credential(Doctor *d, const char *path, const char *service) {
        UnitState state = health_unit_state(&d->health, service);
        struct stat st;

        if (problems_find(&d->health.problems, "peer-unreachable", NULL) && state.active &&
                stat(path, &st) == 0 && timespec_usec(&st.st_ctim) > state.active_since_usec)
                problem_add(&d->checks, "restart-needed", path, "service", service);
}

/* An enabled socket is the concern of doctor_check_listeners(). */
static void check_transport(Doctor *d, const char *unit) {
        UnitState state = health_unit_state(&d->health, unit);

        if (state.exists && !state.active && !state.enabled && !state.failed)
                add_unit_problem(d, "peers-not-connected", unit);
}

/* Why corosync cannot use this name here, or NULL. */
static const char *check_link_name(const Nodes *nodes, const char *name, bool is_own) {
        Address all[ADDRESSES_MAX], found = {};

        if (address_parse(name, &found))
                return NULL;
        size_t n = address_resolve(name, now_monotonic() + RESOLVE_USEC, all, ADDRESSES_MAX);
        for (size_t i = 0; i < n && i < ADDRESSES_MAX; i++)
                if (nodes_rank_family(nodes, all[i].any.sa_family) >
                        nodes_rank_family(nodes, found.any.sa_family))
                        found = all[i];
        if (found.any.sa_family == AF_UNSPEC)
                return "it does not resolve";
        if (found.any.sa_family == AF_INET
                        ? ntohl(found.ipv4.sin_addr.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET
                        : IN6_IS_ADDR_LOOPBACK(&found.ipv6.sin6_addr))
                return "it resolves to a loopback address";
        if ((address_find_route(&found, &(Route){}) == -ELOOP) == is_own)
                return NULL;
        return is_own ? "it resolves to an address of another machine"
                      : "it resolves to an address of this host";
}

static void check_link_names(Doctor *d) {
        Nodes nodes = {};

        if (nodes_read(COROSYNC_CONF, &nodes, NULL, &(ConfError){}) < 0)
                return;
        WAITING_FOR(0, "the name server");
        bool knows_own = nodes_find(&nodes, d->health.host) != 0;
        for (const Node *node = nodes.list; knows_own && node < nodes.list + nodes.n; node++)
                for (size_t i = 0; i < NODE_LINKS_MAX; i++) {
                        const char *name = node->addresses[i],
                                   *reason = *name ? check_link_name(&nodes, name,
                                                             node->id == nodes_find(&nodes, d->health.host))
                                                   : NULL;

                        if (reason)
                                problem_add(&d->checks, "corosync-address", node->name, "address", name,
                                        "reason", reason);
                }
}

/* On a host of a cluster, the cure for shared storage is not OnlyHost=yes. */
static void check_unconnected_cluster(Doctor *d) {
        Nodes nodes = {};

        if (problems_find(&d->health.problems, "shared-storage", NULL) &&
                health_unit_state(&d->health, COROSYNC_UNIT).active &&
                nodes_read(COROSYNC_CONF, &nodes, NULL, &(ConfError){}) >= 0 && nodes.n > 1)
                check_transport(d, CLUSTER_UNIT);
}

void doctor_check_peers(Doctor *d) {
        size_t n_up = health_count_hosts_up(&d->health);

        if (streq(d->health.backend, "cluster")) {
                check_link_names(d);
                check_transport(d, CLUSTER_UNIT);
        } else if (streq(d->health.backend, "amqp")) {
                check_transport(d, AMQP_UNIT);
                check_credential(d, AMQP_CONF, "fence-virt-amqp.service");
                check_credential(d, AMQP_CERTIFICATE, "fence-virt-amqp.service");
        } else if (streq(d->health.backend, "libvirt"))
                check_unconnected_cluster(d);

        if (n_up > 1 && n_up == d->health.n_hosts)
                problem_add(&d->checks, "peers", "", "count", DECIMAL(n_up));
}

/* EIO is a result, too: the health model then has the device's problem. */
static bool request_power_check(Doctor *d, const HealthHost *host, uint32_t flags, uint64_t deadline_usec) {
        HostCommand command = { .verb = HOST_CHECK_POWER, .flags = flags };
        uint64_t now = now_monotonic();
        HostReply reply;

        COPY_STRING(command.name, host->name);
        int r = host_command(&command,
                1 + (unsigned) ((deadline_usec > now ? deadline_usec - now : 0) / USEC_PER_SEC), &reply);
        if (r >= 0 && (reply.error == 0 || reply.error == EIO))
                return true;

        const char *error = r < 0                   ? strerror(-r)
                            : reply.error == EAGAIN ? "the check did not end in time"
                                                    : reply.text;
        problem_add(&d->checks, "power-not-checked", host->name, "error", error);
        return false;
}

int doctor_refresh_power(Doctor *d) {
        uint64_t deadline_usec = now_monotonic() + CHECK_TIMEOUT_USEC;
        _cleanup_free_ bool *begun = must(calloc(d->health.n_hosts, sizeof(*begun)));
        const HealthHost *hosts = d->health.hosts;
        bool any = false;
        Waiting waiting = waiting_begin(CHECK_TIMEOUT_USEC, "the power devices");

        for (size_t i = 0; i < d->health.n_hosts; i++)
                begun[i] = hosts[i].n_devices > 0 && health_host_is_up(&hosts[i]) &&
                           request_power_check(d, &hosts[i], CHECK_POWER_BEGIN, deadline_usec);
        for (size_t i = 0; i < d->health.n_hosts; i++)
                if (begun[i] && request_power_check(d, &hosts[i], 0, deadline_usec))
                        any = true;
        waiting_done(&waiting);
        if (!any)
                return 0;
        health_done(&d->health);
        return health_load(DOCTOR_MODEL_TIMEOUT_USEC, &d->health);
}

static bool is_peer(const Health *h, const char *name) {
        for (size_t i = 0; i < h->n_hosts; i++)
                if (!h->hosts[i].local && streq(h->hosts[i].name, name))
                        return true;
        return false;
}

/* The check of the configuration reports an invalid file. */
static void check_power_hosts(Doctor *d) {
        _cleanup_(power_conf_freep) PowerConf *conf = NULL;
        _cleanup_close_ int fd = open_readonly(AT_FDCWD, POWER_CONF, 0);

        if (fd < 0 || power_conf_read(fd, POWER_CONF, &conf, &(ConfError){}) < 0)
                return;
        for (const HostDevice *device = conf->devices; device < conf->devices + conf->n_devices; device++)
                if (!is_peer(&d->health, device->host))
                        problem_add(&d->checks, "power-host-unknown", device->host, "line",
                                DECIMAL(device->line));
}

void doctor_check_power(Doctor *d) {
        const Health *h = &d->health;

        if (h->executor_answered)
                check_power_hosts(d);
        for (const HealthHost *host = h->hosts; host < h->hosts + h->n_hosts; host++) {
                if (!host->if_lost[0] || !health_host_is_up(host))
                        continue;
                for (size_t i = 0; i < host->n_devices; i++)
                        if (streq(host->devices[i].state, "working"))
                                problem_add(&d->checks, "power-device", host->name, "agent",
                                        host->devices[i].agent);
                _cleanup_free_ char *outlook = health_host_outlook(host);
                if (!health_host_needs_person(host))
                        problem_add(&d->checks, "host-loss", host->name, "outlook", outlook);
        }
}
