/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The start lock. Before a host starts a domain that other hosts could start too, each of them creates a lock file, and
 * libvirt's hook refuses to start the domain there for a few seconds. By then it is running, and lookups find it. */

#include "base.h"

#define START_LOCK_SUFFIX ".claimed" /* appended to the UUID, in INTENT_LOG_DIR */
#define START_LOCK_USEC   (10 * USEC_PER_SEC)

/* dir: a descriptor of INTENT_LOG_DIR. */
bool start_lock_is_held(int dir, const char *uuid);
