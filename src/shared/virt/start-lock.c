/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "start-lock.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

bool start_lock_is_held(int dir, const char *uuid) {
        uint64_t now = clock_usec(CLOCK_REALTIME), since;
        char name[64];
        struct stat st;

        (void) snprintf(name, sizeof(name), "%.36s" START_LOCK_SUFFIX, uuid);
        if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) < 0)
                return false;
        since = timespec_usec(&st.st_mtim);
        return since <= now + START_LOCK_USEC &&
               now < since + START_LOCK_USEC; /* unless the clock was set */
}
