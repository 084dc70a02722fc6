/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Records domain lifecycle events as markers (migration-state.h), and logs failures. After a failure the "ended"
 * markers are unreliable, and fence-virt-hook-wrapper removes them. */

#include "base.h"

/* libvirt does not touch the domain until these return. lifecycle_prepare() returns -EALREADY if another host is starting
 * the domain (start-lock.h). */
int lifecycle_prepare(const char *name, const char *uuid);
int lifecycle_started(const char *name, const char *uuid);
int lifecycle_stopped(const char *name, const char *uuid);

/* Called when libvirtd starts, while the status files are still its predecessor's. Also removes expired markers. */
int lifecycle_daemon_start(void);

/* log_has_open_migration() for the domain's log. */
bool lifecycle_has_open_migration(const char *name);

/* An incoming migration. The domain is running, so its start lock is released. */
int lifecycle_migrate(const char *name, const char *uuid);
