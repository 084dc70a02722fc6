/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl connect: makes hosts the nodes of a corosync cluster, over ssh. */

#include "basic/names.h"
#include "health/health.h"
#include "setup/connect-copy.h"
#include "setup/connect-remove.h"
#include "verbs.h"

#include <poll.h>
#include <stdio.h>

enum { POLL_MSEC = 500 };

typedef struct Connect {
        Site site;
        ConnectPlan plan; /* has the same hosts, in the same order */
        CopyPlan copies[NODES_MAX]; /* likewise */
        bool is_source[NODES_MAX]; /* of these copies */
        uint64_t timeout_usec;
        bool removes;
} Connect;

/* The executor gets the key when it starts. */
#define LOAD_KEY "systemctl --no-block try-restart " EXECUTOR_UNIT

static const struct {
        const char *action, *done, *command;
} steps[_STEP_MAX] = {
        [STEP_APT_GET] = { "install corosync", "corosync installed",
                "DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends --no-remove -o DPkg::Lock::Timeout=60 -o DPkg::Options::=--force-confold corosync" },
        [STEP_DNF] = { "install corosync", "corosync installed", "dnf install -y corosync" },
        [STEP_STOP] = { "stop corosync", "unconfigured corosync stopped", "systemctl stop corosync" },
        [STEP_COPY_FILES] = { "copy the groups, keys, settings and power devices" },
        [STEP_MAKE_KEY] = { "create the key", COROSYNC_KEY " created",
                "test ! -e " COROSYNC_KEY " && corosync-keygen && " LOAD_KEY },
        [STEP_COPY_KEY] = { "copy the key", COROSYNC_KEY " copied",
                RECEIVE("277", "base64 -d", COROSYNC_KEY) " && " LOAD_KEY },
        [STEP_WRITE_CONF] = { "write " COROSYNC_CONF, COROSYNC_CONF " written",
                RECEIVE("022", "cat", COROSYNC_CONF) " && rm -f " COROSYNC_CONF_REMOVED },
        [STEP_RELOAD] = { "reload corosync", "corosync reloaded", "corosync-cfgtool -R" },
        [STEP_RESTART_DROPIN] = { "link " RESTART_DROPIN, "corosync will be restarted if it crashes",
                "mkdir -p -m 755 " RESTART_DROPIN_DIR " && ln -s " LIBEXECDIR
                "/corosync-restart.conf " RESTART_DROPIN " && systemctl daemon-reload" },
        [STEP_START] = { "start corosync", "corosync enabled and started",
                "systemctl -q enable --now corosync" },
        [STEP_SOCKET] = { "start " CLUSTER_UNIT, CLUSTER_UNIT " enabled and started",
                "systemctl -q enable --now " CLUSTER_UNIT },
};

static void connect_done(Connect *c) {
        site_done(&c->site);
        connect_plan_done(&c->plan);
        for (size_t i = 0; i < NODES_MAX; i++)
                copy_plan_done(&c->copies[i]);
}

static bool is_named(const ConnectPlan *p, uint32_t node) {
        for (size_t i = 0; i < p->n; i++)
                if (p->hosts[i].node->id == node)
                        return true;
        return false;
}

static bool needs(const ConnectPlan *p, ConnectStep step) {
        for (size_t i = 0; i < p->n; i++)
                if (p->hosts[i].needs[step])
                        return true;
        return false;
}

