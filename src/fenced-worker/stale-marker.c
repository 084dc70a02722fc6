/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "stale-marker.h"
#include "file-io.h"
#include "log.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

static int open_record(const char *directory, const char *uuid, int flags) {
        char path[PATH_MAX];

        if (snprintf(path, sizeof(path), "%s/%s", directory, uuid) >= (int) sizeof(path))
                return -1;
        return open(path, flags | O_CLOEXEC | O_NOFOLLOW, 0600);
}

void stale_marker_record(const char *directory, const MarkerPaths *p, const char *uuid) {
        char stamp[MARKER_STAMP_SIZE];

        if (migration_marker_stamp(p, uuid, stamp) < 0)
                return;
        (void) mkdir(directory, 0700);
        _cleanup_close_ int fd = open_record(directory, uuid, O_WRONLY | O_CREAT | O_TRUNC);
        if (fd < 0 || write_all(fd, stamp, strlen(stamp)) < 0)
                log_warning_errno(errno,
                        "Cannot record in %s that %s was destroyed: %m. Until it is started here again, it is treated as possibly running on another host.",
                        directory, uuid);
}

bool stale_marker_is_recorded(const char *directory, const MarkerPaths *p, const char *uuid) {
        char stamp[MARKER_STAMP_SIZE], recorded[MARKER_STAMP_SIZE] = "";
        _cleanup_close_ int fd = open_record(directory, uuid, O_RDONLY);

        return fd >= 0 && read_all(fd, recorded, sizeof(recorded) - 1) > 0 &&
               migration_marker_stamp(p, uuid, stamp) == 0 && strcmp(recorded, stamp) == 0;
}
