/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "writes/disk-search.h"

#include "basic/file-io.h"
#include "basic/hash.h"
#include "basic/pidfd.h"
#include "disks/pool.h"
#include "qemu/domain-files.h"
#include "qemu/halted.h"
#include "qemu/helper-search.h"
#include "qemu/procfs.h"
#include "qemu/relabel.h"
#include "storage/boot-device.h"
#include "storage/search.h"
#include "writes/disk-record.h"

#include <glob.h>
#include <stdio.h>
#include <sys/sysmacros.h>

/* Every image that QEMU has open for writing, and every folder that the guest may write. The writes to a transient disk are discarded. */
#define WRITTEN_SOURCES                                                                                  \
        "(devices/disk[not(readonly or transient)] | devices/hostdev[@type = 'scsi' and not(readonly)])" \
        "//source[not(ancestor::backingStore or ancestor::reservations or ancestor::privateData)]"       \
        " | devices/filesystem[not(readonly)]/source[@dir]"

/* These can write until QEMU has closed them. */
#define PASSED_DEVICES                                                                                              \
        "devices/hostdev[@type != 'scsi'] | devices/interface[(. | actual)/@type = 'hostdev' or @type = 'vdpa'] | " \
        "devices/disk[@type = 'nvme' or @type = 'dir' or starts-with(@type, 'vhost')] | devices/filesystem[not(readonly)]"

/* libvirt leaves an nbdkit that it starts after the guest in its own cgroup. */
#define NBDKIT  ".//privateData/nbdkit/pidfile"
#define THREADS "../vcpus/vcpu/@pid | iothreads | iothreadids/iothread/@id | " NBDKIT

enum { PASSED_SOURCE = 0 }; /* one entry stands for all of them */

typedef struct DiskSearch {
        const QemuDomain *qemu;
        StorageSearch storage;
        bool has_async_teardown, may_halt;
        const xmlNode *boot_device;
        RecordedDisk disk; /* the one that is being examined */
        bool is_shareable, is_own_boot_image;
        bool is_shared_image; /* it is a file that other hosts can reach */
        int error; /* the first */
} DiskSearch;

static void add_disk(DiskSearch *search, DiskMedium medium, bool is_local, const char *place) {
        DiskTraits *traits = &search->disk.traits;

        traits->medium = medium;
        /* The next instance can start beside one that has halted, and only on a file do their locks meet. */
        traits->is_private =
                is_local && !search->is_shareable && !(search->may_halt && medium == MEDIUM_DEVICE);
        COPY_STRING(search->disk.place, place);
        int r = write_end_of(*traits, false) == WRITE_END_NEEDLESS
                        ? 0
                        : disk_record_add(search->qemu, &search->disk);
        search->error = search->error ?: r;
        search->disk.key.part++;
}

/* Files and devices */

static DiskMedium medium_of(const Mount *mount) {
        if (mount_is_single_host(mount) || streq(mount->type, "gfs2") || streq(mount->type, "ocfs2"))
                return MEDIUM_DEVICE_FS;
        return starts_with(mount->type, "fuse") ? MEDIUM_FUSE : MEDIUM_NETWORK_FS;
}

static bool has_option(const Mount *mount, const char *option) {
        size_t n = strlen(option);

        for (const char *p = mount->options; (p = strstr(p, option)); p += n)
                if ((p == mount->options || p[-1] == ',') && (p[n] == ',' || p[n] == '\0'))
                        return true;
        return false;
}

/* With recover_lost_locks, the client takes its lock again, and goes on writing. */
static bool has_leased_locks(const StorageSearch *storage, const Mount *mount) {
        _cleanup_free_ char *recovers = NULL;

        return streq(mount->type, "nfs4") && has_option(mount, "hard") &&
               has_option(mount, "local_lock=none") &&
               search_read(storage, &recovers, "sys/module/nfs/parameters/recover_lost_locks") >= 0 &&
               streq(recovers, "N");
}

