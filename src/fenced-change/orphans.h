/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Orphans are TCP connections that have outlived their process. The kernel goes on sending their data for minutes. */

#include "writes/disk-record.h"

/* Aborts the orphans to the disk's server that it does not answer. Returns 1 if none is left that can bring it a write, 0 if one is, or a negative
 * errno. A server that keeps one open is added to the domain's record. Blocks for seconds. */
int orphans_end(const QemuDomain *qemu, const RecordedDisk *disk);

/* For such a server. Returns 1 once it has greeted, closed or refused a new connection, and otherwise like orphans_end(). */
int orphans_ask_server(const RecordedDisk *disk);
