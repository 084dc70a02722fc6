/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* fence-virtctl connect: makes hosts the nodes of a corosync cluster, over ssh. */

#include "basic/names.h"
#include "health/health.h"
#include "setup/connect-plan.h"
#include "verbs.h"

#include <poll.h>
#include <stdio.h>

enum { POLL_MSEC = 500 };

typedef struct Connect {
        Site site;
        ConnectPlan plan; /* has the same hosts, in the same order */
        uint64_t timeout_usec;
} Connect;

/* The file appears complete or not at all. */
#define RECEIVE(umask, filter, path)                                                             \
        "mkdir -p /etc/corosync && umask " umask " && " filter " >" path ".new && test -s " path \
        ".new && sync " path ".new && mv " path ".new " path
/* The executor gets the key when it starts. */
#define LOAD_KEY "systemctl --no-block try-restart " EXECUTOR_UNIT

static const struct {
        const char *action, *done, *command;
} steps[_STEP_MAX] = {
        [STEP_APT_GET] = { "install corosync", "corosync installed",
                "DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends --no-remove -o DPkg::Lock::Timeout=60 -o DPkg::Options::=--force-confold corosync" },
        [STEP_DNF] = { "install corosync", "corosync installed", "dnf install -y corosync" },
        [STEP_STOP] = { "stop corosync", "unconfigured corosync stopped", "systemctl stop corosync" },
        [STEP_MAKE_KEY] = { "create the key", COROSYNC_AUTHKEY " created",
                "test ! -e " COROSYNC_AUTHKEY " && corosync-keygen && " LOAD_KEY },
        [STEP_COPY_KEY] = { "copy the key", COROSYNC_AUTHKEY " copied",
                RECEIVE("277", "base64 -d", COROSYNC_AUTHKEY) " && " LOAD_KEY },
        [STEP_WRITE_CONF] = { "write " COROSYNC_CONF, COROSYNC_CONF " written",
                RECEIVE("022", "cat", COROSYNC_CONF) },
        [STEP_START] = { "start corosync", "corosync enabled and started",
                "systemctl -q enable --now corosync" },
        [STEP_SOCKET] = { "start " CLUSTER_UNIT, CLUSTER_UNIT " enabled and started",
                "systemctl -q enable --now " CLUSTER_UNIT },
};

/* The arguments are the names of the hosts. The first line ends whatever a login script has printed. */
static const char facts_script[] =
        "echo; conf=" COROSYNC_CONF " key=" COROSYNC_AUTHKEY "\n"
        "setting() {\n"
        "  cat " CONFDIR "/fence-virt.conf " CONFDIR
        "/fence-virt.conf.d/*.conf 2>/dev/null | tr -d ' \\t\\r' | grep \"^$1=\" | tail -n 1\n"
        "}\n"
        "succeeds() { \"$@\" >/dev/null 2>&1; }\n"
        "echo \"machine=$(cat /etc/machine-id)\"; echo \"hostname=$(uname -n)\"\n"
        "for address in $(hostname -I); do echo \"address=$address\"; done\n"
        "for name; do getent ahosts \"$name\" | sed -n \"s/^\\([^ ]*\\) *DGRAM.*/resolves:$name=\\1/p\"; done\n"
        "succeeds systemctl cat " CLUSTER_UNIT " && echo has=fence-virt\n"
        "if succeeds command -v corosync; then echo has=corosync\n"
        "elif succeeds apt-get --simulate --no-remove install corosync; then echo has=apt-get\n"
        "elif succeeds dnf info corosync; then echo has=dnf; fi\n"
        "if [ -e $conf ] || [ -h $conf ]; then\n"
        "  echo has=conf; sed 's/^/conf=/' $conf || exit; echo\n"
        "  sum=$(md5sum <$conf) && dpkg-query -W -f '${Conffiles}\\n' corosync 2>/dev/null | grep -qxF \" $conf ${sum%% *}\" && echo has=stock-conf\n"
        "fi\n"
        "if [ -e $key ]; then printf key=; base64 -w 0 $key || exit; echo; fi\n"
        "for unit in corosync pacemaker " CLUSTER_UNIT "; do\n"
        "  succeeds systemctl is-active $unit && echo active=$unit\n"
        "  [ \"$(systemctl is-enabled $unit 2>/dev/null)\" = enabled ] && echo enabled=$unit\n"
        "done\n"
        "case $(setting Backend) in\n"
        "Backend=cluster) exit 0 ;;\n"
        "'' | Backend= | Backend=auto) setting OnlyHost | grep -iE '=(1|yes|true|on)$' | sed 's/^/other-backend=/' ;;\n"
        "*) echo \"other-backend=$(setting Backend)\" ;;\n"
        "esac\n"
        "succeeds systemctl is-enabled " CLUSTER_UNIT " && exit 0\n"
        "for file in " AMQP_CONF " " DELEGATE_CONF " " MANAGER_CONF " /etc/vdsm/vdsm.id; do\n"
        "  [ ! -e $file ] || echo other-backend=$file\n"
        "done\n"
        "errors=$(" SBINDIR "/fence-virtctl check 2>&1) || echo \"$errors\" | sed 's/^/invalid=/'\n";

