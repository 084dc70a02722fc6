/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Socket I/O for a single request over TCP, vsock or a multicast callback. A connection frees itself when it closes.
 * Its failure does not affect other connections. */

#include "datagram.h"
#include "listener.h"

/* Both functions take a slot. The caller has checked the limits. */

/* Takes ownership of the accepted socket fd, even on failure. */
void connection_accept(Listener *l, int fd, const Address *address);

/* udp_fd: the socket that received the datagram. The listener keeps it. */
void connection_call_back(Listener *l, int udp_fd, const Datagram *d, const Sender *sender);
