/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "barriers.h"

#include "basic/file-io.h"
#include "basic/wait.h"
#include "disks/mounts.h"

#include <stdio.h>
#include <sys/fsuid.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>

/* The kernel has no event for an idle device, and the pauses between another guest's writes are short. */
#define SAMPLE_USEC   100
#define SAMPLING_USEC (100 * USEC_PER_MSEC)

enum {
        SECTOR_SIZE_MAX = 4096,
        QEMU_WRITE_LOCK_BYTE = 101, /* QEMU locks it in each image that it may write */
};

/* A file server may take root for nobody. */
static int open_disk(const RecordedDisk *disk, int flags) {
        int fd = open_readonly(AT_FDCWD, disk->place, flags);

        if (fd != -EACCES || disk->uid == 0)
                return fd;
        (void) setfsgid(disk->gid);
        (void) setfsuid(disk->uid);
        fd = open_readonly(AT_FDCWD, disk->place, flags);
        (void) setfsuid(0);
        (void) setfsgid(0);
        return fd;
}

/* The counter is the last number in the file. Returns like a barrier. */
static int await_zero(const char *path) {
        uint64_t deadline_usec = now_monotonic() + SAMPLING_USEC;

        do {
                char text[64];
                ssize_t n = read_file_string(AT_FDCWD, path, 0, text, sizeof(text));

                if (n < 0)
                        return (int) n;
                if (n > 0 && strtoul(strrchr(text, ' ') ?: text, NULL, 10) == 0)
                        return 1;
        } while (wait_interval(SAMPLE_USEC, deadline_usec));
        return 0;
}

/* The kernel ends the requests of a device before it removes that. */
static int await_no_write_in_flight(dev_t device) {
        char path[64];

        (void) snprintf(path, sizeof(path), "/sys/dev/block/%u:%u/inflight", major(device), minor(device));
        int r = await_zero(path);
        return r == -ENOENT ? 1 : r;
}

/* Block devices */

/* Such a device has failed its requests, or has been removed. */
static bool is_gone(int error) {
        return error == -ENOENT || error == -ENXIO || error == -ENODEV || error == -ENOMEDIUM;
}

/* Unlike fsync(), this does not need the device if no page is dirty. The kernel does not try a page again whose write has failed. */
int barrier_writeback(const RecordedDisk *disk) {
        _cleanup_close_ int fd = open_disk(disk, 0);

        if (fd < 0)
                return is_gone(fd) ? await_no_write_in_flight(disk->device) : fd;
        return sync_file_range(fd, 0, 0,
                       SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER) < 0
                       ? -errno
                       : 1;
}

/* "In flight" leaves out the requests that wait for a path, or in the scheduler. Our read waits with those, and an error shows as well that
 * the queue moves. A write that changes its path is not in flight for a moment, so one pass may miss it. */
int barrier_device_idle(const RecordedDisk *disk) {
        _Alignas(SECTOR_SIZE_MAX) char sector[SECTOR_SIZE_MAX];
        _cleanup_close_ int fd = open_disk(disk, O_DIRECT);
        int r = barrier_writeback(disk);

        if (fd < 0)
                return is_gone(fd) ? r : fd;
        for (int pass = 0; r > 0 && pass < 2; pass++) {
                (void) !pread(fd, sector, sizeof(sector), 0);
                r = await_no_write_in_flight(disk->device);
        }
        return r;
}

/* Files */

/* A request keeps QEMU's open file, and that keeps its lock. Other guests of a shareable disk have the same lock. */
int barrier_file_idle(const RecordedDisk *disk) {
        struct flock lock = { .l_type = F_WRLCK, .l_start = QEMU_WRITE_LOCK_BYTE, .l_len = 1 };
        _cleanup_close_ int fd = open_disk(disk, 0);
        char path[64];

        if (fd >= 0 && fcntl(fd, F_OFD_GETLK, &lock) >= 0 && lock.l_type == F_UNLCK)
                return 1;
        if (fd >= 0 && fsync(fd) < 0)
                return -errno;
        (void) snprintf(path, sizeof(path), "/sys/fs/fuse/connections/%u/waiting", minor(disk->device));
        int r = major(disk->device) == 0 ? await_zero(path) : await_no_write_in_flight(disk->device);
        return r == -ENOENT ? 1 : r;
}

static int find_mount_point(dev_t device, char ret[static PATH_MAX]) {
        _cleanup_(mounts_done) Mounts mounts = {};
        int r = mounts_read("", &mounts);

        for (size_t i = 0; i < mounts.n; i++)
                if (mount_device(&mounts.list[i]) == device &&
                        mounts_find(&mounts, mounts.list[i].point) == &mounts.list[i]) {
                        copy_string_sized(ret, PATH_MAX, mounts.list[i].point);
                        return 1;
                }
        return r;
}

/* After umount -l, the file system lasts as long as a request does. */
static bool is_released(dev_t device) {
        char path[64];

        (void) snprintf(path, sizeof(path), "/sys/class/bdi/%u:%u", major(device), minor(device));
        return !path_may_exist(path);
}

/* The clients of NFS, SMB and Ceph let a buffered read wait for all direct writes to the file. Past its end, the read transfers nothing. A write
 * that a soft mount has given up may still be in the connection, so the server must answer over that, too. */
int barrier_file_synced(const RecordedDisk *disk) {
        char point[PATH_MAX];
        int r = find_mount_point(disk->device, point);

        if (r <= 0)
                return r < 0 ? r : is_released(disk->device);
        _cleanup_close_ int fd = open_disk(disk, 0);
        if (fd >= 0 && (pread(fd, &(char){ 0 }, 1, INT64_MAX - 1) < 0 || fsync(fd) < 0) && errno != ESTALE)
                return -errno;
        if (fd < 0 && fd != -ENOENT && fd != -ESTALE && fd != -EACCES)
                return fd;
        return statfs(point, &(struct statfs){}) < 0 && errno != ESTALE ? -errno : 1;
}
