/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Notes in migration-state.h what happens to domains. Failures are logged here. After a failure, the
 * earlier notes about ends are unreliable, and 50-fence-virt removes them. */

#include "base.h"

/* For the calls of the hook. Until the call returns, libvirt does not touch the domain. witness_prepare(): -EALREADY when another host is
 * starting the domain (start-lock.h). */
int witness_prepare(const char *name, const char *uuid);
int witness_started(const char *name, const char *uuid);
int witness_stopped(const char *name, const char *uuid);

/* For a libvirtd that starts and has not looked at its domains yet: their status is from its
 * predecessor. Also removes records that nobody needs any more. */
int witness_daemon_start(void);

/* log_has_open_migration() for the domain's log. */
bool witness_open_migration(const char *name);

/* An incoming migration. The domain is running, so its start lock has served its purpose and is released. */
int witness_migrate(const char *name, const char *uuid);
