/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* What libvirt's files on this host say about a member. Only root can read them. */

#include "qemu/quiet.h"
#include "util/domain-channel.h"

typedef enum MissingKind { MISSING_FILE, MISSING_BACKING_FILE, MISSING_MEDIUM, MISSING_BRIDGE } MissingKind;

/* Something that a definition names, and that this host lacks. */
typedef struct MissingFile {
        MissingKind kind;
        const char *role; /* such as "disk" */
        const char *path;
        const char *target; /* the drive of a medium */
} MissingFile;

typedef enum ResourceKind {
        RESOURCE_NONE = 0,
        RESOURCE_NETWORK,
        RESOURCE_POOL,
        _RESOURCE_KIND_MAX
} ResourceKind;

typedef struct InactiveResource {
        ResourceKind kind;
        const char *name;
        bool is_defined;
} InactiveResource;

/* What would keep libvirt from starting a definition. */
typedef struct StartObstacles {
        MissingFile *missing;
        size_t n_missing;
        InactiveResource resource; /* the first one */
} StartObstacles;

static inline bool has_start_obstacle(const StartObstacles *o) {
        return o->n_missing > 0 || o->resource.kind != RESOURCE_NONE;
}

typedef struct DefinitionFacts {
        bool is_read;
        bool has_channel, has_controller, has_vsock, has_volatile_tpm; /* see Channels */
        const char *unserved, *flaw; /* likewise */
        StartObstacles obstacles; /* those of the stored one only if the live one has any, or is missing */
} DefinitionFacts;

typedef struct GuestInterface {
        const char *device; /* its tap or macvtap device; "" if it has none, as with a PCI device */
        const char *mac;
        const char *switch_name; /* its bridge of Open vSwitch, or NULL */
} GuestInterface;

typedef struct DomainFacts { /* NOLINT(clang-analyzer-optin.performance.Padding): ordered by meaning */
        DefinitionFacts live, stored;
        bool is_transient;
        /* It has migrated away some seconds ago or earlier, and no connected host has reported its arrival. */
        bool is_unaccounted;

        /* Only for one that runs here: */
        ChannelLink link;
        bool can_reattach; /* see domain_channel_can_reattach() */
        GuestInterface *interfaces;
        size_t n_interfaces;
        DomainFiles files;
        uint64_t aborted_usec; /* see log_end() */
} DomainFacts;
