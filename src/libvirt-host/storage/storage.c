/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "storage/storage.h"
#include "basic/ellipsize.h"
#include "basic/xml.h"
#include "protocol/wire.h"
#include "storage/boot-device.h"
#include "storage/search.h"

#include <stdio.h>

/* Unlike xml_get(), distinguishes a missing attribute (NULL) from an empty one. The caller frees the value. */
static xmlChar *get_attribute(const xmlNode *n, const char *attribute) {
        return n ? xmlGetProp(n, (const xmlChar *) attribute) : NULL;
}

typedef struct DiskCheck {
        const StorageHost *host;
        StorageSearch search;
        bool is_stored; /* the definition that is being examined */
        bool is_other; /* that is not the caller's, and so will not be started */
        char source[PATH_MAX]; /* the last source examined, for messages */
} DiskCheck;

static bool is_path_local(DiskCheck *check, const char *path) {
        COPY_STRING(check->source, path);
        return search_path(&check->search, path);
}

static bool is_volume_local(DiskCheck *check, const xmlNode *source) {
        _cleanup_(xmlFreep) xmlChar *pool = get_attribute(source, "pool"),
                                    *volume = get_attribute(source, "volume");
        _cleanup_free_ char *path = NULL;
        char key[PATH_MAX];
        Location known;

        if (!pool || !volume)
                return search_path(&check->search, "");
        (void) snprintf(check->source, sizeof(check->source), "%s in pool %s", volume, pool);
        (void) snprintf(key, sizeof(key), "%s/%s", pool, volume);
        if (locations_find(check->search.locations, LOCATION_VOLUME, key, &known))
                return search_path(&check->search, known.path);
        if (check->host->find_volume)
                path = check->host->find_volume(
                        (const char *) pool, (const char *) volume, check->host->userdata);
        if (!path)
                return search_fail_undecided(
                        &check->search, "cannot be found: libvirt reports no path for it");
        return search_path(&check->search, path);
}

/* `owner` is a disk, backing store, data store or filesystem element with a type and a source. */
static bool is_source_local(DiskCheck *check, const xmlNode *owner, const char *default_type) {
        static const struct {
                const char *type, *attribute;
        } paths[] = { { "block", "dev" }, { "dir", "dir" }, { "file", "file" }, { "mount", "dir" } };
        const xmlNode *source = xml_child(owner, "source"), *data = xml_child(source, "dataStore");
        _cleanup_(xmlFreep) xmlChar *given = get_attribute(owner, "type"),
                                    *protocol = get_attribute(source, "protocol"),
                                    *group = get_attribute(source, "fdgroup"), *path = NULL;
        const char *type = given ? (const char *) given : default_type;

        if (data && !is_source_local(check, data, "file"))
                return false;
        check->source[0] = '\0';
        if (streq(type, "volume"))
                return is_volume_local(check, source);
        for (size_t i = 0; i < ELEMENTSOF(paths); i++)
                if (streq(type, paths[i].type)) {
                        path = get_attribute(source, paths[i].attribute);
                        return group ? search_fail(&check->search,
                                               "is passed as a file descriptor, so its location is unknown")
                                     : is_path_local(check, path ? (const char *) path : "");
                }
        return search_fail_shared(&check->search, protocol ? (const char *) protocol : type, NULL);
}

/* Writes to a transient disk are discarded, so a copy of it is equivalent. A shareable disk belongs to several guests, and says nothing
 * about where one of them runs. */
static bool is_written_exclusively(const xmlNode *device) {
        return !xml_child(device, "readonly") && !xml_child(device, "transient") &&
               !xml_child(device, "shareable");
}

/* After an external snapshot, the backing file is the disk that another host's definition has. libvirt names it in the stored definition
 * then. The template of a linked clone, which many guests only read, appears only in the live one. */
static bool is_chain_local(DiskCheck *check, const xmlNode *disk) {
        for (const xmlNode *layer = disk; is_source_local(check, layer, "file");) {
                layer = xml_child(layer, "backingStore");
                if (!check->is_stored || !xml_child(layer, "source"))
                        return true;
        }
        return false;
}

