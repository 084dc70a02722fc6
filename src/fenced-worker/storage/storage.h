/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Can another host run a domain that is shut off here, with the disks that it writes to? */

#include "base.h"

typedef struct StorageHost {
        /* "" for this host; in tests a directory with another one's proc, sys, run and files */
        const char *root;
        /* The path of a volume in a libvirt storage pool, owned by the caller. NULL: not found. */
        char *(*find_volume)(const char *pool, const char *volume, void *userdata);
        void *userdata;
} StorageHost;

enum { STORAGE_WHY_SIZE = 160 };

/* True when only this host can run the domain: it writes to a disk, and only this host reaches the
 * disks that it writes to. That does not tell whether the domain was moved together with its disks.
 * `xml` is virDomainGetXMLDesc() of the inactive domain. What cannot be found out counts as shared.
 *
 * Otherwise ret_why is a clause for an error message, in printable UTF-8: "its disk vda
 * (/srv/vm/web1.qcow2) is on nfs4, which other hosts may reach".
 *
 * Reads the host's mount table, /sys and udev's records. Needs no privilege and no /dev. Never
 * touches a file system that another host may serve, so it cannot hang with one. */
bool storage_is_local(const char *xml, const StorageHost *host, char ret_why[static STORAGE_WHY_SIZE]);
