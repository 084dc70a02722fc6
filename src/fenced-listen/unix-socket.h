/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Unix sockets, and what the kernel knows about the other end. */

#include "address.h"
#include "base.h"

/* Connects without waiting. *ret does not block. -EAGAIN when the queue of the socket is full. The
 * kernel gets exactly the bytes of the path, which seccomp-filter.h relies upon. */
int unix_socket_connect(const char *path, int *ret);

/* The process at the other end, as an address: equal for all its connections, or AF_UNSPEC. */
Address unix_socket_peer(int fd);

/* 0 when the other end has read everything, a positive number when not, else a negative errno. */
int unix_socket_unread(int fd);
