/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "health/rules/model.h"

/* What a model of health_load_host() tells the peers. The caller releases it. */
json_object *health_own_verdict(const Health *h);
/* It belongs to the verdict. */
const char *health_verdict_text(json_object *verdict);

bool site_peer_has_removed_key(const HostFacts *f, const char *host, const char *key);
/* Adds what the peers have found to a complete model of this host, and replaces its verdict. */
void health_combine_site(Health *h);
