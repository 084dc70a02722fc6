/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/connect-plan.h"

#include "basic/names.h"
#include "basic/text-file.h"

#include <arpa/inet.h>

bool facts_have(Bytes facts, const char *key, const char *value) {
        _cleanup_free_ char *prefix = text_format("%s=", key);

        return facts.data && text_has_line(facts.data, prefix, value);
}

char *facts_get(Bytes facts, const char *key, size_t index) {
        _cleanup_free_ char *prefix = text_format("\n%s=", key);

        for (const char *p = facts.data; p && (p = strstr(p, prefix));) {
                p += strlen(prefix);
                if (index-- == 0)
                        return must(strndup(p, strcspn(p, "\n")));
        }
        return NULL;
}

Bytes facts_key(Bytes facts) {
        char *key = facts_get(facts, "key", 0);

        return (Bytes){ key, key ? strlen(key) : 0 };
}

/* AF_UNSPEC if it is no address. */
static int family_of(const char *address) {
        struct in6_addr bytes;

        if (inet_pton(AF_INET, address, &bytes) > 0)
                return AF_INET;
        return inet_pton(AF_INET6, address, &bytes) > 0 ? AF_INET6 : AF_UNSPEC;
}

/* Writes the address as the facts have it. False if it is none, or other hosts cannot use it. */
static bool normalize(const char *address, char ret[static INET6_ADDRSTRLEN]) {
        int family = family_of(address);
        struct in6_addr bytes = {};

        if (family == AF_UNSPEC || inet_pton(family, address, &bytes) <= 0)
                return false;
        if (family == AF_INET ? bytes.s6_addr[0] == IN_LOOPBACKNET
                              : IN6_IS_ADDR_LOOPBACK(&bytes) || IN6_IS_ADDR_LINKLOCAL(&bytes))
                return false;
        return inet_ntop(family, &bytes, ret, INET6_ADDRSTRLEN);
}

char *connect_plan_add_host(ConnectPlan *p, char *argument) {
        char *address = argument;
        ConnectHost new = { .name = strsep(&address, "=") };

        if (p->n == NODES_MAX)
                return text_format("Cannot connect more than %d hosts.", NODES_MAX);
        if (!*new.name || strlen(new.name) >= NODE_NAME_SIZE || !node_name_is_plain(new.name))
                return text_format(
                        "Invalid host name \"%s\": use 1 to %d letters, digits, '.', '_' and '-'.", new.name,
                        NODE_NAME_SIZE - 1);
        if (address && !normalize(address, new.address))
                return text_format(
                        "Invalid address \"%s\" for %s: give an IPv4 or IPv6 address that the other hosts can reach.",
                        address, new.name);
        for (ConnectHost *h = p->hosts; h < p->hosts + p->n; h++)
                if (strcasecmp(h->name, new.name) == 0)
                        return text_format("%s is named twice.", new.name);
        p->hosts[p->n++] = new;
        return NULL;
}

void connect_plan_done(ConnectPlan *p) {
        for (ConnectHost *h = p->hosts; h < p->hosts + p->n; h++)
                bytes_done(&h->facts);
        free(p->conf);
}

static bool has(const ConnectHost *h, const char *what) {
        return facts_have(h->facts, "has", what);
}

static bool is_in_cluster(const ConnectHost *h) {
        return has(h, "conf") && !has(h, "stock-conf");
}

static bool may_own(const ConnectHost *h, const char *address) {
        return !h->facts.data || facts_have(h->facts, "address", address);
}

static char *check_host(ConnectPlan *p, const ConnectHost *h) {
        _cleanup_free_ char *machine = facts_get(h->facts, "machine", 0),
                            *backend = facts_get(h->facts, "other-backend", 0),
                            *invalid = facts_get(h->facts, "invalid", 0);

        if (!machine || !*machine)
                return text_format("%s has no machine ID. Run there: systemd-machine-id-setup.", h->name);
        for (ConnectHost *other = p->hosts; other < p->hosts + p->n; other++) {
                if (other != h && facts_have(other->facts, "machine", machine))
                        return text_format(
                                "%s and %s have the same machine ID. If they are two machines, delete /etc/machine-id and /var/lib/dbus/machine-id on one, "
                                "run systemd-machine-id-setup there, and reboot it.",
                                h->name, other->name);
                /* corosync would take it for that node. */
                if (other != h && facts_have(h->facts, "hostname", other->name))
                        return text_format(
                                "%s has the hostname %s. Name each host by its own hostname, or run there: hostnamectl set-hostname %s.",
                                h->name, other->name, h->name);
        }
        if (!has(h, "fence-virt"))
                return text_format("%s has no " CLUSTER_UNIT ". Install fence-virt-host there.", h->name);
        if (!has(h, "corosync") && !has(h, "apt-get") && !has(h, "dnf"))
                return text_format(
                        "%s has no corosync, and neither apt-get nor dnf can install it. Install it there.",
                        h->name);
        if (backend)
                return text_format(
                        "%s is set up for another backend, by %s. To use corosync instead, remove that there.",
                        h->name, backend);
        if (invalid)
                return text_format(
                        "The configuration of %s is invalid: %s. Correct it first.", h->name, invalid);
        if (!is_in_cluster(h) && facts_have(h->facts, "active", "pacemaker"))
                return text_format(
                        "Pacemaker runs on %s, as a cluster of its own. If that is unused, run there: systemctl disable --now pacemaker.",
                        h->name);
        return NULL;
}