static const Mount *resolve(const StorageSearch *storage, const char *path, ResolvedPath *ret) {
        return path_resolve(storage->root, &storage->mounts, path, WALK_ALL_LOCAL, ret) < 0
                       ? NULL
                       : mounts_find(&storage->mounts, ret->path);
}

/* By the kernel's name, since any other would have to be looked up among all devices. */
static bool is_device_local(StorageSearch *storage, dev_t device) {
        char link[PATH_MAX], path[PATH_MAX];

        if (search_link(storage, link, "sys/dev/block/%u:%u", major(device), minor(device)) < 0)
                return false;
        (void) snprintf(path, sizeof(path), "/dev%s", strrchr(link, '/') ?: "");
        return search_path(storage, path);
}

/* udev may have removed the name of a device that QEMU has open. A device that a definition merely names is often absent. */
static void add_device(DiskSearch *search, const char *path) {
        struct stat st = {};

        if (stat(path, &st) < 0 ? search->disk.key.qemu_pid == 0 : !S_ISBLK(st.st_mode))
                return;
        search->disk.device = st.st_rdev;
        add_disk(search, MEDIUM_DEVICE, st.st_rdev != 0 && is_device_local(&search->storage, st.st_rdev),
                path);
}

/* A file that does not exist is left out. If it did when the guest started, it was recorded then. */
static void add_path(DiskSearch *search, const char *path) {
        ResolvedPath file;
        const Mount *mount = resolve(&search->storage, path, &file);

        if (!mount)
                return;
        if (file.type == S_IFBLK || path_names_device(mount, file.path)) {
                add_device(search, file.path);
                return;
        }
        search->disk.device = mount_device(mount);
        search->is_shared_image = !mount_is_single_host(mount);
        search->disk.traits.is_leased =
                search->is_own_boot_image && has_leased_locks(&search->storage, mount);
        add_disk(search, medium_of(mount), mount_is_single_host(mount), file.path);
}

static void add_folder_on(DiskSearch *search, const Mount *mount, const char *path) {
        if (medium_of(mount) != MEDIUM_NETWORK_FS || streq(mount->type, "autofs") ||
                mounts_find(&search->storage.mounts, path) != mount)
                return;
        search->disk.device = mount_device(mount);
        search->disk.key.part =
                hash32_add(hash32_add(HASH32_INIT, mount->device), path); /* mounts come and go */
        add_disk(search, MEDIUM_NETWORK_FS, false, path);
}

/* virtiofsd and QEMU's 9p server leave dirty pages. Other file systems write those before they let another host at a file. */
static void add_folder(DiskSearch *search, const char *path) {
        const Mounts *mounts = &search->storage.mounts;
        ResolvedPath folder;
        const Mount *mount = resolve(&search->storage, path, &folder);

        if (!mount)
                return;
        add_folder_on(search, mount, folder.path);
        size_t n = streq(folder.path, "/") ? 0 : strlen(folder.path);
        for (const Mount *m = mounts->list; m < mounts->list + mounts->n; m++)
                if (strncmp(m->point, folder.path, n) == 0 && m->point[n] == '/')
                        add_folder_on(search, m, m->point);
}

/* adapter: a number, or "*" for the disks with this address on all adapters. */
static void add_scsi_disks(DiskSearch *search, const char *adapter, const char *address) {
        char pattern[PATH_MAX];
        glob_t found = {};

        (void) snprintf(pattern, sizeof(pattern), "%s/sys/class/scsi_device/%s:%s/device/block/*",
                search->storage.root, adapter, address);
        (void) glob(pattern, 0, NULL, &found);
        for (size_t i = 0; i < found.gl_pathc; i++) {
                char path[PATH_MAX];

                (void) snprintf(path, sizeof(path), "/dev%s", strrchr(found.gl_pathv[i], '/'));
                add_path(search, path);
        }
        globfree(&found);
}

/* Servers */

