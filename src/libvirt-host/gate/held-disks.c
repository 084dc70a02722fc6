/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "gate/held-disks.h"

#include "basic/file-io.h"
#include "gate/held-start.h"
#include "qemu/domain-files.h"
#include "state/files.h"
#include "storage/storage.h"

/* An ordinary restart has been made by then, on the worker's verdict. */
#define FRESH_USEC USEC_PER_SEC

static char *read_stored(const char *name) {
        _cleanup_close_ int fd = domain_file_open(LIBVIRT_DEFINITION_DIR, name, ".xml");
        char *xml = NULL;

        return fd < 0 || domain_file_read(fd, &xml, &(size_t){ 0 }) < 0 ? NULL : xml;
}

/* The definition that the domain will start from. */
static char *read_definition(const HeldStart *held, const char *name, bool was_edited) {
        char *xml = NULL;

        if (held->is_transient)
                xml = state_text(DIR_CHANGE_RUN, held->uuid);
        else if (held->kind == HELD_RESTART && !was_edited)
                xml = state_text(DIR_PERSISTENT, held->uuid);
        return xml ?: read_stored(name);
}

bool held_disks_have_become_shared(const HeldStart *held, const char *name) {
        _cleanup_(locations_done) Locations locations = {};
        StorageVerdict verdict = STORAGE_UNDECIDED;

        if (held->permit != PERMIT_DISKS)
                return false;
        bool was_edited = stored_definition_has_changed(name, held->accepted_usec);
        if (!was_edited && held_age(held) < FRESH_USEC)
                return false;
        _cleanup_free_ char *xml = read_definition(held, name, was_edited);
        if (xml && locations_collect("", name, &locations) >= 0)
                verdict = storage_judge(xml, &(StorageHost){ .root = "", .locations = &locations },
                        (char[STORAGE_WHY_SIZE]){});
        if (xml)
                explicit_bzero(xml, strlen(xml));
        return verdict == STORAGE_SHARED || (was_edited && verdict != STORAGE_LOCAL);
}

bool held_is_redefined(const char *uuid, const char *name) {
        uint64_t leased_usec = state_time(DIR_LEASES, uuid);

        /* The file may have had another name all along. */
        if (domain_file_time(LIBVIRT_DEFINITION_DIR, name) == 0)
                return state_exists(DIR_PERSISTENT, uuid) &&
                       file_time(AT_FDCWD, LIBVIRT_DEFINITION_DIR) >= leased_usec;
        return stored_definition_has_changed(name, leased_usec);
}
