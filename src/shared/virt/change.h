/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Executes the changes of change-protocol.h: in fenced-change for this host, and in workers for remote libvirt
 * hosts. */

#include "change-protocol.h"

#include <libvirt/libvirt.h>
#include <libvirt/virterror.h>

static inline void libvirt_domain_freep(virDomainPtr *d) {
        if (*d)
                (void) virDomainFree(*d);
}

#define _cleanup_domain_ _cleanup_(libvirt_domain_freep)

/* Return an error reply, with the given message or libvirt's last error. */
ChangeReply change_refuse(int error, const char *format, ...) _printf_(2, 3);
ChangeReply change_libvirt_failed(void);

/* directory: where the definitions of transient domains are saved, or NULL. */
ChangeReply change_domain(virConnectPtr c, const char *directory, ChangeKind kind, const char *uuid);

/* transient-definition.c saves the definitions of transient domains across a reboot. They contain display passwords. Only root
 * may write to the directory, since the domains in it get started. */

/* Also deletes old definitions. 0 or negative errno. */
int definition_keep(const char *directory, const char *uuid, const char *xml);
/* The caller frees the result. NULL: no definition. */
char *definition_find(const char *directory, const char *uuid);
