/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The host leaves as for maintenance, so that it counts as down, and its start gate stays closed for good: it may still define guests that
 * the others run. Each step is skipped where it has been taken, so the command can be repeated. */

#include "setup/connect-remove.h"

#include "setup/connect-copy.h"
#include "setup/corosync-edit.h"
#include "setup/key-files.h"

#include <poll.h>

#define CTL              SBINDIR "/fence-virtctl"
#define DISABLE_COROSYNC "systemctl -q disable --now corosync"
/* Also the executor's copies of these files. */
#define DELETE_SECRETS                                                                                \
        AS_EXECUTOR "sh -c 'rm -rf " LAST_GOOD_CONF_DIR "*/keys' && rm -f " POWER_CONF " " POWER_CONF \
                    "~ " ROOT_ACCEPTED_DIR "/power.conf " COROSYNC_KEY " " COROSYNC_KEY_COPY          \
                    " " RESTART_DROPIN " && touch " COROSYNC_CONF " && mv " COROSYNC_CONF             \
                    " " COROSYNC_CONF_REMOVED                                                         \
                    " && systemctl daemon-reload && { systemctl try-restart " EXECUTOR_UNIT " || :; }"

enum { POLL_MSEC = 500 };

typedef struct Removal {
        Site *site; /* the leaving host comes first */
        uint64_t timeout_usec;
        Nodes nodes; /* those that stay */
        Node node; /* that leaves; its ID is 0 if this host does not list it */
        Bytes facts[NODES_MAX]; /* empty for the leaving host if it cannot be reached */
        char *silence; /* then: why not */
        char *delete_keys; /* a command for those of its keys that the cluster has, too; or NULL */
} Removal;

static void removal_done(Removal *r) {
        for (size_t i = 0; i < NODES_MAX; i++)
                bytes_done(&r->facts[i]);
        free(r->silence);
        free(r->delete_keys);
}

static SiteHost *leaving(const Removal *r) {
        return &r->site->hosts[0];
}

/* Checks. These return NULL or an error message. */

static char *list_hosts(Removal *r) {
        char text[CONF_ERROR_SIZE];
        ConfError why = {};
        Nodes all = {};

        if (nodes_read(COROSYNC_CONF, &all, NULL, &why) < 0)
                return text_format(
                        "Cannot list the hosts: %s. Run the command on a host that stays in the cluster.",
                        conf_error_format(&why, text, sizeof(text)));
        uint32_t id = nodes_find(&all, leaving(r)->name);
        for (const Node *node = all.list; node < all.list + all.n; node++)
                *(node->id == id ? &r->node : &r->nodes.list[r->nodes.n++]) = *node;
        if (id != 0 && !streq(r->node.name, leaving(r)->name))
                return text_format("The cluster calls that host %s. Use that name.", r->node.name);
        if (r->nodes.n < 2)
                return text_format(
                        "A cluster needs two hosts. To replace %s, run fence-virtctl connect with both names. To go on with one host, follow \"The last host\" in runbook.md.",
                        leaving(r)->name);
        if (r->nodes.n == NODES_MAX)
                return text_format(COROSYNC_CONF " has no node %s.", leaving(r)->name);
        if (id != 0 && !leaving(r)->address) {
                leaving(r)->address = or_null(r->node.addresses[0]);
                leaving(r)->local = site_is_local(leaving(r)->name, leaving(r)->address);
        }
        for (const Node *node = r->nodes.list; node < r->nodes.list + r->nodes.n; node++) {
                site_add(r->site, node->name, or_null(node->addresses[0]));
                r->site->hosts[r->site->n - 1].login.user = leaving(r)->login.user;
                (void) put_array(r->site->hosts[r->site->n - 1].report, "commands");
        }
        return NULL;
}

static Nodes nodes_of(Bytes facts) {
        _cleanup_free_ char *conf = facts_conf(facts);
        Nodes nodes = {};

        (void) nodes_parse(conf, &nodes, NULL, &(unsigned){ 0 });
        return nodes;
}

