/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "gate/start-lock.h"

#include "basic/file-io.h"
#include "basic/marker.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>

enum { LOCK_NAME_SIZE = 64, NUMBER_SIZE = 32 };

static const char *lock_name(const char *uuid, char ret[static LOCK_NAME_SIZE]) {
        (void) snprintf(ret, LOCK_NAME_SIZE, "%.36s" START_LOCK_SUFFIX, uuid);
        return ret;
}

static int write_lock(int dir, const char *uuid, uint64_t usec) {
        char name[LOCK_NAME_SIZE];
        /* A renewal must leave no moment without the file. */
        _cleanup_close_ int fd = openat(
                dir, lock_name(uuid, name), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);

        if (fd < 0)
                return -errno;
        (void) dprintf(fd, "%" PRIu64, usec);
        return 0;
}

int start_lock_take(int dir, const char *uuid) {
        return write_lock(dir, uuid, now_boottime());
}

/* The file is empty if /run is full, and before release 0.4.0; its time has to do then. */
uint64_t start_lock_time(int dir, const char *uuid) {
        char name[LOCK_NAME_SIZE], text[NUMBER_SIZE];
        struct stat st;

        if (read_file_string(dir, lock_name(uuid, name), O_NOFOLLOW, text, sizeof(text)) > 0)
                return strtoull(text, NULL, 10);
        if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) < 0)
                return 0;
        int64_t age_usec = (int64_t) (clock_usec(CLOCK_REALTIME) - timespec_usec(&st.st_mtim));
        return llabs(age_usec) < (int64_t) START_LOCK_USEC
                       ? now_boottime() - (uint64_t) (age_usec > 0 ? age_usec : 0)
                       : 0;
}

bool start_lock_is_held(int dir, const char *uuid) {
        uint64_t taken_usec = start_lock_time(dir, uuid);

        return taken_usec != 0 && now_boottime() - taken_usec < START_LOCK_USEC;
}

void start_lock_release(int dir, const char *uuid, uint64_t until_usec) {
        char name[LOCK_NAME_SIZE];

        if (start_lock_time(dir, uuid) <= until_usec)
                (void) unlinkat(dir, lock_name(uuid, name), 0);
}

void start_lock_restore(int dir, const char *uuid, uint64_t usec) {
        if (usec == 0 || now_boottime() - usec >= START_LOCK_USEC)
                start_lock_release(dir, uuid, UINT64_MAX);
        else
                (void) write_lock(dir, uuid, usec);
}

/* Root uses the executor's directory, so no symlink is followed. */
static int open_directory(const char *directory) {
        return open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
}

int start_lease_begin(const char *directory, const char *uuid, uint64_t expiry_usec) {
        (void) mkdir(directory, 0700);
        _cleanup_close_ int dir = open_directory(directory);
        _cleanup_close_ int fd =
                dir < 0 ? -1
                        : openat(dir, uuid, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);

        if (fd < 0)
                return -errno;
        /* Only the executor's group can open it, and so delay this. */
        (void) fchmod(fd, 0640);
        (void) TEMP_FAILURE_RETRY(flock(fd, LOCK_EX));
        return expiry_usec > 0 && dprintf(fd, "%" PRIu64, expiry_usec) < 0 ? -errno : TAKE(fd, -1);
}

void start_lease_end(const char *directory, const char *uuid, int fd) {
        _cleanup_close_ int dir = open_directory(directory);

        if (dir >= 0)
                (void) unlinkat(dir, uuid, 0);
        safe_close(fd);
}

StartLease start_lease_read(const char *directory, const char *uuid) {
        _cleanup_close_ int dir = open_directory(directory),
                            fd = dir < 0 ? -1 : open_readonly(dir, uuid, O_NOFOLLOW);
        char expiry[NUMBER_SIZE] = "";

        if (fd < 0 || read_all(fd, expiry, sizeof(expiry) - 1) < 0)
                return (StartLease){};
        StartLease lease = { true, strtoull(expiry, NULL, 10), flock(fd, LOCK_SH | LOCK_NB) < 0 };
        if (lease.expiry_usec == 0)
                return lease;
        _cleanup_free_ char *renewal = marker_read(START_RENEWAL_DIR, uuid);
        if (renewal && strtoull(renewal, NULL, 10) > lease.expiry_usec)
                lease.expiry_usec = strtoull(renewal, NULL, 10);
        return lease;
}

void start_lease_tidy(const char *directory, const char *uuid) {
        const StartLease lease = start_lease_read(directory, uuid);

        if (lease.exists && !lease.is_held)
                start_lease_end(directory, uuid, -1);
}

void start_lease_renew(const char *uuid, uint64_t expiry_usec) {
        char text[NUMBER_SIZE];

        (void) snprintf(text, sizeof(text), "%" PRIu64, expiry_usec);
        (void) (expiry_usec == 0 ? marker_remove(START_RENEWAL_DIR, uuid, false)
                                 : marker_write(START_RENEWAL_DIR, uuid, text, false));
}
