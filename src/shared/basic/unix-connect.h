/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Connects to the unix socket of another program. type: SOCK_SEQPACKET..., perhaps with SOCK_NONBLOCK.
 * Returns the descriptor, or a negative errno. */
int unix_connect(const char *path, int type);
