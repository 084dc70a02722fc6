/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The end of the writes that QEMU has sent to the server of a network disk. The checks block for seconds, and return like those of barriers.h. */

#include "writes/connections.h"
#include "writes/disk-record.h"

/* For WRITE_END_CONNECTIONS. A server that is reachable, but does not work, is added to the domain's record. The watch begins
 * as zeros, and is kept from call to call. */
[[nodiscard]] int server_end_connections(
        const QemuDomain *qemu, const RecordedDisk *disk, ConnectionWatch *watch);

/* Has the servers drop the connections that the watch has aborted while the path was down. Blocks until they answer, or for an hour. */
void server_reset_aborted(const ConnectionWatch *watch);

/* For WRITE_END_SERVER_ANSWERS. */
[[nodiscard]] int server_has_recovered(const RecordedDisk *disk);
