/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/domain-files.h"
#include "basic/file-io.h"
#include "basic/log.h"
#include "channel/channel.h"

#include <dirent.h>
#include <limits.h>
#include <stdio.h>

int domain_file_read(int fd, char **ret, size_t *ret_size) {
        _cleanup_free_ char *xml = malloc(DOMAIN_XML_MAX + 1);
        ssize_t n = xml ? read_all(fd, xml, DOMAIN_XML_MAX + 1) : -ENOMEM;

        if (n < 0)
                return (int) n;
        *ret = TAKE(xml, NULL);
        *ret_size = (size_t) n;
        return 0;
}

int domain_file_open(const char *directory, const char *name, const char *suffix) {
        char path[PATH_MAX];

        if (strchr(name, '/') ||
                snprintf(path, sizeof(path), "%s/%s%s", directory, name, suffix) >= PATH_MAX)
                return -EINVAL;
        return open_readonly(AT_FDCWD, path, 0);
}

int domain_status_read(const char *name, DomainStatus *ret) {
        _cleanup_close_ int fd = domain_file_open(LIBVIRT_STATUS_DIR, name, ".xml");
        _cleanup_free_ char *xml = NULL;
        size_t size = 0;

        if (fd < 0)
                return fd;
        int r = domain_file_read(fd, &xml, &size);
        return r < 0 ? r : status_parse(xml, size, ret);
}

ssize_t domain_log_read(const char *name, char **ret) {
        enum { TAIL_SIZE = 1024 * 1024 }; /* an unfinished migration is at the end of a log */
        _cleanup_close_ int fd = domain_file_open(LIBVIRT_LOG_DIR, name, ".log");

        if (fd < 0)
                return fd;
        off_t end = lseek(fd, 0, SEEK_END);
        if (end < 0 || lseek(fd, end > TAIL_SIZE ? end - TAIL_SIZE : 0, SEEK_SET) < 0)
                return -errno;
        return read_all_alloc(fd, 2 * TAIL_SIZE, ret);
}

int domain_files_each(
        const char *directory, int (*each)(const char *name, int fd, void *userdata), void *userdata) {
        _cleanup_(closedirp) DIR *dir = opendir(directory);
        struct dirent *entry;
        int r = 0;

        if (!dir)
                return errno == ENOENT ? 0 : log_error_errno(errno, "Cannot read %s: %m", directory);
        while ((entry = readdir(dir))) {
                char *name = entry->d_name, *suffix = strrchr(name, '.');
                _cleanup_close_ int fd = -1;
                int k;

                if (!suffix || suffix == name || !streq(suffix, ".xml"))
                        continue;
                fd = open_readonly(dirfd(dir), name, 0);
                if (fd == -ENOENT) /* the domain has just stopped */
                        continue;
                *suffix = '\0';
                k = fd < 0 ? log_error_errno(fd, "Domain %s: cannot open its XML: %m", name)
                           : each(name, fd, userdata);
                r = r < 0 ? r : k;
        }

        return r < 0 ? r : 0;
}
