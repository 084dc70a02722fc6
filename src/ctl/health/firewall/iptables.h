/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "health/firewall/ruleset.h"

/* rules: the output of iptables -S, or of ip6tables -S. */
Passage iptables_judge(const char *rules, const GuestPacket *packet);
