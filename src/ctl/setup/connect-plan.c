/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/connect-plan.h"

#include "setup/connect-nodes.h"
#include "setup/corosync-edit.h"

static char *check_host(const ConnectPlan *p, const ConnectHost *h) {
        _cleanup_free_ char *machine = facts_get(h->facts, "machine", 0),
                            *backend = facts_get(h->facts, "other-backend", 0),
                            *invalid = facts_get(h->facts, "invalid", 0),
                            *masked = facts_get(h->facts, "masked", 0);

        if (!machine || !*machine)
                return text_format("%s has no machine ID. Run there: systemd-machine-id-setup.", h->name);
        FOR_EACH_HOST(other, p)
                if (other != h && host_stays(other) && facts_have(other->facts, "machine", machine))
                        return text_format(
                                "%s and %s have the same machine ID. If they are two machines, delete /etc/machine-id and /var/lib/dbus/machine-id on one, "
                                "run systemd-machine-id-setup there, and reboot it.",
                                h->name, other->name);
        if (!host_has(h, "fence-virt"))
                return text_format("%s has no " CLUSTER_UNIT ". Install fence-virt-host there.", h->name);
        if (!host_has(h, "corosync") && !host_has(h, "apt-get") && !host_has(h, "dnf"))
                return text_format(
                        "%s has no corosync, and neither apt-get nor dnf can install it. Install it there. "
                        "On the RHEL family, first enable the repository HighAvailability.",
                        h->name);
        if (masked)
                return text_format("%s is masked on %s. Unmask it there.", masked, h->name);
        if (backend)
                return text_format(
                        "%s is set up for another backend, by %s. To use corosync instead, remove that there.",
                        h->name, backend);
        if (invalid)
                return text_format(
                        "The configuration of %s is invalid: %s. Correct it first.", h->name, invalid);
        if ((!host_has(h, "conf") || host_has(h, "stock-conf")) && host_runs(h, "pacemaker"))
                return text_format(
                        "Pacemaker runs on %s, as a cluster of its own. If that is unused, run there: systemctl disable --now pacemaker.",
                        h->name);
        return NULL;
}

/* The guests of the old machine would count as off, and be started a second time. */
static char *check_replacement(const ConnectPlan *p, const ConnectHost *h) {
        FOR_EACH_HOST(witness, p)
                if (witness->is_established && h->before.id != 0 &&
                        host_is_stranger(h, witness, h->before.id) &&
                        nodes_find(witness->listed, h->before.name) == h->before.id &&
                        !host_sees_down(witness, h->before.name))
                        return text_format(
                                "%s is another machine than the %s that %s knows, which does not count as down and may still run guests. "
                                "Make sure that the old machine is powered off; the new one answers in its place. Then, on %s, run: fence-virtctl host %s confirm-off --force",
                                h->name, h->before.name, witness->name, witness->name, h->before.name);
        return NULL;
}

char *connect_plan_conf(const ConnectPlan *p, const ConnectHost *h) {
        _cleanup_free_ char *own = facts_conf(h->facts);

        return h->is_source ? corosync_conf_set_nodes(own, &p->nodes) : must(strdup(p->conf));
}

/* Names in corosync.conf, which each corosync looks up when it starts */

bool connect_plan_lacks_lookup(const ConnectPlan *p, const ConnectHost *h) {
        for (const Node *node = p->nodes.list; h->facts.data && node < p->nodes.list + p->nodes.n; node++)
                for (size_t i = 0; i < NODE_LINKS_MAX; i++)
                        if (node->addresses[i][0] && address_family_of(node->addresses[i]) == AF_UNSPEC &&
                                !facts_have(h->facts, "looked-up", node->addresses[i]))
                                return true;
        return false;
}

