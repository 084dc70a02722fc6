/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "disks/locations.h"

#include "basic/file-io.h"
#include "basic/text-file.h"
#include "basic/xml.h"
#include "disks/exports.h"
#include "disks/fstab.h"
#include "disks/mount-units.h"
#include "disks/pool.h"
#include "qemu/domain-files.h"

#include <assert.h>
#include <stddef.h>
#include <sys/stat.h>
#include <systemd/sd-path.h>

#define HEADER_SIZE offsetof(Location, key)
static_assert(HEADER_SIZE == 24, "see IPC_VERSION");

enum { FILE_SIZE_MAX = 16 << 20 };
#define SYSTEMD_USEC (2 * USEC_PER_SEC)

typedef struct Collector {
        const char *root;
        Mounts mounts;
        FILE *stream;
        const char *file; /* that is being parsed */
        char nfs_root[PATH_MAX]; /* rootdir= of nfs.conf, to which the server's paths are relative */
        OwnNetworks networks; /* read for the first table of exports */
        bool has_networks;
        bool has_absent_disk;
        Systemd *systemd; /* NULL until it is needed, and if it cannot be asked */
        bool has_tried_systemd;
} Collector;

static bool is_full(const Collector *c) {
        return ftell(c->stream) > LOCATIONS_SIZE_MAX;
}

static void add(Collector *c, const Location *location) {
        (void) fwrite(location, HEADER_SIZE, 1, c->stream);
        (void) fprintf(c->stream, "%s%c%s%c", location->key, 0, location->path, 0);
}

static void add_resolved(Collector *c, LocationKind kind, const char *key, const char *path) {
        ResolvedPath resolved;

        if (is_full(c))
                return;
        int r = path_resolve(c->root, &c->mounts, path,
                kind == LOCATION_DISK ? WALK_ALL_LOCAL : WALK_UNTIL_REMOTE, &resolved);
        c->has_absent_disk = c->has_absent_disk || (kind == LOCATION_DISK && r == -ENOENT);
        add(c, &(Location){ kind, r, resolved.type, resolved.device, key, resolved.path });
}

static ssize_t read_host_file(const Collector *c, const char *file, char **ret) {
        char path[PATH_MAX];

        if (snprintf(path, sizeof(path), "%s%s", c->root, file) >= (int) sizeof(path))
                return -ENAMETOOLONG;
        return read_file_alloc(AT_FDCWD, path, FILE_SIZE_MAX, ret);
}

/* False also on a file server, which may not answer. */
static bool find_local(const Collector *c, const char *path, mode_t type, ResolvedPath *ret) {
        return path_resolve(c->root, &c->mounts, path, WALK_UNTIL_REMOTE, ret) >= 0 && ret->type == type;
}

static DIR *open_resolved_directory(const Collector *c, const ResolvedPath *directory) {
        char path[2 * PATH_MAX];

        (void) snprintf(path, sizeof(path), "%s%s", c->root, directory->path);
        return opendir(path);
}

static DIR *open_local_directory(const Collector *c, const char *directory) {
        ResolvedPath found;

        return find_local(c, directory, S_IFDIR, &found) ? open_resolved_directory(c, &found) : NULL;
}

/* Skips what it cannot read: only root may read libvirt's files. */
static void take_xml_files(Collector *c, const char *directory, void (*take)(Collector *c, char *text)) {
        _cleanup_(closedirp) DIR *dir = open_local_directory(c, directory);
        char path[PATH_MAX];
        ResolvedPath found;

        for (const struct dirent *entry; dir && (entry = readdir(dir));) {
                _cleanup_free_ char *text = NULL;

                if (!streq(strrchr(entry->d_name, '.') ?: "", ".xml"))
                        continue;
                (void) snprintf(path, sizeof(path), "%s/%s", directory, entry->d_name);
                c->file = path;
                if (find_local(c, path, S_IFREG, &found) && read_host_file(c, found.path, &text) >= 0)
                        take(c, text);
                c->file = NULL;
        }
}

/* Exports */

static void add_unread(Collector *c, const char *file, int error) {
        if (error != -ENOENT && error != -ENOTDIR && error != -EISDIR)
                add(c, &(Location){ LOCATION_UNREAD, error, .key = file, .path = "" });
}

static void add_export(const char *directory, bool has_submounts, void *userdata) {
        Collector *c = userdata;
        char path[2 * PATH_MAX];

        (void) snprintf(path, sizeof(path), "%s%s", c->nfs_root, directory);
        add_resolved(c, has_submounts ? LOCATION_EXPORT_TREE : LOCATION_EXPORT, c->file, path);
}

