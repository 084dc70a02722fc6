/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/connect-nodes.h"

#include "setup/corosync-edit.h"

#define FOR_EACH_NODE(node, nodes) \
        for (const Node *(node) = (nodes)->list; (node) < (nodes)->list + (nodes)->n; (node)++)

/* The site that exists */

static char *read_list(ConnectHost *h) {
        _cleanup_free_ char *conf = facts_conf(h->facts);
        unsigned line;

        if (!host_has(h, "conf") || host_has(h, "stock-conf"))
                return NULL;
        h->listed = must(calloc(1, sizeof(*h->listed)));
        const char *why = nodes_parse(conf, h->listed, NULL, &line);
        return why && host_stays(h)
                       ? text_format(COROSYNC_CONF
                                 ":%u on %s: %s. Correct the file, or move it away if it is unused.",
                                 line, h->name, why)
                       : NULL;
}

/* A host that has not joined may have a list from an attempt that was given up. */
static char *read_lists(ConnectPlan *p) {
        bool any_established = false;

        FOR_EACH_HOST(h, p) {
                char *error = read_list(h);

                if (error)
                        return error;
                h->is_established =
                        host_stays(h) && h->listed && facts_have(h->facts, "enabled", CLUSTER_UNIT);
                any_established = any_established || h->is_established;
        }
        FOR_EACH_HOST(h, p)
                h->is_source = host_stays(h) && h->listed &&
                               (h->is_established || !any_established || h->wish == WISH_UNCHANGED);
        return NULL;
}

static bool owns_address(const ConnectHost *h, const char *text) {
        char address[INET6_ADDRSTRLEN];

        return address_normalize(text, address) && facts_have(h->facts, "address", address);
}

/* True if the host's corosync is running as that node, and has no other member. */
static bool runs_alone_as(const ConnectHost *h, const Node *node) {
        _cleanup_free_ char *second = facts_get(h->state, "member", 1),
                            *address = facts_find(h->state, "loaded-address:%u", node->id);

        return !second && host_sees_node(h, node->id) && address && streq(address, node->addresses[0]);
}

/* In the order of their strength: a host is known by its machine, if possible. */
typedef enum Match { MATCH_NONE = 0, MATCH_ADDRESS, MATCH_NAME, MATCH_MACHINE } Match;

static Match match_of(const ConnectHost *h, const ConnectHost *lister, const Node *node) {
        _cleanup_free_ char *known = facts_find(lister->facts, "host-id:%u", node->id),
                            *id = text_format("%u", node->id);
        const char *first = node->addresses[0];

        /* Without the socket, what the executor has stored may be about an earlier cluster. */
        if (facts_have(lister->facts, "enabled", CLUSTER_UNIT) &&
                (h == lister ? facts_have(h->facts, "own-node", id)
                             : known && facts_have(h->facts, "host-id", known)))
                return MATCH_MACHINE;
        if (h == lister && runs_alone_as(h, node))
                return MATCH_MACHINE;
        if (strcasecmp(node->name, h->name) == 0 || strcasecmp(first, h->name) == 0)
                return MATCH_NAME;
        if (address_family_of(first) != AF_UNSPEC)
                return owns_address(h, first) ? MATCH_ADDRESS : MATCH_NONE;
        return facts_have(h->facts, "hostname", node->name) || facts_have(h->facts, "hostname", first)
                       ? MATCH_ADDRESS
                       : MATCH_NONE;
}

/* A host has one node in a list: the first of those that match it best. */
static Match exclusive_match_of(const ConnectHost *h, const ConnectHost *lister, const Node *node) {
        Match match = match_of(h, lister, node);

        for (const Node *other = lister->listed->list;
                match != MATCH_NONE && other < lister->listed->list + lister->listed->n; other++)
                if (other != node && match_of(h, lister, other) + (other < node) > match)
                        return MATCH_NONE;
        return match;
}

const ConnectHost *connect_node_owner(const ConnectPlan *p, const ConnectHost *lister, const Node *node) {
        const ConnectHost *owner = NULL;
        Match best = MATCH_NONE;

        FOR_EACH_HOST(h, p) {
                Match match = exclusive_match_of(h, lister, node);

                if (match > best) {
                        best = match;
                        owner = h;
                }
        }
        return owner;
}

static bool is_id_taken(const ConnectPlan *p, const ConnectHost *h, uint32_t id) {
        FOR_EACH_HOST(other, p)
                if (other->before.id == id && host_stays(other) && host_stays(h))
                        return true;
        return false;
}

