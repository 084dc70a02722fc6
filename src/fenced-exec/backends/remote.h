/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The backends for an oVirt engine and for fence agents. Their workers are fenced-manager and fenced-delegate processes, one for each
 * connection to a socket. systemd starts them outside the executor's sandbox, with network access and the passwords. */

#include "backends/backend.h"
#include "policy/settings.h"

/* For the settings' backend, which must be remote. Borrows the path of its socket. */
int remote_backend_new(sd_event *event, const char *socket_path, const Settings *settings, Backend **ret);
