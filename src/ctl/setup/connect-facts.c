/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "setup/connect-facts.h"
#include "names.h"
#include "text-file.h"

/* The arguments are the names of the hosts. The first line ends whatever a login script has printed. */
static const char script[] =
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

char *facts_gather(const Site *s, const SiteHost *h, Bytes *ret) {
        const char *argv[4 + NODES_MAX + 1] = { "sh", "-c", script, "sh" };

        for (size_t i = 0; i < s->n; i++)
                argv[4 + i] = s->hosts[i].name;
        return site_run(h, argv, (Bytes){}, ret);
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
