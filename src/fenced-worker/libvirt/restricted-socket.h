/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Connects read-only to a local libvirt daemon, even if the mode of its read-only socket excludes this user, or polkit
 * does not admit it. */

#include <libvirt/libvirt.h>

/* Like virConnectOpenReadOnly(). If fenced-change had to open the socket, *ret_helper_fd is the connection to it,
 * otherwise -1. Keep that open as long as the libvirt connection: libvirt authorizes each call as a call of that
 * process. It becomes readable if the process exits. */
virConnectPtr restricted_socket_open(const char *uri, int *ret_helper_fd);
