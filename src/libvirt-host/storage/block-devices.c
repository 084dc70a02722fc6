/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Determines from sysfs whether a block device is local. For a stacked device, every underlying device is checked. A
 * sysfs path looks like devices/pci0000:00/0000:00:17.0/ata1/host0/target0:0:0/0:0:0:0/block/sda/sda1. */

#include "basic/text-file.h"
#include "storage/search.h"

#include <stdio.h>

/* A bus is recognized by a path component that consists of its name and a number. The first matching row wins, so buses
 * that may be shared come first. */
typedef struct Bus {
        const char *name;
        const char *kind; /* for messages; NULL: the device is local */
        bool is_ambiguous; /* may be local or shared */
} Bus;

static const Bus buses[] = {
        { "drbd", "DRBD" },
        { "nbd", "NBD" },
        { "rbd", "Ceph" },
        { "session", "iSCSI" },
        { "rport-", "Fibre Channel" },
        /* enclosures and dual-ported disks are designed for two hosts */
        { "end_device-", "SAS", true },
        { "virtio", "virtio", true }, /* only our own hypervisor knows */
        { "vhci_hcd.", "USB/IP" },
        { "ata", NULL },
        { "mmc", NULL },
        { "ram", NULL },
        { "usb", NULL },
        { "zram", NULL },
};

static const Bus *find_bus(const char *path) {
        for (size_t i = 0; i < ELEMENTSOF(buses); i++)
                for (const char *p = strchr(path, '/'); p; p = strchr(p + 1, '/')) {
                        size_t n = strlen(buses[i].name);

                        if (strncmp(p + 1, buses[i].name, n) == 0 && p[1 + n] >= '0' && p[1 + n] <= '9')
                                return &buses[i];
                }
        return NULL;
}

/* Virtual disks that a hypervisor or cloud presents as SATA, USB or NVMe. */
static bool is_emulated(const char *model) {
        static const char *const models[] = { "Amazon Elastic Block", "BHYVE", "MSFT NVMe", "QEMU", "VBOX",
                "Virtual", "nvme_card" };

        for (size_t i = 0; i < ELEMENTSOF(models); i++)
                if (strstr(model, models[i]))
                        return true;
        return false;
}

static bool is_controller(const char *name) {
        return strncmp(name, "nvme", 4) == 0 && name[4] && name[4 + strspn(name + 4, "0123456789")] == '\0';
}

static bool is_pcie(StorageSearch *s, const char *disk, const char *directory, const char *controller) {
        _cleanup_free_ char *transport = NULL;
        char kind[24];
        int r = search_read(s, &transport, "sys/%s/%s/transport", directory, controller);

        if (r < 0)
                return search_fail_errno(s, r);
        (void) snprintf(kind, sizeof(kind), "NVMe over %s", transport);
        return streq(transport, "pcie") || search_fail_shared(s, disk, kind);
}

/* An NVMe namespace is either below its controller, or next to links to all of its controllers. */
static bool is_nvme_local(StorageSearch *s, char *path) {
        _cleanup_names_ DirectoryEntries names = {};
        char *slash = strrchr(path, '/'), *parent;
        int r, n_controllers = 0;

        *slash = '\0';
        parent = strrchr(path, '/');
        if (parent && is_controller(parent + 1))
                return is_pcie(s, slash + 1, path, ".");
        r = search_names(s, &names, "sys/%s", path);
        if (r < 0)
                return search_fail_errno(s, r);
        for (int i = 0; i < names.n; i++)
                if (is_controller(names.list[i]->d_name)) {
                        n_controllers++;
                        if (!is_pcie(s, slash + 1, path, names.list[i]->d_name))
                                return false;
                }
        return n_controllers > 0 || search_fail_shared(s, slash + 1, NULL);
}

/* The path does not reveal the bus. This is the case for most RAID controllers, which may serve one host or two. The
 * message names the driver if there is one. */
static bool is_unknown(StorageSearch *s, const char *path, const char *name) {
        _cleanup_free_ char *driver = NULL;
        const char *host = strstr(path, "/host");
        int r = -ENOENT;

        if (host)
                r = search_read(s, &driver, "sys/class/scsi_host/%.*s/proc_name",
                        (int) strcspn(host + 1, "/"), host + 1);
        return search_ambiguous(s, name, r == 0 ? driver : NULL);
}

static bool is_disk_local(StorageSearch *s, char *path, const Bus *bus) {
        const char *name = strrchr(path, '/') + 1;
        _cleanup_free_ char *model = NULL;
        int r = search_read(s, &model, "sys/%s/device/model", path);

        if (r < 0 && r != -ENOENT)
                return search_fail_errno(s, r);
        if (r == 0 && is_emulated(model))
                return search_ambiguous(s, name, "emulated");
        if (strncmp(name, "nvme", 4) == 0)
                return is_nvme_local(s, path);
        return bus || is_unknown(s, path, name);
}

