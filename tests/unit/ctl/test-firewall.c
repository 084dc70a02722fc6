/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/firewall/firewalld.h"
#include "health/firewall/iptables.h"
#include "health/firewall/nftables.h"
#include "util/output.h"

#include <criterion/criterion.h>

static const GuestPacket tcp = { "virbr0", .protocol = "tcp", .port = 1229 };
static const GuestPacket multicast = { "virbr0", .is_multicast = true, .protocol = "udp", .port = 1229 };

#define DROP "-P INPUT DROP\n"
#define UFW                                                                                                                           \
        DROP "-A INPUT -j ufw-before-input\n-A ufw-before-input -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT\n"               \
             "-A ufw-before-input -j ufw-not-local\n-A ufw-before-input -j ufw-user-input\n"                                          \
             "-A ufw-not-local -m addrtype --dst-type LOCAL -j RETURN\n-A ufw-not-local -m addrtype --dst-type MULTICAST -j RETURN\n" \
             "-A ufw-not-local -j DROP\n"

Test(firewall, iptables_blocks_only_if_no_rule_can_accept) {
        static const struct {
                const char *rules;
                Passage tcp, multicast;
        } rows[] = {
                { "" },
                { "-P INPUT ACCEPT\n-A INPUT -j LIBVIRT_INP\n-A LIBVIRT_INP -i virbr0 -p udp -m udp --dport 53 -j ACCEPT" },
                { "-P FORWARD DROP\n-A FORWARD -j REJECT\n-A INPUT -s 192.0.2.1/32 -j DROP" },
                { DROP, PASSAGE_BLOCKED, PASSAGE_BLOCKED },
                { "-A INPUT -p tcp -m tcp --dport 1229 -j REJECT --reject-with tcp-reset", PASSAGE_BLOCKED },
                { "-A INPUT -j DROP\n-A INPUT -p tcp -m tcp --dport 1229 -j ACCEPT", PASSAGE_BLOCKED,
                        PASSAGE_BLOCKED },
                { DROP "-A INPUT -p tcp -m multiport --dports 22,1000:2000 -j ACCEPT", PASSAGE_OPEN,
                        PASSAGE_BLOCKED },
                { DROP "-A INPUT -s 10.0.0.0/8 -p udp -m udp --dport 1229 -j ACCEPT", PASSAGE_BLOCKED,
                        PASSAGE_DOUBTFUL },
                { "-A INPUT -j a\n-A a -s 10.0.0.0/8 -j RETURN\n-A a -j DROP", PASSAGE_DOUBTFUL,
                        PASSAGE_DOUBTFUL },
                { DROP "-A INPUT -i virbr+ -m comment --comment \"no -j DROP \\\" here\" -j ACCEPT" },
                { DROP "-A INPUT ! -i virbr0 -j ACCEPT", PASSAGE_BLOCKED, PASSAGE_BLOCKED },
                { DROP "-A INPUT -m pkttype --pkt-type multicast -j ACCEPT", PASSAGE_BLOCKED, PASSAGE_OPEN },
                { DROP "-A INPUT -m set --match-set friends src -j ACCEPT", PASSAGE_DOUBTFUL,
                        PASSAGE_DOUBTFUL },
                { "-A INPUT -m socket -j DROP\n-A INPUT -j LOG --log-prefix x" },
                { "-A INPUT -g a\n-A INPUT -j DROP\n-A a -j RETURN" },
                { "-A INPUT -j a\n-A INPUT -j DROP\n-A a -j RETURN\n-A a -j ACCEPT", PASSAGE_BLOCKED,
                        PASSAGE_BLOCKED },
                { DROP "-A INPUT -j a\n-A a -j a" },
                { UFW, PASSAGE_BLOCKED, PASSAGE_BLOCKED },
                { UFW "-A ufw-user-input -p udp -m udp --dport 1229 -j ACCEPT", PASSAGE_BLOCKED,
                        PASSAGE_OPEN },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                cr_expect_eq(iptables_judge(rows[i].rules, &tcp), rows[i].tcp, "tcp: %s", rows[i].rules);
                cr_expect_eq(iptables_judge(rows[i].rules, &multicast), rows[i].multicast, "multicast: %s",
                        rows[i].rules);
        }
}

