/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Determines whether a file is in a directory that this host shares, or on which shared storage should be mounted. Both are
 * compared by their place in the file system, not by their paths, since a bind mount gives a directory several. */

#include "storage/search.h"

#include <stdio.h>

enum { BINDS_MAX = 3 }; /* bind mounts of bind mounts */

typedef struct Place {
        const char *device;
        char path[2 * PATH_MAX]; /* from the top of the file system, without a trailing slash */
} Place;

static const char *unless_top(const char *path) {
        return streq(path, "/") ? "" : path;
}

static bool is_below(const char *path, const char *directory) {
        size_t n = strlen(directory);

        while (n > 0 && directory[n - 1] == '/')
                n--;
        return strncmp(path, directory, n) == 0 && (path[n] == '/' || path[n] == '\0');
}

static void find_place(const Mount *mount, const char *path, Place *ret) {
        ret->device = mount->device;
        (void) snprintf(ret->path, sizeof(ret->path), "%s%s", unless_top(mount->root),
                unless_top(path + strlen(unless_top(mount->point))));
}

static bool contains(const Mount *mount, const char *directory, const Place *file) {
        Place place;

        find_place(mount, directory, &place);
        return streq(place.device, file->device) && is_below(file->path, place.path);
}

static bool export_contains(const Mounts *mounts, const Location *export, const Place *file) {
        const Mount *mount = export->path[0] == '/' ? mounts_find(mounts, export->path) : NULL;

        if (!mount)
                return false;
        for (size_t i = 0; export->kind == LOCATION_EXPORT_TREE && i < mounts->n; i++)
                if (is_below(mounts->list[i].point, export->path) &&
                        contains(&mounts->list[i], mounts->list[i].point, file))
                        return true;
        return contains(mount, export->path, file);
}

bool search_exports(StorageSearch *s, const Mount *mount, const char *path) {
        size_t offset = 0;
        Place file;

        find_place(mount, path, &file);
        for (Location entry; s->locations && locations_next(s->locations, &offset, &entry);) {
                bool is_qemu_conf = streq(entry.key, QEMU_CONF_PATH);

                if (entry.kind == LOCATION_UNREAD && !(is_qemu_conf && s->skips_qemu_conf)) {
                        char why[SEARCH_WHY_SIZE];

                        (void) snprintf(why, sizeof(why), "may be %s: cannot read %.34s: %s",
                                streq(entry.key, FSTAB_PATH) ? "shared" : "exported", entry.key,
                                strerror(-entry.error));
                        return search_fail_undecided(s, why);
                }
                if ((entry.kind != LOCATION_EXPORT && entry.kind != LOCATION_EXPORT_TREE) ||
                        !export_contains(&s->mounts, &entry, &file))
                        continue;
                return is_qemu_conf
                               ? search_fail(s,
                                         "is in shared_filesystems of qemu.conf, so other hosts may reach it")
                               : search_fail(
                                         s, "is exported in %.44s, so other hosts may reach it", entry.key);
        }
        return true;
}

static const char *find_missing_mount(
        StorageSearch *s, const Mount *mount, const char *path, unsigned depth);

/* The names that a removable disk has in fstab. Any other device that is absent may be a volume or a LUN that another host has active. */
static bool may_be_unplugged(const char *path) {
        static const char *const prefixes[] = { "/dev/disk/by-label/", "/dev/disk/by-partlabel/",
                "/dev/disk/by-partuuid/", "/dev/disk/by-uuid/", "/dev/mmcblk", "/dev/nvme", "/dev/sd" };

        for (size_t i = 0; i < ELEMENTSOF(prefixes); i++)
                if (starts_with(path, prefixes[i]))
                        return true;
        return names_usb_disk(path);
}

static bool is_mount_source_shared(StorageSearch *s, const char *path, unsigned depth) {
        const Mount *mount = path[0] == '/' ? mounts_find(&s->mounts, path) : NULL;
        StorageSearch device = *s;

        if (!mount)
                return false;
        device.is_mounted = true;
        if (path_names_device(mount, path))
                return !search_device_name(&device, path + strlen("/dev/")) &&
                       !(device.is_inaccessible && may_be_unplugged(path));
        return !mount_is_single_host(mount) ||
               (depth < BINDS_MAX && find_missing_mount(s, mount, path, depth + 1));
}

/* Returns the file that lists it, or NULL. Once it is mounted, its mount point is on another file system than the path. */
static const char *find_missing_mount(
        StorageSearch *s, const Mount *mount, const char *path, unsigned depth) {
        size_t offset = 0;
        Place file;

        find_place(mount, path, &file);
        for (Location entry, source; s->locations && locations_next(s->locations, &offset, &entry);) {
                if (entry.kind != LOCATION_MOUNT_POINT || !export_contains(&s->mounts, &entry, &file))
                        continue;
                if (!locations_next(s->locations, &(size_t){ offset }, &source) ||
                        source.kind != LOCATION_MOUNT_SOURCE ||
                        is_mount_source_shared(s, source.path, depth))
                        return entry.key;
        }
        return NULL;
}

bool search_mount_points(StorageSearch *s, const Mount *mount, const char *path) {
        const char *file = find_missing_mount(s, mount, path, 0);

        return !file || search_fail(s, "is below a missing mount from %.56s", file);
}