/* What the others say about a host comes first: its own list may date from before it was removed. */
static void find_nodes(ConnectPlan *p) {
        for (int own = 0; own <= 1; own++)
                FOR_EACH_HOST(lister, p)
                        for (size_t i = 0; lister->is_source && i < lister->listed->n; i++) {
                                const Node *node = &lister->listed->list[i];
                                ConnectHost *h = (ConnectHost *) connect_node_owner(p, lister, node);

                                if (h && (h == lister) == own && h->before.id == 0 &&
                                        !is_id_taken(p, h, node->id))
                                        h->before = *node;
                        }
}

static bool is_known(const ConnectPlan *p, const ConnectHost *h) {
        const char *name = h->before.id != 0 ? h->before.name : h->name;

        FOR_EACH_HOST(witness, p) {
                _cleanup_free_ char *machine = facts_find(witness->facts, "host-id:%u", h->before.id),
                                    *state = facts_find(witness->state, "peer:%s", name);

                if (witness != h && witness->listed && facts_have(witness->facts, "enabled", CLUSTER_UNIT) &&
                        (machine || (state && !streq(state, "unresponsive"))))
                        return true;
        }
        return false;
}

/* The name of a host that is to be removed may lead to its successor, or be another name of a host that stays. */
static char *check_removed_name(const ConnectPlan *p, ConnectHost *h) {
        _cleanup_free_ char *machine = facts_get(h->facts, "machine", 0);
        const ConnectHost *twin = NULL;
        bool is_listed = false;

        FOR_EACH_HOST(other, p)
                if (host_stays(other) && machine && facts_have(other->facts, "machine", machine))
                        twin = other;
        if (twin) {
                bytes_done(&h->facts);
                bytes_done(&h->state);
                free(TAKE(h->listed, NULL));
                free(TAKE(h->silence, text_format("%s answers in its place.", twin->name)));
        }
        FOR_EACH_HOST(lister, p)
                for (size_t i = 0; lister->is_source && i < lister->listed->n; i++) {
                        const Node *node = &lister->listed->list[i];
                        const ConnectHost *owner = connect_node_owner(p, lister, node);

                        if (owner == h && !streq(node->name, h->name))
                                return text_format(
                                        "The cluster calls %s %s. Use that name.", h->name, node->name);
                        if (owner && owner != h && streq(node->name, h->name))
                                return text_format(
                                        "%s is the machine that the cluster calls %s. To rename it, omit --remove.",
                                        owner->name, h->name);
                        is_listed = is_listed || owner == h;
                }
        return twin && twin->wish == WISH_UNCHANGED && !is_listed
                       ? text_format(
                                 "%s is the host that the cluster calls %s. To remove it, use that name.",
                                 h->name, twin->name)
                       : NULL;
}

/* The site that is wanted */

/* The address of virbr0, for example, is on every host. */
static bool is_usable(const ConnectPlan *p, const ConnectHost *h, int family, const char *text,
        char ret[static INET6_ADDRSTRLEN]) {
        if (address_family_of(text) != family || !address_normalize(text, ret))
                return false;
        FOR_EACH_HOST(other, p)
                if (other != h && host_stays(other) && owns_address(other, ret))
                        return false;
        return !h->facts.data || owns_address(h, ret);
}

/* Asks every host, because on Debian a host's own name resolves to 127.0.1.1. */
static bool find_new_address(
        const ConnectPlan *p, const ConnectHost *h, int family, char ret[static INET6_ADDRSTRLEN]) {
        _cleanup_free_ char *key = text_format("resolves:%s", h->name);

        if (*h->address)
                return is_usable(p, h, family, h->address, ret);
        FOR_EACH_HOST(asked, p)
                for (size_t i = 0;; i++) {
                        _cleanup_free_ char *address = facts_get(asked->facts, key, i);

                        if (!address)
                                break;
                        if (is_usable(p, h, family, address, ret))
                                return true;
                }
        return false;
}

static bool keeps_address(const ConnectHost *h) {
        const char *first = h->before.addresses[0];
        char address[INET6_ADDRSTRLEN];

        if (h->before.id == 0)
                return false;
        if (h->wish == WISH_UNCHANGED || address_family_of(first) == AF_UNSPEC)
                return true;
        return *h->address ? address_normalize(first, address) && streq(address, h->address)
                           : !h->facts.data || owns_address(h, first);
}

