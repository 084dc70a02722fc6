/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Judges from libvirt's files and the hook's markers whether a domain is quiet, without asking libvirt. Needs root.
 *
 * libvirt goes on when it cannot write a file, so neither the status in /run nor the log in /var is believed alone. This assumes that they
 * are not both stale. */

#include "qemu/domain-status.h"
#include "qemu/migration-state.h"

typedef struct ActivitySample {
        Activity activity;
        DomainStatus status; /* zero if it cannot be read */
        char start_time[LOG_TIME_SIZE];
        char marker_stamp[MARKER_STAMP_SIZE];
} ActivitySample;

ActivitySample activity_sample(const char *name, const char *uuid);

/* Call after QEMU has exited. True if that instance was quiet before, and nothing has begun since. */
bool activity_stayed_quiet(const char *name, const char *uuid, const ActivitySample *before);

bool log_rules_out_migration(const char *name);

/* These look at storage that may hang, and give up after half a second. */

typedef enum Presence { PRESENCE_UNKNOWN = 0, PRESENCE_NO, PRESENCE_YES, _PRESENCE_MAX } Presence;

Presence domain_has_image(const char *name);
Presence domain_has_checkpoints(const char *name);
/* For a stopped domain: its log ends with a migration. */
Presence domain_has_departed(const char *name);
