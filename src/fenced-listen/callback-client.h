/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Receives the reply of fenced-callback, which connects to guests (callback-protocol.h). */

#include "base.h"

/* Returns 0 if there is no reply yet, and a negative errno if none will come. Returns 1 for a reply: either *ret_socket
 * is a non-blocking, connecting socket that the caller owns, or it is -1 and *ret_error is an errno. */
int callback_take(int fd, int *ret_socket, int *ret_error);
