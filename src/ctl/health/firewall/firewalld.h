/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "health/firewall/ruleset.h"

#include <json-c/json.h>

/* The strings are borrowed from the settings. */
typedef struct FirewalldVerdict {
        Passage passage;
        const char *zone; /* of the interface */
        const char *policy; /* that decides in its place, or NULL */
        const char *rule; /* the rich rule that rejects the port by name, or NULL */
} FirewalldVerdict;

/* all: see FirewallFacts. */
FirewalldVerdict firewalld_judge(json_object *all, const GuestPacket *packet);

/* settings: those of a zone, a policy or a service. True if they have the packet's port or protocol, and not only through a service. */
bool firewalld_lists_port(json_object *settings, const GuestPacket *packet);
/* True if the settings of a policy make it apply to packets for this host. */
bool firewalld_policy_is_for_host(json_object *settings);

typedef enum RichRule {
        RICH_RULE_OTHER = 0,
        RICH_RULE_OPENS,
        RICH_RULE_MAY_OPEN, /* for some addresses, or for a service that may have the port */
        RICH_RULE_REJECTS_ALL,
        RICH_RULE_REJECTS_PORT
} RichRule;

/* rule: a rich rule, as firewalld formats it. */
RichRule firewalld_rich_rule(const char *rule, const char *protocol, unsigned port);
