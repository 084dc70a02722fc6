/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/log.h"
#include "health/health.h"
#include "setup/key-files.h"
#include "setup/site.h"
#include "util/host-settings.h"
#include "util/waiting.h"
#include "verbs.h"

typedef struct AllHosts {
        Site site;
        Settings *settings;
        Nodes nodes;
        const RepeatedCommand *command;
        json_object *document; /* that of this host */
} AllHosts;

static void all_hosts_done(AllHosts *a) {
        site_done(&a->site);
        settings_free(a->settings);
        json_object_put(a->document);
}

static bool only_votes(const AllHosts *a, const Node *node) {
        for (size_t i = 0; i < a->settings->voting_only.n; i++)
                if (nodes_find(&a->nodes, a->settings->voting_only.words[i]) == node->id)
                        return true;
        return false;
}

/* From the files, because the executor cannot start before it has the key for AMQP. Returns NULL or an error message. */
static char *list_hosts(AllHosts *a) {
        _cleanup_free_ char *error = NULL;
        char text[CONF_ERROR_SIZE];
        ConfError why = {};

        if (host_settings_load(&a->settings, &error) < 0)
                return text_format("Cannot read the settings: %s.", error);
        if (a->settings->backend != BACKEND_CLUSTER)
                for (size_t i = 0; i < a->settings->amqp_hosts.n && i < NODES_MAX; i++)
                        site_add(&a->site, a->settings->amqp_hosts.words[i], NULL);
        else if (nodes_read(COROSYNC_CONF, &a->nodes, NULL, &why) < 0)
                return text_format(
                        "Cannot list the hosts: %s.", conf_error_format(&why, text, sizeof(text)));
        for (const Node *node = a->nodes.list; node < a->nodes.list + a->nodes.n; node++)
                if (!only_votes(a, node))
                        site_add(&a->site, node->name, or_null(node->addresses[0]));
        if (a->site.n == 0)
                return text_format(
                        "This host is not connected to others. Run fence-virtctl connect first, or omit --all-hosts.");
        return NULL;
}

static size_t count_local(const Site *s) {
        size_t n = 0;

        for (size_t i = 0; i < s->n; i++)
                n += s->hosts[i].local;
        return n;
}

/* This host comes first if it makes a key, or must not wait for ssh. Otherwise it comes last, so that its warnings are about the final state. */
static char *order_hosts(AllHosts *a) {
        _cleanup_(health_done) Health h = {};
        Site *s = &a->site;

        /* Name= in amqp.conf may differ from the hostname. */
        if (count_local(s) != 1 && health_load_executor(HEALTH_TIMEOUT_USEC, &h) >= 0 && h.executor_answered)
                for (size_t i = 0; i < s->n; i++)
                        s->hosts[i].local = streq(s->hosts[i].name, h.host);
        if (count_local(s) != 1)
                return text_format(
                        "Cannot tell which of the hosts is this one. Run fence-virtctl doctor, or omit --all-hosts.");
        bool is_first = a->command->key || a->command->is_urgent;
        size_t at = 0;
        while (!s->hosts[at].local)
                at++;
        for (; is_first && at > 0; at--)
                s->hosts[at] = TAKE(s->hosts[at - 1], s->hosts[at]);
        for (; !is_first && at + 1 < s->n; at++)
                s->hosts[at] = TAKE(s->hosts[at + 1], s->hosts[at]);
        return NULL;
}

/* ssh needs up to half a minute to give up on a host, during which the others would lack the command. This host stays first. */
static void put_answering_hosts_first(Site *s) {
        _cleanup_(health_done) Health h = {};
        size_t next = 1;

        if (s->n < 3 || health_load_executor(HEALTH_TIMEOUT_USEC, &h) < 0)
                return;
        for (size_t i = 1; i < h.n_hosts; i++)
                for (size_t k = next; k < s->n && health_host_is_up(&h.hosts[i]); k++)
                        if (streq(s->hosts[k].name, h.hosts[i].name)) {
                                s->hosts[k] = TAKE(s->hosts[next], s->hosts[k]);
                                next++;
                                break;
                        }
}