static bool is_disk_local(DiskCheck *check, const xmlNode *disk) {
        bool is_shareable = xml_child(disk, "shareable");

        if (!is_chain_local(check, disk) && !(is_shareable && check->search.is_inaccessible))
                return false;
        /* <shareable/> may be the only sign that a local boot disk is exported to other hosts */
        if (is_shareable)
                return search_fail(
                        &check->search, "is its boot disk and shareable, so other hosts may use it");
        /* A commit only writes to a backing file. */
        const xmlNode *mirror = xml_child(disk, "mirror");
        return !mirror || xml_is(mirror, "job", "active-commit") ||
               search_fail(&check->search, "has an active block copy job");
}

/* Formats "its disk vda (.../web1.qcow2) is on nfs4, which other hosts may reach". A long path is truncated at the
 * front, because its end is more informative. */
static void explain_device(const DiskCheck *check, const xmlNode *device, const char *attribute,
        char ret[static STORAGE_WHY_SIZE]) {
        const char *name = xml_get(xml_child(device, "target"), attribute);
        const char *source = check->source, *dots = "";
        size_t n = strlen(source), room;
        int used;

        used = snprintf(ret, STORAGE_WHY_SIZE, "its %s %.16s () %s", device->name, name, check->search.why);
        room = used < STORAGE_WHY_SIZE - 1 ? (size_t) (STORAGE_WHY_SIZE - 1 - used) : 0;
        if (n > room) {
                dots = "...";
                source += n - room + strlen(dots);
                while ((*source & 0xc0) == 0x80) /* skip UTF-8 continuation bytes */
                        source++;
        }
        ellipsize(ret, STORAGE_WHY_SIZE, "its %s %.16s%s%s%s%s %s", device->name, name, n > 0 ? " (" : "",
                dots, source, n > 0 ? ")" : "", check->search.why);
}

static bool is_shared_with_copy(DiskCheck *check, const xmlNode *device) {
        if (!xml_child(device, "shareable") || xml_child(device, "readonly"))
                return false;
        return device_is_hard_disk(device) ? !is_chain_local(check, device)
                                           : xml_is_element(device, "hostdev");
}

/* Only the domain's own disks count: the one that it boots from, and those that it alone writes to. libvirt knows nothing about disks
 * behind passed-through controllers, or about storage that the guest accesses over its network. */
static bool is_device_local(
        DiskCheck *check, const xmlNode *device, bool is_boot, char ret_why[static STORAGE_WHY_SIZE]) {
        const char *element = (const char *) device->name;
        bool is_own = is_boot || is_written_exclusively(device);

        if (!is_own && check->host->may_have_copy && is_shared_with_copy(check, device))
                (void) snprintf(ret_why, STORAGE_WHY_SIZE,
                        "another host may have a copy of it (AllowAbsent=) that uses its shareable disk %.16s",
                        xml_get(xml_child(device, "target"), "dev"));
        else if (device_is_hard_disk(device) && is_own) {
                if (is_disk_local(check, device))
                        return true;
                explain_device(check, device, "dev", ret_why);
        } else if (streq(element, "filesystem") && folder_may_be_root(device)) {
                if (is_source_local(check, device, "mount"))
                        return true;
                explain_device(check, device, "dir", ret_why);
        } else if (streq(element, "hostdev") && is_own &&
                   (xml_is(device, "type", "scsi") || xml_is(device, "type", "scsi_host")))
                (void) snprintf(ret_why, STORAGE_WHY_SIZE,
                        "it has a SCSI device of the host, which other hosts may reach");
        else if (is_boot)
                (void) snprintf(ret_why, STORAGE_WHY_SIZE,
                        "it boots from a passed-through device, whose disks other hosts may reach");
        else
                return true;
        return false;
}

