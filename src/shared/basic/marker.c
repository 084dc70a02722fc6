/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/marker.h"

#include "basic/file-io.h"
#include "basic/text-file.h"

#include <limits.h>
#include <sys/stat.h>

static const char *marker_path(const char *directory, const char *name, char ret[static PATH_MAX]) {
        (void) snprintf(ret, PATH_MAX, "%s/%s", directory, name);
        return ret;
}

static int sync_directory(const char *directory) {
        _cleanup_close_ int dir = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

        return dir < 0 || fsync(dir) < 0 ? -errno : 0;
}

/* times: as for futimens(). */
static int create_marker(
        const char *directory, const char *name, const struct timespec *times, bool durable) {
        char path[PATH_MAX];

        (void) mkdir(directory, 0755);
        _cleanup_close_ int fd = open(marker_path(directory, name, path),
                O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0644);
        if (fd < 0 || futimens(fd, times) < 0 || (durable && fsync(fd) < 0))
                return -errno;
        return durable ? sync_directory(directory) : 0;
}

int marker_touch(const char *directory, const char *name, bool durable) {
        return create_marker(directory, name, NULL, durable);
}

int marker_advance(const char *directory, const char *name, uint64_t usec, bool durable) {
        const struct timespec time = { (time_t) (usec / USEC_PER_SEC), (long) (usec % USEC_PER_SEC * 1000) };
        uint64_t old_usec = marker_time(directory, name);

        if (old_usec != UINT64_MAX && old_usec > usec)
                return 0;
        return create_marker(directory, name, (const struct timespec[]){ time, time }, durable);
}

int marker_write(const char *directory, const char *name, const char *text, bool durable) {
        char path[PATH_MAX];

        (void) mkdir(directory, 0755);
        return write_file_atomic(marker_path(directory, name, path),
                &(FileContents){
                        .bytes = text, .size = strlen(text), .world_readable = true, .durable = durable });
}

int marker_remove(const char *directory, const char *name, bool durable) {
        char path[PATH_MAX];

        if (marker_time(directory, name) == 0)
                return 0;
        if (unlink(marker_path(directory, name, path)) < 0 && errno != ENOENT)
                return -errno;
        return durable ? sync_directory(directory) : 0;
}

bool marker_exists(const char *directory, const char *name) {
        char path[PATH_MAX];

        return access(marker_path(directory, name, path), F_OK) == 0;
}

char *marker_read(const char *directory, const char *name) {
        char path[PATH_MAX], *text = NULL;

        return text_file_read(marker_path(directory, name, path), &text) < 0 ? NULL : text;
}

uint64_t marker_time(const char *directory, const char *name) {
        char path[PATH_MAX];
        struct stat st;

        if (lstat(marker_path(directory, name, path), &st) < 0)
                return errno == ENOENT || errno == ENAMETOOLONG ? 0 : UINT64_MAX;
        return st.st_mtim.tv_sec > 0 ? timespec_usec(&st.st_mtim) : 1;
}