static void take_qemu_conf(Collector *c, char *text) {
        shared_filesystems_parse(text, add_export, c);
}

static void take_network(Collector *c, char *text) {
        own_networks_add(&c->networks, text);
}

static void take_exports(Collector *c, char *text) {
        if (!TAKE(c->has_networks, true)) {
                const char *file = c->file;

                take_xml_files(c, NETWORK_STATUS_DIR, take_network);
                c->file = file;
        }
        exports_parse(text, &c->networks, add_export, c);
}

/* Only [exports] has a key of this name. */
static void take_nfs_conf(Collector *c, char *text) {
        for (char *line; (line = strsep(&text, "\n"));) {
                line += strspn(line, " \t");
                if (strncasecmp(line, "rootdir", strlen("rootdir")) != 0)
                        continue;
                line += strlen("rootdir");
                line += strspn(line, " \t=");
                bool is_quoted = *line == '"' || *line == '\'';
                line += is_quoted;
                line[strcspn(line, is_quoted ? "\"'" : " \t\r#;")] = '\0';
                COPY_STRING(c->nfs_root, *line == '/' ? line : "");
        }
}

static void take_file(Collector *c, const char *file, void (*take)(Collector *c, char *text)) {
        _cleanup_free_ char *text = NULL;
        ssize_t n = read_host_file(c, file, &text);

        c->file = file;
        if (n < 0)
                add_unread(c, file, (int) n);
        else
                take(c, text);
        c->file = NULL;
}

/* Takes FILE, and then the files in FILE.d that have the suffix, in alphabetical order. */
static void take_with_drop_ins(
        Collector *c, const char *file, const char *suffix, void (*take)(Collector *c, char *text)) {
        struct dirent **entries = NULL;
        char path[PATH_MAX];

        take_file(c, file, take);
        (void) snprintf(path, sizeof(path), "%s%s.d", c->root, file);
        int n = scandir(path, &entries, NULL, alphasort);
        if (n < 0)
                add_unread(c, path + strlen(c->root), -errno);
        for (int i = 0; i < n; i++) {
                const char *name = entries[i]->d_name;

                if (name[0] != '.' && streq(strrchr(name, '.') ?: "", suffix)) {
                        (void) snprintf(path, sizeof(path), "%s.d/%s", file, name);
                        take_file(c, path, take);
                }
                free(entries[i]);
        }
        free(entries);
}

/* etab also has what was exported by a command, but is empty while the NFS server is stopped. Its clients wait for it then, and their
 * guests still exist. */
static void add_exports(Collector *c) {
        take_file(c, QEMU_CONF_PATH, take_qemu_conf);
        take_with_drop_ins(c, "/etc/nfs.conf", ".conf", take_nfs_conf);
        take_with_drop_ins(c, "/etc/exports", ".exports", take_exports);
        take_file(c, "/var/lib/nfs/etab", take_exports);
}

/* Mount points */

/* A remote file system may still be missing on top of a local one. */
static bool is_mounted(const Collector *c, const char *point, MountOrigin origin) {
        const Mount *mount = point[0] == '/' ? mounts_find(&c->mounts, point) : NULL;

        return mount && streq(mount->point, point) &&
               (origin != ORIGIN_REMOTE || !mount_is_single_host(mount));
}

static void add_mount_point(const char *point, MountOrigin origin, const char *source, void *userdata) {
        Collector *c = userdata;
        ResolvedPath resolved;

        /* The first check spares most file systems an access. */
        if (is_full(c) || is_mounted(c, point, origin))
                return;
        int r = path_resolve(c->root, &c->mounts, point, WALK_UNTIL_REMOTE, &resolved);
        if (is_mounted(c, resolved.path, origin))
                return;
        add(c, &(Location){ LOCATION_MOUNT_POINT, r, .key = c->file, .path = resolved.path });
        if (origin == ORIGIN_DEVICE || origin == ORIGIN_BIND)
                add_resolved(c, LOCATION_MOUNT_SOURCE, source, source);
}

static void take_fstab(Collector *c, char *text) {
        fstab_parse(text, add_mount_point, c);
}