static bool are_devices_local(
        DiskCheck *check, const xmlNode *domain, char ret_why[static STORAGE_WHY_SIZE]) {
        const xmlNode *devices = xml_child(domain, "devices"), *boot = boot_device_find(domain);
        bool has_own = false, has_shareable = false;

        for (const xmlNode *n = devices ? devices->children : NULL; n; n = n->next) {
                if (n->type != XML_ELEMENT_NODE)
                        continue;
                /* A further disk that is absent is no sign of another host, unless it would be on shared storage. Neither is any
                 * disk of a definition that will not be started. */
                check->search.may_be_absent =
                        (check->is_other || (boot && n != boot)) && device_is_hard_disk(n);
                check->search.was_absent = check->search.is_undecided = false;
                if (!is_device_local(check, n, n == boot, ret_why))
                        return false;
                bool is_root_folder = xml_is_element(n, "filesystem") && folder_may_be_root(n);
                has_own = has_own || (is_root_folder && is_written_exclusively(n)) ||
                          (device_is_hard_disk(n) && is_written_exclusively(n) &&
                                  (check->is_other || !check->search.was_absent));
                has_shareable = has_shareable || (device_is_hard_disk(n) && xml_child(n, "shareable"));
        }
        /* Another host can run it from a copy of what it only reads. */
        if (!has_own)
                (void) snprintf(ret_why, STORAGE_WHY_SIZE, "it has no writable disk%s",
                        has_shareable ? " that is not shareable" : "");
        return has_own;
}

static bool is_definition_local(
        DiskCheck *check, const char *xml, bool is_stored, char ret_why[static STORAGE_WHY_SIZE]) {
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = xml_parse(xml, strlen(xml));

        check->is_stored = is_stored;
        if (doc)
                return are_devices_local(check, xmlDocGetRootElement(doc), ret_why);
        (void) snprintf(ret_why, STORAGE_WHY_SIZE, "its definition is not valid XML");
        return false;
}

/* A restart uses the live definition, and every other start the stored one. Another host may have either. */
static bool are_definitions_local(DiskCheck *check, const char *xml, char ret_why[static STORAGE_WHY_SIZE]) {
        size_t offset = 0;

        if (!is_definition_local(check, xml, check->host->is_stored, ret_why))
                return false;
        check->is_other = true;
        for (Location entry; locations_next(check->search.locations, &offset, &entry);)
                if ((entry.kind == LOCATION_LIVE || entry.kind == LOCATION_STORED) &&
                        !is_definition_local(check, entry.key, entry.kind == LOCATION_STORED, ret_why))
                        return false;
        return true;
}

StorageVerdict storage_judge(
        const char *xml, const StorageHost *host, char ret_why[static STORAGE_WHY_SIZE]) {
        _cleanup_(locations_done) Locations own = {};
        _cleanup_(mounts_done) Mounts own_mounts = {};
        DiskCheck check = { .host = host };
        bool local;
        int r;

        r = host->mounts ? 0 : mounts_read(host->root, &own_mounts);
        if (r < 0) {
                (void) snprintf(ret_why, STORAGE_WHY_SIZE, "this host's mount table cannot be read: %s",
                        strerror(-r));
                return STORAGE_UNDECIDED;
        }
        check.search =
                (StorageSearch){ .root = host->root, .mounts = host->mounts ? *host->mounts : own_mounts };
        r = host->locations ? 0 : locations_collect(host->root, "", &own);
        if (r < 0)
                (void) snprintf(
                        ret_why, STORAGE_WHY_SIZE, "this host's exports cannot be read: %s", strerror(-r));
        check.search.locations = host->locations ?: &own;
        check.search.skips_qemu_conf = !host->locations;
        local = r >= 0 && are_definitions_local(&check, xml, ret_why);
        if (!local)
                utf8_make_printable(ret_why, strlen(ret_why));
        return local                                ? STORAGE_LOCAL
               : r < 0 || check.search.is_undecided ? STORAGE_UNDECIDED
                                                    : STORAGE_SHARED;
}

bool storage_is_local(const char *xml, const StorageHost *host, char ret_why[static STORAGE_WHY_SIZE]) {
        return storage_judge(xml, host, ret_why) == STORAGE_LOCAL;
}
