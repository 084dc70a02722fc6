/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Before a listener reads a stranger's first byte, it gives up what it never needs and an attacker
 * could use. Its sockets belong to the host's network and outlive the listener. */

#include "names.h"

#include <stddef.h>
#include <sys/un.h>

/* The only address size that connect() still accepts: the size of EXEC_SOCKET_NAME. Network
 * addresses are larger: 12 bytes at least, 16 for IPv4 and vsock. */
enum { CONFINED_ADDRESS_SIZE = offsetof(struct sockaddr_un, sun_path) + sizeof(EXEC_SOCKET_NAME) - 1 };

/* From now on only the executor can be connected to. Changes the directory to EXEC_SOCKET_DIR. */
int confine_connections(void);

/* From now on only the socket options that a listener needs can be set. Other processes of the same
 * user get no signals and no limits from here. */
int confine_options(void);
