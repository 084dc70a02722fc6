/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl connect: changes the corosync cluster of the hosts into the one that is wanted, over ssh. */

#include "health/health.h"
#include "setup/connect-files.h"
#include "setup/connect-network.h"
#include "setup/connect-nodes.h"
#include "setup/connect-plan.h"
#include "setup/connect-steps.h"
#include "util/host-settings.h"
#include "util/waiting.h"
#include "verbs.h"

static void connect_done(Connect *c) {
        site_done(&c->site);
        connect_plan_done(&c->plan);
        for (size_t i = 0; i < NODES_MAX; i++) {
                copy_plan_done(&c->copies[i]);
                conf_list_done(&c->delete_keys[i]);
        }
}

/* The hosts */

static bool has_wish(const ConnectPlan *p, Wish wish) {
        FOR_EACH_HOST(h, p)
                if (h->wish == wish)
                        return true;
        return false;
}

static bool is_removed(const ConnectPlan *p, const Nodes *nodes, const Node *node) {
        FOR_EACH_HOST(h, p)
                if (!host_stays(h) && nodes_find(nodes, h->name) == node->id)
                        return true;
        return false;
}

/* With only hosts to remove, the other nodes stay; or without a cluster, this host. */
static char *add_unchanged_hosts(ConnectPlan *p, const Nodes *own) {
        const char *user = p->hosts[0].user;
        size_t n_removed = p->n;

        for (size_t i = 0; i < n_removed; i++) {
                const Node *node = nodes_get(own, nodes_find(own, p->hosts[i].name));

                if (node && !streq(node->name, p->hosts[i].name))
                        return text_format(
                                "The cluster calls %s %s. Use that name.", p->hosts[i].name, node->name);
        }
        for (const Node *node = own->list; node < own->list + own->n; node++) {
                if (is_removed(p, own, node))
                        continue;
                if (p->n == NODES_MAX)
                        return text_format(COROSYNC_CONF " has no node %s.", p->hosts[0].name);
                p->hosts[p->n++] = (ConnectHost){ node->name, user, .wish = WISH_UNCHANGED };
        }
        if (own->n == 0 && p->n < NODES_MAX && !site_is_local(p->hosts[0].name, NULL))
                p->hosts[p->n++] = (ConnectHost){ own_hostname(), .wish = WISH_UNCHANGED };
        return p->n == n_removed
                       ? text_format(
                                 "No host would be left. Run the command on a host that stays in the cluster.")
                       : NULL;
}

/* The plan borrows the names. */
static void read_own_site(Nodes *own) {
        /* The distribution's file has one node, under a name of its own. */
        if (nodes_read(COROSYNC_CONF, own, NULL, &(ConfError){}) < 0 || own->n == 1)
                own->n = 0;
}

/* The address in the node list is the way to a host whose name does not resolve. */
static void add_site_hosts(Connect *c, const Nodes *own) {
        for (size_t i = 0; i < c->plan.n; i++) {
                const ConnectHost *h = &c->plan.hosts[i];
                const Node *node =
                        h->wish != WISH_CONNECTED ? nodes_get(own, nodes_find(own, h->name)) : NULL;

                site_add(&c->site, h->name,
                        or_null(h->address)
                                ?: node ? or_null(node->addresses[0])
                                        : NULL);
                c->site.hosts[i].login.user = h->user;
                (void) put_array(c->site.hosts[i].report, "commands");
        }
}

/* The plan */

static char *gather(Connect *c, size_t i) {
        SiteHost *site_host = &c->site.hosts[i];
        ConnectHost *h = &c->plan.hosts[i];
        char *why = site_log_in(site_host);

        if (why)
                return why;
        WAITING_FOR(0, "%s to report its state", h->name);
        why = facts_gather(&c->site, site_host, NULL, &h->facts) ?: facts_gather_state(site_host, &h->state);
        if (why)
                bytes_done(&h->facts);
        else if (has_wish(&c->plan, WISH_REMOVED) &&
                 (!host_stays(h) || facts_have(h->facts, "enabled", CLUSTER_UNIT)))
                facts_gather_members(site_host, &h->state);
        return why;
}

static int tolerate_silence(Connect *c, size_t i, const Nodes *own) {
        const ConnectHost *h = &c->plan.hosts[i];
        Site *s = &c->site;

        if (h->wish == WISH_REMOVED)
                return EXIT_SUCCESS;
        if (h->wish == WISH_UNCHANGED || (!s->dry_run && nodes_find(own, h->name) != 0))
                return site_fail(s, &s->hosts[i],
                        "Cannot check %s: %s If it is gone for good, put --remove before its name. Nothing was changed.",
                        h->name, h->silence);
        if (!s->dry_run || s->hosts[i].local)
                return site_fail(s, &s->hosts[i],
                        "Cannot check %s: %s For the steps to take by hand, add --dry-run. Nothing was changed.",
                        h->name, h->silence);
        _cleanup_free_ char *text = text_format(
                "Cannot check %s: %s It needs fence-virt-host and corosync, and must not be in another cluster.",
                h->name, h->silence);
        site_warn(s, &s->hosts[i], text);
        return EXIT_SUCCESS;
}