static bool lists_leaving(const Removal *r, size_t i) {
        const Nodes nodes = nodes_of(r->facts[i]);

        return nodes_find(&nodes, leaving(r)->name) != 0;
}

static char *check_staying(Removal *r, size_t i) {
        SiteHost *h = &r->site->hosts[i];
        _cleanup_free_ char *why = facts_gather(r->site, h, NULL, &r->facts[i]);

        if (why)
                return text_format(
                        "Cannot check %s, which needs the new node list: %s If it is gone too, edit " COROSYNC_CONF
                        " on the remaining hosts, or follow \"The last host\" in runbook.md.",
                        h->name, why);
        _cleanup_free_ char *conf = facts_conf(r->facts[i]);
        const Nodes own = nodes_of(r->facts[i]);
        if (lists_leaving(r, i) &&
                (!corosync_conf_is_editable(conf) || facts_have(r->facts[i], "active", "pacemaker")))
                return text_format(
                        "The cluster is not one that connect maintains. Stop it on %s, and take the node out: pcs cluster node remove %s. Without pcs, edit " COROSYNC_CONF
                        " on all hosts, and run corosync-cfgtool -R. Then run this command again, for the rest.",
                        leaving(r)->name, leaving(r)->name);
        bool is_same = own.n == r->nodes.n + lists_leaving(r, i);
        for (size_t k = 0; k < r->nodes.n; k++)
                is_same = is_same && nodes_find(&own, r->nodes.list[k].name) == r->nodes.list[k].id;
        if (!is_same)
                return text_format(COROSYNC_CONF
                        " has other nodes on %s than here. Make it the same, or complete the last fence-virtctl connect.",
                        h->name);
        return facts_have(r->facts[i], "active", "corosync")
                       ? NULL
                       : text_format("corosync is not running on %s. Start it there.", h->name);
}

/* A reload makes each member load its own files, with any change that the others lack. */
static char *compare_staying(const Removal *r, size_t i) {
        _cleanup_(bytes_done) Bytes first_key = facts_key(r->facts[1]), key = facts_key(r->facts[i]);
        _cleanup_free_ char *first_before = facts_conf(r->facts[1]), *before = facts_conf(r->facts[i]),
                            *first_conf = corosync_conf_set_nodes(first_before, &r->nodes),
                            *conf = corosync_conf_set_nodes(before, &r->nodes);
        const char *path = !streq(first_key.data ?: "", key.data ?: "") ? COROSYNC_KEY
                           : !streq(first_conf, conf) ? COROSYNC_CONF
                                                      : NULL;

        return path ? text_format(UNSAFE_RELOAD, path, r->site->hosts[1].name, r->site->hosts[i].name)
                    : NULL;
}

/* The last staying host whose corosync has not loaded the new node list, or 0. */
static size_t find_unloaded(const Removal *r) {
        size_t i = r->site->n - 1;

        while (i > 0 && !lists_leaving(r, i) && !facts_have_other_nodes(r->facts[i], &r->nodes))
                i--;
        return i;
}

static char *check_is_not_staying(const Removal *r) {
        _cleanup_free_ char *machine = facts_get(r->facts[0], "machine", 0);

        for (size_t i = 1; machine && i < r->site->n; i++)
                if (facts_have(r->facts[i], "machine", machine))
                        return text_format(
                                "%s is the host that the cluster calls %s. To remove it, use that name.",
                                leaving(r)->name, r->site->hosts[i].name);
        return NULL;
}