/* The address of virbr0, for example, is on every host. */
static bool is_usable(ConnectPlan *p, const ConnectHost *h, const char *address) {
        for (ConnectHost *other = p->hosts; other < p->hosts + p->n; other++)
                if (other != h && facts_have(other->facts, "address", address))
                        return false;
        return may_own(h, address);
}

/* Asks every host, because on Debian a host's own name resolves to 127.0.1.1. */
static bool find_address(
        ConnectPlan *p, const ConnectHost *h, int family, char ret[static INET6_ADDRSTRLEN]) {
        _cleanup_free_ char *key = text_format("resolves:%s", h->name);

        if (*h->address)
                return family_of(h->address) == family && normalize(h->address, ret) && is_usable(p, h, ret);
        for (ConnectHost *asked = p->hosts; asked < p->hosts + p->n; asked++)
                for (size_t i = 0;; i++) {
                        _cleanup_free_ char *address = facts_get(asked->facts, key, i);

                        if (!address)
                                break;
                        if (family_of(address) == family && normalize(address, ret) && is_usable(p, h, ret))
                                return true;
                }
        return false;
}

static char *write_conf(ConnectPlan *p, int family) {
        char address[INET6_ADDRSTRLEN],
                *conf = text_format("# Written by fence-virtctl connect. Keep it the same on all hosts.\n"
                                    "totem {\n"
                                    "    version: 2\n"
                                    "    cluster_name: fence-virt\n"
                                    "    transport: knet\n"
                                    "    crypto_cipher: aes256\n"
                                    "    crypto_hash: sha256\n"
                                    "}\n"
                                    "logging {\n"
                                    "    to_syslog: yes\n"
                                    "}\n"
                                    "quorum {\n"
                                    "    provider: corosync_votequorum\n"
                                    "%s}\n"
                                    "nodelist {\n",
                        p->n == 2 ? "    two_node: 1\n" : "");

        for (size_t i = 0; i < p->n; i++) {
                if (!find_address(p, &p->hosts[i], family, address)) {
                        free(conf);
                        return NULL;
                }
                _cleanup_free_ char *node = text_format(
                        "    node {\n        name: %s\n        nodeid: %zu\n        ring0_addr: %s\n    }\n",
                        p->hosts[i].name, i + 1, address);
                text_append(&conf, "", node);
        }
        text_append(&conf, "", "}\n");
        return conf;
}

static char *plan_new_cluster(ConnectPlan *p) {
        char address[INET6_ADDRSTRLEN];
        unsigned line;

        for (ConnectHost *h = p->hosts; h < p->hosts + p->n; h++) {
                if (find_address(p, h, AF_INET, address) || find_address(p, h, AF_INET6, address))
                        continue;
                if (*h->address)
                        return text_format(
                                "%s is not an address of %s alone. Choose one from hostname -I there.",
                                h->address, h->name);
                return text_format(
                        "The name %s does not resolve to an address of that host which the others can use; 127.0.1.1 is none. Write %s=ADDRESS.",
                        h->name, h->name);
        }
        p->conf = write_conf(p, AF_INET);
        if (!p->conf)
                p->conf = write_conf(p, AF_INET6);
        if (!p->conf)
                return text_format(
                        "The hosts need either all IPv4 or all IPv6 addresses. Write each as HOST=ADDRESS.");
        const char *why = nodes_parse(p->conf, &p->nodes, NULL, &line);
        if (why)
                return text_format("Cannot make a corosync.conf: %s.", why);
        for (size_t i = 0; i < p->n; i++)
                p->hosts[i].node = &p->nodes.list[i];
        return NULL;
}

static char *conf_of(const ConnectHost *h) {
        char *conf = must(strdup(""));

        for (size_t i = 0;; i++) {
                _cleanup_free_ char *line = facts_get(h->facts, "conf", i);

                if (!line)
                        return conf;
                text_append(&conf, "", line);
                text_append(&conf, "", "\n");
        }
}

/* A node that has an address is matched by it: a name alone does not show that the cluster means this machine. */
static bool is_node(const ConnectHost *h, const Node *node) {
        char address[INET6_ADDRSTRLEN];
        const char *first = node->addresses[0];

        if (family_of(first) != AF_UNSPEC && h->facts.data)
                return normalize(first, address) && may_own(h, address);
        return strcasecmp(node->name, h->name) == 0 || strcasecmp(first, h->name) == 0 ||
               facts_have(h->facts, "hostname", node->name) || facts_have(h->facts, "hostname", first);
}

static bool have_same_nodes(const Nodes *a, const Nodes *b) {
        for (size_t i = 0; i < a->n; i++)
                if (nodes_find(b, a->list[i].name) != a->list[i].id ||
                        nodes_find(b, a->list[i].addresses[0]) != nodes_find(a, a->list[i].addresses[0]))
                        return false;
        return a->n == b->n;
}

