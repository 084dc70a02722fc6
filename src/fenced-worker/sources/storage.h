/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Whether another host can reach the disks of a domain. */

#include "sources/observer.h"
#include "storage/storage.h"

void observe_storage(Observer *o);

/* Reads the exports and mount points once, for many domains. The result is empty if that fails. */
Locations libvirt_locate_host(Libvirt *libvirt);
/* True if another host may have access to the domain's disks, or if libvirt does not tell them in time. host: only those
 * locations, and the mounts. */
bool libvirt_is_shared(Libvirt *libvirt, virDomainPtr domain, const StorageHost *host);
/* The same for a definition, which may be NULL. Starts a fenced-change of its own. */
bool libvirt_definition_is_shared(Libvirt *libvirt, const char *xml, bool may_have_copy);

/* The same in two steps, which spares a reboot that start: the worker's fenced-change is busy after a kill. The first keeps to
 * KILL_BUDGET_USEC, and its result is empty if it fails. */
Locations libvirt_locate_before_kill(Libvirt *libvirt, const char *name);
bool libvirt_located_is_shared(Libvirt *libvirt, const char *xml, const Locations *locations);