static void take_pool(Collector *c, char *text) {
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = xml_parse(text, strlen(text));
        xmlNodePtr pool = xml_first(xmlDocGetRootElement(doc), "/pool[@type='netfs' or @type='fs']", "");
        xmlNodePtr node = pool ? xml_first(pool, "target/path", "") : NULL;
        _cleanup_(xmlFreep) xmlChar *path = node ? xmlNodeGetContent(node) : NULL;

        if (!path || path[0] != '/')
                return;
        const xmlNode *source = xml_child(pool, "source");
        if (xml_is(pool, "type", "netfs"))
                add_mount_point((const char *) path, ORIGIN_REMOTE, "", c);
        else
                fstab_take_entry(
                        &(FstabEntry){ xml_get(xml_child(source, "device"), "path"), (const char *) path,
                                xml_get(xml_child(source, "format"), "type"), "" },
                        add_mount_point, c);
}

static bool may_hold_disk(const Collector *c, const char *point) {
        _cleanup_(closedirp) DIR *dir = open_local_directory(c, point);

        for (const struct dirent *entry; dir && (entry = readdir(dir));)
                if (!streq(entry->d_name, ".") && !streq(entry->d_name, ".."))
                        return true;
        return c->has_absent_disk;
}

/* Only root can ask, and only about this host. */
static Systemd *find_systemd(Collector *c) {
        if (!TAKE(c->has_tried_systemd, true) && !c->root[0] && geteuid() == 0)
                (void) systemd_connect(SYSTEMD_SOCKET, now_monotonic() + SYSTEMD_USEC, &c->systemd);
        return c->systemd;
}

/* A unit that systemd is not asked about may mount anything. That spares most fences the question, since the mount points are empty. */
static void add_mount_unit(Collector *c, const char *file) {
        char unit[NAME_MAX + 1], point[PATH_MAX];

        if (!mount_unit_identify(file, unit, point) || is_mounted(c, point, ORIGIN_UNKNOWN))
                return;
        Systemd *systemd = may_hold_disk(c, point) ? find_systemd(c) : NULL;
        c->file = unit;
        if (!systemd || mount_unit_ask(systemd, unit, point, add_mount_point, c) < 0)
                add_mount_point(point, ORIGIN_UNKNOWN, "", c);
        c->file = NULL;
}

/* systemd keeps the units that it has generated from fstab until its next reload, even if their lines are gone. Those are skipped. */
static bool is_from_fstab(const Collector *c, const char *directory, const char *file) {
        _cleanup_free_ char *text = NULL;
        char path[PATH_MAX];

        (void) snprintf(path, sizeof(path), "%s/%s", directory, file);
        return streq(directory, "/run/systemd/generator") && read_host_file(c, path, &text) >= 0 &&
               text_has_line(text, "SourcePath=", FSTAB_PATH);
}

static void add_mount_units(Collector *c) {
        char **directories = NULL;
        ResolvedPath found, previous = {};
        int r = sd_path_lookup_strv(SD_PATH_SYSTEMD_SEARCH_SYSTEM_UNIT, NULL, &directories);

        if (r < 0)
                add(c, &(Location){ LOCATION_UNREAD, r, .key = "systemd's unit directories", .path = "" });
        for (size_t i = 0; directories && directories[i]; i++) {
                _cleanup_free_ char *directory = directories[i];

                /* The list may have both /lib and /usr/lib, whose units take longest to read. */
                if (!find_local(c, directory, S_IFDIR, &found) || streq(found.path, previous.path))
                        continue;
                previous = found;
                _cleanup_(closedirp) DIR *dir = open_resolved_directory(c, &found);
                for (const struct dirent *entry; dir && (entry = readdir(dir));)
                        if (strstr(entry->d_name, ".mount") && !is_from_fstab(c, directory, entry->d_name))
                                add_mount_unit(c, entry->d_name);
        }
        free(directories);
}

static void add_mount_points(Collector *c) {
        take_file(c, FSTAB_PATH, take_fstab);
        add_mount_units(c);
        take_xml_files(c, POOL_DEFINITION_DIR, take_pool);
}

/* Disks */

/* NULL also for a file on a file server. The worker then resolves the paths itself. */
static xmlDocPtr read_document(const char *directory, const char *name, const void *collector) {
        const Collector *c = collector;
        _cleanup_free_ char *text = NULL;
        char path[PATH_MAX];
        ResolvedPath file;

        if (!name[0] || strchr(name, '/') ||
                snprintf(path, sizeof(path), "%s/%s.xml", directory, name) >= (int) sizeof(path) ||
                !find_local(c, path, S_IFREG, &file))
                return NULL;
        ssize_t n = read_host_file(c, file.path, &text);
        return n < 0 ? NULL : xml_parse(text, (size_t) n);
}

