/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Keeps the definition of a domain across its kill. libvirt discards the live one when a domain stops: the hot-plugged devices, and all of a
 * transient domain. The kill proceeds even if it cannot be saved: a node that keeps running is worse than one that does not come back. */

#include "sources/observer.h"

typedef struct KeptDefinition {
        TimedCall *query; /* or NULL */
        Locations locations;
        bool is_needed;
} KeptDefinition;

/* True for a reboot, and for a transient domain, which an on request may bring back. */
bool definition_is_needed(const Observer *o, const IntentRecord *record);

/* Before the kill, and after the grant. Both functions also set what the IntentRecord says about the definition, since libvirt must not be
 * asked during its clean-up. */
KeptDefinition definition_query(const Observer *o, IntentFile *intent);
/* After the kill, since the storage pool of a disk may hang. Frees the query and the locations. */
void definition_take(const Observer *o, IntentFile *intent, KeptDefinition *kept);
