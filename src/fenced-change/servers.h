/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The end of the writes that QEMU has sent to the server of a network disk. Both block for seconds, and return like those of barriers.h. */

#include "writes/disk-record.h"

/* For WRITE_END_CONNECTIONS. A server that is reachable, but does not work, is added to the domain's record. */
[[nodiscard]] int server_end_connections(const QemuDomain *qemu, const RecordedDisk *disk);

/* For WRITE_END_SERVER_ANSWERS. */
[[nodiscard]] int server_has_recovered(const RecordedDisk *disk);
