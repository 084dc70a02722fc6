/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* One guest: a socket, a deadline and a conversation. Only channel.c and this read from and write to
 * guests. A peer frees itself when it ends. Its failure does not affect other peers. */

#include "datagram.h"
#include "listener.h"

/* Both functions take a seat. The caller has checked that there is one. */

/* fd: an accepted connection, which the peer owns, also on failure. */
void connection_accept(Listener *l, int fd, const Address *address);

/* udp_fd: the socket that received the datagram. The listener keeps it. */
void connection_call_back(Listener *l, int udp_fd, const Datagram *d);
