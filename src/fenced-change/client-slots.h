/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Keeps local users from locking fence-virt out of libvirt by exhausting its client limits. */

#include "daemon-uri.h"
#include "ipc.h"

/* Frees connection slots whenever the daemon reaches a limit, until the peer of fd hangs up. */
void client_slots_keep_free(const DaemonUri *uri, int fd, IpcFraming framing);
