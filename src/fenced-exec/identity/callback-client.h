/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Asks fenced-callback to connect to a guest (callback-protocol.h). The executor does this rather than the listener, so that only guests with
 * a signed and admitted request are connected to. */

#include "audit/fence-request.h"

#define NO_CALLBACK_REASON "cannot connect back to the guest: restart fence-virt-callback.socket"

/* Does not block. Returns the descriptor over which fenced-callback sends the connection, or a negative errno if it does not listen. Closing
 * that cancels a request that it has not read yet. */
int callback_request(const char *socket_path, const Requester *guest, uint16_t port, uint64_t deadline_usec);