#define IN_TABLE               "'family':'inet','table':'t'"
#define RULE(chain, ...)       ",{'rule':{" IN_TABLE ",'chain':'" chain "','expr':[" __VA_ARGS__ "]}}"
#define MATCH(left, op, right) "{'match':{'left':" left ",'op':'" op "','right':" right "}},"
#define VMAP(key, entries)     "{'vmap':{'key':" key ",'data':{'set':[" entries "]}}}"
#define TCP_PORT               "{'payload':{'protocol':'tcp','field':'dport'}}"
#define SOURCE                 "{'payload':{'protocol':'ip','field':'saddr'}}"
#define STATE                  "{'ct':{'key':'state'}}"
#define INTERFACE              "{'meta':{'key':'iifname'}}"
#define ACCEPT                 "{'accept':null}"

Test(firewall, nftables_blocks_only_if_no_rule_can_accept) {
        static const struct {
                const char *objects; /* after a chain "in" with the policy drop */
                Passage tcp;
        } rows[] = {
                { "", PASSAGE_BLOCKED },
                { RULE("in", "{'counter':{}}," ACCEPT) },
                { RULE("in", MATCH(STATE, "in", "['established','related']") ACCEPT), PASSAGE_BLOCKED },
                { RULE("in", MATCH(STATE, "in", "'new'")
                                     MATCH(TCP_PORT, "==", "{'set':[22,{'range':[1200,1300]}]}") ACCEPT) },
                { RULE("in", MATCH(TCP_PORT, "==", "22") ACCEPT), PASSAGE_BLOCKED },
                { RULE("in", MATCH(TCP_PORT, "!=", "22") ACCEPT) },
                { RULE("in", MATCH("{'payload':{'protocol':'udp','field':'dport'}}", "==", "1229") ACCEPT),
                        PASSAGE_BLOCKED },
                { RULE("in", MATCH("{'payload':{'protocol':'icmp','field':'type'}}", "==", "'echo-request'")
                                     ACCEPT),
                        PASSAGE_BLOCKED },
                { RULE("in", MATCH(INTERFACE, "==", "'virbr*'") ACCEPT) },
                { RULE("in", MATCH("{'meta':{'key':'iif'}}", "==", "'lo'") ACCEPT), PASSAGE_BLOCKED },
                { RULE("in", MATCH(SOURCE, "==", "'10.0.0.1'") ACCEPT), PASSAGE_DOUBTFUL },
                { RULE("in", MATCH(SOURCE, "==", "'10.0.0.1'") MATCH(TCP_PORT, "==", "1229") ACCEPT),
                        PASSAGE_DOUBTFUL },
                { ",{'set':{" IN_TABLE
                  ",'name':'s','elem':[1229]}}" RULE("in", MATCH(TCP_PORT, "==", "'@s'") ACCEPT) },
                { ",{'set':{" IN_TABLE
                  ",'name':'s','elem':[22]}}" RULE("in", MATCH(TCP_PORT, "==", "'@s'") ACCEPT),
                        PASSAGE_BLOCKED },
                { RULE("in", VMAP(STATE, "['established'," ACCEPT "],['invalid',{'drop':null}]")),
                        PASSAGE_BLOCKED },
                { RULE("in", VMAP(INTERFACE, "['virbr0',{'jump':{'target':'lan'}}]")) RULE("lan", ACCEPT) },
                { RULE("in", "{'reject':{}}") RULE("in", ACCEPT), PASSAGE_BLOCKED },
                { RULE("in",
                          ACCEPT) ",{'chain':{'family':'ip','table':'u','name':'b','hook':'input','policy':'drop'}}",
                        PASSAGE_BLOCKED },
                { RULE("in",
                        ACCEPT) ",{'chain':{'family':'ip6','table':'u','name':'b','hook':'input','policy':'drop'}}" },
                { RULE("in",
                        ACCEPT) ",{'chain':{'family':'ip','table':'u','name':'b','hook':'forward','policy':'drop'}}" },
                { ",{'table':{'family':'inet','name':'t','flags':'dormant'}}" },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                _cleanup_free_ char *text = text_format("{'nftables':[{'chain':{" IN_TABLE
                                                        ",'name':'in','hook':'input','policy':'drop'}}%s]}",
                        rows[i].objects);
                json_object *document = json_tokener_parse(text);

                cr_assert_not_null(document, "%s", text);
                cr_expect_eq(
                        nftables_judge(document, &tcp, false).passage, rows[i].tcp, "%s", rows[i].objects);
                json_object_put(document);
        }
}

