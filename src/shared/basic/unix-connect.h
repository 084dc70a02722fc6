/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Connects to an AF_UNIX socket. type is as for socket(2). Returns the descriptor, or a negative errno. */
int unix_connect(const char *path, int type);
