/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "health/missing-files.h"
#include "disks/path-walk.h"
#include "util/libvirt-file.h"

#include <sys/stat.h>

/* The sandbox of a service that examines this host has its own /home, /tmp, /dev and network interfaces. */
#define HOST_ROOT  "/proc/1/root"
#define INTERFACES "/sys/class/net/"
#define DOMAIN     "(/domain|/domstatus/domain)/"

typedef struct Search {
        Problems *problems;
        const Mounts *mounts;
        const Definition *definition;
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
        return s->definition->live && mount && path_names_device(mount, resolved.path) &&
               host_lacks("", resolved.path);
}

static void report(
        const Search *s, const char *key, const char *kind, const char *path, const char *target) {
        problem_add(s->problems, key, s->definition->name, "kind", kind, "path", path, "target", target,
                "uuid", s->definition->uuid);
}

/* NULL if the disk has none, or if it is unknown. The caller frees it. */
static char *find_source_path(const xmlNode *source) {
        const char *path = xml_get(source, "file")[0] ? xml_get(source, "file") : xml_get(source, "dev");

        if (!xml_get(source, "volume")[0])
                return path[0] ? must(strdup(path)) : NULL;
        _cleanup_(xmlFreeDocp) xmlDocPtr pool =
                libvirt_file_parse("/run/libvirt/storage", xml_get(source, "pool"));
        const xmlNode *node = xml_first(
                xmlDocGetRootElement(pool), "/poolstate/pool[@type='dir' or @type='fs']/target/path", "");
        _cleanup_(xmlFreep) xmlChar *directory = node ? xmlNodeGetContent(node) : NULL;
        return directory ? text_format("%s/%s", (const char *) directory, xml_get(source, "volume")) : NULL;
}

/* Usually only the live definition lists them. */
static void check_backing_files(const Search *s, const char *image) {
        _cleanup_nodes_ xmlXPathObjectPtr sources =
                xml_select(xmlDocGetRootElement(s->definition->live ?: s->definition->doc),
                        DOMAIN "devices/disk[source/@file=$id]/backingStore/descendant::source", image);
        const xmlNode *source;

        for (int i = 0; (source = xml_item(sources, i)); i++)
                if (is_missing(s, xml_get(source, "file")))
                        report(s, "file-missing/backing", "backing file", xml_get(source, "file"), NULL);
}

static void check_disk(const Search *s, const xmlNode *disk) {
        _cleanup_free_ char *path = find_source_path(xml_child(disk, "source"));

        if (!path)
                return;
        if (!is_missing(s, path))
                check_backing_files(s, path);
        else if (!xml_is(disk, "device", "cdrom") && !xml_is(disk, "device", "floppy"))
                report(s, "file-missing", "disk", path, NULL);
        else
                report(s,
                        s->definition->doc == s->definition->live ? "file-missing/transient-medium"
                                                                  : "file-missing/medium",
                        "medium", path, xml_get(xml_child(disk, "target"), "dev"));
}

static void check_file(const Search *s, const char *kind, const xmlNode *node) {
        _cleanup_(xmlFreep) xmlChar *path = xmlNodeGetContent(node);

        if (path && is_missing(s, (const char *) path))
                report(s, "file-missing", kind, (const char *) path, NULL);
}

static void check_boot_file(const Search *s, const xmlNode *node) {
        check_file(s, (const char *) node->name, node);
}

static void check_folder(const Search *s, const xmlNode *node) {
        check_file(s, "shared directory", node);
}

static void check_bridge(const Search *s, const xmlNode *source) {
        const char *name = xml_get(source, "bridge");

        if (!strchr(name, '/') && host_lacks(INTERFACES, name) && !host_lacks(INTERFACES, "lo"))
                report(s, "bridge-missing", "bridge", name, NULL);
}

void missing_files_find(Problems *all, const Mounts *mounts, const Definition *definition) {
        static const struct {
                const char *xpath;
                void (*check)(const Search *s, const xmlNode *node);
        } needs[] = {
                /* The policy "requisite" helps only a migration or a restore. */
                { DOMAIN "devices/disk[not(source/@startupPolicy='optional')]", check_disk },
                { DOMAIN "os/*[self::kernel or self::initrd or self::dtb or self::loader]",
                        check_boot_file },
                { DOMAIN "devices/filesystem[@type='mount']/source/@dir", check_folder },
                /* A bridge of Open vSwitch need not be an interface of the kernel. */
                { DOMAIN "devices/interface[@type='bridge' and not(virtualport)]/source", check_bridge },
        };
        const Search s = { all, mounts, definition };

        if (access(HOST_ROOT "/", F_OK) < 0)
                return;
        for (size_t i = 0; i < ELEMENTSOF(needs); i++) {
                _cleanup_nodes_ xmlXPathObjectPtr nodes =
                        xml_select(xmlDocGetRootElement(definition->doc), needs[i].xpath, "");
                const xmlNode *node;

                for (int j = 0; (node = xml_item(nodes, j)); j++)
                        needs[i].check(&s, node);
        }
}
