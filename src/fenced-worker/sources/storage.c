/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "sources/storage.h"

#include "libvirt/lookup.h"

#include <stdio.h>

/* Paths only mean something if libvirt and we see the same files. */
static bool is_this_host(const Libvirt *libvirt) {
        const char *authority = strstr(libvirt->uri, "://");

        return authority && authority[3] == '/';
}

static char *find_volume(const char *pool, const char *volume, void *userdata) {
        const Libvirt *libvirt = userdata;
        virStoragePoolPtr storage_pool =
                libvirt->connection ? virStoragePoolLookupByName(libvirt->connection, pool) : NULL;
        virStorageVolPtr storage_volume =
                storage_pool ? virStorageVolLookupByName(storage_pool, volume) : NULL;
        char *path = storage_volume ? virStorageVolGetPath(storage_volume) : NULL;

        if (storage_volume)
                (void) virStorageVolFree(storage_volume);
        if (storage_pool)
                (void) virStoragePoolFree(storage_pool);
        return path;
}

static bool has_local_storage(const Libvirt *libvirt, const char *xml, char why[static STORAGE_WHY_SIZE]) {
        const StorageHost host = { .root = "", .find_volume = find_volume, .userdata = (void *) libvirt };
        bool here = is_this_host(libvirt);

        (void) snprintf(why, STORAGE_WHY_SIZE, "%s",
                here ? "libvirt did not report its disks" : "its disks are on another host");
        return here && xml && storage_is_local(xml, &host, why);
}

bool libvirt_definition_is_shared(const Libvirt *libvirt, const char *xml) {
        char why[STORAGE_WHY_SIZE];

        return !has_local_storage(libvirt, xml, why);
}

static char *stored_definition(Libvirt *libvirt, virDomainPtr domain) {
        return is_this_host(libvirt)
                       ? libvirt_xml_unless_stuck(libvirt, domain, VIR_DOMAIN_XML_INACTIVE, NULL)
                       : NULL;
}

bool libvirt_is_shared(Libvirt *libvirt, virDomainPtr domain) {
        _cleanup_free_ char *xml = stored_definition(libvirt, domain);

        return libvirt_definition_is_shared(libvirt, xml);
}

void observe_storage(Observer *o) {
        _cleanup_free_ char *xml = o->domain ? stored_definition(o->libvirt, o->domain) : NULL;

        o->facts.has_local_storage = has_local_storage(
                o->libvirt, o->domain || !o->reported ? xml : o->reported->xml, o->storage);
}
