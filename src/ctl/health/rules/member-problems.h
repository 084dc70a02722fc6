/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "health/rules/model.h"

/* The sentence for HealthMember.reason. The caller frees it. */
char *member_describe_cause(const HealthMember *member);

/* Whatever the cause, even one of a later release, a member that cannot be fenced rules out "Ready". Adds a failure if `all` has none. */
void members_explain_rest(const HealthMember *members, size_t n, Problems *all);
