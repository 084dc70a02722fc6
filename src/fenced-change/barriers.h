/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Waits for the kernel to complete the writes that an exited process has left for a file or a block device. These write nothing of their own.
 * They block for as long as the storage hangs, even after SIGKILL, so call them in a child. Each returns 1 once the writes have ended, 0 if it
 * should be called again, or a negative errno. See WriteEnd. */

#include "writes/disk-record.h"

[[nodiscard]] int barrier_writeback(const RecordedDisk *disk);
[[nodiscard]] int barrier_device_idle(const RecordedDisk *disk);
/* One of those two for every block device of the host. */
[[nodiscard]] int barrier_for_each_device(
        const RecordedDisk *disk, int (*barrier)(const RecordedDisk *disk));
[[nodiscard]] int barrier_file_idle(const RecordedDisk *disk);
[[nodiscard]] int barrier_file_synced(const RecordedDisk *disk);