/* owner: the host of that node, or NULL. */
static char *check_name(
        const ConnectPlan *p, const ConnectHost *h, const char *name, const ConnectHost *owner) {
        _cleanup_free_ char *found = connect_look_up(p, h, name);
        char address[INET6_ADDRSTRLEN];

        if (address_family_of(name) != AF_UNSPEC || !facts_have(h->facts, "looked-up", name) ||
                (found && address_normalize(found, address) &&
                        (!owner || !owner->facts.data || facts_have(owner->facts, "address", address))))
                return NULL;
        return text_format(
                "On %s, the address %s in " COROSYNC_CONF
                " resolves to %s, so corosync cannot use it. Correct /etc/hosts or the name server, or write the address into that file on all hosts.",
                h->name, name, found ?: "nothing");
}

/* A corosync that keeps running has looked them up earlier. */
static char *check_names(const ConnectPlan *p, ConnectHost *h) {
        for (const Node *node = p->nodes.list; node < p->nodes.list + p->nodes.n; node++) {
                const ConnectHost *owner = NULL;

                for (size_t i = 0; i < p->n; i++)
                        if (p->hosts[i].node == node)
                                owner = &p->hosts[i];
                for (size_t i = 0; i < NODE_LINKS_MAX && !h->warning; i++)
                        h->warning =
                                node->addresses[i][0] ? check_name(p, h, node->addresses[i], owner) : NULL;
        }
        _cleanup_free_ char *peer = facts_get(h->state, "member", 1);
        return peer ? NULL : TAKE(h->warning, NULL);
}

/* corosync's key */

static bool has_key_elsewhere(const ConnectPlan *p) {
        CorosyncKey key = {};

        (void) nodes_parse(p->conf, &(Nodes){}, &key, &(unsigned){ 0 });
        bool is_elsewhere = *key.file || *key.text;
        explicit_bzero(&key, sizeof(key));
        return is_elsewhere;
}

/* A key that exists is never replaced. */
static char *find_key(ConnectPlan *p) {
        _cleanup_(bytes_done) Bytes key = {};

        while (!host_stays(&p->hosts[p->key_host]))
                p->key_host++;
        FOR_EACH_HOST(h, p) {
                _cleanup_(bytes_done) Bytes own = host_stays(h) ? facts_key(h->facts) : (Bytes){};

                if (own.data && key.data && !streq(own.data, key.data))
                        return text_format(COROSYNC_KEY
                                " differs between %s and %s, and is never overwritten. Make it the same, or move the unused one away.",
                                p->hosts[p->key_host].name, h->name);
                if (own.data && !key.data) {
                        key = TAKE(own, (Bytes){});
                        p->key_host = (size_t) (h - p->hosts);
                }
        }
        return NULL;
}

static char *plan_key(const ConnectPlan *p, ConnectHost *h) {
        _cleanup_(bytes_done) Bytes own = facts_key(h->facts);

        if (!own.data && !has_key_elsewhere(p))
                h->needs[h == &p->hosts[p->key_host] ? STEP_MAKE_KEY : STEP_COPY_KEY] = true;
        return !h->listed && has_key_elsewhere(p)
                       ? text_format("The cluster has its key elsewhere than in " COROSYNC_KEY
                                     ". Copy that key and " COROSYNC_CONF " to %s first.",
                                 h->name)
                       : NULL;
}

/* Hosts that stay */

static bool runs_and_is_enabled(const ConnectHost *h, const char *unit) {
        return host_runs(h, unit) && facts_have(h->facts, "enabled", unit);
}

static void plan_joining(const ConnectPlan *p, ConnectHost *h) {
        h->needs[STEP_APT_GET] = host_has(h, "apt-get");
        h->needs[STEP_DNF] = host_has(h, "dnf");
        h->needs[STEP_STOP] = !h->listed && (!host_has(h, "corosync") || host_runs(h, "corosync"));
        h->needs[STEP_RESTART_DROPIN] = corosync_conf_is_editable(p->conf) && !host_has(h, "restart-dropin");
        h->needs[STEP_START] = !h->listed || !runs_and_is_enabled(h, "corosync");
        h->needs[STEP_DROP_ONLY_HOST] = host_has(h, "only-host-file");
        h->needs[STEP_SOCKET] = !runs_and_is_enabled(h, CLUSTER_UNIT) || host_has(h, "unconnected-executor");
        h->needs[STEP_AWAIT_COROSYNC] = h->needs[STEP_AWAIT_HOSTS] = true;
}