/* Apart from the domain. */
static bool has_hostname(const ConnectHost *h, const char *name) {
        _cleanup_free_ char *hostname = facts_get(h->facts, "hostname", 0);
        size_t n = strcspn(name, ".");

        return hostname && strcspn(hostname, ".") == n && strncmp(hostname, name, n) == 0;
}

static bool is_editable(const ConnectHost *h) {
        _cleanup_free_ char *conf = facts_conf(h->facts);

        return corosync_conf_is_editable(conf);
}

static const ConnectHost *find_foreign(const ConnectPlan *p) {
        FOR_EACH_HOST(h, p)
                if (host_stays(h) && h->listed && !is_editable(h))
                        return h;
        return NULL;
}

/* Any name that reaches a host will do as an argument. So only its hostname shows that it has a new one. */
static bool keeps_name(const ConnectPlan *p, const ConnectHost *h) {
        return h->before.id != 0 && (h->wish == WISH_UNCHANGED || !has_hostname(h, h->name) ||
                                            has_hostname(h, h->before.name) || find_foreign(p));
}

static uint32_t find_free_id(const ConnectPlan *p) {
        uint32_t highest = 0;

        FOR_EACH_NODE(node, &p->nodes)
                highest = node->id > highest ? node->id : highest;
        FOR_EACH_HOST(h, p)
                for (size_t i = 0; h->is_source && i < h->listed->n; i++)
                        highest = h->listed->list[i].id > highest ? h->listed->list[i].id : highest;
        return highest + 1;
}

/* False unless all hosts have an address of this family. */
static bool add_hosts(ConnectPlan *p, int family) {
        p->nodes.n = 0;
        FOR_EACH_HOST(h, p) {
                Node node = h->before;
                int kept_family = address_family_of(node.addresses[0]);

                if (!host_stays(h))
                        continue;
                if (!keeps_name(p, h))
                        COPY_STRING(node.name, h->name);
                if (keeps_address(h) ? kept_family != AF_UNSPEC && kept_family != family
                                     : !find_new_address(p, h, family, node.addresses[0]))
                        return false;
                node.id = node.id ?: find_free_id(p);
                p->nodes.list[p->nodes.n] = node;
                h->node = &p->nodes.list[p->nodes.n++];
        }
        return true;
}

static char *explain_addresses(const ConnectPlan *p) {
        char address[INET6_ADDRSTRLEN];

        FOR_EACH_HOST(h, p) {
                if (!host_stays(h) || keeps_address(h) || find_new_address(p, h, AF_INET, address) ||
                        find_new_address(p, h, AF_INET6, address))
                        continue;
                if (*h->address)
                        return text_format(
                                "%s is not an address of %s alone. Choose one from hostname -I there.",
                                h->address, h->name);
                if (h->before.id != 0)
                        return text_format(
                                "%s no longer has the address %s, and its name resolves to none that it has. Write %s=ADDRESS.",
                                h->name, h->before.addresses[0], h->name);
                return text_format(
                        "The name %s does not resolve to an address of that host which the others can use; 127.0.1.1 is none. Write %s=ADDRESS.",
                        h->name, h->name);
        }
        return text_format(
                "The hosts need either all IPv4 or all IPv6 addresses. Write each as HOST=ADDRESS.");
}

/* Adds the first node that no host stands for to *ret_first, and as many as possible to the plan. */
static void add_unnamed(ConnectPlan *p, const Node **ret_first) {
        FOR_EACH_HOST(lister, p)
                for (size_t i = 0; lister->is_source && i < lister->listed->n; i++) {
                        const Node *node = &lister->listed->list[i];

                        if (connect_node_owner(p, lister, node))
                                continue;
                        *ret_first = *ret_first ?: node;
                        if (!nodes_get(&p->nodes, node->id) && p->nodes.n < NODES_MAX)
                                p->nodes.list[p->nodes.n++] = *node;
                }
}

const Node *connect_find_unnamed(const ConnectPlan *p) {
        size_t n_named = 0;

        FOR_EACH_HOST(h, p)
                n_named += host_stays(h);
        return n_named < p->nodes.n ? &p->nodes.list[n_named] : NULL;
}

bool connect_list_differs(const ConnectPlan *p, const ConnectHost *h) {
        if (!h->listed || h->listed->n != p->nodes.n)
                return true;
        FOR_EACH_NODE(node, h->listed) {
                const Node *wanted = nodes_get(&p->nodes, node->id);

                if (!wanted || !streq(wanted->name, node->name) ||
                        !streq(wanted->addresses[0], node->addresses[0]))
                        return true;
        }
        return false;
}

