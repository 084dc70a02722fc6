/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Runs a socket-activated worker, one process per executor connection (Accept=yes). These hold secrets, so core dumps
 * are disabled. */

#include "serve.h"

/* The whole of main(); returns the exit status. backend->open() gets the credentials directory. SIGTERM is blocked
 * during a job. */
int serve_socket(const Backend *b, const char *socket_unit);