#define POLICY(priority, target)                          \
        "'p':{'priority':" #priority ",'target':'" target \
        "','ingress_zones':['ANY'],'egress_zones':['HOST']}"
#define FOR_SOURCE "'rule family=\"ipv4\" source address=\"10.0.0.9\" accept'"
#define PORT       "'ports':[['1229','tcp']]"

Test(firewall, firewalld_tries_policies_and_zones_in_its_order) {
        static const struct {
                const char *zone, *other_zone, *policies;
                Passage tcp;
        } rows[] = {
                { "", "", "", PASSAGE_BLOCKED },
                { PORT, "", "" },
                { "'target':'ACCEPT'", "", "" },
                { "'protocols':['tcp']", "", "" },
                { "'services':['ssh']", "", "", PASSAGE_BLOCKED },
                { "'services':['ours']", "", "" },
                { "'services':['all']", "", "" },
                { PORT, "'interfaces':['virbr+']", "", PASSAGE_BLOCKED },
                { "", "'interfaces':['eth0']," PORT, "", PASSAGE_BLOCKED },
                { "", "'sources':['10.0.0.0/8']," PORT, "", PASSAGE_DOUBTFUL },
                { "'rules_str':[" FOR_SOURCE "]", "", "", PASSAGE_DOUBTFUL },
                { PORT ",'rules_str':[" FOR_SOURCE "]", "", "" },
                { "", "'rules_str':[" FOR_SOURCE "]", "", PASSAGE_BLOCKED },
                { "", "",
                        "'p':{'priority':-1,'target':'REJECT','ingress_zones':['a'],'egress_zones':['HOST'],'rich_rules':[" FOR_SOURCE
                        "]}",
                        PASSAGE_DOUBTFUL },
                { "", "'sources':['10.0.0.0/8'],'target':'ACCEPT'", "", PASSAGE_DOUBTFUL },
                { PORT ",'rules_str':['rule port port=\"1229\" protocol=\"tcp\" reject']", "", "",
                        PASSAGE_BLOCKED },
                { PORT, "", POLICY(-1, "REJECT"), PASSAGE_BLOCKED },
                { PORT, "", POLICY(-1, "CONTINUE") },
                { PORT, "", POLICY(1, "REJECT") },
                { "", "", POLICY(1, "ACCEPT") },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                _cleanup_free_ char *text =
                        text_format("{'default_zone':'a','zones':{'a':{%s},'b':{%s}},'policies':{%s},"
                                    "'services':{'ssh':{'ports':[['22','tcp']]},'ours':{" PORT
                                    "},'all':{'includes':['ours']}}}",
                                rows[i].zone, rows[i].other_zone, rows[i].policies);
                json_object *document = json_tokener_parse(text);

                cr_assert_not_null(document, "%s", text);
                cr_expect_eq(firewalld_judge(document, &tcp).passage, rows[i].tcp, "%s", text);
                json_object_put(document);
        }
}

Test(firewall, rich_rules_open_the_port_or_reject_everything) {
        static const struct {
                const char *rule;
                RichRule effect;
        } rows[] = {
                { "rule priority=\"32767\" reject", RICH_RULE_REJECTS_ALL },
                { "rule family=\"ipv4\" source address=\"10.0.0.9\" drop", RICH_RULE_OTHER },
                { "rule family=\"ipv4\" source address=\"10.0.0.0/8\" accept", RICH_RULE_MAY_OPEN },
                { "rule service name=\"fence-virt\" accept", RICH_RULE_OPENS },
                { "rule service name=\"ssh\" accept", RICH_RULE_MAY_OPEN },
                { "rule port port=\"1000-2000\" protocol=\"tcp\" accept", RICH_RULE_OPENS },
                { "rule port port=\"1229\" protocol=\"udp\" accept", RICH_RULE_OTHER },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++)
                cr_expect_eq(
                        firewalld_rich_rule(rows[i].rule, "tcp", 1229), rows[i].effect, "%s", rows[i].rule);
}
