/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What the workers remember about calls that libvirt has not answered. "Recent" is five seconds. domain: a name, a UUID, or "". */

#include "libvirt/connection.h"

void silence_record(const char *domain);
bool silence_is_recent(void);
bool silence_was_about(const char *domain);
/* False if libvirt accepts a connection, and so is only busy with a domain. May take CALL_LIMIT_USEC. */
bool silence_is_total(const Libvirt *libvirt);