/* A new host has no corosync.conf, so it has not looked up the names in the cluster's. */
static char *make_plan(Connect *c) {
        char *why = connect_plan_make(&c->plan);
        bool is_outdated = false;

        for (size_t i = 0; !why && i < c->plan.n; i++)
                if (c->plan.hosts[i].wish == WISH_CONNECTED &&
                        connect_plan_lacks_lookup(&c->plan, &c->plan.hosts[i])) {
                        why = facts_gather(
                                &c->site, &c->site.hosts[i], &c->plan.nodes, &c->plan.hosts[i].facts);
                        is_outdated = true;
                }
        return why || !is_outdated ? why : connect_plan_make(&c->plan);
}

static void warn_of_other_nodes(const Connect *c) {
        const Nodes *nodes = &c->plan.nodes;

        for (const Node *node = connect_find_unnamed(&c->plan); node && node < nodes->list + nodes->n;
                node++) {
                _cleanup_free_ char *text = text_format(
                        "The cluster also has %s. Name it too, or list it in VotingOnly= if it runs no guests.",
                        node->name);

                site_warn(&c->site, &c->site.hosts[0], text);
        }
}

/* The plan leaves a change unloaded unless it knows that all nodes would load the same. */
static void warn_of_unloaded_change(const Connect *c) {
        const ConnectPlan *p = &c->plan;
        size_t i = 0;

        while (i < p->n && (p->hosts[i].wish != WISH_CONNECTED || p->hosts[i].needs[STEP_START] ||
                                   !facts_have(p->hosts[i].facts, "has", "unloaded-change")))
                i++;
        if (i < p->n && !connect_plan_needs(p, STEP_RELOAD) && !connect_plan_needs(p, STEP_RESTART))
                site_warn(&c->site, &c->site.hosts[i],
                        "The files of corosync have changed, but it is not reloaded. That needs all hosts named, and the same " COROSYNC_CONF
                        " on each.");
}

static void announce_changes(const Connect *c) {
        FOR_EACH_HOST(h, &c->plan) {
                if (c->site.json || !h->node || h->before.id == 0)
                        continue;
                if (!streq(h->before.name, h->node->name))
                        output_line("%s was called %s.", h->node->name, h->before.name);
                if (!streq(h->before.addresses[0], h->node->addresses[0]))
                        output_line("%s was at %s, and is at %s now.", h->node->name, h->before.addresses[0],
                                h->node->addresses[0]);
        }
}

static int check_hosts(Connect *c, const Nodes *own) {
        Site *s = &c->site;

        for (size_t i = 0; i < s->n; i++) {
                c->plan.hosts[i].silence = gather(c, i);
                if (c->plan.hosts[i].silence && tolerate_silence(c, i, own) != EXIT_SUCCESS)
                        return EXIT_FAILURE;
        }
        _cleanup_free_ char *why = make_plan(c) ?: connect_plan_files(c) ?: connect_prove_network(c);
        /* A command ends its line. */
        if (why)
                return site_fail(
                        s, NULL, "%s%sNothing was changed.", why, why[strlen(why) - 1] == '.' ? " " : "\n");
        for (size_t i = 0; i < s->n; i++) {
                if (c->plan.hosts[i].warning)
                        site_warn(s, &s->hosts[i], c->plan.hosts[i].warning);
                if (c->copies[i].warning)
                        site_warn(s, &s->hosts[i], c->copies[i].warning);
        }
        warn_of_other_nodes(c);
        warn_of_unloaded_change(c);
        announce_changes(c);
        return EXIT_SUCCESS;
}

/* The result */

static void print_result(const Connect *c) {
        const ConnectPlan *p = &c->plan;
        bool has_established = false;
        size_t n_connected = 0;

        for (size_t i = 0; i < p->n; i++) {
                const ConnectHost *h = &p->hosts[i];

                n_connected += h->wish == WISH_CONNECTED;
                has_established = has_established || h->is_established;
                if (host_stays(h))
                        continue;
                if (!site_has_changed(&c->site))
                        output_line("The cluster has no host %s. Nothing was changed.", h->name);
                else if (h->needs[STEP_DELETE_SECRETS] || (!h->facts.data && h->before.id != 0))
                        output_prose(
                                "%s is removed. The members that it defines count as off, so its start gate stays closed%s.",
                                h->name,
                                h->facts.data ? "; fence-virtctl there says how to use it on its own" : "");
                else
                        output_line("%s is removed.", h->name);
        }
        if (n_connected > 1)
                output_line("All %zu hosts are up. Next: %s", n_connected,
                        has_established ? "fence-virtctl"
                                        : "make a group with fence-virtctl add and --all-hosts.");
}