static char *run_on(const AllHosts *a, SiteHost *h, bool dry_run, Bytes *ret_output, bool *ret_refused) {
        _cleanup_free_ const char **argv = must(calloc((size_t) a->command->argc + 7, sizeof(*argv)));
        _cleanup_free_ char *user = text_format(OPERATOR_VARIABLE "=%s", operator_name());
        _cleanup_(bytes_done) Bytes key = {};
        size_t n = 0;

        int r = a->command->key && !h->local ? key_read(a->command->key, &key) : 0;
        if (r < 0 && !(r == -ENOENT && dry_run))
                return text_format("Cannot send it %s: %s.", a->command->key, strerror(-r));
        argv[n++] = "env";
        argv[n++] = h->local ? ROLE_VARIABLE "=origin" : ROLE_VARIABLE "=peer";
        argv[n++] = LOG_LEVEL_VARIABLE "=warning"; /* this process says what it waits for */
        argv[n++] = user;
        argv[n++] = SBINDIR "/fence-virtctl";
        argv[n++] = a->command->argv[0];
        if (dry_run)
                argv[n++] = "--dry-run";
        for (int i = 1; i < a->command->argc; i++)
                argv[n++] = a->command->argv[i];
        *ret_refused = false;
        char *error = site_log_in(h);
        if (error)
                return error;
        WAITING_FOR(0, "fence-virtctl %s on %s", a->command->argv[0], h->name);
        return site_run_full(h, argv, a->command->key ? key : a->command->input, ret_output, ret_refused);
}

static void record(AllHosts *a, const SiteHost *h, Bytes output) {
        static const char *const fields[] = { "changed", "changes", "warnings", "pending", "access" };
        json_object *document = a->site.json ? site_parse_json(output) : NULL, *value;

        put_string(h->report, "result", "done");
        for (size_t i = 0; i < ELEMENTSOF(fields); i++)
                if (json_object_object_get_ex(document, fields[i], &value))
                        json_object_object_add(h->report, fields[i], json_object_get(value));
        if (h->local)
                a->document = document;
        else
                json_object_put(document);
        if (a->site.json)
                return;
        output_labelled(COLOUR_GREEN, "On", " %s:", h->name);
        for (char *rest = output.data; rest && *rest;)
                output_line("%s", strsep(&rest, "\n"));
}

static int fail_halfway(Site *s, size_t failed, const char *why) {
        _cleanup_free_ char *done = NULL, *left = NULL;

        for (size_t i = 0; i < s->n; i++)
                if (i != failed)
                        text_append(i < failed ? &done : &left, " ", s->hosts[i].name);
        return site_fail(s, &s->hosts[failed],
                "Done on: %s. Not begun on: %s. Run the command again once this is corrected. Failed on %s: %s",
                done ? done : "no host", left ? left : "no host", s->hosts[failed].name, why);
}

/* Frees `why`. */
static void note_missed(const SiteHost *h, char *why, char **missed) {
        _cleanup_free_ char *line = text_format("%s: %s", h->name, why);

        put_string(h->report, "result", "failed");
        text_append(missed, "\n", line);
        free(why);
}

static int check_hosts(AllHosts *a) {
        Site *s = &a->site;

        /* This host first, since it finds mistakes in the arguments without ssh. */
        for (int local = 1; local >= 0; local--)
                for (SiteHost *h = s->hosts; h < s->hosts + s->n; h++) {
                        bool refused = false;
                        _cleanup_free_ char *why =
                                h->local == local ? run_on(a, h, true, NULL, &refused) : NULL;

                        if (why)
                                return site_fail(s, h,
                                        "No host was changed, because the check of %s failed: %s%s", h->name,
                                        why,
                                        local || refused
                                                ? ""
                                                : " If that host is down, omit --all-hosts, and repeat the command there later.");
                }
        return EXIT_SUCCESS;
}

