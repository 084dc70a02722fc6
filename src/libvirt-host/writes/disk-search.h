/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds the disks of a domain that another machine can reach, and records them (disk-record.h). Needs root. Accesses no file system that may be
 * remote. */

#include "qemu/pid-file.h"

typedef enum DiskSearchScope {
        SEARCH_INSTANCE = 0, /* the instance in the domain's status file, if there is one */
        SEARCH_OR_DEFINITION, /* else the stored definition, for a host whose hook may have missed the last instance */
} DiskSearchScope;

/* root: as in path_resolve(). Returns 0, or a negative errno if the record may be incomplete. */
[[nodiscard]] int disk_search(const char *root, const QemuDomain *qemu, DiskSearchScope scope);

typedef enum InstanceState {
        INSTANCE_RUNNING = 0, /* it is the process of the domain's PID file */
        INSTANCE_EXITING,
        INSTANCE_HALTED, /* see qemu/halted.h */
        INSTANCE_GONE,
} InstanceState;

[[nodiscard]] InstanceState instance_state(const QemuDomain *qemu, pid_t qemu_pid);
