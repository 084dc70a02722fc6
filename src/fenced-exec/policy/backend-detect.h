/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Backend=: whose domains guests may fence, and what "auto" means on this host. */

#include "base.h"

typedef enum BackendKind {
        BACKEND_AUTO, /* until settings_choose_backend() */
        BACKEND_RHEVM, /* those of the manager of RHEV or RHV, through it */
        BACKEND_OVIRT, /* those of an oVirt engine, through it */
        BACKEND_CLUSTER, /* those of this host, and of the other nodes in corosync.conf */
        BACKEND_AMQP, /* the same, and of the other hosts in [Amqp] Hosts= */
        BACKEND_DELEGATE, /* those in delegate.conf, through fence agents */
        BACKEND_LIBVIRT, /* those of this host */
        _BACKEND_KIND_MAX,
} BackendKind;

const char *backend_kind_name(BackendKind c);

/* A ConfParser for a BackendKind. */
int backend_kind_parse(const char *value, void *target, const char **reason);

/* Does something else carry out all orders, so that libvirt on this host only says who asks? */
bool backend_kind_is_remote(BackendKind c);
/* Do other hosts carry out orders for their domains? */
bool backend_kind_has_peers(BackendKind c);

/* The first backend that this host is set up for. root: "", or the directory that a test takes for this host. only_host: no
 * other host runs its guests. *ret_why is static. */
BackendKind backend_kind_detect(const char *root, bool only_host, const char **ret_why);

/* rhevm is only for hosts of RHEV and RHV. */
bool backend_kind_fits(BackendKind c, const char *root);

/* The meson feature that this backend needs and this build lacks, or NULL. */
const char *backend_kind_missing_feature(BackendKind c);
