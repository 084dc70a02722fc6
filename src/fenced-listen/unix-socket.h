/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Connects unix sockets, and queries the kernel about their other end. */

#include "address.h"
#include "base.h"

/* Connects a non-blocking socket. -EAGAIN if the backlog is full. The address length covers exactly the path, without a
 * NUL; seccomp-filter.h relies on that. */
int unix_socket_connect(const char *path, int *ret);

/* The process at the other end, as an address: equal for all its connections, or AF_UNSPEC. */
Address unix_socket_peer(int fd);

/* 0 when the other end has read everything, a positive number when not, else a negative errno. */
int unix_socket_unread(int fd);
