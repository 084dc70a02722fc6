/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Asks fenced-callback to connect to a guest (callback-protocol.h). The executor does this rather than the listener, so
 * that only guests with a signed and admitted request are connected to. */

#include "policy/requester.h"

/* Does not block. fenced-callback sends the guest connection over *ret_fd, which the caller passes to the listener and
 * then closes. Returns a negative errno if nothing listens at `path`. */
int callback_ask(const char *path, const Requester *guest, uint16_t port, int *ret_fd);
