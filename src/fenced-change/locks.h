/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* An asynchronous request keeps QEMU's open file, and that keeps the lock which QEMU takes on each disk that it may write. So once the
 * guest's lock has gone, its requests have ended, however busy others keep the disk. False is no evidence of anything. */

#include "writes/disk-record.h"

/* fd: the image. Other guests of a shareable disk have the same lock. */
[[nodiscard]] bool locks_left_file(const RecordedDisk *disk, int fd);

/* For a guest with a /dev of its own, whose nodes nobody else can have locked. */
[[nodiscard]] bool locks_left_device(const RecordedDisk *disk, const InstanceIds *guest);
