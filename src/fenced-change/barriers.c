/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "barriers.h"

#include "basic/file-io.h"
#include "basic/wait.h"
#include "disks/mounts.h"
#include "locks.h"
#include "writes/connections.h"

#include <glob.h>
#include <stdio.h>
#include <sys/fsuid.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>

/* The kernel has no event for an idle device, and the pauses between another guest's writes are short. */
#define SAMPLE_USEC   100
#define SAMPLING_USEC (10 * USEC_PER_MSEC)

enum {
        SECTOR_SIZE_MAX = 4096,
        /* Ceph's begin at 6800 by default. NFS, SMB, iSCSI and NVMe have lower ones, and the clients of this host higher ones. */
        OSD_PORT_MIN = 5000,
        OSD_PORT_MAX = 32767,
};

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

static bool is_our_shortage(int error) {
        return error == -ENOMEM || error == -EMFILE || error == -ENFILE;
}

/* By the kernel's name, unless the device has no node of that name. udev may have removed the recorded one, or given it to another device. */
static int open_device(const RecordedDisk *disk, int flags) {
        char path[PATH_MAX], link[PATH_MAX] = "";

        (void) snprintf(
                path, sizeof(path), "/sys/dev/block/%u:%u", major(disk->device), minor(disk->device));
        if (readlink(path, link, sizeof(link) - 1) < 0)
                return -errno;
        (void) snprintf(path, sizeof(path), "/dev%s", strrchr(link, '/') ?: "");
        int fd = open_readonly(AT_FDCWD, path, flags);
        return fd == -ENOENT ? open_readonly(AT_FDCWD, disk->place, flags) : fd;
}

/* Unlike fsync(), this does not need the device if no page is dirty. The kernel does not try a page again whose write has failed.
 * A device that refuses to be opened has lost its paths or its role, or has been removed. */
int barrier_writeback(const RecordedDisk *disk) {
        _cleanup_close_ int fd = open_device(disk, 0);

        if (fd < 0)
                return is_our_shortage(fd) ? fd : await_no_write_in_flight(disk->device);
        return sync_file_range(fd, 0, 0,
                       SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER) < 0
                       ? -errno
                       : 1;
}

/* "In flight" leaves out the requests that wait for a path, or in the scheduler. Our read waits with those, and an error shows as well that
 * the queue moves. A write that changes its path is not in flight for a moment, so one pass may miss it. */
int barrier_device_idle(const RecordedDisk *disk) {
        alignas(SECTOR_SIZE_MAX) char sector[SECTOR_SIZE_MAX];
        _cleanup_close_ int fd = open_device(disk, O_DIRECT);
        int r = barrier_writeback(disk);

        if (fd < 0)
                return is_our_shortage(fd) ? fd : r;
        for (int pass = 0; r > 0 && pass < 2; pass++) {
                (void) !pread(fd, sector, sizeof(sector), 0);
                r = await_no_write_in_flight(disk->device);
        }
        return r;
}

int barrier_for_each_device(const RecordedDisk *disk, int (*barrier)(const RecordedDisk *disk)) {
        _cleanup_(closedirp) DIR *dir = opendir("/sys/class/block");
        RecordedDisk candidate = *disk;
        int r = 1;

        if (!dir)
                return -errno;
        for (const struct dirent *entry; r > 0 && (entry = readdir(dir));) {
                struct stat st;

                (void) snprintf(candidate.place, sizeof(candidate.place), "/dev/%s", entry->d_name);
                if (stat(candidate.place, &st) < 0 || !S_ISBLK(st.st_mode))
                        continue;
                candidate.device = st.st_rdev;
                r = barrier(&candidate);
        }
        return r;
}

/* Files */

/* A file server may take root for nobody. */
static int open_file(const RecordedDisk *disk) {
        int fd = open_readonly(AT_FDCWD, disk->place, 0);

        if (fd != -EACCES || disk->uid == 0)
                return fd;
        (void) setfsgid(disk->gid);
        (void) setfsuid(disk->uid);
        fd = open_readonly(AT_FDCWD, disk->place, 0);
        (void) setfsuid(0);
        (void) setfsgid(0);
        return fd;
}