static char *find_node(ConnectPlan *p, ConnectHost *h, const ConnectHost *first) {
        for (size_t i = 0; !h->node && i < p->nodes.n; i++)
                if (is_node(h, &p->nodes.list[i]))
                        h->node = &p->nodes.list[i];
        if (!h->node)
                return text_format(COROSYNC_CONF
                        " on %s is of a cluster without %s, and is never overwritten. Add the node to that cluster, or "
                        "move the file away if the cluster is unused.",
                        first->name, h->name);
        if (*h->address && family_of(h->node->addresses[0]) != AF_UNSPEC &&
                nodes_find(&p->nodes, h->address) != h->node->id)
                return text_format(COROSYNC_CONF
                        " on %s has the address %s for %s, and is never overwritten. To change the address, "
                        "edit the file or move it away, on each host.",
                        first->name, h->node->addresses[0], h->name);
        return NULL;
}

/* Hosts without a configuration get the cluster's, which also completes an interrupted run. */
static char *plan_existing_cluster(ConnectPlan *p, const ConnectHost *first, CorosyncKey *key) {
        for (ConnectHost *h = p->hosts; h < p->hosts + p->n; h++) {
                _cleanup_free_ char *conf = conf_of(h);
                Nodes nodes = {};
                unsigned line;

                if (!is_in_cluster(h))
                        continue;
                const char *why = nodes_parse(conf, &nodes, key, &line);
                if (why)
                        return text_format(COROSYNC_CONF
                                ":%u on %s: %s. Correct the file, or move it away if it is unused.",
                                line, h->name, why);
                if (h == first) {
                        p->conf = TAKE(conf, NULL);
                        p->nodes = nodes;
                } else if (!have_same_nodes(&p->nodes, &nodes))
                        return text_format(COROSYNC_CONF
                                " has different nodes on %s and %s, and is never overwritten. Make it the same, or "
                                "move an unused one away.",
                                first->name, h->name);
        }
        for (ConnectHost *h = p->hosts; h < p->hosts + p->n; h++) {
                char *error = find_node(p, h, first);

                if (error)
                        return error;
                if (!is_in_cluster(h) && (*key->file || *key->text))
                        return text_format(
                                "The cluster of %s has its key elsewhere than in " COROSYNC_AUTHKEY
                                ". Copy that key and " COROSYNC_CONF " to %s first.",
                                first->name, h->name);
        }
        return p->nodes.objection ? text_format(COROSYNC_CONF " on %s: %s.", first->name, p->nodes.objection)
                                  : NULL;
}

/* A key that exists is never replaced. */
static char *plan_key(ConnectPlan *p, bool is_elsewhere) {
        _cleanup_(bytes_done) Bytes key = {};

        for (size_t i = 0; i < p->n; i++) {
                _cleanup_(bytes_done) Bytes own = facts_key(p->hosts[i].facts);

                if (own.data && key.data && !streq(own.data, key.data))
                        return text_format(COROSYNC_AUTHKEY
                                " differs on %s and %s, and is never overwritten. Move the unused one away.",
                                p->hosts[p->key_host].name, p->hosts[i].name);
                p->hosts[i].needs[STEP_COPY_KEY] = !own.data && !is_elsewhere;
                if (own.data && !key.data) {
                        key = TAKE(own, (Bytes){});
                        p->key_host = i;
                }
        }
        p->hosts[p->key_host].needs[STEP_MAKE_KEY] = TAKE(p->hosts[p->key_host].needs[STEP_COPY_KEY], false);
        return NULL;
}

static bool runs(const ConnectHost *h, const char *unit) {
        return facts_have(h->facts, "active", unit) && facts_have(h->facts, "enabled", unit);
}

char *connect_plan_make(ConnectPlan *p) {
        const ConnectHost *first = NULL;
        CorosyncKey key = {};

        for (ConnectHost *h = p->hosts; h < p->hosts + p->n; h++) {
                char *error = h->facts.data ? check_host(p, h) : NULL;

                if (error)
                        return error;
                if (!first && is_in_cluster(h))
                        first = h;
                h->needs[STEP_APT_GET] = has(h, "apt-get");
                h->needs[STEP_DNF] = has(h, "dnf");
                h->needs[STEP_WRITE_CONF] = !is_in_cluster(h);
                h->needs[STEP_STOP] = !is_in_cluster(h) &&
                                      (!has(h, "corosync") || facts_have(h->facts, "active", "corosync"));
                h->needs[STEP_START] = !is_in_cluster(h) || !runs(h, "corosync");
                h->needs[STEP_SOCKET] = !runs(h, CLUSTER_UNIT);
        }
        char *error = first ? plan_existing_cluster(p, first, &key) : plan_new_cluster(p);
        bool key_is_elsewhere = *key.file || *key.text;
        explicit_bzero(&key, sizeof(key));
        return error ? error : plan_key(p, key_is_elsewhere);
}
