/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What must be the same on all connected hosts, beyond the groups and keys that the executors compare. */

#include "policy/settings.h"
#include "util/group-file.h"
#include "util/output.h"

/* These add entries to an object: a description such as "Never=", and a digest that does not depend on order and spelling. */
void common_settings_put(json_object *digests, const Settings *s);
#define COMMON_NODES_PREFIX "Nodes= of group "
void common_nodes_put(json_object *digests, const GroupFile *g);
/* Leaves out a file that cannot be read. */
void common_corosync_put(json_object *digests);

/* The first description that both have, with different digests; or NULL. */
const char *common_find_difference(json_object *a, json_object *b);