int barrier_file_idle(const RecordedDisk *disk) {
        _cleanup_close_ int fd = open_file(disk);
        char path[64];

        if (fd >= 0 && locks_left_file(disk, fd))
                return 1;
        if (fd >= 0 && fsync(fd) < 0)
                return -errno;
        (void) snprintf(path, sizeof(path), "/sys/fs/fuse/connections/%u/waiting", minor(disk->device));
        int r = major(disk->device) == 0 ? await_zero(path) : await_no_write_in_flight(disk->device);
        return r == -ENOENT ? 1 : r;
}

static const Mount *find_visible_mount(const Mounts *mounts, dev_t device) {
        for (const Mount *m = mounts->list; m < mounts->list + mounts->n; m++)
                if (mount_device(m) == device && mounts_find(mounts, m->point) == m)
                        return m;
        return NULL;
}

static size_t count_file_systems(const Mounts *mounts, const char *type) {
        size_t n = 0;

        for (const Mount *m = mounts->list; m < mounts->list + mounts->n; m++)
                n += streq(m->type, type) && find_visible_mount(mounts, mount_device(m)) == m;
        return n;
}

static size_t count_backing_devices(const char *name) {
        char pattern[64];
        glob_t found = {};

        (void) snprintf(pattern, sizeof(pattern), "/sys/class/bdi/%s", name);
        (void) glob(pattern, GLOB_NOSORT, NULL, &found);
        size_t n = found.gl_pathc;
        globfree(&found);
        return n;
}

/* After umount -l, a file system and its backing device last as long as a request does. Those of Ceph and SMB are merely numbered. */
static bool is_released(const Mounts *mounts, dev_t device) {
        char name[32];

        (void) snprintf(name, sizeof(name), "%u:%u", major(device), minor(device));
        return count_backing_devices(name) == 0 &&
               count_backing_devices("ceph-*") <= count_file_systems(mounts, "ceph") &&
               count_backing_devices("cifs-*") <=
                       count_file_systems(mounts, "cifs") + count_file_systems(mounts, "smb3");
}

/* SIGKILL cancels a synchronous request of Ceph's client, but not the bytes that it has given to TCP. */
static int await_osd_connections(const RecordedDisk *disk) {
        _cleanup_(connection_watch_done) ConnectionWatch watch = { .owner = OWNER_KERNEL,
                .first_port = OSD_PORT_MIN,
                .last_port = OSD_PORT_MAX,
                .is_referred = true };
        uint64_t pause_usec = SAMPLE_USEC;
        int r;

        COPY_STRING(watch.disk, disk->place);
        while ((r = connections_check(&watch)) >= CONNECTIONS_SENDING) {
                sleep_usec(pause_usec);
                pause_usec = min_usec(2 * pause_usec, 10 * SAMPLING_USEC);
        }
        return r < 0 ? r : 1;
}

/* The clients of NFS, SMB and Ceph let a buffered read wait for the file's asynchronous direct writes, and the first two also for the others.
 * Past its end, the read transfers nothing. */
static int sync_file_or_folder(int fd) {
        if (pread(fd, &(char){ 0 }, 1, INT64_MAX - 1) >= 0)
                return fsync(fd);
        return errno == EISDIR ? syncfs(fd) : -1;
}

/* A write that a soft mount has given up may still be in the connection, so the server must answer over that, too. */
int barrier_file_synced(const RecordedDisk *disk) {
        _cleanup_(mounts_done) Mounts mounts = {};
        int r = mounts_read("", &mounts);

        if (r < 0)
                return r;
        const Mount *mount = find_visible_mount(&mounts, disk->device);
        if (!mount)
                return is_released(&mounts, disk->device);
        _cleanup_close_ int fd = open_file(disk);
        if (fd >= 0 && sync_file_or_folder(fd) < 0 && errno != ESTALE)
                return -errno;
        if (fd < 0 && fd != -ENOENT && fd != -ESTALE && fd != -EACCES)
                return fd;
        if (statfs(mount->point, &(struct statfs){}) < 0 && errno != ESTALE)
                return -errno;
        return streq(mount->type, "ceph") ? await_osd_connections(disk) : 1;
}
