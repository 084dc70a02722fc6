/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "doctor/firewall-rules.h"
#include "output.h"

#include <string.h>

/* The list is like "22,1000:2000" or "1000-2000". */
static bool list_has_port(const char *list, unsigned port) {
        for (char *end;; list = end + 1) {
                unsigned long low = strtoul(list, &end, 10),
                              high = *end == ':' || *end == '-' ? strtoul(end + 1, &end, 10) : low;

                if (port >= low && port <= high)
                        return true;
                if (*end != ',')
                        return false;
        }
}

/* The text after the word, or NULL. */
static const char *after(const char *text, const char *word) {
        const char *p = strstr(text, word);

        return p ? p + strlen(word) : NULL;
}

static bool names_port(const char *rule, const char *protocol, unsigned port) {
        const char *used = after(rule, " -p "), *ports = after(rule, " --dport ");

        if (!ports)
                ports = after(rule, " --dports ");
        return used && starts_with(used, protocol) && ports && list_has_port(ports, port);
}

/* True for a rule that accepts new connections to any port, from an interface or a network. */
static bool accepts_any_port(const char *rule, const char *protocol) {
        const char *used = after(rule, " -p ");

        return (!used || starts_with(used, protocol)) && !strstr(rule, " -i lo ") && !strstr(rule, "port") &&
               (!strstr(rule, "state ") || strstr(rule, "NEW"));
}

bool iptables_blocks(const char *rules, const char *protocol, unsigned port) {
        _cleanup_free_ char *copy = must(strdup(rules));
        bool blocks = false, decided = false;

        for (char *rest = copy, *rule; (rule = strsep(&rest, "\n"));) {
                bool input = starts_with(rule, "-A INPUT "), accepts = strstr(rule, " -j ACCEPT"),
                     drops = strstr(rule, " -j DROP") || strstr(rule, " -j REJECT");

                if (strcmp(rule, "-P INPUT DROP") == 0)
                        blocks = true;
                else if (starts_with(rule, "-A FORWARD ") || starts_with(rule, "-A OUTPUT ") ||
                         (input && decided))
                        continue;
                else if (accepts &&
                         (names_port(rule, protocol, port) || (input && accepts_any_port(rule, protocol))))
                        return false;
                else if (input && drops &&
                         (names_port(rule, protocol, port) || starts_with(rule, "-A INPUT -j ")))
                        blocks = decided = true;
        }
        return blocks;
}

RichRule firewalld_rich_rule(const char *rule, const char *protocol, unsigned port) {
        const char *ports = after(rule, " port port=\""), *used = after(rule, " protocol=\"");
        bool is_ours = strstr(rule, " service name=\"fence-virt\"") ||
                       (ports && used && starts_with(used, protocol) && list_has_port(ports, port)),
             is_general = !ports && !strstr(rule, " service ") && !strstr(rule, " protocol ") &&
                          !strstr(rule, " icmp-");

        if (strstr(rule, " accept") && (is_ours || is_general))
                return RICH_RULE_OPENS;
        return is_general && !strstr(rule, " source ") && (strstr(rule, " reject") || strstr(rule, " drop"))
                       ? RICH_RULE_REJECTS_ALL
                       : RICH_RULE_OTHER;
}