/* The machine that answers to that name may serve another cluster by now. Its key or its node list shows that it does not. */
static bool is_still_in_cluster(const Removal *r) {
        const Nodes nodes = nodes_of(r->facts[0]);
        const Node *staying = &r->nodes.list[0];
        _cleanup_(bytes_done) Bytes key = facts_key(r->facts[1]);

        if (key.data && facts_have(r->facts[0], "key", key.data))
                return true;
        return nodes_find(&nodes, staying->name) == staying->id &&
               (!staying->addresses[0][0] || nodes_find(&nodes, staying->addresses[0]) == staying->id);
}

/* A key that only the leaving host has is its own. */
static void add_shared_keys(Removal *r, const SiteFiles *theirs, const SiteFiles *ours) {
        for (const SiteFile *file = theirs->list; file && file < theirs->list + theirs->n; file++) {
                _cleanup_free_ char *path = shell_quote(file->path),
                                    *command = text_format("%srm -f %s && ",
                                            starts_with(file->path, KEYS_DIR "/") ? AS_EXECUTOR : "", path);

                if (file->kind == FILE_KEY && site_files_have_key(ours, file) &&
                        !strstr(r->delete_keys ?: "", command))
                        text_append(&r->delete_keys, "", command);
        }
}

static char *compare_files(Removal *r) {
        _cleanup_(site_files_done) SiteFiles theirs = {};
        char *why = site_files_read(leaving(r), &theirs);

        for (size_t i = 1; !why && i < r->site->n; i++) {
                _cleanup_(site_files_done) SiteFiles ours = {};

                why = site_files_read(&r->site->hosts[i], &ours);
                add_shared_keys(r, &theirs, &ours);
                const SiteFile *group =
                        r->node.id != 0 ? site_files_find_unshared_group(&ours, &theirs) : NULL;
                if (!why && group)
                        why = text_format(
                                "%s differs between %s and %s, whose start gate would not hold all members. Copy that file to %s, and reload " EXECUTOR_UNIT
                                " there.",
                                group->path, ours.host, theirs.host, theirs.host);
        }
        return why;
}

static bool has_failure_of_backend(json_object *status) {
        json_object *problems = json_object_object_get(status, "problems");

        for (size_t i = 0; i < array_length(problems); i++) {
                json_object *p = json_object_array_get_idx(problems, i);

                if (!*get_string(p, "host") && (starts_with(get_string(p, "id"), "executor-") ||
                                                       strstr(get_string(p, "subject"), ":///")))
                        return true;
        }
        return !problems;
}

/* The members that this status shows as running on that host, or NULL. The caller frees it. */
static char *list_running(json_object *status, const char *host) {
        json_object *groups = json_object_object_get(status, "groups");
        char *running = NULL;

        for (size_t i = 0; i < array_length(groups); i++) {
                json_object *members =
                        json_object_object_get(json_object_array_get_idx(groups, i), "members");

                for (size_t k = 0; k < array_length(members); k++) {
                        json_object *member = json_object_array_get_idx(members, k);

                        if (streq(get_string(member, "state"), "on") &&
                                streq(get_string(member, "host"), host))
                                text_append(&running, ", ", get_string(member, "name"));
                }
        }
        return running;
}

/* i: the host that is asked. Each knows only the members of its own groups. */
static char *check_no_member_runs(const Removal *r, size_t i) {
        const char *name = leaving(r)->name;
        json_object *status = site_ask(&r->site->hosts[i], "status --timeout=20");
        _cleanup_free_ char *running = list_running(status, i == 0 ? get_string(status, "host") : name);
        bool is_unknown = i == 0 && has_failure_of_backend(status);

        json_object_put(status);
        if (running)
                return text_format("%s runs %s. Migrate or shut down its members first.", name, running);
        return is_unknown
                       ? text_format(
                                 "Cannot tell whether %s runs members. Correct what fence-virtctl reports there. Or power it off, and confirm that: fence-virtctl host %s off.",
                                 name, name)
                       : NULL;
}

