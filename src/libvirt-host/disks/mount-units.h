/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Asks systemd what its mount units would mount. systemd unloads a unit that nothing depends on, and then lists it no more. So the names
 * come from the unit directories, and everything else from systemd. */

#include "disks/fstab.h"
#include "ipc/systemd.h"

#include <limits.h>

/* Takes a name in a unit directory: that of a mount unit, or of its drop-in directory. False for any other. */
bool mount_unit_identify(
        const char *file, char ret_unit[static NAME_MAX + 1], char ret_point[static PATH_MAX]);

/* Calls the handler as fstab_parse() would. Returns 0 or a negative errno. */
int mount_unit_ask(Systemd *s, const char *unit, const char *point, MountPointHandler *each, void *userdata);