/* Such a file is the administrator's, or a tool writes it again. */
static char *check_only_host(const ConnectHost *h) {
        _cleanup_free_ char *file = facts_get(h->facts, "only-host", 0),
                            *quoted = file ? shell_quote(file) : NULL;

        return file ? text_format(
                              "%s on %s sets OnlyHost=yes, which declares that no other host runs its guests. "
                              "To remove that, on %s, run: sed -i --follow-symlinks '/^[^#;]*OnlyHost[^=]*=/d' %s && systemctl try-reload-or-restart " EXECUTOR_UNIT,
                              file, h->name, h->name, quoted)
                    : NULL;
}

typedef enum Loaded { LOADED_SAME = 0, LOADED_OTHER_NODES, LOADED_OTHER_ADDRESS } Loaded;

/* Compares the node list of the running corosync with the one that is wanted. */
static Loaded compare_loaded(const ConnectPlan *p, const ConnectHost *h) {
        Loaded result = LOADED_SAME;

        for (size_t i = 0;; i++) {
                _cleanup_free_ char *id = facts_get(h->state, "loaded", i);

                if (!id)
                        return i > 0 && i != p->nodes.n ? LOADED_OTHER_NODES : result;
                _cleanup_free_ char *name = facts_find(h->state, "loaded-name:%s", id),
                                    *address = facts_find(h->state, "loaded-address:%s", id);
                const Node *wanted = nodes_get(&p->nodes, node_id_parse(id));
                for (const Node *node = p->nodes.list; address && node < p->nodes.list + p->nodes.n; node++)
                        if ((node == wanted) != streq(node->addresses[0], address))
                                return LOADED_OTHER_ADDRESS;
                if (!wanted || (name && strncmp(name, wanted->name, NODE_NAME_SIZE - 1) != 0))
                        result = LOADED_OTHER_NODES;
        }
}

/* One reload reaches all members. */
static bool is_reloaded_by_another(const ConnectPlan *p, const ConnectHost *h) {
        for (const ConnectHost *other = p->hosts; other < h; other++)
                if (other->needs[STEP_RELOAD] && host_sees_node(other, h->node->id))
                        return true;
        return false;
}

/* Each node loads its own file, so an edit that has not reached all of them stays unloaded. */
static bool will_have_one_conf(const ConnectPlan *p) {
        FOR_EACH_HOST(h, p) {
                _cleanup_free_ char *own = facts_conf(h->facts);

                if (host_stays(h) && !h->needs[STEP_WRITE_CONF] && !streq(own, p->conf))
                        return false;
        }
        return !connect_find_unnamed(p);
}

static bool must_load(const ConnectPlan *p, const ConnectHost *h) {
        bool has_other_nodes = compare_loaded(p, h) != LOADED_SAME;

        if (!host_stays(h) || !h->listed || !host_runs(h, "corosync"))
                return false;
        return h->needs[STEP_WRITE_CONF] ||
               (has_other_nodes && (corosync_conf_is_editable(p->conf) || h->wish == WISH_UNCHANGED)) ||
               ((has_other_nodes || (host_has(h, "unloaded-change") && h->wish == WISH_CONNECTED) ||
                        h->needs[STEP_MAKE_KEY] || h->needs[STEP_COPY_KEY]) &&
                       will_have_one_conf(p));
}