static bool is_device_local(StorageSearch *s, const char *name);

static bool are_all_local(StorageSearch *s, const DirectoryEntries *names) {
        for (int i = 0; i < names->n; i++)
                if (!is_device_local(s, names->list[i]->d_name))
                        return false;
        return true;
}

/* `path`: of a whole device, below /sys. */
static bool is_whole_local(StorageSearch *s, char *path) {
        const char *name = strrchr(path, '/') + 1;
        const Bus *bus = find_bus(path);
        _cleanup_free_ char *uuid = NULL, *file = NULL;
        _cleanup_names_ DirectoryEntries parts = {};
        int r;

        /* Checked before the underlying devices: DRBD replicates them to another host. */
        if (bus && bus->kind)
                return bus->is_ambiguous ? search_ambiguous(s, name, bus->kind)
                                         : search_fail_shared(s, name, bus->kind);
        if (search_read(s, &uuid, "sys/%s/dm/uuid", path) == 0 && strstr(uuid, "mpath-"))
                return search_fail_shared(s, name, "multipath");
        if (strncmp(name, "loop", 4) == 0) {
                r = search_read(s, &file, "sys/%s/loop/backing_file", path);
                return r < 0 ? search_fail_errno(s, r) : s->is_backing_file_local(s, file);
        }
        if (strncmp(name, "zd", 2) == 0)
                return search_zfs(s);
        r = search_names(s, &parts, "sys/%s/slaves", path);
        if (r < 0 && r != -ENOENT)
                return search_fail_errno(s, r);
        if (parts.n > 0)
                return are_all_local(s, &parts);
        /* dmsetup wipe_table and remove --force leave only an error target, whatever was below. */
        return starts_with(name, "dm-") ? search_fail_undecided(s, "is on a volume without any device")
                                        : is_disk_local(s, path, bus);
}

/* `name` is the kernel's device name. */
static bool is_device_local(StorageSearch *s, const char *name) {
        static const char up[] = "../../";
        _cleanup_free_ char *partition = NULL;
        char link[PATH_MAX], *path = link + sizeof(up) - 1;
        bool local;
        int r;

        if (s->depth >= SEARCH_DEPTH_MAX || s->n_devices++ >= SEARCH_DEVICES_MAX)
                return search_fail(s, "is on too many storage layers");
        r = search_link(s, link, "sys/class/block/%s", name);
        if (r < 0)
                return search_fail_errno(s, r);
        if (strncmp(link, up, sizeof(up) - 1) != 0 || !strchr(path, '/'))
                return search_fail_errno(s, -EBADMSG);
        r = search_read(s, &partition, "sys/%s/partition", path);
        if (r < 0 && r != -ENOENT)
                return search_fail_errno(s, r);
        if (r == 0)
                *strrchr(path, '/') = '\0'; /* continue with the whole disk */
        if (!strchr(path, '/'))
                return search_fail_errno(s, -EBADMSG);
        s->depth++;
        local = is_whole_local(s, path);
        s->depth--;
        return local;
}

/* The name is all that is known of a device that is absent. */
bool names_usb_disk(const char *path) {
        return starts_with(path, "/dev/disk/by-id/usb-") ||
               (starts_with(path, "/dev/disk/by-path/pci-") && strstr(path, "-usb"));
}

bool search_device_number(StorageSearch *s, const char *number) {
        char link[PATH_MAX];
        const char *slash;
        int r;

        r = search_link(s, link, "sys/dev/block/%s", number);
        if (r < 0)
                return search_fail_errno(s, r);
        slash = strrchr(link, '/');
        return is_device_local(s, slash ? slash + 1 : link);
}

/* udev's record of the device. */
static int read_record(const StorageSearch *s, const char *device, char **ret) {
        _cleanup_free_ char *number = NULL;
        int r = search_read(s, &number, "sys/class/block/%s/dev", device);

        return r < 0 ? r : search_read(s, ret, "run/udev/data/b%s", number);
}

/* Returns 1 if udev or device mapper gives the device this name in /dev, 0 if not, or a negative errno. */
static int has_name(const StorageSearch *s, const char *device, const char *name) {
        _cleanup_free_ char *mapped = NULL, *record = NULL;
        char *rest, *line;
        int r;

        if (streq(device, name))
                return 1;
        if (strncmp(name, "mapper/", 7) == 0 &&
                search_read(s, &mapped, "sys/class/block/%s/dm/name", device) == 0 &&
                streq(mapped, name + 7))
                return 1;
        r = read_record(s, device, &record);
        if (r < 0)
                return r == -ENOENT ? 0 : r;
        rest = record;
        while ((line = strsep(&rest, "\n")))
                if (strncmp(line, "S:", 2) == 0 && streq(line + 2, name))
                        return 1;
        return 0;
}

