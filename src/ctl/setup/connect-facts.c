/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/connect-facts.h"
#include "basic/utf8.h"
#include "gate/gate.h"
#include "qemu/domain-files.h"
#include "setup/key-files.h"
#include "setup/only-host.h"
#include "util/group-file.h"
#include "util/removed-keys.h"
#include "verbs.h"

/* Shell functions. "assignments" prints a file without comments, quotes and blanks. "is_only_host_file" is true of the file of
 * "add --only-host" while it has no other setting. */
#define SETTINGS_FUNCTIONS                                                                                          \
        "export LC_ALL=C\n"                                                                                         \
        "assignments() { sed -E 's/(^|[[:space:]])[#;].*//' \"$1\" 2>/dev/null | tr -cd '!#-&(-~\\n' | grep .; }\n" \
        "is_only_host_file() {\n"                                                                                   \
        "  [ \"$1\" = " ONLY_HOST_PATH                                                                              \
        " ] && assignments \"$1\" | tr -d '\\n' | grep -qixE '\\[Libvirt]OnlyHost=(1|yes|true|on)'\n"               \
        "}\n"

/* The arguments are the names of the hosts. The first line ends whatever a login script has printed. */
static const char facts_script[] =
        "echo; conf=" COROSYNC_CONF " key=" COROSYNC_KEY "\n" SETTINGS_FUNCTIONS "backend= only_host=\n"
        "for file in " CONFDIR "/fence-virt.conf " CONFDIR "/fence-virt.conf.d/*.conf; do\n"
        "  if is_only_host_file \"$file\"; then echo has=only-host-file; continue; fi\n"
        "  found=$(assignments \"$file\" | grep ^Backend=) && backend=$found\n"
        "  found=$(assignments \"$file\" | grep ^OnlyHost=) || continue\n"
        "  if echo \"$found\" | grep -qiE '=(1|yes|true|on)$'; then only_host=$file; else only_host=; fi\n"
        "done\n"
        "[ -z \"$only_host\" ] || printf 'only-host=%s\\n' \"$only_host\"\n"
        "[ ! -e " ONLY_HOST_REMOVED_PATH " ] || echo has=only-host-file\n"
        "succeeds() { \"$@\" >/dev/null 2>&1; }\n"
        "echo \"machine=$(cat /etc/machine-id)\"; echo \"hostname=$(uname -n)\"\n"
        "echo \"host-id=$(systemd-id128 machine-id -a " HOST_ID_APPLICATION ")\"\n"
        /* The executor chooses these names and contents, so only digits pass. A NUL would hide all later facts. */
        "read_state() { " AS_EXECUTOR "dd if=\"$1\" iflag=nofollow,nonblock bs=4096 count=1 2>/dev/null; }\n"
        "for file in " STATE_DIR "/" GATE_DECLARATION ".[0-9]*; do\n"
        "  node=${file#" STATE_DIR "/" GATE_DECLARATION ".}; case $node in *[!0-9]*) continue ;; esac\n"
        "  echo has=met-peers; read_state \"$file\" | sed -n \"s/^machine \\([0-9a-f]\\{32\\}\\)\\$/host-id:$node=\\1/p\"\n"
        "done\n"
        "read_state " STATE_DIR "/hosts | sed -n '2s/^\\([0-9]\\{1,10\\}\\) .*/own-node=\\1/p'\n"
        "for address in $(hostname -I); do echo \"address=$address\"; done\n"
        "for name in \"$@\" $(sed -n 's/^[[:space:]]*ring[0-7]_addr:[[:space:]]*\\([A-Za-z][-A-Za-z0-9._]*\\)[[:space:]]*$/\\1/p' $conf 2>/dev/null); do\n"
        "  echo \"looked-up=$name\"; getent ahosts \"$name\" | sed -n \"s/^\\([^ ]*\\) *DGRAM.*/resolves:$name=\\1/p\"\n"
        /* Without an IPv6 address of its own, a host omits those of others above. */
        "  getent hosts \"$name\" | sed -n \"s/^\\([^ ]*:[^ ]*\\) .*/resolves:$name=\\1/p\"; done\n"
        "succeeds systemctl cat " CLUSTER_UNIT " && echo has=fence-virt\n"
        "succeeds " SBINDIR "/fence-virtctl " PORT_TEST_VERB " && echo has=port-test\n"
        "sed -n 's/^[[:space:]]*Host[[:space:]]*=[[:space:]\"]*\\([^[:space:]\"]*\\).*/device=\\1/p' " POWER_CONF
        " 2>/dev/null\n"
        "if succeeds command -v corosync; then echo has=corosync\n"
        "elif succeeds apt-get --simulate --no-remove install corosync; then echo has=apt-get\n"
        "elif succeeds dnf info corosync; then echo has=dnf; fi\n"
        "if [ -e $conf ] || [ -h $conf ]; then\n"
        "  echo has=conf; sed 's/^/conf=/' $conf || exit; echo\n"
        "  sum=$(md5sum <$conf) && dpkg-query -W -f '${Conffiles}\\n' corosync 2>/dev/null | grep -qxF \" $conf ${sum%% *}\" && echo has=stock-conf\n"
        "fi\n"
        "if [ -e $key ]; then printf key=; base64 -w 0 $key || exit; echo; fi\n"
        "for unit in corosync pacemaker " CLUSTER_UNIT " " LISTENER_UNITS "; do\n"
        "  succeeds systemctl is-active $unit && echo active=$unit\n"
        "  [ \"$(systemctl is-enabled $unit 2>/dev/null)\" = enabled ] && echo enabled=$unit\n"
        "done\n"
        "for unit in corosync " CLUSTER_UNIT
        " fence-virt-cluster.service fence-virt-outage.service " EXECUTOR_UNIT "; do\n"
        "  case $(systemctl is-enabled $unit 2>/dev/null) in masked*) echo masked=$unit ;; esac\n"
        "done\n"
        "if succeeds systemctl is-active corosync; then\n"
        "  " SBINDIR
        "/fence-virtctl verdict 2>/dev/null | grep -q '\"may_need_reload\":true' && echo has=unloaded-change\n"
        "fi\n"
        "if [ -e " RESTART_DROPIN " ] || [ -h " RESTART_DROPIN " ]; then echo has=restart-dropin; fi\n"
        "case $backend in\n"
        "Backend=cluster) echo has=fixed-backend; exit 0 ;;\n"
        "'' | Backend= | Backend=auto) ;;\n"
        "*) echo \"other-backend=$backend\" ;;\n"
        "esac\n"
        "succeeds systemctl is-enabled " CLUSTER_UNIT " && exit 0\n"
        "for file in " AMQP_CONF " " DELEGATE_CONF " " MANAGER_CONF " /etc/vdsm/vdsm.id; do\n"
        "  [ ! -e $file ] || echo other-backend=$file\n"
        "done\n"
        "errors=$(" SBINDIR
        "/fence-virtctl check 2>&1) || printf '%s\\n' \"$errors\" | sed 's/^/invalid=/'\n";