/* Changes nothing there. Returns like site_run(). */
static char *facts_gather(const Site *s, const SiteHost *h, Bytes *ret) {
        const char *argv[4 + NODES_MAX + 1] = { "sh", "-c", facts_script, "sh" };

        for (size_t i = 0; i < s->n; i++)
                argv[4 + i] = s->hosts[i].name;
        return site_run(h, argv, (Bytes){}, ret);
}

static void connect_done(Connect *c) {
        site_done(&c->site);
        connect_plan_done(&c->plan);
}

static void warn(const Connect *c, size_t i, const char *text) {
        put_string(json_object_object_get(c->site.hosts[i].report, "warnings"), NULL, text);
        if (!c->site.json)
                output_labelled(COLOUR_YELLOW, "Warning:", " %s", text);
}

static void warn_of_other_nodes(const Connect *c) {
        for (const Node *node = c->plan.nodes.list; node < c->plan.nodes.list + c->plan.nodes.n; node++) {
                bool named = false;

                for (size_t i = 0; i < c->plan.n; i++)
                        named = named || c->plan.hosts[i].node == node;
                if (named)
                        continue;
                _cleanup_free_ char *text = text_format(
                        "The cluster also has %s. Name it too, or list it in VotingOnly= if it runs no guests.",
                        node->name);
                warn(c, 0, text);
        }
}

static int check_hosts(Connect *c) {
        Site *s = &c->site;

        for (size_t i = 0; i < s->n; i++) {
                _cleanup_free_ char *why = facts_gather(s, &s->hosts[i], &c->plan.hosts[i].facts);

                if (!why)
                        continue;
                if (!s->dry_run || s->hosts[i].local)
                        return site_fail(s, &s->hosts[i],
                                "Cannot check %s: %s For the steps to take by hand, add --dry-run. Nothing was changed.",
                                s->hosts[i].name, why);
                _cleanup_free_ char *text = text_format(
                        "Cannot check %s: %s It needs fence-virt-host and corosync, and must not be in another cluster.",
                        s->hosts[i].name, why);
                warn(c, i, text);
        }
        _cleanup_free_ char *why = connect_plan_make(&c->plan);
        if (why)
                return site_fail(s, NULL, "%s Nothing was changed.", why);
        warn_of_other_nodes(c);
        return EXIT_SUCCESS;
}

static char *take_step(Connect *c, size_t i, ConnectStep step) {
        ConnectPlan *p = &c->plan;
        _cleanup_(bytes_done) Bytes key = facts_key(p->hosts[p->key_host].facts);
        Bytes input = step == STEP_COPY_KEY     ? key
                      : step == STEP_WRITE_CONF ? (Bytes){ p->conf, strlen(p->conf) }
                                                : (Bytes){};

        char *why = site_run(&c->site.hosts[i], COMMAND("sh", "-c", steps[step].command), input, NULL);
        if (why || step != STEP_MAKE_KEY)
                return why;
        bytes_done(&p->hosts[i].facts);
        return facts_gather(&c->site, &c->site.hosts[i], &p->hosts[i].facts);
}