static void plan_loading(ConnectPlan *p) {
        bool has_moved = false, has_pacemaker = false;

        FOR_EACH_HOST(h, p) {
                _cleanup_free_ char *second = facts_get(h->state, "loaded", 1);

                has_pacemaker = has_pacemaker || host_runs(h, "pacemaker");
                /* It was started with the distribution's file, and a reload cannot change its node or cipher. */
                if (h->wish == WISH_CONNECTED && h->listed && !second &&
                        compare_loaded(p, h) != LOADED_SAME && !host_runs(h, "pacemaker"))
                        h->needs[STEP_STOP] = h->needs[STEP_START] = true;
                else if (must_load(p, h) && compare_loaded(p, h) == LOADED_OTHER_ADDRESS)
                        has_moved = true;
        }
        FOR_EACH_HOST(h, p)
                if (!h->needs[STEP_STOP] && must_load(p, h)) {
                        h->needs[STEP_RESTART] = has_moved && !has_pacemaker;
                        h->needs[STEP_RELOAD] = !has_moved && !is_reloaded_by_another(p, h);
                }
}

/* Each host then loads its own file, with any edit that the others lack. The nodes have been compared. */
static char *check_loading(const ConnectPlan *p) {
        _cleanup_free_ char *first_conf = NULL;
        const ConnectHost *first = NULL;

        if (!connect_plan_needs(p, STEP_RELOAD) && !connect_plan_needs(p, STEP_RESTART))
                return NULL;
        FOR_EACH_HOST(h, p) {
                if (!host_stays(h) || !h->listed || h->needs[STEP_START] ||
                        (!h->is_source && h->needs[STEP_WRITE_CONF]))
                        continue;
                _cleanup_free_ char *own = facts_conf(h->facts),
                                    *conf = corosync_conf_set_nodes(own, &(Nodes){});
                if (!first) {
                        first = h;
                        first_conf = TAKE(conf, NULL);
                } else if (!streq(conf, first_conf))
                        return text_format(COROSYNC_CONF
                                " differs between %s and %s, so the reload of corosync could split them. Make it the same first.",
                                first->name, h->name);
        }
        return NULL;
}

/* A dry run cannot ask it, but the others show that it lacks nothing except a new node list. */
static void plan_silent_member(const ConnectPlan *p, ConnectHost *h) {
        FOR_EACH_HOST(other, p)
                if (other->is_source && host_sees_node(other, h->node->id)) {
                        memset(h->needs, 0, sizeof(h->needs));
                        h->needs[STEP_WRITE_CONF] = other->needs[STEP_WRITE_CONF];
                }
}

static char *plan_cluster(ConnectPlan *p) {
        char *error = p->nodes.objection ? text_format(COROSYNC_CONF ": %s.", p->nodes.objection) : NULL;

        FOR_EACH_HOST(h, p) {
                h->needs[STEP_WRITE_CONF] = host_stays(h) && connect_list_differs(p, h);
                if (!error && h->wish == WISH_UNCHANGED && !host_runs(h, "corosync"))
                        error = text_format(
                                "corosync is not running on %s, which needs the new node list. On %s, run: systemctl start corosync",
                                h->name, h->name);
                if (h->wish != WISH_CONNECTED)
                        continue;
                plan_joining(p, h);
                error = error ?: check_only_host(h) ?: check_replacement(p, h) ?: plan_key(p, h) ?: check_names(p, h);
        }
        plan_loading(p);
        FOR_EACH_HOST(h, p)
                if (host_stays(h) && !h->facts.data)
                        plan_silent_member(p, h);
        return error ?: check_loading(p);
}

static char *plan_last_host(ConnectPlan *p) {
        ConnectHost *h = &p->hosts[p->key_host];

        if (!h->listed && facts_have(h->facts, "enabled", CLUSTER_UNIT))
                return text_format("%s has no " COROSYNC_CONF
                                   " of a cluster. Run the command on a host that stays in the cluster.",
                        h->name);
        h->needs[STEP_DELETE_CLUSTER] = h->listed && corosync_conf_is_editable(p->conf);
        h->needs[STEP_SEPARATE] =
                h->is_established || (h->needs[STEP_DELETE_CLUSTER] && host_has(h, "met-peers"));
        if (h->needs[STEP_SEPARATE] && host_has(h, "fixed-backend"))
                return text_format(
                        "%s would be a single host, but has Backend=cluster. Remove that setting first; see fence-virt.conf(5).",
                        h->name);
        return NULL;
}