static const char state_script[] =
        "echo; systemctl -q is-active corosync && timeout -s KILL 10 corosync-cmapctl nodelist.node. runtime.members. 2>/dev/null | awk '\n"
        "  { split($1, key, /[.]/) }\n"
        "  key[4] == \"name\" { name = $4 }\n"
        "  key[4] == \"nodeid\" { id = $4; print \"loaded=\" id; if (name) print \"loaded-name:\" id \"=\" name; name = \"\" }\n"
        "  key[4] == \"ring0_addr\" { print \"loaded-address:\" id \"=\" $4 }\n"
        "  key[4] == \"status\" && $4 == \"joined\" { print \"member=\" key[3] }'\n"
        "sed -n 's,^    <\\(name\\|uuid\\)>\\(.*\\)</.*,domain=\\2,p' " LIBVIRT_STATUS_DIR
        "/*.xml 2>/dev/null\n"
        "! systemctl -q is-enabled " CLUSTER_UNIT " || " SBINDIR "/fence-virtctl host --json || :\n";

static const char files_script[] =
        "echo\n" SETTINGS_FUNCTIONS
        "show() { printf 'file=%s ' \"$(printf %s \"$1\" | base64 -w 0)\"; $2 base64 -w 0 -- \"$1\" || exit; echo; }\n"
        "for file in " KEYS_DIR "/*.key; do [ ! -e \"$file\" ] || show \"$file\" '" AS_EXECUTOR "'; done\n"
        "for file in " LEGACY_KEY_PATH " " REMOVED_KEYS_PATH " " CONFDIR "/fence-virt.conf " CONFDIR
        "/fence-virt.conf.d/*.conf " CHANNELS_PATH " \\\n"
        "    " GROUP_FILES_DIR "/*.conf " POWER_CONF
        "; do [ ! -e \"$file\" ] || is_only_host_file \"$file\" || show \"$file\"; done\n";

char *facts_gather(const Site *s, SiteHost *h, const Nodes *names, Bytes *ret) {
        const char *argv[4 + NODES_MAX + NODES_MAX * NODE_LINKS_MAX + 1] = { "sh", "-c", facts_script,
                "sh" };
        size_t n = 4;

        for (size_t i = 0; i < s->n; i++)
                argv[n++] = s->hosts[i].name;
        for (size_t i = 0; names && i < names->n; i++)
                for (size_t k = 0; k < NODE_LINKS_MAX; k++)
                        if (names->list[i].addresses[k][0] &&
                                node_name_is_plain(names->list[i].addresses[k]))
                                argv[n++] = names->list[i].addresses[k];
        bytes_done(ret);
        return site_run(h, argv, (Bytes){}, ret);
}

static void add_fact(Bytes *facts, const char *key, const char *subkey, const char *value) {
        _cleanup_free_ char *line = text_format("%s%s%s=%s\n", key, *subkey ? ":" : "", subkey, value);

        utf8_make_printable(line, strlen(line) - 1);
        text_append(&facts->data, "", line);
        facts->size = strlen(facts->data);
}

char *facts_gather_state(SiteHost *h, Bytes *ret) {
        bytes_done(ret);
        char *why = site_run(h, COMMAND("sh", "-c", state_script), (Bytes){}, ret);
        json_object *document = site_parse_json(*ret), *hosts = json_object_object_get(document, "hosts");

        if (hosts) {
                add_fact(ret, "has", "", "peers");
                add_fact(ret, "gate", "", get_string(document, "gate"));
        }
        for (size_t i = 0; i < array_length(hosts); i++) {
                json_object *host = json_object_array_get_idx(hosts, i);

                if (!json_object_get_boolean(json_object_object_get(host, "local")))
                        add_fact(ret, "peer", get_string(host, "name"), get_string(host, "state"));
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
        json_object *status = site_ask(h, "status --timeout=20"),
                    *groups = json_object_object_get(status, "groups");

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
        return site_run(h, COMMAND("sh", "-c", files_script), (Bytes){}, ret);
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
