/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The files of corosync and of the broker, and what this host can find on itself if no peer answers. */

#include "agents/power-conf.h"
#include "basic/file-io.h"
#include "conf/corosync-conf.h"
#include "health/sources/sources.h"
#include "util/command.h"
#include "util/common-settings.h"
#include "util/host-settings.h"

#include <sys/stat.h>
#include <sys/wait.h>

/* 0 if there is no such file. */
static ChangedFile find_change(const char *path, uint64_t started_usec) {
        uint64_t usec = changed_usec(path);

        if (usec <= started_usec)
                return (ChangedFile){};
        return (ChangedFile){ path, corosync_log_find_load(started_usec, usec) };
}

static bool corosync_hangs(void) {
        enum { TIMED_OUT = 124 };
        _cleanup_free_ char *output = NULL;
        int status = command_capture(
                COMMAND("timeout", "1.5", "corosync-cmapctl", "-g", "totem.cluster_name"), &output);

        return status >= 0 && WIFEXITED(status) && WEXITSTATUS(status) == TIMED_OUT;
}

/* Not if the kernel cannot be asked. */
static bool lacks_only_address(const Node *own) {
        Address address;

        if (!own || own->addresses[1][0] || !address_parse(own->addresses[0], &address))
                return false;
        int r = address_find_route(&address, &(Route){});
        return r != -ELOOP && r != -EAFNOSUPPORT && r != -EPERM && r != -EACCES;
}

/* True if every address of the peer is behind an interface without a carrier. */
static bool lacks_carrier(const Node *peer, Route *ret) {
        size_t n = 0;

        for (; peer && n < NODE_LINKS_MAX && peer->addresses[n][0]; n++) {
                Address address;
                char carrier[8];

                if (!address_parse(peer->addresses[n], &address) || address_find_route(&address, ret) < 0)
                        return false;
                _cleanup_free_ char *path = text_format("/sys/class/net/%s/carrier", ret->interface);
                if (read_file_string(AT_FDCWD, path, 0, carrier, sizeof(carrier)) <= 0 || carrier[0] != '0')
                        return false;
        }
        return n > 0;
}

static void examine_own_transport(Gathering *g, const Nodes *nodes) {
        const ExecutorFacts *e = &g->facts.executor;
        const Node *own = nodes_get(nodes, nodes_find(nodes, e->host));
        ClusterFacts *cluster = &g->facts.cluster;
        Route route;

        cluster->corosync_hangs = corosync_hangs();
        if (lacks_only_address(own))
                cluster->missing_address = gathering_copy(g, own->addresses[0]);
        if (lacks_carrier(nodes_get(nodes, nodes_find(nodes, e->hosts[1].name)), &route))
                cluster->dead_interface = gathering_copy(g, route.interface);
}

static void read_corosync(Gathering *g) {
        const HostFacts *f = &g->facts;
        const UnitState *corosync = facts_unit(f, UNIT_COROSYNC);
        ClusterFacts *cluster = &g->facts.cluster;
        CorosyncKey key = {};
        Nodes nodes = {};

        (void) nodes_read(COROSYNC_CONF, &nodes, &key, &(ConfError){});
        const char *key_path = *key.file ? gathering_copy(g, key.file) : COROSYNC_KEY;
        explicit_bzero(&key, sizeof(key));
        cluster->n_nodes = nodes.n;
        cluster->port = nodes.port;
        if (f->executor.backend != BACKEND_CLUSTER)
                return;
        cluster->digests = gathering_keep_json(g, must(json_object_new_object()));
        common_corosync_put(cluster->digests);
        if (unit_is_active(corosync)) {
                cluster->conf = find_change(COROSYNC_CONF, corosync->active_since_usec);
                cluster->key = find_change(key_path, corosync->active_since_usec);
        }
        if (executor_has_lost_all_peers(&f->executor) && !facts_have_stopped_corosync(f))
                examine_own_transport(g, &nodes);
}

void gather_cluster(Gathering *g) {
        const HostFacts *f = &g->facts;
        ClusterFacts *cluster = &g->facts.cluster;

        cluster->was_removed = host_was_removed();
        if (f->executor.backend == BACKEND_CLUSTER || unit_is_active(facts_unit(f, UNIT_COROSYNC)))
                read_corosync(g);
        if (f->executor.backend == BACKEND_AMQP) {
                cluster->amqp_conf_usec = changed_usec(AMQP_CONF);
                cluster->amqp_certificate_usec = changed_usec(AMQP_CERTIFICATE);
        }
}