/* Hosts that are removed */

/* The machine that answers to that name may serve another cluster by now. Its key or its node list shows that it does not. */
static bool is_in_this_cluster(const ConnectPlan *p, const ConnectHost *h) {
        _cleanup_(bytes_done) Bytes key = facts_key(p->hosts[p->key_host].facts);
        bool lists_staying = false, lists_others = false;

        if (key.data && facts_have(h->facts, "key", key.data))
                return true;
        for (size_t i = 0; h->listed && i < h->listed->n; i++) {
                const Node *node = &h->listed->list[i];
                const ConnectHost *owner = connect_node_owner(p, h, node);
                char address[INET6_ADDRSTRLEN];

                lists_others = lists_others || !owner;
                lists_staying =
                        lists_staying || (owner && host_stays(owner) &&
                                                 (!address_normalize(node->addresses[0], address) ||
                                                         facts_have(owner->facts, "address", address)));
        }
        return lists_staying && (!lists_others || p->hosts[p->key_host].listed);
}

/* Then no host relies on its start gate. */
static bool has_never_joined(const ConnectHost *h) {
        return h->facts.data && !host_has(h, "met-peers") && !h->is_known;
}

/* The first established host that does not count it as down, or NULL. */
static const ConnectHost *find_doubter(const ConnectPlan *p, const ConnectHost *h) {
        FOR_EACH_HOST(witness, p)
                if (witness->is_established && !host_sees_down(witness, h->name))
                        return witness;
        return NULL;
}

static void append_values(char **list, Bytes state, const char *key, const ConnectHost *filter) {
        for (size_t i = 0;; i++) {
                _cleanup_free_ char *name = facts_get(state, key, i),
                                    *item = text_format(", %s,", name ?: ""),
                                    *so_far = text_format(", %s,", *list ?: "");

                if (!name)
                        return;
                if (!strstr(so_far, item) && (!filter || facts_have(filter->state, "guest", name)))
                        text_append(list, ", ", name);
        }
}

/* Each host knows only the members of its own groups. One that has never joined may keep the guests that are not the site's. */
static char *check_no_member_runs(const ConnectPlan *p, const ConnectHost *h) {
        _cleanup_free_ char *running = NULL, *key = text_format("runs:%s", h->name);
        bool is_new = has_never_joined(h);

        if (!is_new)
                append_values(&running, h->state, "runs", NULL);
        FOR_EACH_HOST(witness, p)
                if (witness->is_established && (!is_new || (p->nodes.n > 1 && h->before.id != 0)))
                        append_values(&running, is_new ? h->state : witness->state, is_new ? "domain" : key,
                                witness);
        if (running)
                return text_format("%s runs %s. Migrate or shut down its members first.", h->name, running);
        return !is_new && facts_have(h->state, "has", "unknown-guests")
                       ? text_format("Cannot tell whether %s runs members. On %s, run: fence-virtctl",
                                 h->name, h->name)
                       : NULL;
}

/* For a host that has joined, and that the doubter does not count as down. */
static char *check_can_leave(const ConnectPlan *p, const ConnectHost *h, const ConnectHost *doubter) {
        bool is_connected = false;

        if (!facts_have(doubter->state, "has", "peers"))
                return text_format("Cannot tell whether %s counts as down on %s. On %s, run: fence-virtctl",
                        h->name, doubter->name, doubter->name);
        if (!h->facts.data)
                return text_format(
                        "%s does not count as down on %s, and cannot be asked: %s\nIf it is powered off, then on %s, run: fence-virtctl host %s confirm-off",
                        h->name, doubter->name, h->silence ?: "", doubter->name, h->name);
        if (!is_in_this_cluster(p, h) || host_is_stranger(h, doubter, h->before.id))
                return text_format(
                        "The machine that answers as %s is not the one that %s knows, which may still run guests. "
                        "Make sure that the old machine is powered off. Then, on %s, run: fence-virtctl host %s confirm-off --force",
                        h->name, doubter->name, doubter->name, h->name);
        FOR_EACH_HOST(witness, p)
                is_connected =
                        is_connected || (witness->is_established && host_sees_state(witness, h->name, "up"));
        if (is_connected || facts_have(h->state, "gate", "closed"))
                return NULL;
        if (host_sees_state(h, doubter->name, "maintenance"))
                return text_format(
                        "%s is in maintenance, so it cannot see %s leave. First, on %s, run: fence-virtctl maintenance --end",
                        doubter->name, h->name, doubter->name);
        return text_format(
                "%s is not connected, and its start gate is not closed, so it could still start members. "
                "A boot closes the gate. Unless fence-virtctl there can connect it again, on %s, run: systemctl disable corosync && systemctl reboot",
                h->name, h->name);
}

