/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* fence-virtctl connect --remove: takes a host out of the cluster in this host's corosync.conf. */

#include "setup/site.h"

/* The site has only that host, and gets the others. Returns the exit status. */
int connect_remove(Site *s, uint64_t timeout_usec);