/* The first staying host that says less by the deadline, or NULL. */
static const SiteHost *await_presence(const Removal *r, Presence wanted, uint64_t timeout_usec) {
        uint64_t deadline_usec = now_monotonic() + timeout_usec;

        for (size_t i = 1; i < r->site->n;)
                if (site_ask_presence(&r->site->hosts[i], leaving(r)->name) >= wanted)
                        i++;
                else if (now_monotonic() < deadline_usec)
                        (void) poll(NULL, 0, POLL_MSEC);
                else
                        return &r->site->hosts[i];
        return NULL;
}

static char *check_hosts(Removal *r) {
        const char *name = leaving(r)->name;
        char *why = list_hosts(r);

        for (size_t i = 1; !why && i < r->site->n; i++)
                why = check_staying(r, i);
        for (size_t i = 2; !why && i < r->site->n && find_unloaded(r) > 0; i++)
                why = compare_staying(r, i);
        if (why)
                return why;
        r->silence = facts_gather(r->site, leaving(r), NULL, &r->facts[0]);
        why = check_is_not_staying(r);
        if (why)
                return why;
        if (!r->silence && is_still_in_cluster(r)) {
                why = check_no_member_runs(r, 0) ?: check_no_member_runs(r, 1) ?: compare_files(r);
                if (why || facts_have(r->facts[0], "active", "corosync"))
                        return why;
        }
        const SiteHost *doubter = await_presence(r, PRESENCE_DOWN, 0);
        if (!doubter)
                return NULL;
        if (r->silence)
                return text_format(
                        "%s does not count as down on %s, and cannot be asked: %s If it is powered off, first run: fence-virtctl host %s off.",
                        name, doubter->name, r->silence, name);
        return text_format(
                "%s does not count as down on %s, and is not in the cluster to say that it leaves. Start corosync there, or power it off and run: fence-virtctl host %s off.",
                name, doubter->name, name);
}

/* Steps */

static int take_step(const Removal *r, size_t i, const char *done, const char *command, const char *input) {
        SiteHost *h = &r->site->hosts[i];
        _cleanup_free_ char *why =
                r->site->dry_run ? NULL
                                 : site_run(h, COMMAND("sh", "-c", command),
                                           (Bytes){ (char *) input, input ? strlen(input) : 0 }, NULL);

        if (why)
                return site_fail(r->site, h,
                        "Failed on %s, before \"%s\": %s The steps listed so far remain. To complete the rest, run the command again.",
                        h->name, done, why);
        site_record(r->site, h, done, input ? "# write " COROSYNC_CONF " without that node" : command);
        return EXIT_SUCCESS;
}

static int stop_leaving(const Removal *r) {
        const char *name = leaving(r)->name;

        if (!is_still_in_cluster(r) || !(facts_have(r->facts[0], "active", "corosync") ||
                                               facts_have(r->facts[0], "enabled", "corosync")))
                return EXIT_SUCCESS;
        if (take_step(r, 0, "corosync stopped and disabled", DISABLE_COROSYNC, NULL) != EXIT_SUCCESS)
                return EXIT_FAILURE;
        const SiteHost *doubter =
                r->site->dry_run ? NULL : await_presence(r, PRESENCE_DOWN, r->timeout_usec);
        if (!doubter)
                return EXIT_SUCCESS;
        return site_fail(r->site, leaving(r),
                "%s has left, but does not count as down on %s; journalctl -u fence-virt-leave on %s says why. It is still in the node list. "
                "Run there: systemctl enable --now corosync. Or power it off, confirm that with fence-virtctl host %s off, and run the command again.",
                name, doubter->name, name, name);
}

static int remove_devices(const Removal *r, size_t i) {
        _cleanup_free_ char *arguments = text_format("host %s power --remove", leaving(r)->name),
                            *check = text_format("%s --dry-run", arguments),
                            *command = text_format(CTL " %s", arguments),
                            *done = text_format("power devices of %s removed", leaving(r)->name);
        json_object *document = site_ask(&r->site->hosts[i], check);
        bool has_devices = json_object_get_boolean(json_object_object_get(document, "changed"));

        json_object_put(document);
        return has_devices ? take_step(r, i, done, command, NULL) : EXIT_SUCCESS;
}