static const struct {
        const char *protocol;
        uint16_t port; /* the default of the servers that the definition names; 0 if they get no writes */
        uint16_t first_other, last_other; /* the default ports of the servers to which those refer QEMU */
} protocols[] = {
        { "gluster", 0, 49152, 60999 },
        { "iscsi", 3260, 3260, 3260 },
        { "nbd", 10809 },
        { "nfs", 2049 },
        { "rbd", 0, 6800, 7568 },
        { "ssh", 22 },
};

static void add_server(DiskSearch *search, const char *name, uint16_t first_port, uint16_t last_port) {
        search->disk.first_port = first_port;
        search->disk.last_port = last_port;
        add_disk(search, MEDIUM_CONNECTION, false, name);
}

/* source: of a disk or of a pool. */
static void add_servers(DiskSearch *search, const xmlNode *source, const char *protocol) {
        size_t i = 0;

        while (i < ELEMENTSOF(protocols) && !streq(protocols[i].protocol, protocol))
                i++;
        bool is_known = i < ELEMENTSOF(protocols), is_named = !is_known || protocols[i].port > 0;
        for (const xmlNode *n = source->children; n && is_named; n = n->next) {
                if (!xml_is_element(n, "host") || !xml_get(n, "name")[0])
                        continue;
                uint16_t port = (uint16_t) strtoul(xml_get(n, "port"), NULL, 10)
                                        ?: is_known ? protocols[i].port
                                                    : 0;
                add_server(search, xml_get(n, "name"), port, port ?: UINT16_MAX);
        }
        if (is_known && protocols[i].first_other > 0)
                add_server(search, ANY_SERVER, protocols[i].first_other, protocols[i].last_other);
}

/* Definitions */

static int read_document(const char *directory, const char *name, xmlDocPtr *ret) {
        _cleanup_close_ int fd = domain_file_open(directory, name, ".xml");
        _cleanup_free_ char *text = NULL;
        size_t size = 0;
        int r = fd < 0 ? fd : domain_file_read(fd, &text, &size);

        if (r < 0)
                return r;
        xmlDocPtr doc = xml_parse(text, size);
        if (!doc)
                return -EBADMSG;
        *ret = doc;
        return 0;
}

static xmlDocPtr read_pool(const char *directory, const char *name, const void *root) {
        xmlDocPtr doc = NULL;
        char path[PATH_MAX];

        (void) snprintf(path, sizeof(path), "%s%s", (const char *) root, directory);
        (void) read_document(path, name, &doc);
        return doc;
}

static void add_volume(DiskSearch *search, const xmlNode *source) {
        const char *volume = xml_get(source, "volume"), *root = search->storage.root;
        char path[PATH_MAX];
        PoolVolume found;

        if (pool_find_volume(source, read_pool, root, &found)) {
                add_path(search, found.path);
                return;
        }
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = pool_read(xml_get(source, "pool"), read_pool, root);
        const xmlNode *pool = pool_element(doc), *servers = xml_child(pool, "source");
        bool is_direct = xml_is(source, "mode", "direct") || xml_is(pool, "type", "iscsi-direct");

        if (servers && (is_direct || xml_is(pool, "type", "rbd") || xml_is(pool, "type", "gluster")))
                add_servers(search, servers, is_direct ? "iscsi" : xml_get(pool, "type"));
        else if (starts_with(volume, "unit:")) /* iscsi and scsi */
                add_scsi_disks(search, "*", volume + strlen("unit:"));
        else if (snprintf(path, sizeof(path), "/dev/%s", volume) < (int) sizeof(path)) /* disk and mpath */
                add_path(search, path);
}

/* QEMU uses the SCSI generic device, whose commands go on after a signal. */
static void add_host_device(DiskSearch *search, const xmlNode *source) {
        const char *adapter = xml_get(xml_child(source, "adapter"), "name");
        const xmlNode *address = xml_child(source, "address");
        char text[96];

        (void) snprintf(text, sizeof(text), "%s:%s:%s", xml_get(address, "bus"), xml_get(address, "target"),
                xml_get(address, "unit"));
        search->disk.traits.is_awaited = false;
        add_scsi_disks(search, adapter + strcspn(adapter, "0123456789"), text);
}

