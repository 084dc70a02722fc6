/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The facts in our own files: the hook's markers, the leases of starts, and the intent log. */

#include "sources/observer.h"

void observe_markers(Observer *o);
void observe_starts(Observer *o);
void observe_intent(Observer *o);

/* Like migration_state_read(), but ignores stale markers, and is MIGRATION_UNKNOWN where our hook does not run. */
MigrationState libvirt_migration_state(const Libvirt *libvirt, const char *uuid, uint64_t *ret_usec);

/* True if the hook has seen the domain leave for another host. */
bool libvirt_has_migrated_away(const Libvirt *libvirt, const char *uuid);
