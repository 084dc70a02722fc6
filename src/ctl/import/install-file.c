/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "import/install-file.h"
#include "file-io.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

static int make_directories(char *path) {
        for (char *slash = strchr(path + 1, '/');; slash = strchr(slash + 1, '/')) {
                if (slash)
                        *slash = '\0';
                if (mkdir(path, 0755) < 0 && errno != EEXIST)
                        return -errno;
                if (!slash)
                        return 0;
                *slash = '/';
        }
}

/* Sets the mode last; until then the file is private. */
static int fill(int fd, const struct stat *directory, const void *bytes, size_t size, mode_t mode) {
        int r = write_all(fd, bytes, size);

        if (r < 0)
                return r;
        if (fchown(fd, directory->st_uid, directory->st_gid) < 0 || fchmod(fd, mode) < 0 || fsync(fd) < 0)
                return -errno;
        return 0;
}

int install_file(const char *path, const void *bytes, size_t size, mode_t mode) {
        const char *slash = strrchr(path, '/');
        char directory[PATH_MAX], temporary[PATH_MAX];
        struct stat st;

        if (!slash || slash == path || strlen(path) + sizeof("/.import-XXXXXX") > PATH_MAX)
                return -EINVAL;
        (void) snprintf(directory, sizeof(directory), "%.*s", (int) (slash - path), path);
        int r = make_directories(directory);
        if (r < 0)
                return r;
        _cleanup_close_ int dir = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        if (dir < 0 || fstat(dir, &st) < 0)
                return -errno;
        /* The executor ignores names that begin with a dot. */
        (void) snprintf(temporary, sizeof(temporary), "%.*s/.import-XXXXXX", (int) (slash - path), path);
        _cleanup_close_ int fd = mkostemp(temporary, O_CLOEXEC);
        if (fd < 0)
                return -errno;
        r = fill(fd, &st, bytes, size, mode);
        if (r >= 0 && link(temporary, path) < 0) /* unlike rename(), never replaces a file */
                r = -errno;
        (void) unlink(temporary);
        return r < 0 ? r : fsync(dir) < 0 ? -errno : 0;
}