static const xmlNode *device_of(const xmlNode *source) {
        while (!xml_is_element(source->parent, "devices"))
                source = source->parent;
        return source;
}

static uint32_t hash_attributes(uint32_t hash, const xmlNode *element) {
        static const char *const names[] = { "bus", "cache", "dev", "file", "io", "name", "pool", "port",
                "protocol", "target", "unit", "volume" };

        for (size_t i = 0; i < ELEMENTSOF(names); i++)
                hash = hash32_add(hash32_add(hash, xml_get(element, names[i])), "/");
        return hash;
}

static uint32_t hash_source(const xmlNode *source) {
        static const char *const children[] = { "adapter", "address", "host" };
        uint32_t hash = hash_attributes(HASH32_INIT, xml_child(device_of(source), "target"));

        hash = hash_attributes(hash, xml_child(device_of(source), "driver"));
        hash = hash32_add(hash, xml_get(source, "dir"));
        for (size_t i = 0; i < ELEMENTSOF(children); i++)
                hash = hash_attributes(hash, xml_child(source, children[i]));
        return hash_attributes(hash, source);
}

static void add_source(DiskSearch *search, const xmlNode *source) {
        const xmlNode *device = device_of(source), *driver = xml_child(device, "driver");
        bool is_folder = xml_is_element(device, "filesystem");
        const char *target = is_folder ? "filesystem" : xml_get(xml_child(device, "target"), "dev"),
                   *path = xml_get(source, "file")[0] ? xml_get(source, "file") : xml_get(source, "dev");

        search->disk.key.source = hash_source(source);
        search->disk.key.part = 0;
        search->is_shared_image = false;
        COPY_STRING(search->disk.target, target[0] ? target : HOSTDEV_TARGET);
        search->is_shareable = xml_child(device, "shareable");
        search->is_own_boot_image = source->parent == search->boot_device && !search->is_shareable;
        /* The kernel waits for Linux AIO when the address space goes, which the teardown process keeps. It never waits for io_uring. */
        search->disk.traits = (DiskTraits){
                .is_direct = xml_is(driver, "cache", "none") || xml_is(driver, "cache", "directsync"),
                .is_asynchronous = xml_is(driver, "io", "native") || xml_is(driver, "io", "io_uring"),
                .is_awaited = !xml_is(driver, "io", "io_uring") &&
                              !(xml_is(driver, "io", "native") && search->has_async_teardown),
        };
        if (is_folder)
                add_folder(search, xml_get(source, "dir"));
        else if (xml_get(source, "protocol")[0])
                add_servers(search, source, xml_get(source, "protocol"));
        else if (path[0] == '/') /* later versions of libvirt also store that of a volume */
                add_path(search, path);
        else if (xml_get(source, "volume")[0])
                add_volume(search, source);
        else if (xml_child(source, "adapter"))
                add_host_device(search, source);
}

static void add_passed_device(DiskSearch *search, const xmlNode *device) {
        search->disk.key = (DiskKey){ search->disk.key.qemu_pid, PASSED_SOURCE };
        search->disk.traits = (DiskTraits){};
        COPY_STRING(search->disk.target, (const char *) device->name);
        add_disk(search, MEDIUM_OTHER, false, "passed through");
}

/* Also an image that is only read has a lock. */
static bool has_image_on_file_server(DiskSearch *search, xmlNodePtr domain) {
        _cleanup_nodes_ xmlXPathObjectPtr sources =
                xml_select(domain, "devices/disk//source[@file or @volume]", "");
        const xmlNode *source;

        for (int i = 0; (source = xml_item(sources, i)); i++) {
                PoolVolume volume;
                ResolvedPath file;
                bool is_volume = xml_get(source, "volume")[0] &&
                                 pool_find_volume(source, read_pool, search->storage.root, &volume);
                const Mount *mount =
                        resolve(&search->storage, is_volume ? volume.path : xml_get(source, "file"), &file);

                if (mount && !path_names_device(mount, file.path) && medium_of(mount) == MEDIUM_NETWORK_FS)
                        return true;
        }
        return false;
}

