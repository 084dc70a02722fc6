/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The numbers by which the kernel still attributes a socket or a lock to a guest after its exit. They can be found only while it runs, so
 * they are kept with its disks (disk-record.h). */

#include "disks/mounts.h"

enum { INSTANCE_CGROUPS_MAX = 320 };

typedef struct InstanceIds {
        uint32_t threads; /* a hash of its vCPUs and I/O threads, each of which may have a cgroup */
        dev_t private_dev; /* the /dev of its mount namespace; 0 if it uses the host's */
        size_t n_cgroups; /* 0 unless the guest has cgroups of its own */
        uint32_t cgroups
                [INSTANCE_CGROUPS_MAX]; /* their inode numbers, which are the lower half of their IDs */
} InstanceIds;

/* Leaves out what cannot be told. The result counts only if the process still runs afterwards. root: as in path_resolve(). */
InstanceIds instance_ids_find(const char *root, const Mounts *host_mounts, pid_t qemu_pid);

[[nodiscard]] bool instance_has_cgroup(const InstanceIds *ids, uint64_t cgroup);
