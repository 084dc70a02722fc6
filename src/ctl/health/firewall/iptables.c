/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/firewall/iptables.h"
#include "util/output.h"

/* Cuts the next word off the line. One in double quotes, such as a comment, may have spaces. "" at the end. */
static const char *next_word(char **line) {
        char *word = *line + strspn(*line, " "), *end = word;

        if (*word == '"')
                for (end++; *end && *end != '"'; end++)
                        if (end[0] == '\\' && end[1])
                                end++;
        end += strcspn(end, " ");
        *line = *end ? end + 1 : end;
        *end = '\0';
        return word;
}

static bool is_among(const char *word, const char *list) {
        _cleanup_free_ char *needle = text_format(",%s,", word), *words = text_format(",%s,", list);

        return strstr(words, needle);
}

static Match match_option(const char *option, const char *value, const GuestPacket *packet) {
        if (streq(option, "-i"))
                return match_if(interface_matches(value, '+', packet->interface));
        if (streq(option, "-p"))
                return match_if(streq(value, packet->protocol) || streq(value, "all"));
        if (is_among(option, "--dport,--dports,--ports"))
                return match_if(port_list_has(value, packet->port));
        if (streq(option, "--ctstate") || streq(option, "--state"))
                return match_if(is_among("NEW", value));
        if (streq(option, "--pkt-type"))
                return match_if(streq(value, packet->is_multicast ? "multicast" : "unicast"));
        if (streq(option, "--dst-type"))
                return match_if(is_among(packet->is_multicast ? "MULTICAST" : "LOCAL", value));
        /* Another module may be a condition without any option. */
        if (streq(option, "-m") &&
                is_among(value, "addrtype,comment,conntrack,multiport,pkttype,state,tcp,udp"))
                return MATCH_YES;
        return streq(option, "--comment") ? MATCH_YES : MATCH_MAYBE;
}

/* A target such as LOG is like a chain without rules. A program behind a queue may accept. */
static void set_target(FilterRule *rule, const char *target, bool is_goto) {
        rule->target = target;
        rule->action = is_goto ? FILTER_GOTO : FILTER_JUMP;
        if (is_among(target, "ACCEPT,NFQUEUE,QUEUE"))
                rule->action = FILTER_ACCEPT;
        else if (is_among(target, "DROP,REJECT"))
                rule->action = FILTER_DROP;
        else if (streq(target, "RETURN"))
                rule->action = FILTER_RETURN;
}

/* The argument of the option that was read last. "" if it has none. */
static const char *next_value(char **line) {
        return **line == '-' || **line == '!' ? "" : next_word(line);
}

/* line: what follows "-A". */
static FilterRule parse_rule(char *line, const GuestPacket *packet) {
        FilterRule rule = { .chain = next_word(&line), .match = MATCH_YES };

        for (const char *option; *(option = next_word(&line));) {
                bool is_negated = streq(option, "!");

                if (is_negated)
                        option = next_word(&line);
                const char *value = next_value(&line);
                if (streq(option, "-j") || streq(option, "-g")) {
                        set_target(&rule, value, streq(option, "-g"));
                        break;
                }
                Match match = match_option(option, value, packet);
                filter_rule_require(&rule, is_negated ? match_negate(match) : match);
        }
        return rule;
}

Passage iptables_judge(const char *rules, const GuestPacket *packet) {
        _cleanup_free_ char *text = must(strdup(rules));
        _cleanup_(ruleset_done) Ruleset set = {};
        bool policy_accepts = true;

        for (char *rest = text, *line; (line = strsep(&rest, "\n"));) {
                if (streq(line, "-P INPUT DROP"))
                        policy_accepts = false;
                if (!starts_with(line, "-A "))
                        continue;
                const FilterRule rule = parse_rule(line + strlen("-A "), packet);
                ruleset_add(&set, &rule);
        }
        return ruleset_judge(&set, "INPUT", policy_accepts);
}
