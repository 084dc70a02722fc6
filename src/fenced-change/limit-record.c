/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "limit-record.h"

#include "file-io.h"
#include "log.h"
#include "node-number.h"
#include "text-file.h"

#include <dirent.h>
#include <limits.h>
#include <string.h>
#include <sys/file.h>

#define PREFIX "limit-"

/* "CONFIGURED RAISED URI", padded with NULs, so that one write replaces it. */
enum { TEXT_SIZE = 256 };

/* The files are never removed, since two processes could then lock different ones. */
static int open_locked(int directory, const char *name, int flags) {
        _cleanup_close_ int fd = openat(directory, name, O_RDWR | O_CLOEXEC | O_NOFOLLOW | flags, 0600);

        return fd < 0 || flock(fd, LOCK_EX | LOCK_NB) < 0 ? -errno : TAKE(fd, -1);
}

int limit_record_open(const char *uri) {
        char path[PATH_MAX];

        (void) snprintf(path, sizeof(path), LIMIT_RECORD_DIR "/" PREFIX "%08x", node_number(uri));
        return open_locked(AT_FDCWD, path, O_CREAT);
}

int limit_record_write(int fd, const LimitRecord *record) {
        char text[TEXT_SIZE] = "";

        (void) snprintf(text, sizeof(text), "%u %u %s", record->configured, record->raised, record->uri);
        ssize_t n = pwrite(fd, text, sizeof(text), 0);
        return n < 0 ? -errno : n == sizeof(text) ? 0 : -ENOSPC;
}

void limit_record_release(int fd) {
        if (fd >= 0 && ftruncate(fd, 0) < 0)
                log_warning_errno(errno, "Failed to empty a file in " LIMIT_RECORD_DIR ": %m");
        (void) safe_close(fd);
}

/* Returns 1, or 0 for an empty file. */
static int read_record(int fd, LimitRecord *ret) {
        char text[TEXT_SIZE + 1] = "", *p = text;
        uint64_t configured, raised;
        ssize_t n = pread(fd, text, TEXT_SIZE, 0);

        if (n <= 0)
                return n < 0 ? -errno : 0;
        if (!text_take_number(&p, UINT_MAX, &configured) || !text_take_number(&p, UINT_MAX, &raised) ||
                strlen(p) >= sizeof(ret->uri))
                return -EBADMSG;
        *ret = (LimitRecord){ .configured = (unsigned) configured, .raised = (unsigned) raised };
        memcpy(ret->uri, p, strlen(p));
        return 1;
}

static int restore_file(int directory, const char *name, bool (*restore)(const LimitRecord *record)) {
        _cleanup_close_ int fd = open_locked(directory, name, 0);
        LimitRecord record;

        if (fd == -EWOULDBLOCK)
                return 0;
        int r = fd < 0 ? fd : read_record(fd, &record);
        if (r < 0)
                return log_error_errno(r,
                        "Failed to read " LIMIT_RECORD_DIR
                        "/%s: %m. Remove it, and restart libvirt to restore its limits.",
                        name);
        if (r > 0 && !restore(&record))
                return -EAGAIN;
        limit_record_release(TAKE(fd, -1));
        return 0;
}

int limit_records_each_abandoned(bool (*restore)(const LimitRecord *record)) {
        _cleanup_(closedirp) DIR *dir = opendir(LIMIT_RECORD_DIR);
        int r = 0;

        if (!dir)
                return errno == ENOENT ? 0
                                       : log_error_errno(errno, "Failed to open " LIMIT_RECORD_DIR ": %m");
        for (const struct dirent *e; (e = readdir(dir));) {
                int k = starts_with(e->d_name, PREFIX) ? restore_file(dirfd(dir), e->d_name, restore) : 0;

                r = r < 0 ? r : k;
        }
        return r;
}
