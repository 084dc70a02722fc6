/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* When a host is about to start a domain that others could start, too, each of them notes a claim. For some seconds nobody can start the
 * domain there: libvirt's hook sees to that. Then the domain runs, and everybody can see where. */

#include "base.h"

#define START_LOCK_SUFFIX ".claimed" /* of a file beside that of the domain, in INTENT_LOG_DIR */
#define START_LOCK_USEC   (10 * USEC_PER_SEC)

/* dir: a descriptor of INTENT_LOG_DIR. */
bool start_lock_is_held(int dir, const char *uuid);
