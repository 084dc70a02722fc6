/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Keeps local users from locking fence-virt out of libvirt by exhausting its client limits. */

#include "ipc/ipc.h"
#include "qemu/daemon-uri.h"

/* Frees connection slots whenever the daemon reaches a limit, until the peer of fd hangs up or the process is asked to
 * terminate. Whenever a limit may stay raised, the process ends with a failure, for OnFailure= of its unit. */
void client_slots_keep_free(const DaemonUri *uri, int fd);

/* Restores the limits that such a process has left raised. Waits for as long as libvirt hangs. Logs its errors. */
int client_slots_restore_abandoned(void);
