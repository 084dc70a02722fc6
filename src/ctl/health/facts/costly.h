/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The facts that only doctor and test gather, since they need a program, libvirt, a name server, a file server or a BMC, or much of the journal.
 * They explain a failure of the status, and never are the only sign of one. */

#include "journal/history.h"
#include "util/domain-probe.h"

#include <sys/types.h>

typedef enum FileRole { FILE_OF_SETTINGS, FILE_OF_KEY, FILE_OF_LEGACY_KEY, FILE_OF_PASSWORDS } FileRole;

typedef struct FileAccess {
        const char *path;
        FileRole role;
        uid_t uid;
        gid_t gid;
        mode_t mode; /* with the type */
} FileAccess;

/* The result of "fenced-exec --check". */
typedef struct
        ConfigurationCheck { /* NOLINT(clang-analyzer-optin.performance.Padding): ordered by meaning */
        int error; /* why it could not be run, or 0 */
        const char *rejection; /* its error, or NULL */
        const char **warnings;
        size_t n_warnings;
        const char **misnamed_groups; /* the paths of groups whose names do not end in .conf */
        size_t n_misnamed_groups;
        const char **key_names;
        size_t n_key_names;

        /* Only after a rejection: */
        bool names_unreadable_certificate;
        uid_t uid; /* of the executor */
        gid_t gid;
        FileAccess *files;
        size_t n_files;
} ConfigurationCheck;

/* An image whose owner libvirt resets when its domain stops, and which is shared or does not answer. */
typedef struct SharedImage {
        size_t member; /* its index */
        const char *path;
        const char *filesystem; /* NULL if it has not answered */
        const char *owner; /* of its QEMU, as chown(1) takes it; or NULL */
        bool is_defined; /* the stored definition lacks the label, and not only the instance */
        const char *script; /* for sed(1), which adds it there; or NULL */
} SharedImage;

enum { IMAGE_TIMEOUT_SEC = 3 };

typedef enum NameResolution {
        NAME_UNRESOLVED = 0,
        NAME_OF_LOOPBACK,
        NAME_OF_THIS_HOST,
        NAME_OF_ANOTHER_HOST,
} NameResolution;

/* A name in place of an address in corosync.conf. */
typedef struct LinkName {
        const char *node, *name;
        bool is_own;
        NameResolution resolution;
} LinkName;

typedef struct FailedPowerCheck {
        char *host, *error;
} FailedPowerCheck;

typedef struct CostlyFacts { /* NOLINT(clang-analyzer-optin.performance.Padding): ordered by meaning */
        ConfigurationCheck configuration;
        const DomainProbe *libvirt; /* NULL if it was not asked, or has not answered */
        SharedImage *images;
        size_t n_images;
        LinkName *link_names;
        size_t n_link_names;
        FailedPowerCheck *failed_power_checks;
        size_t n_failed_power_checks;
        const MemberHistory *history; /* one for each member. NULL without a journal */
} CostlyFacts;
