/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Normalizes socket paths and builds the names of the units that serve them. No I/O. */

#include "basic/base.h"

enum {
        SOCKET_PATH_SIZE = 108, /* of sun_path */
        UNIT_NAME_SIZE = 256, /* systemd's limit, with the NUL */
};

/* Copies n bytes of an absolute path without //, /./ and trailing slashes, and with /run instead of
 * /var/run. -EINVAL for a relative path, for "/", and for a path with ".." or a NUL. -ENAMETOOLONG
 * if no socket can have this path. */
int path_normalize(const char *path, size_t n, char ret[static SOCKET_PATH_SIZE]);

/* "fence-virt-dial@PATH.service" for a normalized path, escaped like `systemd-escape --path`.
 * -ENAMETOOLONG if that is too long for systemd. */
int unit_name_dial(const char *path, char ret[static UNIT_NAME_SIZE]);

/* "fence-virt-vm@UUID" and the suffix: ".socket" or ".service". */
void unit_name_vm(const char *uuid, const char *suffix, char ret[static UNIT_NAME_SIZE]);
