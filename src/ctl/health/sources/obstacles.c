/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/sources/obstacles.h"
#include "basic/file-io.h"
#include "disks/path-walk.h"
#include "qemu/domain-files.h"
#include "util/libvirt-file.h"

#include <sys/stat.h>

#define INTERFACES "/sys/class/net/"

typedef struct Search {
        Gathering *gathering;
        const Mounts *mounts;
        const xmlNode *definition, *live; /* their <domain>. live may be NULL */
        StartObstacles *found;
} Search;

static bool host_lacks(const char *directory, const char *name) {
        _cleanup_free_ char *path = text_format(HOST_ROOT "%s%s", directory, name);
        struct stat st;

        return lstat(path, &st) < 0 && errno == ENOENT;
}

static bool is_missing(const Search *s, const char *path) {
        ResolvedPath resolved;
        int r = path_resolve(HOST_ROOT, s->mounts, path, WALK_UNTIL_REMOTE, &resolved);

        if (r < 0)
                return r == -ENOENT || r == -ENOTDIR;
        /* Hooks commonly activate a logical volume only while its guest runs. */
        const Mount *mount = mounts_find(s->mounts, resolved.path);
        return s->live && mount && path_names_device(mount, resolved.path) && host_lacks("", resolved.path);
}

static void report(
        const Search *s, MissingKind kind, const char *role, const char *path, const char *target) {
        Gathering *g = s->gathering;
        const MissingFile file = { kind, gathering_copy(g, role), gathering_copy(g, path),
                gathering_copy(g, target) };

        APPEND(s->found->missing, s->found->n_missing, file);
}

/* NULL if the disk has none, or if it is unknown. The caller frees it. */
static char *find_source_path(const xmlNode *source) {
        const char *path = xml_get(source, "file")[0] ? xml_get(source, "file") : xml_get(source, "dev");
        PoolVolume volume;

        if (!xml_get(source, "volume")[0])
                return path[0] ? must(strdup(path)) : NULL;
        if (!libvirt_file_find_volume(source, &volume) || !volume.is_file || volume.needs_start)
                return NULL;
        return must(strdup(volume.path));
}

/* Usually only the live definition lists them. */
static void check_backing_files(const Search *s, const char *image) {
        for (const xmlNode *disk = NULL;
                (disk = libvirt_file_next_device(s->live ?: s->definition, "disk", disk));) {
                const xmlNode *chain = xml_child(disk, "backingStore");

                if (!xml_child(chain, "source") || !xml_is(xml_child(disk, "source"), "file", image))
                        continue;
                _cleanup_nodes_ xmlXPathObjectPtr sources =
                        xml_select((xmlNodePtr) chain, "descendant::source", "");
                const xmlNode *source;

                for (int i = 0; (source = xml_item(sources, i)); i++)
                        if (is_missing(s, xml_get(source, "file")))
                                report(s, MISSING_BACKING_FILE, "backing file", xml_get(source, "file"), "");
        }
}

/* The policy "requisite" helps only a migration or a restore. */
static bool is_optional(const xmlNode *device) {
        return xml_is(xml_child(device, "source"), "startupPolicy", "optional");
}

static void check_disk(const Search *s, const xmlNode *disk) {
        _cleanup_free_ char *path = find_source_path(xml_child(disk, "source"));

        if (!path || is_optional(disk))
                return;
        if (!is_missing(s, path))
                check_backing_files(s, path);
        else if (!xml_is(disk, "device", "cdrom") && !xml_is(disk, "device", "floppy"))
                report(s, MISSING_FILE, "disk", path, "");
        else
                report(s, MISSING_MEDIUM, "medium", path, xml_get(xml_child(disk, "target"), "dev"));
}

static void check_boot_file(const Search *s, const xmlNode *node) {
        static const char *const kinds[] = { "kernel", "initrd", "dtb", "loader" };

        for (size_t i = 0; i < ELEMENTSOF(kinds); i++) {
                _cleanup_(xmlFreep) xmlChar *path =
                        xml_is_element(node, kinds[i]) ? xmlNodeGetContent(node) : NULL;

                if (path && is_missing(s, (const char *) path))
                        report(s, MISSING_FILE, kinds[i], (const char *) path, "");
        }
}

