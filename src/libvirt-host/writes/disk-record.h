/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Records the disks that an instance of a domain may still write to. Such a write can outlive QEMU and all of libvirt's files. A disk stays
 * in the record until fenced-change has seen its writes end. Root writes the record, and every user can read it. */

#include "qemu/pid-file.h"
#include "writes/instance-ids.h"
#include "writes/write-rule.h"

#include <limits.h>

/* For the servers to which those of the definition refer QEMU. */
#define ANY_SERVER "*"
/* For a SCSI generic device, which has no target. */
#define HOSTDEV_TARGET "hostdev"

typedef struct DiskKey {
        pid_t qemu_pid; /* identifies the instance; 0 if the disk comes from the stored definition */
        uint32_t source; /* a hash of how the definition names the disk */
        unsigned part; /* a disk may have several servers */
} DiskKey;

typedef struct RecordedDisk {
        DiskKey key;
        DiskTraits traits; /* of which the medium, is_direct and is_awaited are kept */
        uid_t uid; /* of QEMU, or 0 */
        gid_t gid;
        dev_t device; /* the disk itself, or its file system; 0 for a device that has lost its name */
        uint16_t first_port, last_port; /* of the server */
        char target[32]; /* such as "vdb" */
        char place[PATH_MAX]; /* a path, or the server */
} RecordedDisk;

/* Keeps an earlier entry with that key. 0 or a negative errno. */
int disk_record_add(const QemuDomain *qemu, const RecordedDisk *disk);
void disk_record_remove(const QemuDomain *qemu, DiskKey key);
[[nodiscard]] bool disk_record_has(const QemuDomain *qemu, DiskKey key);

/* Stops at the first result other than 0, and returns it. -EBADMSG for an entry that cannot be understood. */
typedef int (*DiskVisitor)(const QemuDomain *qemu, const RecordedDisk *disk, void *userdata);
int disk_record_each(const QemuDomain *qemu, DiskVisitor visit, void *userdata);

/* False also if the record cannot be read. This and the next leave out the instance `ignored_qemu_pid` (0: none). */
[[nodiscard]] bool disk_record_is_empty(const QemuDomain *qemu, pid_t ignored_qemu_pid);

/* Such as "vda (/mnt/filer/web1.img), vdb (/dev/mapper/data)", or "". */
void disk_record_describe(const QemuDomain *qemu, pid_t ignored_qemu_pid, char *ret, size_t size);

/* The disks of an instance are final once they have been recorded after its exit. That matters until libvirt has cleaned up. */
int disk_record_set_final(const QemuDomain *qemu, pid_t qemu_pid);
[[nodiscard]] bool disk_record_is_final(const QemuDomain *qemu, pid_t qemu_pid);
void disk_record_forget_final(const QemuDomain *qemu);

/* Replaces those of the instance. After a failure, it has none. */
void disk_record_set_ids(const QemuDomain *qemu, pid_t qemu_pid, const InstanceIds *ids);
/* All zero if there are none. */
InstanceIds disk_record_get_ids(const QemuDomain *qemu, pid_t qemu_pid);

/* Forgets the IDs of the instances that have neither a process nor a disk left, and then calls helper_record_prune(). */
void disk_record_prune(const QemuDomain *qemu);
