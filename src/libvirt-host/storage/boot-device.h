/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Finds the storage that holds a guest's operating system, from its definition. */

#include "basic/base.h"
#include "basic/xml.h"

/* True for a <disk> that is neither a CD-ROM nor a floppy disk. */
bool device_is_hard_disk(const xmlNode *device);

/* The first hard disk or passed-through device that the guest tries to boot from, or NULL. Removable media and the network are skipped:
 * they usually precede the disk only for an installation. */
const xmlNode *boot_device_find(const xmlNode *domain);

/* True if the guest may have this <filesystem> as its root file system. */
bool folder_may_be_root(const xmlNode *filesystem);
