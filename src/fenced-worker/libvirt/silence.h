/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What the workers remember about calls that libvirt has not answered. "Recent" is five seconds. domain: a name, a UUID, or "". */

#include "libvirt/connection.h"

void silence_record(const char *domain);
/* After any call that was cut off, and before one that may wait long. */
void silence_suspect_hook(void);
bool silence_is_recent(void);
bool silence_was_about(const char *domain);
/* Before a lookup of the domain, or a list ("", which is any). While a hook has a domain locked, such a call would keep a thread of libvirtd
 * even after it is cut off, and a lookup would block every other domain's start. So this waits in its place, under the same limit. */
void silence_await_hook(Libvirt *libvirt, const char *domain);
/* False if libvirt accepts a connection, and so is only busy with a domain. May take CALL_LIMIT_USEC. */
bool silence_is_total(const Libvirt *libvirt);