/* What connect must not change */

static const ConnectHost *find_differing(const ConnectPlan *p) {
        FOR_EACH_HOST(h, p)
                if (host_stays(h) && h->listed && connect_list_differs(p, h))
                        return h;
        return NULL;
}

/* keeper: a host whose file connect has not written, or where Pacemaker runs. */
static char *check_foreign(const ConnectPlan *p, const ConnectHost *keeper, bool may_add) {
        const char *why = may_add ? "Pacemaker runs there" : "the cluster is not one that connect maintains";

        FOR_EACH_HOST(h, p) {
                if (!host_stays(h) && h->before.id != 0)
                        return text_format(
                                "The cluster is not one that connect maintains. Stop it on %s, and take the node out, with pcs cluster node remove %s, or by editing " COROSYNC_CONF
                                " on all hosts and running corosync-cfgtool -R. Then run this command again, for the rest.",
                                h->name, h->name);
                if (host_stays(h) && h->before.id == 0 && !may_add)
                        return text_format(COROSYNC_CONF
                                " on %s is of a cluster without %s, and is never overwritten. Add the node to that cluster (with pcs: pcs cluster node add %s), or move the file away if the cluster is unused.",
                                keeper->name, h->name, h->name);
                if (h->before.id != 0 && (!keeps_address(h) || !keeps_name(p, h)))
                        return text_format(COROSYNC_CONF
                                " on %s has the node %s with the address %s, and %s. To change that node, edit the file on all hosts. Then run this command again.",
                                keeper->name, h->before.name, h->before.addresses[0], why);
        }
        return NULL;
}

static char *refuse_unnamed(const ConnectPlan *p) {
        _cleanup_free_ char *names = NULL, *keep = connect_plan_command(p), *drop = connect_plan_command(p);

        FOR_EACH_HOST(lister, p)
                for (size_t i = 0; lister->is_source && i < lister->listed->n; i++) {
                        const Node *node = &lister->listed->list[i];
                        _cleanup_free_ char *name = shell_quote(node->name),
                                            *removal = text_format(" --remove %s ", name),
                                            *so_far = text_format("%s ", drop);

                        if (connect_node_owner(p, lister, node) || strstr(so_far, removal))
                                continue;
                        text_append(&names, " and ", node->name);
                        text_append(&keep, " ", name);
                        text_append(&drop, " --remove ", name);
                }
        /* With a name among the arguments, all must be there. */
        FOR_EACH_HOST(h, p)
                if (h->wish == WISH_UNCHANGED)
                        command_append_host(&keep, h, h->name, "");
        return text_format(
                "The cluster also has %s, and every host needs the new node list.\nTo keep %s, run: %s\nTo remove %s, run: %s",
                names, names, keep, names, drop);
}

/* The power devices are renamed with their host. */
static char *check_names_are_free(const ConnectPlan *p) {
        FOR_EACH_HOST(lister, p)
                for (size_t i = 0; lister->is_source && i < lister->listed->n; i++) {
                        const Node *node = &lister->listed->list[i];
                        const ConnectHost *owner = connect_node_owner(p, lister, node);

                        FOR_EACH_HOST(h, p)
                                if (h->node && owner && owner->node && owner != h &&
                                        streq(h->node->name, node->name))
                                        return text_format(
                                                "The cluster knows %s as %s. Before another host can take that name, give it one that no host has, and run connect with that.",
                                                owner->name, node->name);
                }
        return NULL;
}

static char *check_changes(ConnectPlan *p, const ConnectHost *foreign) {
        const Node *unnamed = NULL;

        add_unnamed(p, &unnamed);
        const ConnectHost *differing = find_differing(p);
        if (differing && foreign)
                return text_format(COROSYNC_CONF
                        " on %s has other nodes than on the other hosts, and the cluster is not one that connect maintains. "
                        "Make the file the same, or move an unused one away.",
                        differing->name);
        if (differing && unnamed)
                return refuse_unnamed(p);
        FOR_EACH_HOST(h, p)
                FOR_EACH_HOST(lister, p)
                        if (h->wish == WISH_UNCHANGED && lister->is_source &&
                                nodes_find(lister->listed, h->name) == 0)
                                return text_format(
                                        "The node list of %s lacks %s, so the hosts disagree about the site. Name all hosts that are to stay, too.",
                                        lister->name, h->name);
        return check_names_are_free(p);
}

