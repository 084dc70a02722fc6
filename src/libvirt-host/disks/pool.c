/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "disks/pool.h"

#include <stdio.h>

typedef struct PoolType {
        const char *name;
        bool has_files;
        bool needs_start;
} PoolType;

static const PoolType *find_type(const char *name) {
        static const PoolType types[] = {
                { "dir", .has_files = true },
                { "fs", .has_files = true, .needs_start = true },
                { "netfs", .has_files = true, .needs_start = true },
                { "logical" },
                { "zfs", .needs_start = true },
        };

        for (size_t i = 0; i < ELEMENTSOF(types); i++)
                if (streq(types[i].name, name))
                        return &types[i];
        return NULL;
}

xmlDocPtr pool_read(const char *name, PoolReader reader, const void *userdata) {
        return reader("/run/libvirt/storage", name, userdata) ?: reader(POOL_DEFINITION_DIR, name, userdata);
}

xmlNodePtr pool_element(xmlDocPtr doc) {
        return xml_first(xmlDocGetRootElement(doc), "/pool | /poolstate/pool", "");
}

bool pool_find_volume(const xmlNode *source, PoolReader reader, const void *userdata, PoolVolume *ret) {
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = pool_read(xml_get(source, "pool"), reader, userdata);
        xmlNodePtr root = xmlDocGetRootElement(doc), pool = pool_element(doc);
        const PoolType *type = pool ? find_type(xml_get(pool, "type")) : NULL;
        xmlNodePtr path = type ? xml_first(pool, "target/path", "") : NULL;
        _cleanup_(xmlFreep) xmlChar *directory = path ? xmlNodeGetContent(path) : NULL;

        if (!directory)
                return false;
        bool is_active = pool != root;
        PoolVolume volume = { .is_file = type->has_files, .needs_start = type->needs_start && !is_active };
        if (snprintf(volume.path, sizeof(volume.path), "%s/%s", (const char *) directory,
                    xml_get(source, "volume")) >= (int) sizeof(volume.path))
                return false;
        *ret = volume;
        return true;
}
