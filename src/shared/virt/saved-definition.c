/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "change.h"
#include "file-io.h"
#include "wire.h"

#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

/* If a reboot takes longer, the domain may be running on another host by then, so it is not restarted. */
enum { KEEP_SEC = 600, SIZE_MAX_XML = 4 * 1024 * 1024 };

static bool is_fresh(int directory, const char *name) {
        time_t now = time(NULL);
        struct stat st;

        return fstatat(directory, name, &st, AT_SYMLINK_NOFOLLOW) >= 0 &&
               (now > st.st_mtime ? now - st.st_mtime : st.st_mtime - now) < KEEP_SEC;
}

static void make_path(const char *directory, bool persistent, char ret[static PATH_MAX]) {
        (void) snprintf(ret, PATH_MAX, "%s%s", directory, persistent ? "/persistent" : "");
}

static int open_directory(const char *directory, bool persistent) {
        char path[PATH_MAX];

        make_path(directory, persistent, path);
        (void) mkdir(path, 0700);
        return open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

static void sweep(const char *directory, bool persistent) {
        char path[PATH_MAX];

        make_path(directory, persistent, path);
        _cleanup_(closedirp) DIR *dir = opendir(path);
        const struct dirent *e;

        while (dir && (e = readdir(dir)))
                if (wire_is_uuid(e->d_name) && !is_fresh(dirfd(dir), e->d_name))
                        (void) unlinkat(dirfd(dir), e->d_name, 0);
}

void definition_forget(const char *directory, const char *uuid) {
        for (int persistent = 0; persistent <= 1; persistent++) {
                _cleanup_close_ int dir = open_directory(directory, persistent);

                if (dir >= 0)
                        (void) unlinkat(dir, uuid, 0);
        }
}

int definition_keep(const char *directory, bool persistent, const char *uuid, const char *xml) {
        _cleanup_close_ int dir = open_directory(directory, persistent), fd = -1;
        size_t size = strlen(xml);

        if (dir < 0)
                return -errno;
        sweep(directory, persistent);
        definition_forget(directory, uuid);
        fd = openat(dir, uuid, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
        if (fd < 0)
                return -errno;
        if (size <= SIZE_MAX_XML && write_all(fd, xml, size) >= 0)
                return 0;
        (void) unlinkat(dir, uuid, 0);
        return -EIO;
}

char *definition_find(const char *directory, bool persistent, const char *uuid) {
        _cleanup_close_ int dir = open_directory(directory, persistent), fd = -1;
        _cleanup_free_ char *xml = NULL;
        struct stat st;

        if (dir < 0 || !is_fresh(dir, uuid))
                return NULL;
        fd = open_readonly(dir, uuid, O_NOFOLLOW);
        if (fd < 0 || fstat(fd, &st) < 0 || st.st_size <= 0 || st.st_size > SIZE_MAX_XML)
                return NULL;
        xml = calloc(1, (size_t) st.st_size + 1);
        return xml && read_all(fd, xml, (size_t) st.st_size) == st.st_size ? TAKE(xml, NULL) : NULL;
}