static char *warn_of_remains(const ConnectPlan *p, const ConnectHost *h) {
        if (!h->facts.data)
                return text_format(
                        "%s cannot be reached%s keeps the keys and the BMC passwords that it has. If it returns, run this command again. If its disks are in other hands, change them.",
                        h->name,
                        h->before.id != 0
                                ? ", so it"
                                : ", and is not in the node list. Check the name. A host that was removed earlier");
        if (!is_in_this_cluster(p, h))
                return h->before.id != 0
                               ? text_format(
                                         "%s has neither this cluster's corosync.conf nor its key, so nothing is deleted there. "
                                         "Look for keys and BMC passwords in " CONFDIR ".",
                                         h->name)
                               : NULL;
        return has_never_joined(h)
                       ? text_format(
                                 "%s has never joined, and is a single host again. It keeps any groups and keys that it was given.",
                                 h->name)
                       : NULL;
}

static char *plan_removal(ConnectPlan *p, ConnectHost *h) {
        bool is_new = has_never_joined(h), is_ours = is_in_this_cluster(p, h);
        const ConnectHost *doubter = find_doubter(p, h);
        char *error = is_ours || is_new ? check_no_member_runs(p, h) : NULL;

        if (error || (doubter && !is_new && (error = check_can_leave(p, h, doubter))))
                return error;
        h->needs[STEP_LEAVE] =
                is_ours && (host_runs(h, "corosync") || facts_have(h->facts, "enabled", "corosync"));
        h->needs[STEP_AWAIT_LEAVING] = h->needs[STEP_LEAVE];
        h->needs[STEP_SEPARATE] = is_ours && is_new && host_has(h, "fence-virt");
        h->needs[is_new ? STEP_DELETE_CLUSTER : STEP_DELETE_SECRETS] = is_ours;
        h->warning = warn_of_remains(p, h);
        FOR_EACH_HOST(other, p) {
                if (other->is_established && p->nodes.n > 1 &&
                        (!host_sees_state(other, h->name, "") || nodes_find(other->listed, h->name) != 0))
                        other->needs[STEP_FORGET] = other->needs[STEP_AWAIT_HOSTS] = true;
                if (host_stays(other) && facts_have(other->facts, "device", h->name))
                        other->needs[STEP_REMOVE_DEVICES] = true;
        }
        return NULL;
}

/* Hosts that are a majority open their gates among themselves. */
static void warn_of_majority(ConnectPlan *p) {
        ConnectHost *last = NULL;
        size_t n = 0, n_before = p->nodes.n;

        FOR_EACH_HOST(h, p) {
                n_before += !host_stays(h) && h->before.id != 0;
                n_before -= host_stays(h) && h->before.id == 0;
                if (!host_stays(h) && h->before.id != 0 && !h->facts.data) {
                        last = h;
                        n++;
                }
        }
        if (n > 1 && 2 * n > n_before)
                text_append(&last->warning, " ",
                        "The hosts that cannot be reached were a majority, and would start their guests together. Never boot more than one at a time.");
}