bool search_device_name(StorageSearch *s, const char *name) {
        _cleanup_names_ DirectoryEntries all = {};
        char link[PATH_MAX];
        int r, n_found = 0;

        if (!strchr(name, '/') && search_link(s, link, "sys/class/block/%s", name) == 0)
                return is_device_local(s, name);
        r = search_names(s, &all, "sys/class/block");
        if (r < 0)
                return search_fail_errno(s, r);
        /* If several devices claim a name, only udev knows which one gets it, so all must be local. */
        for (int i = 0; i < all.n; i++) {
                r = has_name(s, all.list[i]->d_name, name);
                if (r < 0)
                        return search_fail_errno(s, r);
                if (r > 0 && !is_device_local(s, all.list[i]->d_name))
                        return false;
                n_found += r;
        }
        return n_found > 0 || search_fail_errno(s, -ENOENT);
}

bool search_btrfs(StorageSearch *s, const char *source) {
        const char *name = strncmp(source, "/dev/", 5) == 0 ? source + 5 : source;
        _cleanup_names_ DirectoryEntries all = {};
        bool found = false;
        int r;

        r = search_names(s, &all, "sys/fs/btrfs");
        if (r < 0)
                return search_fail_errno(s, r);
        for (int i = 0; i < all.n; i++) {
                _cleanup_names_ DirectoryEntries devices = {};

                r = search_names(s, &devices, "sys/fs/btrfs/%s/devices", all.list[i]->d_name);
                if (r < 0 && r != -ENOENT && r != -ENOTDIR)
                        return search_fail_errno(s, r);
                r = 0;
                for (int j = 0; j < devices.n && r == 0; j++)
                        r = has_name(s, devices.list[j]->d_name, name);
                if (r < 0)
                        return search_fail_errno(s, r);
                if (r > 0 && !are_all_local(s, &devices))
                        return false;
                found = found || r > 0;
        }
        return found || search_fail(s, "is on btrfs, whose devices cannot be found");
}

/* A volume or a loop device may lie on the pool itself, and hold the pool of a guest. */
static bool is_zfs_client(const char *name) {
        return starts_with(name, "loop") || starts_with(name, "zd");
}

/* True if a ZFS pool could use the device. Partitions are covered by their disk. */
static bool can_hold_pool(const StorageSearch *s, const char *name) {
        _cleanup_free_ char *partition = NULL, *size = NULL;

        if (is_zfs_client(name) || starts_with(name, "fd") || starts_with(name, "sr"))
                return false;
        if (search_read(s, &partition, "sys/class/block/%s/partition", name) == 0)
                return false;
        return search_read(s, &size, "sys/class/block/%s/size", name) < 0 || !streq(size, "0");
}

typedef enum ZfsRole { ZFS_UNEXAMINED = 0, ZFS_MEMBER, ZFS_NO_MEMBER } ZfsRole;

static ZfsRole find_zfs_role(const StorageSearch *s, const char *name) {
        _cleanup_free_ char *record = NULL;

        if (read_record(s, name, &record) < 0)
                return ZFS_UNEXAMINED;
        return text_has_line(record, "E:ID_FS_TYPE=", "zfs_member") ? ZFS_MEMBER : ZFS_NO_MEMBER;
}

/* Only the privileged ZFS tools can list a pool's devices. udev knows the members of all pools; if it shows none, any disk may be one. */
bool search_zfs(StorageSearch *s) {
        _cleanup_names_ DirectoryEntries all = {};
        int r;

        r = search_names(s, &all, "sys/class/block");
        if (r < 0)
                return search_fail_errno(s, r);
        bool knows_members = false;
        for (int i = 0; i < all.n; i++)
                knows_members =
                        knows_members || (!is_zfs_client(all.list[i]->d_name) &&
                                                 find_zfs_role(s, all.list[i]->d_name) == ZFS_MEMBER);
        for (int i = 0; i < all.n; i++) {
                const char *name = all.list[i]->d_name;
                ZfsRole role = knows_members ? find_zfs_role(s, name) : ZFS_UNEXAMINED;
                bool matters = role == ZFS_MEMBER ? !is_zfs_client(name)
                                                  : role == ZFS_UNEXAMINED && can_hold_pool(s, name);

                if (matters && !is_device_local(s, name))
                        return search_fail(
                                s, "is on zfs, which may use %.24s, which other hosts may reach", name);
        }
        return true;
}
