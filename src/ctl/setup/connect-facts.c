/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/connect-facts.h"
#include "basic/text-file.h"
#include "gate/gate.h"
#include "setup/key-files.h"
#include "util/group-file.h"
#include "util/removed-keys.h"

/* The arguments are the names of the hosts. The first line ends whatever a login script has printed. */
static const char facts_script[] =
        "echo; conf=" COROSYNC_CONF " key=" COROSYNC_KEY "\n"
        "setting() {\n"
        "  cat " CONFDIR "/fence-virt.conf " CONFDIR
        "/fence-virt.conf.d/*.conf 2>/dev/null | tr -d ' \\t\\r' | grep \"^$1=\" | tail -n 1\n"
        "}\n"
        "succeeds() { \"$@\" >/dev/null 2>&1; }\n"
        "echo \"machine=$(cat /etc/machine-id)\"; echo \"hostname=$(uname -n)\"\n"
        "echo \"host-id=$(systemd-id128 machine-id -a " HOST_ID_APPLICATION ")\"\n"
        "for file in " STATE_DIR "/" GATE_DECLARATION ".[0-9]*; do\n"
        "  " AS_EXECUTOR "sed -n \"s/^machine /host-id:${file##*.}=/p\" \"$file\" 2>/dev/null; done\n"
        "for address in $(hostname -I); do echo \"address=$address\"; done\n"
        "for name in \"$@\" $(sed -n 's/^[[:space:]]*ring[0-7]_addr:[[:space:]]*\\([A-Za-z][-A-Za-z0-9._]*\\)[[:space:]]*$/\\1/p' $conf 2>/dev/null); do\n"
        "  echo \"looked-up=$name\"; getent ahosts \"$name\" | sed -n \"s/^\\([^ ]*\\) *DGRAM.*/resolves:$name=\\1/p\"; done\n"
        "succeeds systemctl cat " CLUSTER_UNIT " && echo has=fence-virt\n"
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
        "if succeeds systemctl is-active corosync; then\n"
        "  timeout 10 corosync-cmapctl nodelist.node. runtime.members. 2>/dev/null |\n"
        "    sed -n 's/^nodelist.node.[0-9]*.nodeid (u32) = /loaded=/p; s/^runtime.members.\\([0-9]*\\).status (str) = joined$/member=\\1/p'\n"
        "  " SBINDIR
        "/fence-virtctl verdict 2>/dev/null | grep -q '\"may_need_reload\":true' && echo has=unloaded-change\n"
        "fi\n"
        "if [ -e " RESTART_DROPIN " ] || [ -h " RESTART_DROPIN " ]; then echo has=restart-dropin; fi\n"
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

static const char files_script[] =
        "echo; show() { printf 'file=%s ' \"$(printf %s \"$1\" | base64 -w 0)\"; $2 base64 -w 0 -- \"$1\" || exit; echo; }\n"
        "for file in " KEYS_DIR "/*.key; do [ ! -e \"$file\" ] || show \"$file\" '" AS_EXECUTOR "'; done\n"
        "for file in " LEGACY_KEY_PATH " " REMOVED_KEYS_PATH " " CONFDIR "/fence-virt.conf " CONFDIR
        "/fence-virt.conf.d/*.conf " CHANNELS_PATH " \\\n"
        "    " GROUP_FILES_DIR "/*.conf " POWER_CONF "; do [ ! -e \"$file\" ] || show \"$file\"; done\n";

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

char *facts_gather_files(SiteHost *h, Bytes *ret) {
        return site_run(h, COMMAND("sh", "-c", files_script), (Bytes){}, ret);
}

bool facts_have(Bytes facts, const char *key, const char *value) {
        _cleanup_free_ char *prefix = text_format("%s=", key);

        return facts.data && text_has_line(facts.data, prefix, value);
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

Bytes facts_key(Bytes facts) {
        char *key = facts_get(facts, "key", 0);

        return (Bytes){ key, key ? strlen(key) : 0 };
}

char *facts_conf(Bytes facts) {
        char *conf = must(strdup(""));

        for (size_t i = 0;; i++) {
                _cleanup_free_ char *line = facts_get(facts, "conf", i);

                if (!line)
                        return conf;
                text_append(&conf, "", line);
                text_append(&conf, "", "\n");
        }
}

bool facts_have_other_nodes(Bytes facts, const Nodes *nodes) {
        _cleanup_free_ char *first = facts_get(facts, "loaded", 0),
                            *extra = facts_get(facts, "loaded", nodes->n);

        for (size_t i = 0; first && i < nodes->n; i++) {
                _cleanup_free_ char *id = text_format("%u", nodes->list[i].id);

                if (!facts_have(facts, "loaded", id))
                        return true;
        }
        return extra;
}