static void warn_of_other_nodes(const Connect *c) {
        for (const Node *node = c->plan.nodes.list; node < c->plan.nodes.list + c->plan.nodes.n; node++) {
                if (is_named(&c->plan, node->id))
                        continue;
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

        while (i < p->n &&
                (p->hosts[i].needs[STEP_START] || !facts_have(p->hosts[i].facts, "has", "unloaded-change")))
                i++;
        if (i < p->n && !needs(p, STEP_RELOAD))
                site_warn(&c->site, &c->site.hosts[i],
                        "The files of corosync have changed, but it is not reloaded. That needs all hosts named, and the same " COROSYNC_CONF
                        " on each.");
}

/* A new host has no corosync.conf, so it has not looked up the names in the cluster's. */
static char *make_plan(Connect *c) {
        char *why = connect_plan_make(&c->plan);
        bool is_outdated = false;

        for (size_t i = 0; !why && i < c->plan.n; i++)
                if (connect_plan_lacks_lookup(&c->plan, &c->plan.hosts[i])) {
                        why = facts_gather(
                                &c->site, &c->site.hosts[i], &c->plan.nodes, &c->plan.hosts[i].facts);
                        is_outdated = true;
                }
        return why || !is_outdated ? why : connect_plan_make(&c->plan);
}

/* Its guests would count as off, and be started a second time. */
static char *check_replacements(Connect *c) {
        const ConnectPlan *p = &c->plan;

        for (const ConnectHost *h = p->hosts; h < p->hosts + p->n; h++)
                for (size_t i = 0; i < p->n; i++)
                        if (p->hosts[i].is_established && connect_plan_is_replacement(h, &p->hosts[i]) &&
                                site_ask_presence(&c->site.hosts[i], h->node->name) < PRESENCE_DOWN)
                                return text_format(
                                        "%s is another machine than the one that %s knows, which does not count as down and may still run guests. "
                                        "Make sure that the old machine is powered off, then run on %s: fence-virtctl host %s confirm-off --force (the new one answers in its place).",
                                        h->name, p->hosts[i].name, p->hosts[i].name, h->node->name);
        return NULL;
}

typedef struct AllFiles {
        SiteFiles of_host[NODES_MAX];
} AllFiles;

static void all_files_done(AllFiles *all) {
        for (size_t i = 0; i < NODES_MAX; i++)
                site_files_done(&all->of_host[i]);
}

static size_t count_established(const ConnectPlan *p) {
        size_t n = 0;

        for (size_t i = 0; i < p->n; i++)
                n += p->hosts[i].is_established;
        return n;
}

/* A host that is not named may have removed a key which the source still has. */
static char *check_unnamed_hosts(Connect *c, size_t source) {
        const ConnectPlan *p = &c->plan;
        json_object *status = p->nodes.n > p->n ? site_ask(&c->site.hosts[source], "status --timeout=20")
                                                : NULL,
                    *problems = json_object_object_get(status, "problems");
        char *why = NULL;

        for (size_t i = 0; !why && i < array_length(problems); i++) {
                json_object *problem = json_object_array_get_idx(problems, i);
                const char *id = get_string(problem, "id");

                if ((streq(id, "keys-differ") || streq(id, "groups-differ")) &&
                        !is_named(p, nodes_find(&p->nodes, get_string(problem, "subject"))))
                        why = text_format(
                                "%s reports: %s. So it is not known what a new host should get. Name all hosts, or correct that first.",
                                p->hosts[source].name, get_string(problem, "summary"));
        }
        json_object_put(status);
        return why;
}

/* The sources are the established hosts; without any, those that have groups. */
static char *plan_copies_from(Connect *c, const AllFiles *all) {
        ConnectPlan *p = &c->plan;
        SiteFiles sources[NODES_MAX]; /* borrowed */
        size_t n = 0;

        for (size_t i = 0; i < p->n; i++) {
                c->is_source[i] = count_established(p) > 0
                                          ? p->hosts[i].is_established
                                          : site_files_have_kind(&all->of_host[i], FILE_GROUP);
                if (c->is_source[i])
                        sources[n++] = all->of_host[i];
        }
        if (n == 0 || n == p->n)
                return NULL;
        char *why = copy_check_sources(sources, n);
        for (size_t i = 0; !why && i < p->n; i++)
                why = p->hosts[i].is_established ? check_unnamed_hosts(c, i) : NULL;
        for (size_t i = 0; !why && i < p->n; i++)
                if (!c->is_source[i] && (p->hosts[i].facts.data || p->hosts[i].needs[STEP_SOCKET])) {
                        why = copy_plan_make(
                                sources, n, &all->of_host[i], &p->nodes, p->hosts[i].node, &c->copies[i]);
                        p->hosts[i].needs[STEP_COPY_FILES] = !why && c->copies[i].files.n > 0;
                }
        return why;
}

static char *plan_copies(Connect *c) {
        _cleanup_(all_files_done) AllFiles all = {};
        const ConnectPlan *p = &c->plan;
        char *why = NULL;

        if (count_established(p) == p->n)
                return NULL;
        for (size_t i = 0; !why && i < p->n; i++) {
                all.of_host[i].host = p->hosts[i].name;
                if (p->hosts[i].facts.data)
                        why = site_files_read(&c->site.hosts[i], &all.of_host[i]);
        }
        if (why)
                return why;
        why = plan_copies_from(c, &all);
        if (!why || count_established(p) > 0)
                return why;
        /* Hosts that were set up on their own need not agree yet. */
        site_warn(&c->site, &c->site.hosts[0], why);
        free(why);
        return NULL;
}

static int check_hosts(Connect *c) {
        Site *s = &c->site;

        for (size_t i = 0; i < s->n; i++) {
                _cleanup_free_ char *why = facts_gather(s, &s->hosts[i], NULL, &c->plan.hosts[i].facts);

                if (!why)
                        continue;
                if (!s->dry_run || s->hosts[i].local)
                        return site_fail(s, &s->hosts[i],
                                "Cannot check %s: %s For the steps to take by hand, add --dry-run. Nothing was changed.",
                                s->hosts[i].name, why);
                _cleanup_free_ char *text = text_format(
                        "Cannot check %s: %s It needs fence-virt-host and corosync, and must not be in another cluster.",
                        s->hosts[i].name, why);
                site_warn(s, &s->hosts[i], text);
        }
        _cleanup_free_ char *why = make_plan(c) ?: check_replacements(c) ?: plan_copies(c);
        if (why)
                return site_fail(s, NULL, "%s Nothing was changed.", why);
        for (size_t i = 0; i < s->n; i++) {
                if (c->plan.hosts[i].warning)
                        site_warn(s, &s->hosts[i], c->plan.hosts[i].warning);
                if (c->copies[i].warning)
                        site_warn(s, &s->hosts[i], c->copies[i].warning);
        }
        warn_of_other_nodes(c);
        warn_of_unloaded_change(c);
        return EXIT_SUCCESS;
}

/* A host that joins listens as the others do, since their guests may migrate to it. */
static char *listeners_for(const Connect *c, size_t joining) {
        static const char *const units[] = { SERIAL_SOCKET_UNIT, VSOCK_SOCKET_UNIT, TCP_SOCKET_UNIT,
                MULTICAST_SOCKET_UNIT };
        const ConnectPlan *p = &c->plan;
        char *list = must(strdup(""));

        for (size_t k = 0; k < ELEMENTSOF(units) && !p->hosts[joining].is_established; k++) {
                size_t i = 0;

                while (i < p->n && !(c->is_source[i] && facts_have(p->hosts[i].facts, "enabled", units[k])))
                        i++;
                if (i < p->n)
                        text_append(&list, " ", units[k]);
        }
        return list;
}

static char *command_of(const Connect *c, size_t i, ConnectStep step) {
        _cleanup_free_ char *more = step == STEP_SOCKET ? listeners_for(c, i) : NULL;

        return text_format("%s%s", steps[step].command, more ?: "");
}

static char *take_step(Connect *c, size_t i, ConnectStep step) {
        ConnectPlan *p = &c->plan;

        if (step == STEP_COPY_FILES)
                return copy_plan_apply(&c->copies[i], &c->site.hosts[i]);
        _cleanup_(bytes_done) Bytes key = facts_key(p->hosts[p->key_host].facts);
        _cleanup_free_ char *conf = connect_plan_conf(p, &p->hosts[i]), *command = command_of(c, i, step);
        Bytes input = step == STEP_COPY_KEY     ? key
                      : step == STEP_WRITE_CONF ? (Bytes){ conf, strlen(conf) }
                                                : (Bytes){};

        char *why = site_run(&c->site.hosts[i], COMMAND("sh", "-c", command), input, NULL);
        return why || step != STEP_MAKE_KEY
                       ? why
                       : facts_gather(&c->site, &c->site.hosts[i], NULL, &p->hosts[i].facts);
}

/* A command for a person to type; a comment where the real one reads from ssh. */
static char *describe_step(const Connect *c, size_t i, ConnectStep step) {
        _cleanup_free_ char *paths = NULL;

        for (size_t k = 0; k < c->copies[i].files.n; k++)
                text_append(&paths, " ", c->copies[i].files.list[k].path);
        if (step == STEP_COPY_FILES)
                return text_format("# copy from the other hosts: %s", paths);
        if (step == STEP_COPY_KEY)
                return text_format("# copy " COROSYNC_KEY " from %s, with mode 0400",
                        c->plan.hosts[c->plan.key_host].name);
        return step == STEP_WRITE_CONF ? text_format("# write " COROSYNC_CONF) : command_of(c, i, step);
}

static void record_step(Connect *c, size_t i, ConnectStep step) {
        _cleanup_free_ char *command = describe_step(c, i, step),
                            *copied = copy_plan_describe(&c->copies[i]);

        site_record(
                &c->site, &c->site.hosts[i], step == STEP_COPY_FILES ? copied : steps[step].done, command);
}

static int take_steps(Connect *c) {
        Site *s = &c->site;

        for (ConnectStep step = 0; step < _STEP_MAX; step++)
                for (size_t i = 0; i < s->n; i++) {
                        if (!c->plan.hosts[i].needs[step])
                                continue;
                        _cleanup_free_ char *why = s->dry_run ? NULL : take_step(c, i, step);
                        if (why)
                                return site_fail(s, &s->hosts[i],
                                        "Failed to %s on %s: %s The steps listed so far remain. To complete the rest, run the command again.",
                                        steps[step].action, s->hosts[i].name, why);
                        record_step(c, i, step);
                }
        return EXIT_SUCCESS;
}

static bool is_up(json_object *document, const Node *node) {
        return streq(site_state_of(document, node->name), "up");
}

/* True also if corosync does not say. */
static bool is_in_running_list(SiteHost *h, const ConnectHost *peer) {
        _cleanup_free_ char *line = text_format(".nodeid (u32) = %u\n", peer->node->id);
        _cleanup_(bytes_done) Bytes nodes = {};
        _cleanup_free_ char *why =
                site_run(h, COMMAND("corosync-cmapctl", "nodelist.node."), (Bytes){}, &nodes);

        return why || !strstr(nodes.data, ".nodeid (u32) = ") || strstr(nodes.data, line);
}

static char *explain_silence(SiteHost *h, const ConnectHost *peer) {
        _cleanup_free_ char *key = text_format("runtime.members.%u.status", peer->node->id);
        _cleanup_(bytes_done) Bytes status = {};
        _cleanup_free_ char *why = site_run(h, COMMAND("corosync-cmapctl", "-g", key), (Bytes){}, &status);

        if (!why && strstr(status.data, "joined"))
                return text_format(
                        "corosync connects %s and %s, but fence-virt on %s does not answer. Run fence-virtctl doctor on both.",
                        h->name, peer->name, peer->name);
        if (!is_in_running_list(h, peer))
                return text_format(
                        "corosync on %s has not loaded the corosync.conf that lists %s. Run there: corosync-cfgtool -R",
                        h->name, peer->name);
        return text_format(
                "corosync on %s does not reach %s at %s. A firewall is the likely cause: allow UDP port 5405 between the hosts "
                "(firewalld's service is high-availability). Otherwise see journalctl -t corosync.",
                h->name, peer->name, peer->node->addresses[0]);
}

/* Returns NULL if this host has all others as "up", else why not. */
static char *check_peers(Connect *c, size_t i) {
        SiteHost *h = &c->site.hosts[i];
        _cleanup_(bytes_done) Bytes output = {};
        _cleanup_free_ char *why =
                site_run(h, COMMAND(SBINDIR "/fence-virtctl", "host", "--json"), (Bytes){}, &output);

        if (why)
                return text_format(
                        "Cannot list the hosts on %s: %s Run fence-virtctl doctor there.", h->name, why);
        json_object *document = site_parse_json(output);
        size_t k = 0;
        while (k < c->plan.n && (k == i || is_up(document, c->plan.hosts[k].node)))
                k++;
        json_object_put(document);
        return k < c->plan.n ? explain_silence(h, &c->plan.hosts[k]) : NULL;
}

static int await_hosts(Connect *c) {
        uint64_t deadline = now_monotonic() + c->timeout_usec;

        for (size_t i = 0; i < c->site.n;) {
                _cleanup_free_ char *why = check_peers(c, i);

                if (!why)
                        i++;
                else if (now_monotonic() < deadline)
                        (void) poll(NULL, 0, POLL_MSEC);
                else
                        return site_fail(&c->site, &c->site.hosts[i],
                                "The hosts are set up, but not connected: %s Then run the command again.",
                                why);
        }
        return EXIT_SUCCESS;
}

static void report(Connect *c) {
        Site *s = &c->site;
        char *conf = needs(&c->plan, STEP_WRITE_CONF) ? c->plan.conf : NULL;

        for (size_t i = 0; i < s->n; i++)
                put_string(s->hosts[i].report, "result", "done");
        if (s->json) {
                json_object *document = output_document();

                put_string(document, "corosync_conf", conf);
                site_print(s, document);
                return;
        }
        if (!s->dry_run) {
                output_line("All %zu hosts are up. Next: fence-virtctl%s", s->n,
                        count_established(&c->plan) > 0 ? "" : " add GROUP DOMAIN... --all-hosts");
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

static int connect_hosts(Connect *c, char *arguments[]) {
        for (; *arguments; arguments++) {
                _cleanup_free_ char *why = connect_plan_add_host(&c->plan, *arguments);

                if (why)
                        return output_error(c->site.json, "failed", "%s", why);
        }
        if (geteuid() != 0)
                return output_error(
                        c->site.json, "permission-denied", "Permission denied. Run this command as root.");
        for (size_t i = 0; i < c->plan.n; i++) {
                site_add(&c->site, c->plan.hosts[i].name, or_null(c->plan.hosts[i].address));
                c->site.hosts[i].login.user = c->plan.hosts[i].user;
                (void) put_array(c->site.hosts[i].report, "commands");
        }
        if (c->removes)
                return connect_remove(&c->site, c->timeout_usec);
        if (check_hosts(c) != EXIT_SUCCESS || take_steps(c) != EXIT_SUCCESS)
                return EXIT_FAILURE;
        if (!c->site.dry_run && await_hosts(c) != EXIT_SUCCESS)
                return EXIT_FAILURE;
        report(c);
        return EXIT_SUCCESS;
}

int verb_connect(int argc, char *argv[]) {
        _cleanup_(connect_done) Connect c = { .timeout_usec = HEALTH_TIMEOUT_MAX_USEC };
        const Option options[] = {
                { "dry-run", NULL, "show the files and commands; needs no ssh", .flag = &c.site.dry_run },
                { "remove", NULL, "take this one host out of the cluster", .flag = &c.removes },
                { "timeout", "SECONDS", "how long to wait for the hosts (60)", .parse = health_parse_timeout,
                        .value = &c.timeout_usec },
                OPTION_JSON(&c.site.json),
                {},
        };
        const Syntax syntax = { "connect [USER@]HOST[=ADDRESS] [USER@]HOST[=ADDRESS]... [OPTION...]\n"
                                "       fence-virtctl connect --remove [USER@]HOST [OPTION...]",
                "Connects these hosts, over ssh: installs, configures and starts corosync, and waits until all are up.\n"
                "Name every host, also this one. A new host gets the groups, keys, settings and power devices of the others.\n"
                "A corosync.conf that another program has written is used as it is.",
                options, "Example: fence-virtctl connect kvm1 kvm2" };
        char **operands;
        size_t n;

        int r = options_parse(&syntax, argc, argv, &operands, &n);
        if (r != OPTIONS_PARSED)
                return r;
        return (c.removes ? n != 1 : n < 2) ? options_usage_error(&syntax) : connect_hosts(&c, operands);
}
