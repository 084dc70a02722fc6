/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Executes the changes of change-protocol.h: in fenced-change for this host, and in workers for remote libvirt
 * hosts. */

#include "qemu/destroy.h"

static inline void libvirt_domain_freep(virDomainPtr *domain) {
        if (*domain)
                (void) virDomainFree(*domain);
}

#define _cleanup_domain_ _cleanup_(libvirt_domain_freep)

/* Sets up the library, so that it does not print its errors: we report them in replies. 0 or -EIO. */
int libvirt_initialize(void);

/* Return an error reply, with the given message or libvirt's last error. */
[[nodiscard]] ChangeReply change_refuse(int error, const char *format, ...) _printf_(2, 3);
[[nodiscard]] ChangeReply change_libvirt_failed(void);

typedef struct ChangeContext {
        /* Whether live definitions are saved and used during a reboot. False in a worker, which then does not speed up the kill of a hung
         * QEMU either. */
        bool has_definitions;
        uint64_t budget_end_usec; /* see KILL_BUDGET_USEC (CLOCK_MONOTONIC) */
        DestroyHandler handler;
        void (*keep_from_status)(const char *uuid); /* saves the live definition without libvirt, or NULL */
} ChangeContext;

[[nodiscard]] ChangeReply change_domain(
        virConnectPtr connection, const ChangeContext *context, ChangeKind kind, const char *uuid);
/* The verb for a change of a domain, such as "kill". */
const char *change_describe(ChangeKind kind);

/* The flags of timed_call_get_xml() for the definition that a domain runs with, including display passwords. */
#define LIVE_DEFINITION_FLAGS (VIR_DOMAIN_XML_SECURE | VIR_DOMAIN_XML_MIGRATABLE)

/* Boots a domain from its live definition. If libvirt refuses that, a persistent domain boots from its stored one. The error of any start is
 * VIR_ERR_OPERATION_ABORTED if a signal has ended the new QEMU. */
[[nodiscard]] ChangeReply change_restart(virConnectPtr connection, const char *uuid, const char *xml);

/* Returns a copy of a live definition without what existed only for that instance, or NULL. The
 * caller wipes and frees it. */
char *definition_for_restart(const char *live_xml);

/* These save live definitions across a reboot. Only root may write to their directories, since these domains
 * get started. Those of persistent domains are kept apart, so that a domain that is undefined meanwhile stays off. */

/* Also deletes old definitions. 0 or negative errno. */
int definition_keep(bool persistent, const char *uuid, const char *xml);
/* The caller frees the result. NULL: no definition. */
char *definition_find(bool persistent, const char *uuid);
