/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The rules of a packet filter, as far as they may apply to one packet. nftables and iptables are both judged in this form. */

#include "basic/base.h"

/* The first packet of a request. Its addresses are not known. */
typedef struct GuestPacket {
        const char *interface; /* on which it arrives */
        bool is_ipv6, is_multicast;
        const char *protocol; /* "tcp" or "udp" */
        unsigned port;
} GuestPacket;

/* From the best to the worst. */
typedef enum Passage {
        PASSAGE_OPEN = 0,
        PASSAGE_DOUBTFUL, /* it depends on a condition that is not judged, such as the source address */
        PASSAGE_BLOCKED,
} Passage;

/* A rule has the least of its conditions' values. */
typedef enum Match { MATCH_NO, MATCH_MAYBE, MATCH_YES } Match;

Match match_if(bool condition);
Match match_negate(Match match);
/* A pattern that ends with the wildcard is a prefix. */
bool interface_matches(const char *pattern, char wildcard, const char *interface);
/* The list is like "22,1000-2000", or with ":" in place of "-". */
bool port_list_has(const char *list, unsigned port);

typedef enum FilterAction {
        FILTER_NOTHING = 0,
        FILTER_ACCEPT,
        FILTER_DROP,
        FILTER_RETURN,
        FILTER_JUMP,
        FILTER_GOTO
} FilterAction;

/* Its strings are borrowed. */
typedef struct FilterRule {
        const char *chain;
        Match match;
        FilterAction action;
        const char *target;
} FilterRule;

void filter_rule_require(FilterRule *rule, Match condition);

typedef struct Ruleset {
        FilterRule *rules;
        size_t n;
} Ruleset;

/* Leaves out a rule that cannot match, or does nothing. */
void ruleset_add(Ruleset *set, const FilterRule *rule);
void ruleset_done(Ruleset *set);

Passage ruleset_judge(const Ruleset *set, const char *chain, bool policy_accepts);
