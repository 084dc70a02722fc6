/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "disks/mount-units.h"

#include <ctype.h>
#include <stdio.h>

bool mount_unit_identify(
        const char *file, char ret_unit[static NAME_MAX + 1], char ret_point[static PATH_MAX]) {
        const char *suffix = NULL;
        size_t n = 0;

        for (const char *p = file; (p = strstr(p, ".mount")); p++)
                suffix = p;
        /* The root file system is always mounted, and "srv-.mount.d" is no unit's own directory. */
        if (!suffix || suffix == file || suffix[-1] == '-' || strlen(file) > NAME_MAX ||
                !(streq(suffix, ".mount") || streq(suffix, ".mount.d")))
                return false;
        ret_point[n++] = '/';
        for (const char *p = file; p < suffix; p++)
                if (p[0] == '\\' && p[1] == 'x' && isxdigit((unsigned char) p[2]) &&
                        isxdigit((unsigned char) p[3])) {
                        ret_point[n++] = (char) strtoul((char[]){ p[2], p[3], '\0' }, NULL, 16);
                        p += 3;
                } else
                        ret_point[n++] = (char) (*p == '-' ? '/' : *p);
        ret_point[n] = '\0';
        (void) snprintf(ret_unit, NAME_MAX + 1, "%.*s.mount", (int) (suffix - file), file);
        return true;
}

int mount_unit_ask(
        Systemd *s, const char *unit, const char *point, MountPointHandler *each, void *userdata) {
        _cleanup_free_ char *state = NULL, *what = NULL, *type = NULL, *options = NULL;
        int r = systemd_get_string(s, unit, "Unit", "LoadState", &state);

        if (r < 0 || streq(state, "masked") || streq(state, "not-found"))
                return r;
        r = systemd_get_string(s, unit, "Mount", "What", &what);
        if (r >= 0)
                r = systemd_get_string(s, unit, "Mount", "Type", &type);
        if (r >= 0)
                r = systemd_get_string(s, unit, "Mount", "Options", &options);
        if (r >= 0)
                fstab_take_entry(&(FstabEntry){ what, point, type, options }, each, userdata);
        return r;
}
