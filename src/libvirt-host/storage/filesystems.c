/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Determines whether a path is on local storage. */

#include "storage/search.h"

#include <stdio.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

/* Writes to an overlay go to its upper layer, which cannot be a network file system but can be on a shared disk or
 * FUSE. Its path is from the namespace that mounted the overlay. If it cannot be resolved, this host is a container and
 * the overlay counts as local. */
static bool on_overlay(StorageSearch *s, const Mount *m) {
        static const char option[] = "upperdir=";
        const char *upper = strstr(m->options, option);
        _cleanup_free_ char *path = NULL;

        if (!upper)
                return true;
        upper += sizeof(option) - 1;
        path = strndup(upper, strcspn(upper, ","));
        if (!path)
                return search_fail_errno(s, -ENOMEM);
        return search_path(s, path) || s->is_inaccessible;
}

/* Mounting a single-host file system on two hosts at once would corrupt it. */
static bool is_mount_local(StorageSearch *s, const Mount *m) {
        bool was_mounted = TAKE(s->is_mounted, true), local;

        if (streq(m->type, "btrfs"))
                local = search_btrfs(s, m->source);
        else if (streq(m->type, "zfs"))
                local = search_zfs(s);
        else if (streq(m->type, "overlay"))
                local = on_overlay(s, m);
        else
                local = streq(m->type, "ramfs") || streq(m->type, "tmpfs") ||
                        search_device_number(s, m->device);
        s->is_mounted = was_mounted;
        return local;
}

/* The devices of a ZFS pool are unknown. */
static bool is_root_local(StorageSearch *s) {
        const Mount *m = mounts_find(&s->mounts, "/");

        return m && mount_is_single_host(m) && !streq(m->type, "zfs") && is_mount_local(s, m);
}

static bool is_local(StorageSearch *s, const Location *file) {
        const Mount *mount = file->path[0] == '/' ? mounts_find(&s->mounts, file->path) : NULL;
        char number[32];

        if (!mount)
                return search_fail_errno(s, -EBADMSG);
        if (path_names_device(mount, file->path))
                return search_device_name(s, file->path + strlen("/dev/"));
        if (!mount_is_single_host(mount))
                return search_fail_shared(s, mount->type, NULL);
        if (file->type == S_IFBLK) {
                (void) snprintf(number, sizeof(number), "%u:%u", major(file->device), minor(file->device));
                /* a device, whatever file system its node is on */
                return search_device_number(s, number);
        }
        if (file->type != S_IFREG && file->type != S_IFDIR)
                return search_fail(s, "is neither a file nor a disk");
        return is_mount_local(s, mount) && search_exports(s, mount, file->path) &&
               search_mount_points(s, mount, file->path);
}

static bool is_backing_file_local(StorageSearch *s, const char *path);

/* is_resolved: the path comes from the kernel, so it has no links, and the file exists even if it is hidden. */
static bool search_file(StorageSearch *s, const char *path, bool is_resolved) {
        _cleanup_free_ ResolvedPath *resolved = NULL;
        Location file;

        if (path[0] != '/')
                return search_fail(s, "has no path on this host, and other hosts may reach it");
        if (s->depth >= SEARCH_DEPTH_MAX)
                return search_fail(s, "is on too many storage layers");
        bool is_located = s->locations && locations_find(s->locations, LOCATION_DISK, path, &file);
        if (!is_located) {
                resolved = malloc(sizeof(*resolved));
                if (!resolved)
                        return search_fail_errno(s, -ENOMEM);
                int r = path_resolve(s->root, &s->mounts, path, WALK_ALL_LOCAL, resolved);
                file = (Location){ LOCATION_DISK, r, resolved->type, resolved->device, path,
                        resolved->path };
        }
        if (is_resolved && file.error == -EACCES)
                file = (Location){ .type = S_IFREG, .path = path };
        bool may_be_absent = s->may_be_absent && s->depth == 0;
        /* In our own view, a file may only be hidden. */
        if (may_be_absent && is_located && file.error == -ENOENT && !strstr(file.path, "/..")) {
                file = (Location){ .type = S_IFREG, .path = file.path };
                s->was_absent = true;
        }
        if (file.error < 0)
                return search_fail_errno(s, file.error);
        s->is_backing_file_local = is_backing_file_local;
        s->is_root_local = is_root_local;
        s->depth++;
        bool local = is_local(s, &file);
        s->depth--;
        if (!local && may_be_absent && s->is_inaccessible && names_usb_disk(file.path))
                local = s->was_absent = true;
        s->is_inaccessible = false;
        return local;
}

static bool is_backing_file_local(StorageSearch *s, const char *path) {
        return search_file(s, path, true);
}

bool search_path(StorageSearch *s, const char *path) {
        return search_file(s, path, false);
}
