/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Determines whether a file is in a directory that this host shares. Both are compared by their place in the file system, not by their
 * paths, since a bind mount gives a directory several. */

#include "storage/search.h"

#include <stdio.h>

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

                if (entry.kind == LOCATION_UNREAD && !(is_qemu_conf && s->skips_qemu_conf))
                        return search_fail(s, "may be exported: cannot read %.34s: %s", entry.key,
                                strerror(-entry.error));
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
