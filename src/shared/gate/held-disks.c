/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "gate/held-disks.h"

#include "basic/marker.h"
#include "qemu/domain-files.h"
#include "storage/storage.h"

#include <sys/stat.h>

static bool exports_have_changed(uint64_t since_usec) {
        static const char *const paths[] = { NFS_TABLE_PATH, NFS_EXPORTS_PATH, NFS_EXPORTS_PATH ".d",
                QEMU_CONF_PATH };
        struct stat st;

        for (size_t i = 0; i < ELEMENTSOF(paths); i++)
                if (stat(paths[i], &st) >= 0 && timespec_usec(&st.st_ctim) >= since_usec)
                        return true;
        return false;
}

/* A domain without a stored definition is transient, and starts from the one that was saved at its kill. */
static char *read_definition(const HeldStart *held, const char *name) {
        _cleanup_close_ int fd = domain_file_open(LIBVIRT_DEFINITION_DIR, name, ".xml");
        char *xml = NULL;

        if (fd < 0)
                return marker_read(DEFINITIONS_DIR, held->uuid);
        return domain_file_read(fd, &xml, &(size_t){ 0 }) < 0 ? NULL : xml;
}

bool held_disks_have_become_shared(const HeldStart *held, const char *name) {
        _cleanup_(locations_done) Locations locations = {};

        if (held->permit != PERMIT_DISKS || (!stored_definition_has_changed(name, held->accepted_usec) &&
                                                    !exports_have_changed(held->accepted_usec)))
                return false;
        _cleanup_free_ char *xml = read_definition(held, name);
        return !xml || locations_collect("", name, &locations) < 0 ||
               !storage_is_local(xml, &(StorageHost){ .root = "", .locations = &locations },
                       (char[STORAGE_WHY_SIZE]){});
}
