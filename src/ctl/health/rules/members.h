/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The verdict on each member: the executor's answer, narrowed by what the executor cannot see. It is derived here, and nowhere changed. */

#include "health/rules/model.h"

/* One for each of f->members. with_peers: also by the verdicts of the other hosts. */
HealthMember *members_judge(const HostFacts *f, bool with_peers);
void members_free(HealthMember *members, size_t n);
