/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "health/rules/model.h"

/* Adds the field STOPPED_FIELD to this host's verdict, unless the facts are incomplete. */
#define STOPPED_FIELD "stopped"
void stayed_off_put_facts(json_object *verdict, const HostFacts *f);

/* True if the model has that warning for the member, for any host. */
bool health_member_has_stayed_off(const Health *h, const HealthMember *member);
