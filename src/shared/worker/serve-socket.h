/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Workers that systemd starts, one process for each connection of the executor (Accept=yes). They have
 * secrets, and leave no core. */

#include "serve.h"

/* Is all that main() does. backend->open() gets the directory of credentials. Returns the exit status.
 * systemd may stop the process, but not within a job. */
int serve_socket(const Backend *b, const char *socket_unit);
