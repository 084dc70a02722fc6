/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

#include "daemon-uri.h"
#include "ipc.h"

/* Makes room whenever the daemon accepts no new connections, until the other end of fd hangs up. */
void client_slots_keep_free(const DaemonUri *uri, int fd, IpcFraming framing);
