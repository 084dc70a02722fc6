/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Input: an export table, a qemu.conf, an fstab, the name of a mount unit, the status of a network, and a reply of fenced-change. Every directory is an absolute path, and no record ends outside the reply. */

#include "disks/exports.h"
#include "disks/fstab.h"
#include "disks/locations.h"
#include "disks/mount-units.h"

#define check(x) ((x) ? (void) 0 : __builtin_trap())

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void on_export(const char *directory, bool has_submounts, void *userdata) {
        check(directory[0] == '/' && strlen(directory) < PATH_MAX);
}

static void on_mount_point(const char *point, MountOrigin origin, const char *source, void *userdata) {
        check(point[0] == '/' && (origin != ORIGIN_DEVICE || starts_with(source, "/dev/")));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        _cleanup_free_ char *text = strndup((const char *) data, size);
        char unit[NAME_MAX + 1], point[PATH_MAX];
        OwnNetworks networks = {};
        const Locations locations = { (char *) data, size };
        size_t offset = 0;

        check(text);
        check(!mount_unit_identify(text, unit, point) || point[0] == '/');
        own_networks_add(&networks, text);
        exports_parse(text, &networks, on_export, NULL);
        shared_filesystems_parse(text, on_export, NULL);
        fstab_parse(text, on_mount_point, NULL);
        for (Location location; locations_next(&locations, &offset, &location);)
                check(offset <= size &&
                        location.path + strlen(location.path) + 1 == locations.data + offset);
        return 0;
}