/* After the exit, only the label is left. It is "+64055:+64055", unless the administrator has chosen it. */
static void take_user(const QemuDomain *qemu, RecordedDisk *disk, xmlNodePtr domain) {
        _cleanup_(xmlFreep) xmlChar *label =
                xmlNodeGetContent(xml_first(domain, "seclabel[@model = 'dac']/label", ""));
        unsigned uid, gid;
        char path[PATH_MAX];
        struct stat st;

        (void) snprintf(path, sizeof(path), "%s/%d", qemu->proc, (int) disk->key.qemu_pid);
        if (label && sscanf((const char *) label, "+%u:+%u", &uid, &gid) == 2) {
                disk->uid = uid;
                disk->gid = gid;
        } else if (stat(path, &st) >= 0) {
                disk->uid = st.st_uid;
                disk->gid = st.st_gid;
        }
}

typedef struct PresentDisks {
        pid_t qemu_pid;
        xmlXPathObjectPtr sources;
        bool has_passed_device;
} PresentDisks;

/* QEMU completes the writes to a disk before it gives that up. */
static int forget_if_detached(const QemuDomain *qemu, const RecordedDisk *disk, void *userdata) {
        const PresentDisks *present = userdata;
        const xmlNode *source;

        if (disk->key.qemu_pid != present->qemu_pid ||
                (disk->key.source == PASSED_SOURCE && present->has_passed_device))
                return 0;
        for (int i = 0; (source = xml_item(present->sources, i)); i++)
                if (hash_source(source) == disk->key.source)
                        return 0;
        disk_record_remove(qemu, disk->key);
        return 0;
}

static bool is_restored(const xmlNode *source) {
        _cleanup_nodes_ xmlXPathObjectPtr restored = domain_restored_sources(source->doc);
        const xmlNode *other;

        for (int i = 0; (other = xml_item(restored, i)); i++)
                if (other == source)
                        return true;
        return false;
}

static uint32_t hash_threads(xmlNodePtr domain) {
        _cleanup_nodes_ xmlXPathObjectPtr threads = xml_select(domain, THREADS, "");
        uint32_t hash = HASH32_INIT;
        const xmlNode *thread;

        for (int i = 0; (thread = xml_item(threads, i)); i++) {
                _cleanup_(xmlFreep) xmlChar *text = xmlNodeGetContent(thread);

                hash = hash32_add(hash32_add(hash, text ? (const char *) text : ""), "/");
        }
        return hash;
}

/* Also without a shared disk, since one may be attached later. A thread that was added since has a cgroup that the record lacks. */
static void record_ids(const DiskSearch *search, pid_t qemu_pid, xmlNodePtr domain) {
        InstanceIds ids = instance_ids_find(search->storage.root, &search->storage.mounts, qemu_pid);

        ids.threads = hash_threads(domain);
        if (xml_first(domain, NBDKIT, ""))
                ids.n_cgroups = 0;
        if (instance_state(search->qemu, qemu_pid) == INSTANCE_RUNNING)
                disk_record_set_ids(search->qemu, qemu_pid, &ids);
        else if (disk_record_get_ids(search->qemu, qemu_pid).threads != ids.threads)
                disk_record_set_ids(search->qemu, qemu_pid, &(InstanceIds){});
}

