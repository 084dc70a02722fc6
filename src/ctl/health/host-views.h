/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The hosts of the model, as several verbs show them. */

#include "health/rules/host-loss.h"
#include "health/rules/model.h"

/* HEALTH_UNKNOWN is null. */
void health_put_answer(json_object *parent, const char *key, HealthAnswer answer);
/* The "hosts" array of the JSON documents. */
json_object *health_hosts_to_json(const Health *h);
