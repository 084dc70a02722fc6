/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Executes the changes of change-protocol.h: in fenced-change for this host, and in workers for remote libvirt
 * hosts. */

#include "timed-call.h"

static inline void libvirt_domain_freep(virDomainPtr *d) {
        if (*d)
                (void) virDomainFree(*d);
}

#define _cleanup_domain_ _cleanup_(libvirt_domain_freep)

/* Return an error reply, with the given message or libvirt's last error. */
ChangeReply change_refuse(int error, const char *format, ...) _printf_(2, 3);
ChangeReply change_libvirt_failed(void);

/* directory: where fenced-change saves live definitions during a reboot. NULL in a worker, which then does not speed up
 * the kill of a hung QEMU either (hung-qemu.h). budget_end_usec: see KILL_BUDGET_USEC (CLOCK_MONOTONIC). */
ChangeReply change_domain(
        virConnectPtr c, const char *directory, ChangeKind kind, const char *uuid, uint64_t budget_end_usec);

/* The flags of timed_call_get_xml() for the definition that a domain runs with, including display passwords. */
#define LIVE_DEFINITION_FLAGS (VIR_DOMAIN_XML_SECURE | VIR_DOMAIN_XML_MIGRATABLE)

/* Boots a domain from its live definition. If libvirt refuses that, a persistent domain boots from its stored one. */
ChangeReply change_restart(virConnectPtr c, const char *uuid, const char *xml);

/* restart-definition.c: returns a copy of a live definition without what existed only for that instance, or NULL. The
 * caller wipes and frees it. */
char *definition_for_restart(const char *live_xml);

/* saved-definition.c saves live definitions across a reboot. Only root may write to the directory, since the domains in
 * it get started. Those of persistent domains are kept apart, so that a domain that is undefined meanwhile stays off. */

/* Also deletes old definitions. 0 or negative errno. */
int definition_keep(const char *directory, bool persistent, const char *uuid, const char *xml);
/* The caller frees the result. NULL: no definition. */
char *definition_find(const char *directory, bool persistent, const char *uuid);
void definition_forget(const char *directory, const char *uuid);