/* Returns NULL or an error message. */
static char *leave_out(AllHosts *a, const char *name) {
        uint32_t node = nodes_find(&a->nodes, name);
        Site *s = &a->site;

        for (size_t i = 0; i < s->n; i++) {
                if (!streq(s->hosts[i].name, name) &&
                        (node == 0 || nodes_find(&a->nodes, s->hosts[i].name) != node))
                        continue;
                for (size_t k = 0; k < array_length(s->reports); k++)
                        if (json_object_array_get_idx(s->reports, k) == s->hosts[i].report) {
                                (void) json_object_array_del_idx(s->reports, k, 1);
                                break;
                        }
                memmove(&s->hosts[i], &s->hosts[i + 1], (--s->n - i) * sizeof(*s->hosts));
                break;
        }
        return s->n == 0 ? text_format("There is no host other than %s.", name) : NULL;
}

int all_hosts_run(const Transaction *options, const RepeatedCommand *command) {
        _cleanup_(all_hosts_done)
                AllHosts a = { .site = { .json = options->json, .dry_run = options->dry_run },
                        .command = command };
        Site *s = &a.site;

        if (geteuid() != 0)
                return output_error(
                        s->json, "permission-denied", "Permission denied. Run this command as root.");
        _cleanup_free_ char *why = list_hosts(&a), *missed = NULL;
        if (!why)
                why = order_hosts(&a);
        if (!why && command->except)
                why = leave_out(&a, command->except);
        if (why)
                return site_fail(s, NULL, "%s Nothing was changed.", why);
        if (!command->is_urgent && check_hosts(&a) != EXIT_SUCCESS)
                return EXIT_FAILURE;
        for (size_t i = 0; i < s->n; i++) {
                _cleanup_(bytes_done) Bytes output = {};

                why = run_on(&a, &s->hosts[i], s->dry_run, &output, &(bool){ false });
                if (why && (!command->is_urgent || s->hosts[i].local))
                        return fail_halfway(s, i, why);
                if (why)
                        note_missed(&s->hosts[i], TAKE(why, NULL), &missed);
                else
                        record(&a, &s->hosts[i], output);
                if (command->is_urgent && i == 0)
                        put_answering_hosts_first(s);
        }
        if (missed)
                return site_fail(s, NULL,
                        "These hosts have not taken the command. If one runs, type it there without --all-hosts:\n%s",
                        missed);
        if (s->json)
                site_print(s, TAKE(a.document, NULL) ?: output_document());
        return EXIT_SUCCESS;
}

/* Returns like site_run(). */
static char *ask_host(SiteHost *h, const char *const arguments[], json_object **ret) {
        _cleanup_(bytes_done) Bytes output = {};

        char *error = site_log_in(h);
        if (error)
                return error;
        WAITING_FOR(0, "fence-virtctl %s on %s", arguments[0], h->name);
        error = site_run_script(h, "exec " SBINDIR "/fence-virtctl \"$@\"", arguments, (Bytes){}, &output);
        if (error)
                return error;
        *ret = site_parse_json(output);
        return *ret ? NULL : text_format("It printed no result.");
}

char *all_hosts_ask(const char *const arguments[], void (*each)(const HostAnswer *answer, void *userdata),
        void *userdata) {
        _cleanup_(all_hosts_done) AllHosts a = { .command = &(RepeatedCommand){} };
        char *why = list_hosts(&a) ?: order_hosts(&a);

        for (SiteHost *h = a.site.hosts; !why && h < a.site.hosts + a.site.n; h++) {
                HostAnswer answer = { h->name, h->local };
                _cleanup_free_ char *error = h->local ? NULL : ask_host(h, arguments, &answer.document);

                answer.error = error;
                each(&answer, userdata);
                json_object_put(answer.document);
        }
        return why;
}
