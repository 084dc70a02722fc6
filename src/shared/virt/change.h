/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Changes domains: for fenced-change on this host, and for workers on other hosts. */

#include "change-protocol.h"

#include <libvirt/libvirt.h>
#include <libvirt/virterror.h>

static inline void libvirt_domain_freep(virDomainPtr *d) {
        if (*d)
                (void) virDomainFree(*d);
}

#define _cleanup_domain_ _cleanup_(libvirt_domain_freep)

/* An answer with an error of ours, or with libvirt's last error. */
ChangeReply change_refuse(int error, const char *format, ...) _printf_(2, 3);
ChangeReply change_libvirt_failed(void);

/* Does any change of a domain. directory: where definitions are kept; NULL: nowhere. */
ChangeReply change_domain(virConnectPtr c, const char *directory, ChangeKind kind, const char *uuid);

/* definition.c keeps definitions of domains that libvirt forgets when they are killed. They contain
 * passwords of displays. Only root may write to the directory: what is in it gets started. */

/* Also deletes old definitions. 0 or negative errno. */
int definition_keep(const char *directory, const char *uuid, const char *xml);
/* The caller frees the result. NULL: no definition. */
char *definition_find(const char *directory, const char *uuid);