static int record_disks(const char *root, const QemuDomain *qemu, pid_t qemu_pid, xmlNodePtr domain) {
        _cleanup_nodes_ xmlXPathObjectPtr sources = xml_select(domain, WRITTEN_SOURCES, "");
        DiskSearch search = { qemu, .has_async_teardown = xml_first(domain, ASYNC_TEARDOWN, ""),
                .boot_device = boot_device_find(domain), .disk.key.qemu_pid = qemu_pid };
        const xmlNode *source, *passed = xml_first(domain, PASSED_DEVICES, "");
        int r = sources ? search_begin(root, &search.storage) : -ENOMEM;

        if (r < 0)
                return r;
        take_user(qemu, &search.disk, domain);
        if (qemu_pid > 0)
                record_ids(&search, qemu_pid, domain);
        search.may_halt = qemu_pid > 0 && has_image_on_file_server(&search, domain);
        bool is_relabelled = false;
        for (int i = 0; (source = xml_item(sources, i)); i++) {
                add_source(&search, source);
                is_relabelled = is_relabelled || (search.is_shared_image && is_restored(source));
        }
        if (qemu_pid > 0)
                (void) relabel_note(qemu, is_relabelled && libvirt_restores_owners());
        if (passed && search.may_halt)
                add_passed_device(&search, passed);
        search_end(&search.storage);
        r = search.error
                    ?: disk_record_each(
                               qemu, forget_if_detached, &(PresentDisks){ qemu_pid, sources, passed });
        /* Last, since the disks then stand in for the exit. */
        return r < 0 || !search.may_halt ? r : qemu_may_halt(qemu->proc, qemu_pid);
}

static pid_t read_pid_file(const QemuDomain *qemu) {
        pid_t pid = 0;

        safe_close(qemu_pid_file_open(qemu, &pid));
        return pid;
}

int disk_search(const char *root, const QemuDomain *qemu, DiskSearchScope scope) {
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = NULL;
        /* Before the status, which may lack a disk that a running QEMU has just got. */
        pid_t pid = read_pid_file(qemu);
        bool has_exited = pid > 0 && instance_state(qemu, pid) != INSTANCE_RUNNING;

        if (!qemu->name[0] || (has_exited && disk_record_is_final(qemu, pid)))
                return 0;
        int r = read_document(qemu->pids, qemu->name, &doc);
        if (r == -ENOENT && scope == SEARCH_OR_DEFINITION)
                r = read_document(LIBVIRT_DEFINITION_DIR, qemu->name, &doc);
        if (r < 0)
                return r == -ENOENT ? 0 : r;
        xmlNodePtr top = xmlDocGetRootElement(doc),
                   domain = xml_first(top, "/domain | /domstatus/domain", "");
        _cleanup_(xmlFreep) xmlChar *uuid = xmlNodeGetContent(xml_child(domain, "uuid"));
        pid_t status_pid = (pid_t) strtol(xml_get(top, "pid"), NULL, 10);

        if (!uuid)
                return -EBADMSG;
        /* Without a PID in its status, the guest has not begun to run. */
        if (!uuid_equal((const char *) uuid, qemu->uuid) || (domain != top && status_pid <= 0))
                return 0;
        r = record_disks(root, qemu, status_pid, domain);
        if (r < 0 || domain == top)
                return r;
        disk_record_forget_final(qemu);
        if (has_exited && pid == status_pid)
                (void) disk_record_set_final(qemu, pid); /* it only saves work */
        return 0;
}

InstanceState instance_state(const QemuDomain *qemu, pid_t qemu_pid) {
        _cleanup_close_ int pidfd = qemu_pid > 0 ? pidfd_open(qemu_pid, 0) : -1, current = -1, proc = -1;
        ProcessStat stat = {};
        pid_t current_pid = 0;

        if (pidfd < 0) /* the number may be that of a thread by now */
                return qemu_pid <= 0 || errno == ESRCH || errno == EINVAL || errno == ENOENT
                               ? INSTANCE_GONE
                               : INSTANCE_EXITING;
        current = qemu_pidfd_open(qemu, &current_pid);
        if (current >= 0 && current_pid == qemu_pid)
                return INSTANCE_RUNNING;
        if (qemu_is_halted(qemu->proc, qemu_pid))
                return INSTANCE_HALTED;
        proc = open(qemu->proc, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        bool is_reused = process_stat(proc, qemu_pid, &stat) >= 0 &&
                         (!process_is_qemu(&stat) || qemu_has_uuid(qemu, qemu_pid) == 0);
        return is_reused || process_exits_within(pidfd, 0) ? INSTANCE_GONE : INSTANCE_EXITING;
}
