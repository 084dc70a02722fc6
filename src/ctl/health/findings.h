/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The problems in the replies of systemd and the executor, and among the members. */

#include "health/model.h"

/* An entry of "findings" in the reply to GetHealth. */
typedef struct Finding {
        const char *id, *subject, *detail, *hint;
} Finding;

void health_add_executor_problem(Health *h, int bus_error);
void health_add_listener_problem(Health *h);
void health_add_unit_problems(Health *h);
void health_add_finding(Health *h, const Finding *finding);

/* Warns of the members on other hosts that resemble a domain in no group, and clears the suggestion of the others. */
void health_check_elsewhere(Health *h);
/* The sentence for HealthMember.reason, from the cause and detail of GetHealth. The caller frees it. */
char *health_member_reason(const HealthMember *member);
void health_add_member_problems(Health *h);
