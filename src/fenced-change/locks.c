/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "locks.h"

#include "basic/file-io.h"
#include "qemu/procfs.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/fsuid.h>
#include <sys/sysmacros.h>

enum {
        QEMU_WRITE_LOCK_BYTE = 101,
        HOLDERS_MAX = 64,
        LOCKS_SIZE_MAX = 64 * 1024 * 1024,
};

typedef struct Inode {
        dev_t device;
        uint64_t number; /* 0: any */
} Inode;

/* The lines of /proc/locks and of fdinfo have the same form. Returns a negative errno on failure. */
static int count_locks(int dir, const char *path, Inode inode) {
        _cleanup_free_ char *text = NULL;
        ssize_t size = read_file_alloc(dir, path, LOCKS_SIZE_MAX, &text);
        int n = 0;

        if (size < 0)
                return (int) size;
        for (char *rest = text, *line; (line = strsep(&rest, "\n"));) {
                uint64_t number, first, last;
                unsigned high, low;

                if (sscanf(strstr(line, "OFDLCK") ?: "",
                            "OFDLCK ADVISORY READ %*d %x:%x:%" SCNu64 " %" SCNu64 " %" SCNu64, &high, &low,
                            &number, &first, &last) == 5)
                        n += makedev(high, low) == inode.device &&
                             (inode.number == 0 || number == inode.number) &&
                             first <= QEMU_WRITE_LOCK_BYTE && last >= QEMU_WRITE_LOCK_BYTE;
        }
        return n;
}

/* The kernel hands the list out page by page, and may skip a line if it changes meanwhile. So no conclusion rests on one reading. */
static int count_host_locks(Inode inode) {
        return count_locks(AT_FDCWD, PROC_DIR "/locks", inode);
}

static bool has_lock_in(const char *fdinfo, Inode inode) {
        _cleanup_(closedirp) DIR *dir = opendir(fdinfo);

        for (const struct dirent *entry; dir && (entry = readdir(dir));)
                if (entry->d_name[0] != '.' && count_locks(dirfd(dir), entry->d_name, inode) > 0)
                        return true;
        return false;
}

/* Without CAP_SYS_PTRACE, only a process's own user sees its descriptors. */
static bool holds_lock(pid_t pid, Inode inode) {
        char path[64];
        struct stat st;

        (void) snprintf(path, sizeof(path), PROC_DIR "/%d/fdinfo", (int) pid);
        if (stat(path, &st) < 0)
                return false;
        (void) setfsgid(st.st_gid);
        (void) setfsuid(st.st_uid);
        bool has_lock = has_lock_in(path, inode);
        (void) setfsuid(0);
        (void) setfsgid(0);
        return has_lock;
}

/* Finds up to n_max QEMUs. Each explains one lock, since its descriptors may be copies of each other. */
static int find_holders(const RecordedDisk *disk, Inode inode, int n_max, pid_t ret[static HOLDERS_MAX]) {
        _cleanup_(closedirp) DIR *proc = opendir(PROC_DIR);
        int n = 0;

        for (pid_t pid = 0; proc && n < n_max && process_next(proc, &pid) > 0;) {
                ProcessStat stat;

                /* A child that has only been forked shares its parent's lock. */
                if (pid != disk->key.qemu_pid && process_stat(dirfd(proc), pid, &stat) >= 0 &&
                        process_is_qemu(&stat) && process_has_executed(&stat) && holds_lock(pid, inode))
                        ret[n++] = pid;
        }
        return n;
}

bool locks_left_file(const RecordedDisk *disk, int fd) {
        struct flock lock = { .l_type = F_WRLCK, .l_start = QEMU_WRITE_LOCK_BYTE, .l_len = 1 };
        pid_t holders[HOLDERS_MAX];
        struct stat st;

        if (fcntl(fd, F_OFD_GETLK, &lock) < 0 || fstat(fd, &st) < 0)
                return false;
        if (lock.l_type == F_UNLCK)
                return true;
        const Inode inode = { disk->device, st.st_ino };
        int n = count_host_locks(inode);
        /* If none is listed, a server has the locks. The holders must have had theirs both before and after the count. */
        if (n <= 0 || n > HOLDERS_MAX || find_holders(disk, inode, n, holders) < n ||
                count_host_locks(inode) != n)
                return false;
        for (int i = 0; i < n; i++)
                if (!holds_lock(holders[i], inode))
                        return false;
        return true;
}

/* QEMU has the host's node if it was given a descriptor, or if the node is outside /dev. */
bool locks_left_device(const RecordedDisk *disk, const InstanceIds *guest) {
        struct stat st;

        if (guest->private_dev == 0 || stat(disk->place, &st) < 0)
                return false;
        for (int pass = 0; pass < 2; pass++)
                if (count_host_locks((Inode){ guest->private_dev }) != 0 ||
                        count_host_locks((Inode){ st.st_dev, st.st_ino }) != 0)
                        return false;
        return true;
}