static int update_staying(const Removal *r) {
        size_t to_reload = find_unloaded(r);

        for (size_t i = 1; i < r->site->n; i++) {
                _cleanup_free_ char *before = facts_conf(r->facts[i]),
                                    *conf = corosync_conf_set_nodes(before, &r->nodes);

                if (remove_devices(r, i) != EXIT_SUCCESS ||
                        (lists_leaving(r, i) &&
                                take_step(r, i, COROSYNC_CONF " written",
                                        RECEIVE("022", "cat", COROSYNC_CONF), conf) != EXIT_SUCCESS))
                        return EXIT_FAILURE;
        }
        return to_reload > 0 ? take_step(r, to_reload, "corosync reloaded", "corosync-cfgtool -R", NULL)
                             : EXIT_SUCCESS;
}

static int clean_leaving(const Removal *r) {
        _cleanup_free_ char *command = text_format("%s" DELETE_SECRETS, r->delete_keys ?: "");

        if (is_still_in_cluster(r))
                return take_step(r, 0, "the cluster's keys and BMC passwords deleted", command, NULL);
        if (!r->silence) {
                if (r->node.id != 0)
                        site_warn(r->site, leaving(r),
                                "The host has neither this cluster's corosync.conf nor its key, so nothing was deleted there. Look for keys and BMC passwords in " CONFDIR
                                ".");
                return EXIT_SUCCESS;
        }
        _cleanup_free_ char *text = text_format(
                "%s cannot be reached%s keeps the keys and the BMC passwords that it has. If it returns, run this command again. If its disks are in other hands, change them.",
                leaving(r)->name,
                r->node.id != 0
                        ? ", so it"
                        : ", and is not in the node list. Check the name. A host that was removed earlier");
        site_warn(r->site, leaving(r), text);
        return EXIT_SUCCESS;
}

static void report(const Removal *r) {
        Site *s = r->site;
        bool changed = false;

        for (size_t i = 0; i < s->n; i++) {
                put_string(s->hosts[i].report, "result", "done");
                changed = changed ||
                          json_object_get_boolean(json_object_object_get(s->hosts[i].report, "changed"));
        }
        if (s->json) {
                json_object *document = output_document();

                put_null(document, "corosync_conf");
                site_print(s, document);
        } else if (s->dry_run)
                output_line("Nothing was changed, because of --dry-run.");
        else if (!changed)
                output_line("The cluster has no host %s. Nothing was changed.", leaving(r)->name);
        else
                output_prose(
                        "%s is removed. The members that it defines count as off, so its start gate stays closed%s.",
                        leaving(r)->name,
                        r->silence ? "" : "; fence-virtctl there says how to use it on its own");
}

int connect_remove(Site *s, uint64_t timeout_usec) {
        _cleanup_(removal_done) Removal r = { s, timeout_usec };
        _cleanup_free_ char *why = check_hosts(&r);
        int status = why ? site_fail(s, NULL, "%s Nothing was changed.", why) : stop_leaving(&r);

        if (status == EXIT_SUCCESS)
                status = update_staying(&r);
        if (status == EXIT_SUCCESS)
                status = clean_leaving(&r);
        const SiteHost *keeper = status == EXIT_SUCCESS && !s->dry_run
                                         ? await_presence(&r, PRESENCE_UNLISTED, timeout_usec)
                                         : NULL;
        if (keeper)
                status = site_fail(s, NULL,
                        "The node list is changed, but %s still counts %s. If that host will run no member again, run on %s: fence-virtctl host %s forget",
                        keeper->name, leaving(&r)->name, keeper->name, leaving(&r)->name);
        if (status == EXIT_SUCCESS)
                report(&r);
        return status;
}
