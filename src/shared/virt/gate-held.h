/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The starts that the hook has refused, and that fenced-gate makes up for. */

#include "gate.h"

/* Like GATE_HELD_DIR, for the starts that libvirt does not repeat at the next boot. */
#define GATE_HELD_ONCE_DIR HOOK_STATE_DIR "/held"
/* fenced-gate's files for start_lease_write(). */
#define GATE_LEASE_DIR HOOK_RUN_DIR "/leases"
/* Exists while libvirt-guests.service starts. The hook writes to it if a failure of that unit may be ours. */
#define GATE_GUESTS_PATH HOOK_RUN_DIR "/guests"
/* The contents of GATE_OPEN after the override. */
#define GATE_OVERRIDDEN "overridden\n"

/* Returns 0 or a negative errno. */
int held_add(const char *uuid, bool once);
void held_remove(const char *uuid);
bool held_exists(const char *uuid);
bool held_is_once(const char *uuid);

bool gate_is_overridden(void);

/* True if the text of the executor's inventory shows a domain with this UUID or name as running on another host. */
bool inventory_text_runs_elsewhere(const char *text, const char *uuid, const char *name);
/* The same for the stored inventory. */
bool held_was_seen_elsewhere(const char *uuid, const char *name);
/* The number of domains that the stored inventory shows as running on this peer. -ENODATA: it has no complete list of that host. */
int inventory_count_running(uint32_t node);
