/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Orphans are TCP connections that have outlived their process. The kernel goes on sending their data for minutes. */

#include "writes/disk-record.h"

/* Aborts the orphans to the disk's server that it does not answer. Returns 1 if none is left that can bring it a write, 0 if one is, or a negative
 * errno. May block in the resolver. */
int orphans_end(const RecordedDisk *disk);
