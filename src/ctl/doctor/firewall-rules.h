/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Estimates whether firewall rules block a port. Any rule that may open it counts as opening it. No I/O. */

#include "base.h"

/* rules: the output of "iptables -S". protocol: "tcp" or "udp". */
bool iptables_blocks(const char *rules, const char *protocol, unsigned port);

typedef enum RichRule { RICH_RULE_OTHER = 0, RICH_RULE_OPENS, RICH_RULE_REJECTS_ALL } RichRule;

/* rule: a rich rule, as firewalld formats it. */
RichRule firewalld_rich_rule(const char *rule, const char *protocol, unsigned port);
