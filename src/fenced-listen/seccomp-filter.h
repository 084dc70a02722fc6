/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* The seccomp filters that a listener installs before it reads untrusted input. They limit what a compromised
 * listener can do with its sockets, which belong to the host's network namespace and outlive the process. */

#include "basic/base.h"
#include "basic/names.h"

#include <sys/un.h>

/* The only address length that connect() still accepts, that of EXEC_SOCKET_NAME. Network addresses are longer:
 * at least 12 bytes, and 16 for IPv4 and vsock. */
enum { EXEC_ADDRESS_SIZE = offsetof(struct sockaddr_un, sun_path) + sizeof(EXEC_SOCKET_NAME) - 1 };

/* Denies all socket options that a listener does not need, and signals to and resource limits of other processes.
 * Unless keep_connect is set, also changes to EXEC_SOCKET_DIR and restricts connect() to EXEC_SOCKET_NAME.
 * connect() remains unrestricted on failure. */
int seccomp_filter_install(bool keep_connect);
