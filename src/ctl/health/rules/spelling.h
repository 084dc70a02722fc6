/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds the names that were probably meant in the group files. These amend a problem only if the costly facts are there. */

#include "health/rules/model.h"

void spelling_explain_member(const HostFacts *f, const HealthMember *absent, Problem *p);
/* The subject of the problem is the missing key. */
void spelling_explain_key(const HostFacts *f, Problem *p);