static void add_volume(Collector *c, const xmlNode *source) {
        char key[PATH_MAX];
        PoolVolume volume;

        if (!pool_find_volume(source, read_document, c, &volume) || volume.needs_start ||
                snprintf(key, sizeof(key), "%s/%s", xml_get(source, "pool"), xml_get(source, "volume")) >=
                        (int) sizeof(key))
                return;
        add(c, &(Location){ LOCATION_VOLUME, .key = key, .path = volume.path });
        add_resolved(c, LOCATION_DISK, volume.path, volume.path);
}

/* A worker must not see passwords and cookies. */
static void add_definition(Collector *c, LocationKind kind, xmlNodePtr domain) {
        static const char unwanted[] =
                "*[not(self::os or self::devices)] | .//cookies | .//privateData | "
                "devices/*[not(self::disk or self::filesystem or self::hostdev or boot)]";
        xmlBufferPtr text = xmlBufferCreate();

        xml_remove(domain, unwanted);
        bool is_formatted = text && xmlNodeDump(text, domain->doc, domain, 0, 0) >= 0;
        add(c, &(Location){
                       kind, .key = is_formatted ? (const char *) xmlBufferContent(text) : "", .path = "" });
        xmlBufferFree(text);
}

/* Leaves out the devices whose location cannot matter, since their storage may hang. */
static void add_disks(Collector *c, LocationKind kind, const char *directory, const char *name) {
        static const char *const attributes[] = { "file", "dev", "dir" };
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = read_document(directory, name, c);
        xmlNodePtr domain = xml_first(xmlDocGetRootElement(doc), "/domain | /domstatus/domain", "");

        if (!domain)
                return;
        add_definition(c, kind, domain);
        _cleanup_nodes_ xmlXPathObjectPtr sources = xml_select(domain,
                "(devices/disk[not(shareable or @device='cdrom' or @device='floppy')] | devices/filesystem[../../os/kernel])"
                "//source[not(ancestor::backingStore or ancestor::mirror) or $id = 'stored']",
                kind == LOCATION_STORED ? "stored" : "live");
        const xmlNode *source;

        for (int i = 0; (source = xml_item(sources, i)); i++) {
                if (xml_get(source, "volume")[0])
                        add_volume(c, source);
                for (size_t j = 0; j < ELEMENTSOF(attributes); j++) {
                        const char *path = xml_get(source, attributes[j]);

                        if (path[0] == '/')
                                add_resolved(c, LOCATION_DISK, path, path);
                }
        }
}

int locations_collect(const char *root, const char *name, Locations *ret) {
        _cleanup_(locations_done) Locations locations = {};
        Collector c = { .root = root };
        int r = mounts_read(root, &c.mounts);

        if (r < 0)
                return r;
        c.stream = open_memstream(&locations.data, &locations.size);
        if (c.stream) {
                add_exports(&c);
                add_disks(&c, LOCATION_LIVE, LIBVIRT_STATUS_DIR, name);
                add_disks(&c, LOCATION_STORED, LIBVIRT_DEFINITION_DIR, name);
                add_mount_points(&c); /* needs has_absent_disk */
        }
        r = c.stream ? text_stream_close(c.stream) : -ENOMEM;
        mounts_done(&c.mounts);
        systemd_free(c.systemd);
        if (r < 0 || locations.size > LOCATIONS_SIZE_MAX)
                return r < 0 ? r : -E2BIG;
        *ret = TAKE(locations, (Locations){});
        return 0;
}

void locations_done(Locations *locations) {
        free(locations->data);
        *locations = (Locations){};
}

bool locations_next(const Locations *locations, size_t *offset, Location *ret) {
        if (locations->size - *offset <= HEADER_SIZE)
                return false;
        const char *record = locations->data + *offset, *end = locations->data + locations->size,
                   *key = record + HEADER_SIZE;
        const char *key_end = memchr(key, '\0', (size_t) (end - key));
        const char *path_end = key_end ? memchr(key_end + 1, '\0', (size_t) (end - key_end - 1)) : NULL;

        if (!path_end)
                return false;
        *ret = (Location){ .key = key, .path = key_end + 1 };
        memcpy(ret, record, HEADER_SIZE);
        *offset = (size_t) (path_end + 1 - locations->data);
        return true;
}

bool locations_are_complete(const Locations *locations) {
        size_t offset = 0;

        for (Location location; locations_next(locations, &offset, &location);)
                ;
        return offset == locations->size;
}

bool locations_find(const Locations *locations, LocationKind kind, const char *key, Location *ret) {
        size_t offset = 0;

        for (Location location; locations_next(locations, &offset, &location);)
                if (location.kind == kind && streq(location.key, key)) {
                        *ret = location;
                        return true;
                }
        return false;
}
