/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "gate/start-lock.h"

#include "basic/file-io.h"

#include <fcntl.h>
#include <inttypes.h>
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

/* Root uses the executor's directory, so no symlink is followed. */
static int open_directory(const char *directory) {
        return open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
}

void start_lease_write(const char *directory, const char *uuid, uint64_t expiry_usec) {
        (void) mkdir(directory, 0700);
        _cleanup_close_ int dir = open_directory(directory);
        _cleanup_close_ int fd =
                dir < 0 ? -1
                        : openat(dir, uuid, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);

        if (fd >= 0 && expiry_usec > 0)
                (void) dprintf(fd, "%" PRIu64, expiry_usec);
}

void start_lease_remove(const char *directory, const char *uuid) {
        _cleanup_close_ int dir = open_directory(directory);

        if (dir >= 0)
                (void) unlinkat(dir, uuid, 0);
}

StartLease start_lease_check(const char *directory, const char *uuid) {
        _cleanup_close_ int dir = open_directory(directory);
        char expiry[32];

        if (dir < 0 || read_file_string(dir, uuid, O_NOFOLLOW, expiry, sizeof(expiry)) < 0)
                return LEASE_NONE;
        if (!expiry[0] || now_boottime() < strtoull(expiry, NULL, 10))
                return LEASE_VALID;
        (void) unlinkat(dir, uuid, 0);
        return LEASE_EXPIRED;
}
