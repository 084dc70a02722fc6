/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "health/rules/model.h"

/* The finding that the cluster of this group has a node which was not added, by the name of that node or its domain; or NULL. */
const Finding *unadded_node_find(const HostFacts *f, const char *group, const char *target);

void unadded_node_cure(const HostFacts *f, const HealthMember *members, const Finding *seen, Problem *p);