/* A command for a person to type; a comment where the real one reads from ssh. */
static char *describe_step(const ConnectPlan *p, ConnectStep step) {
        if (step == STEP_COPY_KEY)
                return text_format(
                        "# copy " COROSYNC_AUTHKEY " from %s, with mode 0400", p->hosts[p->key_host].name);
        return must(strdup(step == STEP_WRITE_CONF ? "# write " COROSYNC_CONF : steps[step].command));
}

static void record_step(Connect *c, const SiteHost *h, ConnectStep step) {
        _cleanup_free_ char *command = describe_step(&c->plan, step);

        put_bool(h->report, "changed", true);
        put_string(json_object_object_get(h->report, "changes"), NULL, steps[step].done);
        put_string(json_object_object_get(h->report, "commands"), NULL, command);
        if (!c->site.json)
                output_line(c->site.dry_run ? "%s# %s" : "%s: %s", h->name,
                        c->site.dry_run ? command : steps[step].done);
}

static bool needs(const ConnectPlan *p, ConnectStep step) {
        for (size_t i = 0; i < p->n; i++)
                if (p->hosts[i].needs[step])
                        return true;
        return false;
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
                        record_step(c, &s->hosts[i], step);
                }
        return EXIT_SUCCESS;
}

static bool is_up(json_object *document, const Node *node) {
        json_object *hosts = json_object_object_get(document, "hosts");

        for (size_t i = 0;
                json_object_is_type(hosts, json_type_array) && i < json_object_array_length(hosts); i++) {
                json_object *host = json_object_array_get_idx(hosts, i);
                const char *name = json_object_get_string(json_object_object_get(host, "name")),
                           *state = json_object_get_string(json_object_object_get(host, "state"));

                if (name && state && streq(name, node->name))
                        return streq(state, "up");
        }
        return false;
}

/* True also if corosync does not say. */
static bool is_in_running_list(const SiteHost *h, const ConnectHost *peer) {
        _cleanup_free_ char *line = text_format(".nodeid (u32) = %u\n", peer->node->id);
        _cleanup_(bytes_done) Bytes nodes = {};
        _cleanup_free_ char *why =
                site_run(h, COMMAND("corosync-cmapctl", "nodelist.node."), (Bytes){}, &nodes);

        return why || !strstr(nodes.data, ".nodeid (u32) = ") || strstr(nodes.data, line);
}

static char *explain_silence(const SiteHost *h, const ConnectHost *peer) {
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
                "(firewalld's service is high-availability). Otherwise see journalctl -u corosync.",
                h->name, peer->name, peer->node->addresses[0]);
}

/* Returns NULL if this host has all others as "up", else why not. */
static char *check_peers(const Connect *c, size_t i) {
        const SiteHost *h = &c->site.hosts[i];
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
                output_line(
                        "All %zu hosts are up. Next: fence-virtctl add GROUP DOMAIN... --all-hosts", s->n);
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
                (void) put_array(c->site.hosts[i].report, "commands");
        }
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
                { "timeout", "SECONDS", "how long to wait for the hosts (60)", .parse = health_parse_timeout,
                        .value = &c.timeout_usec },
                OPTION_JSON(&c.site.json),
                {},
        };
        const Syntax syntax = { "connect HOST[=ADDRESS] HOST[=ADDRESS]... [OPTION...]",
                "Connects these hosts, as root over ssh: installs, configures and starts corosync, and waits until all\n"
                "are up. Name this host, too. An existing cluster is used as it is, and never overwritten.",
                options, "Example: fence-virtctl connect kvm1 kvm2" };
        char **operands;
        size_t n;

        int r = options_parse(&syntax, argc, argv, &operands, &n);
        if (r != OPTIONS_PARSED)
                return r;
        return n < 2 ? options_usage_error(&syntax) : connect_hosts(&c, operands);
}