static void report(Connect *c) {
        Site *s = &c->site;
        char *conf = connect_plan_needs(&c->plan, STEP_WRITE_CONF) ? c->plan.conf : NULL;

        for (size_t i = 0; i < s->n; i++)
                put_string(s->hosts[i].report, "result", "done");
        if (s->json) {
                json_object *document = output_document();

                put_string(document, "corosync_conf", conf);
                site_print(s, document);
                return;
        }
        if (!s->dry_run) {
                print_result(c);
                return;
        }
        if (conf)
                output_line("Contents of " COROSYNC_CONF ":");
        while (conf && *conf) {
                char *line = strsep(&conf, "\n");

                for (char *tab = line; (tab = strchr(tab, '\t'));)
                        *tab = ' ';
                output_line("  %s", line);
        }
        output_line("Nothing was changed, because of --dry-run.");
}

static int connect_hosts(Connect *c) {
        Nodes own = {};

        if (geteuid() != 0)
                return output_error(
                        c->site.json, "permission-denied", "Permission denied. Run this command as root.");
        read_own_site(&own);
        _cleanup_free_ char *why =
                has_wish(&c->plan, WISH_CONNECTED) ? NULL : add_unchanged_hosts(&c->plan, &own);
        add_site_hosts(c, &own);
        if (why)
                return site_fail(&c->site, NULL, "%s Nothing was changed.", why);
        if (check_hosts(c, &own) != EXIT_SUCCESS || connect_take_steps(c) != EXIT_SUCCESS)
                return EXIT_FAILURE;
        report(c);
        return EXIT_SUCCESS;
}

/* The command line */

/* Each --remove applies to the next operand. typed: the arguments in their original order. */
static Wish wish_for(const char *operand, char *const *typed, char *const *operands, size_t n) {
        bool removes = false, has_options = true;

        for (; *typed != operand; typed++) {
                has_options = has_options && !streq(*typed, "--");
                removes = removes || (has_options && strlen(*typed) > 2 && starts_with("--remove", *typed));
                for (size_t i = 0; i < n; i++)
                        removes = removes && *typed != operands[i];
        }
        return removes ? WISH_REMOVED : WISH_CONNECTED;
}

int verb_connect(int argc, char *argv[]) {
        _cleanup_(connect_done) Connect c = { .timeout_usec = HEALTH_TIMEOUT_MAX_USEC };
        _cleanup_free_ char **typed =
                memcpy(must(calloc((size_t) argc, sizeof(*argv))), argv, (size_t) argc * sizeof(*argv));
        bool removes = false;
        const Option options[] = {
                { "dry-run", NULL, "show the files and commands; needs no ssh", .flag = &c.site.dry_run },
                { "remove", NULL, "take the host that follows out of the cluster; may be repeated",
                        .flag = &removes },
                { "timeout", "SECONDS", "how long to wait for the hosts (60)", .parse = health_parse_timeout,
                        .value = &c.timeout_usec },
                OPTION_JSON(&c.site.json),
                {},
        };
        const Syntax syntax = { "connect [USER@]HOST[=ADDRESS]... [--remove [USER@]HOST]... [OPTION...]",
                "Connects these hosts, over ssh: installs, configures and starts corosync, and waits until all are up.\n"
                "Name every host that is to stay, also this one, or only those to remove. The same command adds or replaces\n"
                "a host, and takes over a new hostname or address. A new host gets the groups, keys, settings and power devices\n"
                "of the others. A corosync.conf that another program has written is used as it is.",
                options,
                "Examples:\n"
                "  fence-virtctl connect kvm1 kvm2\n"
                "  fence-virtctl connect --remove kvm3\n"
                "  fence-virtctl connect kvm1 kvm3 --remove kvm2" };
        char **operands;
        size_t n;

        int r = options_parse(&syntax, argc, argv, &operands, &n);
        if (r != OPTIONS_PARSED)
                return r;
        if (n == 1 && !removes) {
                _cleanup_free_ char *named = shell_quote(operands[0]), *own = shell_quote(own_hostname());

                return options_error(&syntax,
                        "Name every host that is to be connected, also this one, as in: fence-virtctl connect %s %s.",
                        own, streq(named, own) ? "OTHER-HOST" : named);
        }
        if (n == 0 && !removes)
                return options_usage_error(&syntax);
        for (size_t i = 0; i < n; i++) {
                _cleanup_free_ char *why = connect_plan_add_host(&c.plan, operands[i],
                        removes && n == 1 ? WISH_REMOVED : wish_for(operands[i], typed, operands, n));

                if (why)
                        return output_error(c.site.json, "failed", "%s", why);
        }
        return removes && !has_wish(&c.plan, WISH_REMOVED) ? options_usage_error(&syntax)
                                                           : connect_hosts(&c);
}
