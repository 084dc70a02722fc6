/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/domain-files.h"
#include "basic/file-io.h"
#include "basic/log.h"
#include "channel/channel.h"

#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

enum { LOG_TAIL_SIZE = 1024 * 1024 }; /* an unfinished migration is at the end of a log */

int domain_file_read(int fd, char **ret, size_t *ret_size) {
        _cleanup_free_ char *xml = malloc(DOMAIN_XML_MAX + 2);
        ssize_t n = xml ? read_all(fd, xml, DOMAIN_XML_MAX + 1) : -ENOMEM;

        if (n < 0)
                return (int) n;
        xml[n] = '\0';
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

uint64_t domain_file_time(const char *directory, const char *name) {
        char path[PATH_MAX];

        (void) snprintf(path, sizeof(path), "%s/%s.xml", directory, name);
        return strchr(name, '/') ? 0 : file_time(AT_FDCWD, path);
}

bool stored_definition_has_changed(const char *name, uint64_t since_usec) {
        _cleanup_close_ int fd = domain_file_open(LIBVIRT_DEFINITION_DIR, name, ".xml");
        struct stat st;

        return fd >= 0 && fstat(fd, &st) >= 0 && timespec_usec(&st.st_mtim) >= since_usec &&
               timespec_usec(&st.st_mtim) <= clock_usec(CLOCK_REALTIME);
}

int domain_status_read_dated(const char *name, DomainStatus *ret, uint64_t *ret_usec) {
        _cleanup_close_ int fd = domain_file_open(LIBVIRT_STATUS_DIR, name, ".xml");
        _cleanup_free_ char *xml = NULL;
        size_t size = 0;
        struct stat st;

        if (fd < 0)
                return fd;
        if (fstat(fd, &st) < 0)
                return -errno;
        int r = domain_file_read(fd, &xml, &size);
        if (r >= 0)
                r = status_parse(xml, size, ret);
        if (r >= 0)
                *ret_usec = timespec_usec(&st.st_mtim);
        return r;
}

int domain_status_read(const char *name, DomainStatus *ret) {
        return domain_status_read_dated(name, ret, &(uint64_t){ 0 });
}

static ssize_t read_tail(int fd, size_t size, char **ret) {
        off_t end = lseek(fd, 0, SEEK_END);

        if (end < 0 || lseek(fd, end > (off_t) size ? end - (off_t) size : 0, SEEK_SET) < 0)
                return -ESPIPE;
        return read_all_alloc(fd, size + LOG_TAIL_SIZE, ret);
}

static uint64_t modification_time(int fd) {
        struct stat st;

        return fd >= 0 && fstat(fd, &st) >= 0 ? timespec_usec(&st.st_mtim) : 0;
}

static int open_previous_log(const char *name) {
        _cleanup_close_ int by_virtlogd = domain_file_open(LIBVIRT_LOG_DIR, name, ".log.0"),
                            by_logrotate = domain_file_open(LIBVIRT_LOG_DIR, name, ".log.1");

        return modification_time(by_virtlogd) >= modification_time(by_logrotate) ? TAKE(by_virtlogd, -1)
                                                                                 : TAKE(by_logrotate, -1);
}

ssize_t domain_log_read(const char *name, char **ret) {
        _cleanup_close_ int fd = domain_file_open(LIBVIRT_LOG_DIR, name, ".log");
        _cleanup_free_ char *log = NULL, *previous = NULL;
        ssize_t size = fd < 0 ? fd : read_tail(fd, LOG_TAIL_SIZE, &log);

        if (size < 0)
                return size;
        const LogInstance guest = log_last_guest(log, (size_t) size);
        bool lacks_start = size < LOG_TAIL_SIZE && (guest.start_usec == 0 || guest.stop == LOG_STOP_FAILED);
        _cleanup_close_ int previous_fd = lacks_start ? open_previous_log(name) : -1;
        if (previous_fd < 0) {
                *ret = TAKE(log, NULL);
                return size;
        }
        ssize_t previous_size = read_tail(previous_fd, (size_t) (LOG_TAIL_SIZE - size), &previous);
        if (previous_size < 0)
                return previous_size;
        char *both = calloc(1, (size_t) (previous_size + size) + 1);
        if (!both)
                return -ENOMEM;
        memcpy(mempcpy(both, previous, (size_t) previous_size), log, (size_t) size);
        *ret = both;
        return previous_size + size;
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
