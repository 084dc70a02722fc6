/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/connect-facts.h"
#include "basic/utf8.h"
#include "gate/gate.h"
#include "qemu/domain-files.h"
#include "setup-scripts.h"
#include "setup/key-files.h"
#include "setup/only-host.h"
#include "util/group-file.h"
#include "util/removed-keys.h"

char *facts_gather(const Site *s, SiteHost *h, const Nodes *names, Bytes *ret) {
        const char *arguments[NODES_MAX + NODES_MAX * NODE_LINKS_MAX + 1] = {};
        size_t n = 0;

        for (size_t i = 0; i < s->n; i++)
                arguments[n++] = s->hosts[i].name;
        for (size_t i = 0; names && i < names->n; i++)
                for (size_t k = 0; k < NODE_LINKS_MAX; k++)
                        if (names->list[i].addresses[k][0] &&
                                node_name_is_plain(names->list[i].addresses[k]))
                                arguments[n++] = names->list[i].addresses[k];
        bytes_done(ret);
        return site_run_script(h, SCRIPT_FACTS, arguments, (Bytes){}, ret);
}

static void add_fact(Bytes *facts, const char *key, const char *subkey, const char *value) {
        _cleanup_free_ char *line = text_format("%s%s%s=%s\n", key, *subkey ? ":" : "", subkey, value);

        utf8_make_printable(line, strlen(line) - 1);
        text_append(&facts->data, "", line);
        facts->size = strlen(facts->data);
}

/* For connect, a host in maintenance is "unresponsive" unless it counts as down. */
static const char *state_of_peer(json_object *host) {
        bool is_down = json_object_get_boolean(json_object_object_get(host, "counts_as_down"));
        const char *state = get_string(host, "state");

        return streq(state, "maintenance") && !is_down ? "unresponsive" : state;
}

char *facts_gather_state(SiteHost *h, Bytes *ret) {
        bytes_done(ret);
        char *why = site_run_script(h, SCRIPT_STATE, NULL, (Bytes){}, ret);
        json_object *document = site_parse_json(*ret), *hosts = json_object_object_get(document, "hosts");

        if (hosts) {
                add_fact(ret, "has", "", "peers");
                add_fact(ret, "gate", "", get_string(document, "gate"));
        }
        for (size_t i = 0; i < array_length(hosts); i++) {
                json_object *host = json_object_array_get_idx(hosts, i);

                if (!json_object_get_boolean(json_object_object_get(host, "local")))
                        add_fact(ret, "peer", get_string(host, "name"), state_of_peer(host));
                json_object *devices = json_object_object_get(host, "power_devices");
                for (size_t k = 0; k < array_length(devices); k++) {
                        const char *state = get_string(json_object_array_get_idx(devices, k), "state");

                        if (streq(state, "failing") || streq(state, "disabled"))
                                add_fact(ret, "faulty-device", "", get_string(host, "name"));
                }
        }
        json_object_put(document);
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

void facts_gather_members(SiteHost *h, Bytes *state) {
        json_object *status = site_ask_status(h), *groups = json_object_object_get(status, "groups");

        if (has_failure_of_backend(status))
                add_fact(state, "has", "", "unknown-guests");
        for (size_t i = 0; i < array_length(groups); i++) {
                json_object *members =
                        json_object_object_get(json_object_array_get_idx(groups, i), "members");

                for (size_t k = 0; k < array_length(members); k++) {
                        json_object *member = json_object_array_get_idx(members, k);
                        const char *name = get_string(member, "name"), *host = get_string(member, "host");

                        add_fact(state, "guest", "", name);
                        if (streq(get_string(member, "state"), "on") && *host)
                                add_fact(state, "runs", streq(host, get_string(status, "host")) ? "" : host,
                                        name);
                }
        }
        json_object_put(status);
}

char *facts_gather_files(SiteHost *h, Bytes *ret) {
        return site_run_script(h, SCRIPT_FILES, NULL, (Bytes){}, ret);
}

bool facts_have(Bytes facts, const char *key, const char *value) {
        size_t n_key = strlen(key), n_value = strlen(value);

        for (const char *p = facts.data; p && (p = strstr(p, key)); p++)
                if (p > facts.data && p[-1] == '\n' && p[n_key] == '=' &&
                        starts_with(p + n_key + 1, value) && strchr("\n", p[n_key + 1 + n_value]))
                        return true;
        return false;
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

char *facts_find(Bytes facts, const char *key_format, ...) {
        va_list ap;

        va_start(ap, key_format);
        _cleanup_free_ char *key = text_vformat(key_format, ap);
        va_end(ap);
        return facts_get(facts, key, 0);
}

Bytes facts_key(Bytes facts) {
        char *key = facts_get(facts, "key", 0);

        return (Bytes){ key, key ? strlen(key) : 0 };
}

char *facts_conf(Bytes facts) {
        static const char prefix[] = "\nconf=";
        char *conf = must(calloc(1, facts.data ? strlen(facts.data) + 1 : 1)), *end = conf;

        for (const char *p = facts.data; p && (p = strstr(p, prefix));) {
                p += strlen(prefix);
                end = mempcpy(end, p, strcspn(p, "\n"));
                *end++ = '\n';
        }
        return conf;
}
