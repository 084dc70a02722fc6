/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The last map of UUIDs that was printed for the fence device of each group. A domain that is created again may get another UUID, which the
 * device would not know. Each group has a file in CTL_STATE_DIR, whose lines have a UUID, a space and the domain's name. */

#include "util/host-map.h"

/* Skips the entries that lack a name or a UUID. Without any other, it removes the file. */
int printed_map_store(const char *group, const HostMapEntry *entries, size_t n);

void printed_maps_each(void (*visit)(const char *group, const char *name, const char *uuid, void *userdata),
        void *userdata);