char *connect_plan_make(ConnectPlan *p) {
        char *error = NULL;

        connect_plan_clear(p);
        FOR_EACH_HOST(h, p)
                error = error ?: h->wish == WISH_CONNECTED && h->facts.data ? check_host(p, h) : NULL;
        error = error ?: find_key(p) ?: connect_nodes_make(p) ?: p->nodes.n > 1 ? plan_cluster(p) : plan_last_host(p);
        FOR_EACH_HOST(h, p)
                error = error ?: host_stays(h) ? NULL : plan_removal(p, h);
        if (!error)
                warn_of_majority(p);
        return error;
}

/* The network, and the steps that wait */

static bool connects_as_wanted(const ConnectHost *h, const ConnectHost *peer) {
        _cleanup_free_ char *address = facts_find(h->state, "loaded-address:%u", peer->node->id);

        return host_sees_node(h, peer->node->id) && (!address || streq(address, peer->node->addresses[0]));
}

bool connect_plan_must_prove(const ConnectPlan *p, const ConnectHost *a, const ConnectHost *b) {
        return a != b && a->wish == WISH_CONNECTED && b->wish == WISH_CONNECTED && a->facts.data &&
               b->facts.data && p->nodes.port != 0 &&
               !(connects_as_wanted(a, b) && connects_as_wanted(b, a));
}

static char *check_has_left(const ConnectPlan *p, const ConnectHost *h) {
        const ConnectHost *doubter = find_doubter(p, h);

        FOR_EACH_HOST(witness, p)
                if (host_stays(witness) && h->before.id != 0 && host_sees_node(witness, h->before.id) &&
                        !nodes_get(&p->nodes, h->before.id))
                        return text_format(
                                "corosync on %s still has %s as a member.", witness->name, h->name);
        if (!doubter || has_never_joined(h))
                return NULL;
        if (facts_have(h->state, "gate", "closed"))
                return check_no_member_runs(p, h);
        return text_format(
                "%s has left, but does not count as down on %s. journalctl -u fence-virt-leave on %s says why.",
                h->name, doubter->name, h->name);
}

static char *check_membership(const ConnectPlan *p, const ConnectHost *h, const ConnectHost *peer) {
        if (host_sees_node(h, peer->node->id))
                return NULL;
        if (compare_loaded(p, h) != LOADED_SAME)
                return text_format(
                        "corosync on %s has not loaded the corosync.conf that lists %s at %s. Make the file the same on all hosts, and restart corosync.",
                        h->name, peer->name, peer->node->addresses[0]);
        return text_format(
                "corosync on %s does not reach %s at %s. journalctl -t corosync may say why; its UDP port, by default 5405, must be open.",
                h->name, peer->name, peer->node->addresses[0]);
}

static char *check_peer(const ConnectHost *h, const ConnectHost *peer) {
        if (!facts_have(h->state, "has", "peers"))
                return text_format("%s does not list the other hosts. On %s, run: fence-virtctl doctor",
                        h->name, h->name);
        if (!host_stays(peer) && !host_sees_state(h, peer->name, ""))
                return text_format(
                        "%s still counts %s. If that host will run no member again, then on %s, run: fence-virtctl host %s forget",
                        h->name, peer->name, h->name, peer->name);
        if (peer->wish == WISH_CONNECTED && h->wish == WISH_CONNECTED &&
                !host_sees_state(h, peer->node->name, "up"))
                return text_format("fence-virt on %s does not answer %s. On %s, run: fence-virtctl doctor",
                        peer->name, h->name, peer->name);
        return NULL;
}

char *connect_plan_obstacle(const ConnectPlan *p, const ConnectHost *h, ConnectStep step) {
        char *why = step == STEP_AWAIT_LEAVING ? check_has_left(p, h) : NULL;

        FOR_EACH_HOST(peer, p)
                if (!why && peer != h && step == STEP_AWAIT_COROSYNC && peer->wish == WISH_CONNECTED)
                        why = check_membership(p, h, peer);
                else if (!why && peer != h && step == STEP_AWAIT_HOSTS)
                        why = check_peer(h, peer);
        return why;
}
