/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes what shared-storage detection reads from sysfs and udev. Input, separated by NULs: a disk's path, then the host's files as
 * PATH=CONTENTS, and its links in /sys/class/block as NAME>TARGET, with a target relative to /sys. A disk is local only if there is a
 * block device; otherwise there is a reason. */

#include "fuzz-file.h"
#include "storage/search.h"

static const char mounts[] = "22 1 8:1 / / rw - ext4 /dev/sda1 rw\n"
                             "23 22 0:5 / /dev rw - devtmpfs udev rw\n"
                             "24 22 0:30 / /btrfs rw - btrfs /dev/sda1 rw\n"
                             "25 22 0:31 / /zfs rw - zfs tank rw\n";

/* Skips a path that cannot be created. */
static void add_file(int root, char *path, const char *contents) {
        for (char *slash = strchr(path, '/'); slash; slash = strchr(slash + 1, '/')) {
                *slash = 0;
                (void) mkdirat(root, path, 0700);
                *slash = '/';
        }
        _cleanup_close_ int fd = openat(root, path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
        check(fd < 0 || write_all(fd, contents, strlen(contents)) == 0);
}

/* Returns true if it has made a link. */
static bool add_entry(int root, char *entry) {
        size_t n = strcspn(entry, "=>");
        char kind = entry[n], link[PATH_MAX], target[PATH_MAX];

        if (!kind || n > NAME_MAX || *entry == '/')
                return false;
        entry[n] = 0;
        if (kind == '=')
                add_file(root, entry, entry + n + 1);
        if (kind == '=' || strchr(entry, '/'))
                return false;
        (void) snprintf(link, sizeof(link), "sys/class/block/%s", entry);
        (void) snprintf(target, sizeof(target), "../../%s", entry + n + 1);
        return symlinkat(target, root, link) == 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        static const char *const directories[] = { "sys", "sys/class", "sys/class/block", "sys/dev",
                "sys/dev/block" };
        char path[PATH_MAX];
        bool has_device = false;
        StorageSearch s;

        /* Nothing may lead out of the temporary directory. */
        if (size == 0 || memmem(data, size, "..", 2))
                return 0;
        (void) fuzz_write("host/proc/1/mountinfo", mounts, strlen(mounts));
        (void) snprintf(path, sizeof(path), "%s/host", fuzz_directory());
        _cleanup_close_ int root = open_readonly(AT_FDCWD, path, 0);
        check(root >= 0);
        for (size_t i = 0; i < ELEMENTSOF(directories); i++)
                check(mkdirat(root, directories[i], 0700) == 0);
        check(symlinkat("../../class/block/sda1", root, "sys/dev/block/8:1") == 0);

        _cleanup_free_ char *disk = fuzz_take_string(&data, &size);
        while (size > 0) {
                _cleanup_free_ char *entry = fuzz_take_string(&data, &size);

                has_device |= add_entry(root, entry);
        }
        check(search_begin(path, &s) == 0);
        if (search_path(&s, disk))
                check(has_device || strstr(disk, "zfs")); /* a pool is local if no device is shared */
        else
                check(s.why[0] && memchr(s.why, 0, sizeof(s.why)));
        check(s.depth == 0 && !s.is_mounted);
        search_end(&s);
        check(nftw(path, fuzz_remove_entry, 8, FTW_DEPTH | FTW_PHYS) == 0);
        return 0;
}
