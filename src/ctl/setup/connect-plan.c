/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/connect-plan.h"

#include "setup/corosync-edit.h"

#include <arpa/inet.h>
#include <assert.h>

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
        char *name = strsep(&address, "="), *at = strrchr(name, '@');
        ConnectHost new = { .name = at ? at + 1 : name, .user = at ? name : NULL };

        if (at)
                *at = '\0';
        if (p->n == NODES_MAX)
                return text_format("Cannot connect more than %d hosts.", NODES_MAX);
        if (!*new.name || strlen(new.name) >= NODE_NAME_SIZE || !node_name_is_plain(new.name))
                return text_format(
                        "Invalid host name \"%s\": use 1 to %d letters, digits, '.', '_' and '-'.", new.name,
                        NODE_NAME_SIZE - 1);
        if (new.user && (!*new.user || *new.user == '-'))
                return text_format("Invalid user name \"%s\" for %s.", new.user, new.name);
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
        for (ConnectHost *h = p->hosts; h < p->hosts + p->n; h++) {
                bytes_done(&h->facts);
                free(h->warning);
        }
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

static char *check_address(ConnectPlan *p, const ConnectHost *h) {
        char address[INET6_ADDRSTRLEN];

        if (find_address(p, h, AF_INET, address) || find_address(p, h, AF_INET6, address))
                return NULL;
        if (*h->address)
                return text_format("%s is not an address of %s alone. Choose one from hostname -I there.",
                        h->address, h->name);
        return text_format(
                "The name %s does not resolve to an address of that host which the others can use; 127.0.1.1 is none. Write %s=ADDRESS.",
                h->name, h->name);
}

/* With the next free ID. False if the host has no address of this family. */
static bool add_node(ConnectPlan *p, ConnectHost *h, int family) {
        Node node = { .id = 1 };

        assert(p->nodes.n < NODES_MAX);
        for (size_t i = 0; i < p->nodes.n; i++)
                if (p->nodes.list[i].id >= node.id)
                        node.id = p->nodes.list[i].id + 1;
        COPY_STRING(node.name, h->name);
        if (!find_address(p, h, family, node.addresses[0]))
                return false;
        p->nodes.list[p->nodes.n] = node;
        h->node = &p->nodes.list[p->nodes.n++];
        return true;
}

static bool add_all_nodes(ConnectPlan *p, int family) {
        p->nodes.n = 0;
        for (ConnectHost *h = p->hosts; h < p->hosts + p->n; h++)
                if (!add_node(p, h, family))
                        return false;
        return true;
}

#define MIXED_FAMILIES "The hosts need either all IPv4 or all IPv6 addresses. Write each as HOST=ADDRESS."

