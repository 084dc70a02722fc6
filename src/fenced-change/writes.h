/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Observes the end of the writes that exited instances of a domain have left, and takes their disks out of its record (disk-record.h). */

#include "ipc/change-protocol.h"
#include "writes/disk-search.h"

/* For CHANGE_AWAIT_WRITES. deadline_usec: CLOCK_MONOTONIC. What has not ended by then is still observed, by children. */
[[nodiscard]] ChangeReply writes_await(
        const QemuDomain *qemu, DiskSearchScope scope, uint64_t deadline_usec);

/* Returns when those children have seen their writes end. */
void writes_await_observers(void);
