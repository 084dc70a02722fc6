/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The backend for fence agents. Its workers are fenced-delegate processes, one for each connection to its socket. */

#include "backends/backends.h"
#include "policy/settings.h"

/* Borrows the socket path. */
int delegate_new(sd_event *event, const char *socket_path, const Settings *s, Backend **ret);