static char *plan_new_cluster(ConnectPlan *p) {
        for (ConnectHost *h = p->hosts; h < p->hosts + p->n; h++) {
                char *error = check_address(p, h);

                if (error)
                        return error;
        }
        if (!add_all_nodes(p, AF_INET) && !add_all_nodes(p, AF_INET6))
                return text_format(MIXED_FAMILIES);
        p->conf = corosync_conf_new(&p->nodes);
        return NULL;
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

static bool has_all_nodes(const Nodes *whole, const Nodes *part) {
        for (const Node *node = part->list; node < part->list + part->n; node++)
                if (nodes_find(whole, node->name) != node->id ||
                        nodes_find(whole, node->addresses[0]) != nodes_find(part, node->addresses[0]))
                        return false;
        return true;
}

static char *read_nodes(const ConnectHost *h, Nodes *ret, CorosyncKey *ret_key) {
        _cleanup_free_ char *conf = facts_conf(h->facts);
        unsigned line;
        const char *why = nodes_parse(conf, ret, ret_key, &line);

        return why ? text_format(COROSYNC_CONF
                             ":%u on %s: %s. Correct the file, or move it away if it is unused.",
                             line, h->name, why)
                   : NULL;
}

static bool is_editable(const ConnectHost *h) {
        _cleanup_free_ char *conf = facts_conf(h->facts);

        return corosync_conf_is_editable(conf);
}

/* The file with the most nodes is that of the cluster: an interrupted run has added them on some hosts only. */
static char *read_cluster(ConnectPlan *p, const ConnectHost **ret_first, CorosyncKey *key) {
        for (ConnectHost *h = p->hosts; h < p->hosts + p->n; h++) {
                Nodes nodes = {};
                char *error = is_in_cluster(h) ? read_nodes(h, &nodes, key) : NULL;

                if (error)
                        return error;
                if (is_in_cluster(h) && (!p->conf || nodes.n > p->nodes.n)) {
                        free(TAKE(p->conf, facts_conf(h->facts)));
                        p->nodes = nodes;
                        *ret_first = h;
                }
        }
        return NULL;
}

/* NULL if every node is one of the named hosts. */
static const Node *find_unnamed(const ConnectPlan *p) {
        for (const Node *node = p->nodes.list; node < p->nodes.list + p->nodes.n; node++) {
                size_t i = 0;

                while (i < p->n && p->hosts[i].node != node)
                        i++;
                if (i == p->n)
                        return node;
        }
        return NULL;
}

static char *add_to_cluster(ConnectPlan *p, ConnectHost *h, const ConnectHost *first) {
        const Node *unnamed = find_unnamed(p);

        if (!is_editable(first) || is_in_cluster(h))
                return text_format(COROSYNC_CONF
                        " on %s is of a cluster without %s, and is never overwritten. Add the node to that cluster (with pcs: pcs cluster node add %s), or move the file away if the cluster is unused.",
                        first->name, h->name, h->name);
        if (nodes_find(&p->nodes, h->name) != 0)
                return text_format(
                        "The cluster has a node %s, but at another address. Give the machine the address in " COROSYNC_CONF
                        ". Or, if that host is gone and at least two others remain, first run: fence-virtctl connect --remove %s.",
                        h->name, h->name);
        if (unnamed)
                return text_format(
                        "Every host needs the new node list, so name %s too. If it is gone for good, first run: fence-virtctl connect --remove %s.",
                        unnamed->name, unnamed->name);
        char *error = check_address(p, h);
        if (error)
                return error;
        return add_node(p, h, family_of(p->nodes.list[0].addresses[0]) == AF_INET6 ? AF_INET6 : AF_INET)
                       ? NULL
                       : text_format(MIXED_FAMILIES);
}

static char *find_node(ConnectPlan *p, ConnectHost *h, const ConnectHost *first) {
        for (size_t i = 0; !h->node && i < p->nodes.n; i++)
                if (is_node(h, &p->nodes.list[i]))
                        h->node = &p->nodes.list[i];
        if (h->node && *h->address && family_of(h->node->addresses[0]) != AF_UNSPEC &&
                nodes_find(&p->nodes, h->address) != h->node->id)
                return text_format(COROSYNC_CONF
                        " on %s has the address %s for %s, and is never overwritten. To change the address, "
                        "edit the file or move it away, on each host.",
                        first->name, h->node->addresses[0], h->name);
        return NULL;
}

/* A host that lacks only nodes that are named gets them. One that has missed a removal must not bring the node back. */
static char *compare_nodes(ConnectPlan *p, ConnectHost *h, const ConnectHost *first) {
        Nodes own = {};

        free(read_nodes(h, &own, NULL));
        h->needs[STEP_WRITE_CONF] = own.n < p->nodes.n;
        if (has_all_nodes(&p->nodes, &own) && (own.n == p->nodes.n || (is_editable(h) && !find_unnamed(p))))
                return NULL;
        return text_format(COROSYNC_CONF
                " has different nodes on %s and %s, and is never overwritten. If a removal is unfinished, repeat it. Otherwise make the file the same, or move an unused one away.",
                first->name, h->name);
}

/* Hosts without a configuration get the cluster's, which also completes an interrupted run. */
static char *plan_existing_cluster(ConnectPlan *p, const ConnectHost *first, CorosyncKey *key) {
        char *error = read_cluster(p, &first, key);
        size_t n_before = p->nodes.n;

        for (ConnectHost *h = p->hosts; !error && h < p->hosts + p->n; h++)
                error = find_node(p, h, first);
        for (ConnectHost *h = p->hosts; !error && h < p->hosts + p->n; h++)
                error = h->node ? NULL : add_to_cluster(p, h, first);
        for (ConnectHost *h = p->hosts; !error && h < p->hosts + p->n; h++)
                if (is_in_cluster(h))
                        error = compare_nodes(p, h, first);
                else if (*key->file || *key->text)
                        error = text_format("The cluster of %s has its key elsewhere than in " COROSYNC_KEY
                                            ". Copy that key and " COROSYNC_CONF " to %s first.",
                                first->name, h->name);
        if (error)
                return error;
        if (p->nodes.n > n_before)
                free(TAKE(p->conf, corosync_conf_set_nodes(p->conf, &p->nodes)));
        return p->nodes.objection ? text_format(COROSYNC_CONF " on %s: %s.", first->name, p->nodes.objection)
                                  : NULL;
}

char *connect_plan_conf(const ConnectPlan *p, const ConnectHost *h) {
        _cleanup_free_ char *own = facts_conf(h->facts);

        return is_in_cluster(h) ? corosync_conf_set_nodes(own, &p->nodes) : must(strdup(p->conf));
}

bool connect_plan_is_replacement(const ConnectHost *h, const ConnectHost *witness) {
        _cleanup_free_ char *key = text_format("host-id:%u", h->node->id),
                            *known = facts_get(witness->facts, key, 0);

        return h != witness && h->facts.data && known && !facts_have(h->facts, "host-id", known);
}

/* Names in corosync.conf, which each corosync looks up when it starts */

bool connect_plan_lacks_lookup(const ConnectPlan *p, const ConnectHost *h) {
        for (const Node *node = p->nodes.list; h->facts.data && node < p->nodes.list + p->nodes.n; node++)
                for (size_t i = 0; i < NODE_LINKS_MAX; i++)
                        if (node->addresses[i][0] && family_of(node->addresses[i]) == AF_UNSPEC &&
                                !facts_have(h->facts, "looked-up", node->addresses[i]))
                                return true;
        return false;
}

/* owner: the host of that node, or NULL. */
static char *check_name(const ConnectHost *h, const char *name, const ConnectHost *owner) {
        _cleanup_free_ char *key = text_format("resolves:%s", name), *found = facts_get(h->facts, key, 0);
        char address[INET6_ADDRSTRLEN];

        if (family_of(name) != AF_UNSPEC || !facts_have(h->facts, "looked-up", name) ||
                (found && normalize(found, address) && (!owner || may_own(owner, address))))
                return NULL;
        return text_format(
                "On %s, the address %s in " COROSYNC_CONF
                " resolves to %s, so corosync cannot use it. Correct /etc/hosts or the name server, or write the address into that file on all hosts.",
                h->name, name, found ?: "nothing");
}

/* A corosync that keeps running has looked them up earlier. */
static char *check_names(ConnectPlan *p, ConnectHost *h) {
        for (const Node *node = p->nodes.list; node < p->nodes.list + p->nodes.n; node++) {
                const ConnectHost *owner = NULL;

                for (size_t i = 0; i < p->n; i++)
                        if (p->hosts[i].node == node)
                                owner = &p->hosts[i];
                for (size_t i = 0; i < NODE_LINKS_MAX && !h->warning; i++)
                        h->warning = node->addresses[i][0] ? check_name(h, node->addresses[i], owner) : NULL;
        }
        _cleanup_free_ char *peer = facts_get(h->facts, "member", 1);
        return peer ? NULL : TAKE(h->warning, NULL);
}

/* A key that exists is never replaced. */
static char *plan_key(ConnectPlan *p, bool is_elsewhere) {
        _cleanup_(bytes_done) Bytes key = {};

        for (size_t i = 0; i < p->n; i++) {
                _cleanup_(bytes_done) Bytes own = facts_key(p->hosts[i].facts);

                if (own.data && key.data && !streq(own.data, key.data))
                        return text_format(COROSYNC_KEY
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

/* One reload reaches all members. */
static bool is_reloaded_by_another(const ConnectPlan *p, const ConnectHost *h) {
        _cleanup_free_ char *id = text_format("%u", h->node->id);

        for (const ConnectHost *other = p->hosts; other < h; other++)
                if (other->needs[STEP_RELOAD] && facts_have(other->facts, "member", id))
                        return true;
        return false;
}

/* Each node loads its own file, so an edit that has not reached all of them stays unloaded. */
static bool will_have_one_conf(const ConnectPlan *p) {
        for (const ConnectHost *h = p->hosts; h < p->hosts + p->n; h++) {
                _cleanup_free_ char *own = facts_conf(h->facts);

                if (!h->needs[STEP_WRITE_CONF] && !streq(own, p->conf))
                        return false;
        }
        return !find_unnamed(p);
}

static void plan_loading(ConnectPlan *p, ConnectHost *h) {
        _cleanup_free_ char *second = facts_get(h->facts, "loaded", 1);
        bool has_other_nodes = facts_have_other_nodes(h->facts, &p->nodes);

        h->needs[STEP_RESTART_DROPIN] = corosync_conf_is_editable(p->conf) && !has(h, "restart-dropin");
        if (!is_in_cluster(h) || !facts_have(h->facts, "active", "corosync"))
                return;
        /* It was started with the distribution's file, and a reload cannot change its node or cipher. */
        if (has_other_nodes && !second && !facts_have(h->facts, "active", "pacemaker"))
                h->needs[STEP_STOP] = h->needs[STEP_START] = true;
        else if (!is_reloaded_by_another(p, h))
                h->needs[STEP_RELOAD] = h->needs[STEP_WRITE_CONF] ||
                                        (has_other_nodes && corosync_conf_is_editable(p->conf)) ||
                                        ((has_other_nodes || has(h, "unloaded-change") ||
                                                 h->needs[STEP_MAKE_KEY] || h->needs[STEP_COPY_KEY]) &&
                                                will_have_one_conf(p));
}

/* A reload makes each member load its own file, with any edit that the others lack. The nodes have been compared. */
static char *check_reload(const ConnectPlan *p) {
        _cleanup_free_ char *first_conf = NULL;
        const ConnectHost *first = NULL;
        bool reloads = false;

        for (const ConnectHost *h = p->hosts; h < p->hosts + p->n; h++)
                reloads = reloads || h->needs[STEP_RELOAD];
        for (const ConnectHost *h = p->hosts; reloads && h < p->hosts + p->n; h++) {
                if (!is_in_cluster(h) || h->needs[STEP_START])
                        continue;
                _cleanup_free_ char *own = facts_conf(h->facts),
                                    *conf = corosync_conf_set_nodes(own, &(Nodes){});
                if (!first) {
                        first = h;
                        first_conf = TAKE(conf, NULL);
                } else if (!streq(conf, first_conf))
                        return text_format(UNSAFE_RELOAD, COROSYNC_CONF, first->name, h->name);
        }
        return NULL;
}

/* A dry run cannot ask it, but the others show that it lacks nothing except a new node list. */
static void plan_silent_member(ConnectPlan *p, ConnectHost *h) {
        _cleanup_free_ char *id = text_format("%u", h->node->id);

        for (const ConnectHost *other = p->hosts; other < p->hosts + p->n; other++)
                if (is_in_cluster(other) && facts_have(other->facts, "member", id)) {
                        memset(h->needs, 0, sizeof(h->needs));
                        h->needs[STEP_WRITE_CONF] = other->needs[STEP_WRITE_CONF];
                }
}

static void clear_plan(ConnectPlan *p) {
        for (ConnectHost *h = p->hosts; h < p->hosts + p->n; h++) {
                free(TAKE(h->warning, NULL));
                memset(h->needs, 0, sizeof(h->needs));
                h->node = NULL;
        }
        free(TAKE(p->conf, NULL));
        p->nodes = (Nodes){};
}

char *connect_plan_make(ConnectPlan *p) {
        const ConnectHost *first = NULL;
        CorosyncKey key = {};

        clear_plan(p);
        for (ConnectHost *h = p->hosts; h < p->hosts + p->n; h++) {
                char *error = h->facts.data ? check_host(p, h) : NULL;

                if (error)
                        return error;
                if (!first && is_in_cluster(h))
                        first = h;
                h->is_established = is_in_cluster(h) && facts_have(h->facts, "enabled", CLUSTER_UNIT);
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
        if (!error)
                error = plan_key(p, key_is_elsewhere);
        for (ConnectHost *h = p->hosts; !error && h < p->hosts + p->n; h++) {
                plan_loading(p, h);
                if (!h->facts.data)
                        plan_silent_member(p, h);
                error = check_names(p, h);
        }
        return error ?: check_reload(p);
}
