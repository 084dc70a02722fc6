/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Parses Backend=, which selects the domains that guests can fence, and resolves Backend=auto. */

#include "base.h"

typedef enum BackendKind {
        BACKEND_AUTO, /* until settings_choose_backend() */
        BACKEND_RHEVM, /* the domains of a RHEV or RHV manager */
        BACKEND_OVIRT, /* the domains of an oVirt engine */
        BACKEND_CLUSTER, /* those on this host and the other nodes in corosync.conf */
        BACKEND_AMQP, /* those on this host and the others in [Amqp] Hosts= */
        BACKEND_DELEGATE, /* those in delegate.conf, through fence agents */
        BACKEND_LIBVIRT, /* those on this host */
        _BACKEND_KIND_MAX,
} BackendKind;

const char *backend_kind_name(BackendKind c);

/* A ConfParser for a BackendKind. */
int backend_kind_parse(const char *value, void *target, const char **reason);

/* True if an external system executes all requests, and the local libvirt only identifies requesters. */
bool backend_kind_is_remote(BackendKind c);
/* True if peer hosts execute requests for their own domains. */
bool backend_kind_has_peers(BackendKind c);

/* The first backend that this host is set up for. root: "", or a test's root directory. only_host: no other host runs
 * this host's guests. *ret_why is static. */
BackendKind backend_kind_detect(const char *root, bool only_host, const char **ret_why);

/* rhevm is valid only on RHEV and RHV hosts. */
bool backend_kind_fits(BackendKind c, const char *root);

/* The meson feature that this backend needs and this build lacks, or NULL. */
const char *backend_kind_missing_feature(BackendKind c);
