/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/cluster-config.h"
#include "names.h"
#include "node-number.h"
#include "peers/cluster-key.h"
#include "peers/system-uuid-file.h"

#include <stdio.h>
#include <string.h>

#include <systemd/sd-id128.h>

const ClusterKind cluster_corosync = { .nodes = COROSYNC_CONF, .common = COROSYNC_KEY };
const ClusterKind cluster_amqp = { .nodes = "[Amqp] Hosts=", .common = AMQP_KEY ", the same [Amqp] Hosts=" };

/* Derives an application-specific host ID, because the machine ID itself is confidential (machine-id(5)). */
static int identify(Cluster *c, ConfError *ret_error) {
        static const sd_id128_t ours =
                SD_ID128_MAKE(5f, 2c, 81, 0b, 7d, 6e, 4a, 31, 9c, 55, 1e, 40, b3, 92, d7, 68);
        sd_id128_t id;

        int r = sd_id128_get_machine_app_specific(ours, &id);
        if (r < 0) {
                errno = -r;
                return conf_refuse(
                        ret_error, "/etc/machine-id", 0, "a backend with several hosts needs this file: %m");
        }
        memcpy(c->me.bytes, id.bytes, sizeof(c->me.bytes));
        system_uuid_load(c->system_uuid);
        /* The sandbox hides the kernel's boot_id file. */
        if (sd_id128_from_string(getenv("BOOT_ID") ? getenv("BOOT_ID") : "", &id) >= 0)
                c->boot = id.qwords[0];
        return 0;
}

int cluster_load(const char *path, const char *credentials, Cluster **ret, ConfError *ret_error) {
        _cleanup_(cluster_freep) Cluster *c = calloc(1, sizeof(*c));

        if (!c)
                return -ENOMEM;
        int r = nodes_read(path, &c->nodes, NULL, ret_error);
        if (r < 0)
                return r;
        /* A cluster may shrink to one node. A new one with one node is the example file of the distribution. */
        if (c->nodes.n == 0 || (c->nodes.n == 1 && access(EXEC_RUN_DIR "/hosts", F_OK) < 0 &&
                                       access(STATE_DIR "/hosts", F_OK) < 0))
                return conf_refuse(
                        ret_error, path, 0, "Backend=cluster needs a nodelist with several nodes");
        c->kind = &cluster_corosync;
        r = identify(c, ret_error);
        if (r >= 0 && credentials)
                r = cluster_key_load(credentials, &c->key, ret_error);
        if (r < 0)
                return r;
        *ret = TAKE(c, NULL);
        return 0;
}

static int compare(const void *a, const void *b) {
        return strcmp(((const Node *) a)->name, ((const Node *) b)->name);
}

static int take_names(char *const *names, Nodes *ret, ConfError *ret_error) {
        for (size_t i = 0; names && names[i]; i++) {
                Node *n = &ret->list[ret->n];

                if (ret->n == NODES_MAX || strlen(names[i]) >= sizeof(n->name))
                        return conf_refuse(ret_error, cluster_amqp.nodes, 0,
                                "takes up to %d names of up to %zu characters", NODES_MAX,
                                sizeof(n->name) - 1);
                n->id = node_number(names[i]);
                (void) snprintf(n->name, sizeof(n->name), "%s", names[i]);
                for (size_t k = 0; k < ret->n; k++)
                        if (ret->list[k].id == n->id)
                                return conf_refuse(ret_error, cluster_amqp.nodes, 0,
                                        "%s and %s are the same host; give each host a unique name",
                                        ret->list[k].name, n->name);
                ret->n++;
        }
        if (ret->n < 2)
                return conf_refuse(ret_error, cluster_amqp.nodes, 0,
                        "Backend=amqp needs the names of all hosts on which guests may run. In fence-virt.conf, "
                        "list their hostnames in Hosts= of the [Amqp] section");
        qsort(ret->list, ret->n, sizeof(*ret->list), compare);
        return 0;
}

/* The message key also depends on the host names: a host that is unaware of a peer would report its guests as off. */
static int make_key(const AuthKey *key, const Nodes *nodes, AuthKey **ret) {
        char names[NODES_MAX][sizeof(nodes->list->name)] = {};
        uint8_t secret[64];

        for (size_t i = 0; i < nodes->n; i++)
                (void) snprintf(names[i], sizeof(names[i]), "%s", nodes->list[i].name);
        auth_peer_mac(key, names, sizeof(names), secret);
        int r = auth_key_new(secret, sizeof(secret), ret, &(unsigned){ 0 });
        explicit_bzero(secret, sizeof(secret));
        return r;
}

int cluster_load_amqp(char *const *names, const AuthKey *key, Cluster **ret, ConfError *ret_error) {
        _cleanup_(cluster_freep) Cluster *c = calloc(1, sizeof(*c));

        if (!c)
                return -ENOMEM;
        c->kind = &cluster_amqp;
        int r = take_names(names, &c->nodes, ret_error);
        if (r >= 0)
                r = identify(c, ret_error);
        if (r >= 0)
                r = key ? make_key(key, &c->nodes, &c->key)
                        : conf_refuse(ret_error, AMQP_KEY, 0,
                                  "Backend=amqp needs this key; make it with fence-virt-keygen, and copy it to every host");
        if (r < 0)
                return r;
        *ret = TAKE(c, NULL);
        return 0;
}

Cluster *cluster_without_nodes(const ClusterKind *kind, const char *credentials) {
        Cluster *c = calloc(1, sizeof(*c));
        ConfError ignored;

        if (!c)
                return NULL;
        c->kind = kind;
        if (identify(c, &ignored) >= 0 && kind == &cluster_corosync && credentials)
                (void) cluster_key_load(credentials, &c->key, &ignored);
        return c;
}

bool cluster_has_same_link(const Cluster *a, const Cluster *b) {
        return a->kind == b->kind && !a->key == !b->key && (!a->key || auth_key_equal(a->key, b->key));
}

Cluster *cluster_free(Cluster *c) {
        if (c)
                auth_key_free(c->key);
        free(c);
        return NULL;
}