/* The first node that corosync would find by this name, or NULL. */
static const Node *find_by_hostname(const Nodes *nodes, const char *name, bool ignores_domain) {
        FOR_EACH_NODE(node, nodes)
                for (const char *const *text = (const char *const[]){ node->name, node->addresses[0], NULL };
                        *text; text++)
                        if (strlen(name) == strcspn(*text, ignores_domain ? "." : "") &&
                                starts_with(*text, name))
                                return node;
        return NULL;
}

/* corosync tries the hostname with ever fewer of its parts, and then the nodes' names without their domains, before any address. */
static char *check_hostname(const ConnectPlan *p, const ConnectHost *h) {
        _cleanup_free_ char *hostname = facts_get(h->facts, "hostname", 0),
                            *name = facts_get(h->facts, "hostname", 0);
        const Node *node = NULL;

        for (char *dot = name; dot && !(node = find_by_hostname(&p->nodes, name, false));)
                if ((dot = strrchr(name, '.')))
                        *dot = '\0';
        if (name && !node)
                node = find_by_hostname(&p->nodes, name, true);
        return node && node != h->node
                       ? text_format(
                                 "%s has the hostname %s, so corosync would take it for %s. Name each host by its own hostname, or on %s, run: hostnamectl set-hostname %s",
                                 h->name, hostname, node->name, h->name, h->node->name)
                       : NULL;
}

static void make_conf(ConnectPlan *p, const ConnectHost *source) {
        _cleanup_free_ char *conf = source ? facts_conf(source->facts) : NULL;

        p->conf = !source                           ? corosync_conf_new(&p->nodes)
                  : connect_list_differs(p, source) ? corosync_conf_set_nodes(conf, &p->nodes)
                                                    : TAKE(conf, NULL);
        p->nodes.port = source ? source->listed->port : COROSYNC_PORT;
        p->nodes.ip_version = source ? source->listed->ip_version : IP_VERSION_6_4;
        p->nodes.objection = source ? source->listed->objection : NULL;
}

/* The one host that stays needs no address. */
static bool add_last_host(ConnectPlan *p) {
        ConnectHost *last = NULL;

        FOR_EACH_HOST(h, p)
                if (host_stays(h) && TAKE(last, h))
                        return false;
        if (!last)
                return false;
        p->nodes.list[0] = last->before;
        if (last->before.id == 0) {
                p->nodes.list[0].id = find_free_id(p);
                COPY_STRING(p->nodes.list[0].name, last->name);
        }
        p->nodes.n = 1;
        last->node = p->nodes.list;
        return true;
}

char *connect_nodes_make(ConnectPlan *p) {
        const ConnectHost *source = NULL;
        char *error = read_lists(p);

        FOR_EACH_HOST(h, p) {
                source = source ?: h->is_source ? h : NULL;
                error = error ?: host_stays(h) ? NULL : check_removed_name(p, h);
        }
        if (error)
                return error;
        find_nodes(p);
        FOR_EACH_HOST(h, p)
                h->is_known = is_known(p, h);
        const ConnectHost *foreign = find_foreign(p);
        error = foreign ? check_foreign(p, foreign, false) : NULL;
        FOR_EACH_HOST(h, p)
                error = error
                                ?: h->is_source && host_runs(h, "pacemaker") ? check_foreign(p, h, true)
                                                                             : NULL;
        if (error)
                return error;
        if (!add_last_host(p) && !add_hosts(p, AF_INET) && !add_hosts(p, AF_INET6))
                return explain_addresses(p);
        error = check_changes(p, foreign);
        FOR_EACH_HOST(h, p)
                error = error ?: h->wish == WISH_CONNECTED ? check_hostname(p, h) : NULL;
        make_conf(p, source);
        return error;
}

char *connect_look_up(const ConnectPlan *p, const ConnectHost *h, const char *text) {
        _cleanup_free_ char *key = text_format("resolves:%s", text);
        char *best = NULL;

        if (address_family_of(text) != AF_UNSPEC)
                return must(strdup(text));
        for (size_t i = 0;; i++) {
                _cleanup_free_ char *address = facts_get(h->facts, key, i);

                if (!address)
                        return best;
                if (nodes_rank_family(&p->nodes, address_family_of(address)) >
                        nodes_rank_family(&p->nodes, address_family_of(best ?: "")))
                        address = TAKE(best, address);
        }
}
