/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/pid-file.h"
#include "basic/file-io.h"
#include "basic/pidfd.h"
#include "qemu/halted.h"
#include "qemu/procfs.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>

static const struct {
        char character;
        const char *reference;
} references[] = { { '&', "&amp;" }, { '<', "&lt;" }, { '>', "&gt;" }, { '"', "&quot;" },
        { '\'', "&apos;" } };

int qemu_pid_file_name(const char *domain, char *ret, size_t size) {
        size_t n = 0;

        for (const char *p = domain; *p; p++) {
                const char *text = NULL;

                for (size_t i = 0; i < ELEMENTSOF(references); i++)
                        if (references[i].character == *p)
                                text = references[i].reference;
                n += (size_t) snprintf(ret + n, size - n, "%.*s", text ? INT_MAX : 1, text ? text : p);
                if (n + sizeof(".pid") > size)
                        return -ENAMETOOLONG;
        }
        memcpy(ret + n, ".pid", sizeof(".pid"));
        return 0;
}

bool qemu_domain_name(char *file) {
        size_t n = strlen(file);
        char *out = file;

        if (n <= 4 || !streq(file + n - 4, ".pid"))
                return false;
        file[n - 4] = '\0';
        for (const char *p = file; *p; out++) {
                size_t skip = 1;

                *out = *p;
                for (size_t i = 0; i < ELEMENTSOF(references) && *p == '&'; i++)
                        if (starts_with(p, references[i].reference)) {
                                *out = references[i].character;
                                skip = strlen(references[i].reference);
                                break;
                        }
                p += skip;
        }
        *out = '\0';
        return true;
}

int qemu_pid_file_open(const QemuDomain *qemu, pid_t *ret_pid) {
        char path[PATH_MAX], file[NAME_MAX + 1];
        _cleanup_close_ int fd = -1;

        if (qemu_pid_file_name(qemu->name, file, sizeof(file)) < 0 ||
                (size_t) snprintf(path, sizeof(path), "%s/%s", qemu->pids, file) >= sizeof(path))
                return -ENAMETOOLONG;
        fd = open_readonly(AT_FDCWD, path, O_NOFOLLOW);
        if (fd < 0)
                return fd;
        int r = process_read_pid(fd, ret_pid);
        return r < 0 ? r : TAKE(fd, -1);
}

/* libvirt locks the pid file in the process that becomes QEMU, which keeps the descriptor open. */
bool qemu_holds_lock(int pid_file, pid_t pid) {
        struct flock l = { .l_type = F_WRLCK, .l_whence = SEEK_SET };

        return fcntl(pid_file, F_GETLK, &l) >= 0 && l.l_type == F_WRLCK && l.l_pid == pid;
}

int qemu_has_uuid(const QemuDomain *qemu, pid_t pid) {
        char path[PATH_MAX];

        (void) snprintf(path, sizeof(path), "%s/%d/cmdline", qemu->proc, (int) pid);
        return process_has_uuid(AT_FDCWD, path, qemu->uuid);
}

static int confirm_process(const QemuDomain *qemu, int pid_file, pid_t pid) {
        if (qemu_holds_lock(pid_file, pid))
                return 0;
        int r = qemu_has_uuid(qemu, pid);

        if (r == -ENOENT)
                return -ESRCH;
        if (r == 0 || r == -ENODATA)
                return -EBADMSG;
        return r < 0 ? r : 0;
}

int qemu_pidfd_open(const QemuDomain *qemu, pid_t *ret_pid) {
        pid_t pid = 0, again = 0;
        _cleanup_close_ int before = qemu_pid_file_open(qemu, &pid), after = -1, pidfd = -1;

        if (before < 0)
                return before;
        pidfd = pidfd_open(pid, 0);
        if (pidfd < 0)
                return -errno;

        /* The PID may have been reused before pidfd_open(), so read everything again. */
        after = qemu_pid_file_open(qemu, &again);
        if (after < 0)
                return after;
        if (again != pid || qemu_is_halted(qemu->proc, pid))
                return -ESRCH;
        int r = confirm_process(qemu, after, pid);
        if (r < 0)
                return r;
        *ret_pid = pid;
        return TAKE(pidfd, -1);
}

bool qemu_has_process(const QemuDomain *qemu) {
        _cleanup_close_ int pidfd = qemu_pidfd_open(qemu, &(pid_t){ 0 });

        return pidfd >= 0;
}

bool qemu_pid_file_is_left_over(const QemuDomain *qemu) {
        pid_t pid = 0;
        _cleanup_close_ int file = qemu_pid_file_open(qemu, &pid);

        if (file < 0)
                return false;
        _cleanup_close_ int pidfd = pidfd_open(pid, 0);
        return pidfd < 0 ? errno == ESRCH
                         : qemu_is_halted(qemu->proc, pid) || process_exits_within(pidfd, 0);
}