static void check_folder(const Search *s, const xmlNode *filesystem) {
        const char *path = xml_get(xml_child(filesystem, "source"), "dir");

        if (xml_is(filesystem, "type", "mount") && is_missing(s, path))
                report(s, MISSING_FILE, "shared directory", path, "");
}

static void check_bridge(const Search *s, const xmlNode *interface) {
        const char *name = xml_get(xml_child(interface, "source"), "bridge");

        /* A bridge of Open vSwitch need not be an interface of the kernel. */
        if (!xml_is(interface, "type", "bridge") || xml_child(interface, "virtualport"))
                return;
        /* Without the loopback device, the interfaces are hidden. */
        if (!strchr(name, '/') && host_lacks(INTERFACES, name) && !host_lacks(INTERFACES, "lo"))
                report(s, MISSING_BRIDGE, "bridge", name, "");
}

static void check_devices(
        const Search *s, const char *name, void (*check)(const Search *s, const xmlNode *device)) {
        for (const xmlNode *device = NULL; (device = libvirt_file_next_device(s->definition, name, device));)
                check(s, device);
}

static void find_missing_files(const Search *s) {
        const xmlNode *os = xml_child(s->definition, "os");

        if (access(HOST_ROOT "/", F_OK) < 0)
                return;
        check_devices(s, "disk", check_disk);
        for (const xmlNode *node = os ? os->children : NULL; node; node = node->next)
                check_boot_file(s, node);
        check_devices(s, "filesystem", check_folder);
        check_devices(s, "interface", check_bridge);
}

/* libvirt has a status file for each network and pool that it has started, and starts no domain that needs another. */
static const struct {
        const char *device, *type, *attribute;
        const char *status_dir, *definition_dir;
} resources[_RESOURCE_KIND_MAX] = {
        [RESOURCE_NETWORK] = { "interface", "network", "network", "/run/libvirt/network",
                LIBVIRT_DEFINITION_DIR "/networks" },
        [RESOURCE_POOL] = { "disk", "volume", "pool", "/run/libvirt/storage", POOL_DEFINITION_DIR },
};

static bool lacks_file(const char *directory, const char *prefix, const char *name) {
        _cleanup_free_ char *path = text_format("%s/%s%s.xml", directory, prefix, name);

        return !path_may_exist(path);
}

/* A modular daemon autostarts its objects only when it is first needed. And a pool that is usable when the daemon starts, as a directory is,
 * becomes active without a status file. */
static bool is_inactive(ResourceKind kind, const char *name) {
        _cleanup_free_ char *marker = text_format("%s/autostarted", resources[kind].status_dir);

        if (!*name || !lacks_file(resources[kind].status_dir, "", name))
                return false;
        return (kind != RESOURCE_POOL && path_may_exist(marker)) ||
               lacks_file(resources[kind].definition_dir, "autostart/", name);
}

static InactiveResource find_inactive(const Search *s) {
        for (ResourceKind kind = RESOURCE_NONE + 1; kind < _RESOURCE_KIND_MAX; kind++)
                for (const xmlNode *device = NULL; (device = libvirt_file_next_device(s->definition,
                                                            resources[kind].device, device));) {
                        const char *name = xml_get(xml_child(device, "source"), resources[kind].attribute);

                        if (xml_is(device, "type", resources[kind].type) && !is_optional(device) &&
                                is_inactive(kind, name))
                                return (InactiveResource){ kind, gathering_copy(s->gathering, name),
                                        !lacks_file(resources[kind].definition_dir, "", name) };
                }
        return (InactiveResource){};
}

StartObstacles obstacles_find(Gathering *g, const Mounts *mounts, xmlDocPtr definition, xmlDocPtr live) {
        StartObstacles found = {};
        const Search s = { g, mounts, libvirt_file_domain(definition), libvirt_file_domain(live), &found };

        find_missing_files(&s);
        gathering_keep(g, found.missing);
        found.resource = find_inactive(&s);
        return found;
}
