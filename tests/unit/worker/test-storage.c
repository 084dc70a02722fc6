/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "storage/storage.h"
#include "tree.h"

#include <criterion/criterion.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>

#define DOMAIN(devices) "<domain type='kvm'><name>web1</name><devices>" devices "</devices></domain>"
#define DISK(type, source) \
        "<disk type='" type "' device='disk'><source " source "/><target dev='vda'/></disk>"
static void expect(const char *path, const char *why, void *root) {
        const StorageHost host = { .root = root };
        char xml[1024], got[STORAGE_WHY_SIZE] = "", want[1024] = "";

        if (why)
                (void) snprintf(want, sizeof(want), "its disk vda (%s) %s", path, why);
        (void) snprintf(xml, sizeof(xml), DOMAIN(DISK("block", "dev='%s'")), path);
        cr_expect_eq(storage_is_local(xml, &host, got), !why, "%s: %s", path, got);
        cr_expect_str_eq(got, want);
}

static void check(const char *description) {
        char *root = tree_make(description);

        tree_ask(description, expect, root);
        tree_remove(root);
}

/* The table is storage/disks. */
Test(storage, a_disk_is_local_only_if_all_its_layers_are) {
        check("disks");
}

Test(storage, a_zfs_pool_is_local_only_if_all_its_possible_members_are) {
        check("zfs");
        check("zfs-members");
        check("zfs-shared-member");
}

Test(storage, a_volume_on_the_disks_of_the_root_file_system_is_local) {
        check("root-disks");
}

Test(storage, a_mounted_device_mapper_volume_whose_table_was_wiped_is_not_local) {
        check("wiped");
}

Test(storage, a_file_in_an_exported_directory_is_shared) {
        check("exports");
}

Test(storage, exports_are_relative_to_the_root_directory_of_the_nfs_server) {
        check("exports-rootdir");
}

Test(storage, an_export_table_that_cannot_be_read_proves_nothing) {
        check("exports-unread");
}

Test(storage, a_file_below_a_missing_mount_of_shared_storage_is_shared) {
        check("unmounted");
}

static char *find_volume(const char *pool, const char *volume, void *userdata) {
        cr_expect_str_eq(userdata, "libvirt");
        if (strcmp(pool, "local") == 0)
                return strcmp(volume, "web1") == 0 ? strdup("/srv/disk") : NULL;
        return strdup(strcmp(pool, "iscsi") == 0 ? "/dev/sde" : "pool/web1");
}

#define LOCAL         "file='/srv/disk'"
#define HERE          DISK("file", LOCAL)
#define WITH(element) "<disk type='file'><source file='/srv/nfs/a'/><target dev='vdb'/>" element "</disk>"
#define ELSEWHERE     "its disk vdb (/srv/nfs/a) is on nfs4, which other hosts may reach"
#define TEN(x)        x x x x x x x x x x

typedef struct Row {
        const char *xml, *why;
} Row;

static void check_rows(const Row *rows, size_t n) {
        char *root = tree_make("disks");
        const StorageHost host = {
                .root = root, .find_volume = find_volume, .userdata = (void *) "libvirt"
        };

        for (size_t i = 0; i < n; i++) {
                char got[STORAGE_WHY_SIZE] = "";

                cr_expect_eq(storage_is_local(rows[i].xml, &host, got), !rows[i].why, "row %zu", i);
                cr_expect_str_eq(got, rows[i].why ? rows[i].why : "", "row %zu: %s", i, got);
        }
        tree_remove(root);
}

Test(storage, every_disk_that_a_domain_alone_writes_to_counts) {
        static const Row rows[] = {
                { DOMAIN(HERE), NULL },
                { DOMAIN(DISK("file", "file='/srv/G\xc3\xa4ste &amp; Co/web 1'")), NULL },
                { DOMAIN(HERE WITH("")), ELSEWHERE },
                { DOMAIN(WITH("") HERE), ELSEWHERE },
                { DOMAIN(HERE WITH("<readonly/>")), NULL },
                { DOMAIN(HERE WITH("<transient/>")), NULL },
                { DOMAIN(HERE "<disk type='file' device='cdrom'><source file='/srv/nfs/a.iso'/></disk>"),
                        NULL },
                { DOMAIN(HERE "<disk type='file' device='floppy'><source file='/srv/nfs/a.vfd'/></disk>"),
                        NULL },
                { DOMAIN(HERE "<disk type='file' device='lun'><source file='/srv/nfs/a'/></disk>"),
                        "its disk  (/srv/nfs/a) is on nfs4, which other hosts may reach" },
                { DOMAIN("<disk><source " LOCAL "/><readonly/></disk>"), "it has no writable disk" },
                { DOMAIN("<disk><source " LOCAL "/><transient/></disk>"), "it has no writable disk" },
                { DOMAIN(""), "it has no writable disk" },
                { "<domain/>", "it has no writable disk" },
                { "", "its definition is not valid XML" },
                { "<domain><devices>" HERE, "its definition is not valid XML" }, /* cut off */
                /* a live definition has all backing files, also a template */
                { DOMAIN("<disk type='file'><source " LOCAL
                         "/><backingStore type='file'><source file='/srv/nfs/a'/>"
                         "</backingStore></disk>"),
                        NULL },
                /* a data file contains what the guest writes */
                { DOMAIN("<disk type='file'><source " LOCAL
                         "><dataStore type='file'><source file='/srv/nfs/a'/>"
                         "</dataStore></source><target dev='vda'/></disk>"),
                        "its disk vda (/srv/nfs/a) is on nfs4, which other hosts may reach" },
                { DOMAIN("<disk type='file'><source file='/srv/nfs/a'><dataStore type='file'><source " LOCAL
                         "/>"
                         "</dataStore></source><target dev='vda'/></disk>"),
                        "its disk vda (/srv/nfs/a) is on nfs4, which other hosts may reach" },
                { DOMAIN("<disk type='file'><source " LOCAL "/><target dev='vda'/><shareable/></disk>"),
                        "its disk vda (/srv/disk) is its boot disk and shareable, so other hosts may use it" },
                { DOMAIN("<disk type='file'><source " LOCAL
                         "/><target dev='vda'/><mirror type='file'/></disk>"),
                        "its disk vda (/srv/disk) has an active block copy job" },
                { DOMAIN("<disk><source " LOCAL "/></disk>"), NULL },
                { DOMAIN(DISK("file", LOCAL " fdgroup='a'")),
                        "its disk vda is passed as a file descriptor, so its location is unknown" },
                { DOMAIN(DISK("file", "")),
                        "its disk vda has no path on this host, and other hosts may reach it" },
                { DOMAIN(DISK("dir", "dir='/srv/vm'")), NULL },
                { DOMAIN(DISK("network", "protocol='rbd' name='pool/web1'")),
                        "its disk vda is on rbd, which other hosts may reach" },
                { DOMAIN(DISK("nvme", "type='pci' namespace='1'")),
                        "its disk vda is on nvme, which other hosts may reach" },
                { DOMAIN(DISK("vhostuser", "type='unix' path='/run/spdk.sock'")),
                        "its disk vda is on vhostuser, which other hosts may reach" },
                { DOMAIN(DISK("vhostvdpa", "dev='/dev/vhost-vdpa-0'")),
                        "its disk vda is on vhostvdpa, which other hosts may reach" },
                { DOMAIN(DISK("volume", "pool='local' volume='web1'")), NULL },
                { DOMAIN(DISK("volume", "pool='local' volume='web2'")),
                        "its disk vda (web2 in pool local) cannot be found: libvirt reports no path for it" },
                { DOMAIN(DISK("volume", "pool='iscsi' volume='web1'")),
                        "its disk vda (web1 in pool iscsi) is on sde (iSCSI), which other hosts may reach" },
                { DOMAIN(DISK("volume", "pool='rbd' volume='web1'")),
                        "its disk vda (web1 in pool rbd) has no path on this host, and other hosts may reach it" },
                { DOMAIN(DISK("volume", "pool='local'")),
                        "its disk vda has no path on this host, and other hosts may reach it" },
                { DOMAIN(HERE "<hostdev mode='subsystem' type='scsi'><source/></hostdev>"),
                        "it has a SCSI device of the host, which other hosts may reach" },
                { DOMAIN(HERE "<hostdev mode='subsystem' type='scsi'><source/><readonly/></hostdev>"),
                        NULL },
                { DOMAIN(HERE "<hostdev mode='subsystem' type='pci'><source/></hostdev>"), NULL },
                /* a long path loses its beginning, but no part of a character */
                { DOMAIN(DISK("file", "file='/srv/nfs/" TEN(TEN("x")) "/" TEN(TEN("\xc3\xa4")) "'")),
                        "its disk vda (..." TEN(
                                "\xc3\xa4\xc3\xa4\xc3\xa4\xc3\xa4\xc3\xa4") ") is on nfs4, which other hosts may reach" },
                { DOMAIN(DISK("file", "file='/srv/nfs/a&#10;b'")),
                        "its disk vda (/srv/nfs/a?b) is on nfs4, which other hosts may reach" },
        };

        check_rows(rows, ELEMENTSOF(rows));
}

#define BOOTS(os, devices)     "<domain><os>" os "</os><devices>" devices "</devices></domain>"
#define ON(file, target, more) "<disk><source file='" file "'/><target dev='" target "'/>" more "</disk>"
#define OWN(target, more)      ON("/srv/disk", target, more)
#define COMMON(target, more)   ON("/srv/disk", target, "<shareable/>" more)
#define ORDER(n)               "<boot order='" #n "'/>"
#define CDROM(more)            "<disk device='cdrom'><source file='/srv/nfs/a.iso'/><target dev='hda'/>" more "</disk>"
#define SCSI(more)             "<hostdev mode='subsystem' type='scsi'><source/>" more "</hostdev>"
#define FOLDER(dir, tag)       "<filesystem><source dir='" dir "'/><target dir='" tag "'/></filesystem>"
#define KERNEL(cmdline)        "<kernel>/boot/vmlinuz</kernel><cmdline>" cmdline "</cmdline>"
#define BOOT_SHARED(target) \
        "its disk " target " (/srv/disk) is its boot disk and shareable, so other hosts may use it"
#define NONE_OWN "it has no writable disk that is not shareable"

Test(storage, a_further_shareable_disk_does_not_count) {
        static const Row rows[] = {
                { DOMAIN(HERE COMMON("vdb", "")), NULL },
                { DOMAIN(HERE WITH("<shareable/>")), NULL },
                { DOMAIN(HERE
                          "<disk type='block' device='lun'><source dev='/dev/sde'/><target dev='sda' bus='scsi'/>"
                          "<shareable/></disk>"),
                        NULL },
                { DOMAIN(HERE
                          "<disk type='network'><source protocol='iscsi'/><target dev='vdb'/><shareable/></disk>"),
                        NULL },
                { DOMAIN(HERE SCSI("<shareable/>")), NULL },
                { DOMAIN(HERE COMMON("vdc", "") WITH("")), ELSEWHERE },
                { DOMAIN(COMMON("vda", "") COMMON("vdb", "")), BOOT_SHARED("vda") },
                { BOOTS("<boot dev='network'/>", COMMON("vda", "")), NONE_OWN },
                { DOMAIN(CDROM(ORDER(1)) COMMON("vda", "")), NONE_OWN },
                { DOMAIN(OWN("vda", "<readonly/>") COMMON("vdb", "")), NONE_OWN },
        };

        check_rows(rows, ELEMENTSOF(rows));
}

Test(storage, a_shareable_disk_counts_if_another_host_may_have_a_copy) {
        char *root = tree_make("disks"), why[STORAGE_WHY_SIZE];
        const StorageHost host = { .root = root, .may_have_copy = true };

        cr_expect(storage_is_local(DOMAIN(HERE COMMON("vdb", "")), &host, why), "%s", why);
        cr_expect(storage_is_local(DOMAIN(HERE WITH("<shareable/><readonly/>")), &host, why), "%s", why);
        cr_expect_not(storage_is_local(DOMAIN(HERE SCSI("<shareable/>")), &host, why));
        cr_expect_not(storage_is_local(DOMAIN(HERE WITH("<shareable/>")), &host, why));
        cr_expect(strstr(why, "AllowAbsent=") && strstr(why, "vdb"), "%s", why);
        tree_remove(root);
}

Test(storage, the_boot_disk_counts_whatever_it_is) {
        static const Row rows[] = {
                /* without an order: the lowest target on the first bus */
                { DOMAIN(COMMON("vda", "") OWN("vdb", "")), BOOT_SHARED("vda") },
                { DOMAIN(OWN("vdb", "") COMMON("vda", "")), BOOT_SHARED("vda") },
                { DOMAIN(COMMON("vdaa", "") OWN("vdz", "")), NULL },
                { DOMAIN(OWN("vda", "") COMMON("sda", "")), NULL },
                { DOMAIN(COMMON("sda", "") OWN("vda", "")), BOOT_SHARED("sda") },
                { DOMAIN(CDROM("") COMMON("vda", "") OWN("vdb", "")), BOOT_SHARED("vda") },
                { BOOTS("<boot dev='cdrom'/><boot dev='hd'/>", CDROM("") OWN("vda", "") COMMON("vdb", "")),
                        NULL },
                { BOOTS("<boot dev='network'/><boot dev='hd'/>", COMMON("vda", "") OWN("vdb", "")),
                        BOOT_SHARED("vda") },
                { BOOTS("<boot dev='network'/>", COMMON("vda", "") OWN("vdb", "")), NULL },
                { BOOTS("<boot dev='network'/>" KERNEL(""), COMMON("vda", "") OWN("vdb", "")),
                        BOOT_SHARED("vda") },
                { BOOTS(KERNEL("root=/dev/vda1"), OWN("vda", "") COMMON("vdb", "")), NULL },
                { BOOTS(KERNEL("ro root=/dev/vdb1 quiet"), OWN("vda", "") COMMON("vdb", "")),
                        BOOT_SHARED("vdb") },
                { BOOTS(KERNEL("root=/dev/vdb"), COMMON("vda", "") OWN("vdb", "")), NULL },
                /* with an order */
                { DOMAIN(COMMON("vda", "") OWN("vdb", ORDER(1))), NULL },
                { DOMAIN(OWN("vda", "") COMMON("vdb", ORDER(1))), BOOT_SHARED("vdb") },
                { DOMAIN(COMMON("vda", ORDER(10)) OWN("vdb", ORDER(9))), NULL },
                { DOMAIN(CDROM(ORDER(1)) OWN("vda", ORDER(3)) COMMON("vdb", ORDER(2))), BOOT_SHARED("vdb") },
                { DOMAIN("<interface>" ORDER(1) "</interface>" OWN("vda", ORDER(2)) COMMON("vdb", "")),
                        NULL },
                { DOMAIN(HERE SCSI("<shareable/>" ORDER(1))),
                        "it has a SCSI device of the host, which other hosts may reach" },
                { DOMAIN(HERE "<hostdev type='pci'>" ORDER(1) "</hostdev>"),
                        "it boots from a passed-through device, whose disks other hosts may reach" },
                { DOMAIN(OWN("vda", ORDER(1)) "<hostdev type='pci'>" ORDER(2) "</hostdev>"), NULL },
                /* read-only */
                { DOMAIN(HERE WITH("<readonly/>" ORDER(1))), ELSEWHERE },
                { DOMAIN(HERE WITH("<transient/>" ORDER(1))), ELSEWHERE },
                { DOMAIN(OWN("vda", "<readonly/>") OWN("vdb", "")), NULL },
        };

        check_rows(rows, ELEMENTSOF(rows));
}

Test(storage, a_folder_of_the_host_counts_only_as_the_root_file_system) {
        static const Row rows[] = {
                { DOMAIN(HERE FOLDER("/srv/nfs", "share")), NULL },
                { DOMAIN(FOLDER("/srv", "/")) },
                { DOMAIN(HERE "<filesystem><source socket='/run/virtiofsd'/><target dir='a'/></filesystem>"),
                        NULL },
                { DOMAIN(FOLDER("/srv/vm", "share")), "it has no writable disk" },
                { DOMAIN(HERE FOLDER("/srv/nfs", "/")),
                        "its filesystem / (/srv/nfs) is on nfs4, which other hosts may reach" },
                { BOOTS(KERNEL("root=os rootfstype=virtiofs"), HERE FOLDER("/srv/nfs", "os")),
                        "its filesystem os (/srv/nfs) is on nfs4, which other hosts may reach" },
                { BOOTS(KERNEL("root=virtiofs:os"), HERE FOLDER("/srv/nfs", "os")),
                        "its filesystem os (/srv/nfs) is on nfs4, which other hosts may reach" },
                { BOOTS(KERNEL("root=os rootfstype=9p"),
                          HERE FOLDER("/srv/vm", "os") FOLDER("/srv/nfs", "share")),
                        NULL },
        };

        check_rows(rows, ELEMENTSOF(rows));
}

static char *list_locations(const char *root, const char *name, Locations *ret) {
        char *text = NULL;
        size_t size = 0, offset = 0;
        FILE *f = open_memstream(&text, &size);

        cr_assert_eq(locations_collect(root, name, ret), 0);
        for (Location location; locations_next(ret, &offset, &location);)
                if (location.kind == LOCATION_DISK || location.kind == LOCATION_VOLUME)
                        (void) fprintf(f, "%s>%s ", location.key, location.path);
        cr_assert_eq(fclose(f), 0);
        return text;
}

Test(storage, only_the_paths_in_the_files_of_a_domain_are_located) {
        static const struct {
                const char *name, *want;
        } rows[] = {
                { "web1",
                        "/home/ann/live>/home/ann/live /home/ann/link>/srv/nfs/a /home/ann/data>/home/ann/data "
                        "/home/ann/base>/home/ann/base " },
                { "pooled", "default/live>/home/ann/live /home/ann/live>/home/ann/live " },
                { "none", "" },
                { "", "" },
                { "../qemu/web1", "" },
                { "/home/ann/live", "" },
        };
        char *root = tree_make("locations");

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                _cleanup_(locations_done) Locations locations = {};
                _cleanup_free_ char *got = list_locations(root, rows[i].name, &locations);

                cr_expect_str_eq(got, rows[i].want, "%s: %s", rows[i].name, got);
        }
        tree_remove(root);
}

Test(storage, a_located_disk_needs_neither_access_nor_libvirt) {
        _cleanup_(locations_done) Locations locations = {};
        char *root = tree_make("locations"), *sandbox = tree_make("root-disks"), why[STORAGE_WHY_SIZE];
        const StorageHost host = { .root = sandbox, .locations = &locations };

        cr_assert_eq(locations_collect(root, "one-pool", &locations), 0);
        cr_expect(storage_is_local(DOMAIN(DISK("file", "file='/home/ann/live'")), &host, why), "%s", why);
        cr_expect(storage_is_local(DOMAIN(DISK("volume", "pool='default' volume='live'")), &host, why), "%s",
                why);
        cr_expect_not(storage_is_local(DOMAIN(DISK("file", "file='/home/ann/data'")), &host, why));
        cr_expect_not(storage_is_local(DOMAIN(DISK("volume", "pool='filer' volume='live'")), &host, why));
        cr_expect(locations_are_complete(&locations));
        locations.size--;
        cr_expect_not(locations_are_complete(&locations));
        tree_remove(sandbox);
        tree_remove(root);
}

typedef struct FilesRow {
        const char *stored, *live, *why; /* a definition is NULL if libvirt has no such file */
} FilesRow;

static void put_definition(const char *root, const char *directory, const char *xml, bool is_status) {
        char path[PATH_MAX];

        (void) snprintf(path, sizeof(path), "%s%s/row.xml", root, directory);
        (void) unlink(path);
        if (!xml)
                return;
        FILE *f = fopen(path, "we");
        cr_assert_not_null(f);
        (void) fprintf(f, "%s%s%s", is_status ? "<domstatus>" : "", xml, is_status ? "</domstatus>" : "");
        cr_assert_eq(fclose(f), 0);
}

/* The answer must be the same, whichever definition the caller has. */
static void check_files(const char *description, const FilesRow *rows, size_t n) {
        char *root = tree_make(description);

        for (size_t i = 0; i < n; i++) {
                _cleanup_(locations_done) Locations locations = {};
                const StorageHost host = { .root = root, .locations = &locations };

                put_definition(root, "/etc/libvirt/qemu", rows[i].stored, false);
                put_definition(root, "/run/libvirt/qemu", rows[i].live, true);
                cr_assert_eq(locations_collect(root, "row", &locations), 0);
                cr_expect_null(memmem(locations.data, locations.size, "secret", strlen("secret")));
                for (int is_live = 0; is_live <= 1; is_live++) {
                        const char *xml = is_live ? rows[i].live : rows[i].stored;
                        char got[STORAGE_WHY_SIZE] = "";

                        if (!xml)
                                continue;
                        cr_expect_eq(storage_is_local(xml, &host, got), !rows[i].why, "row %zu", i);
                        cr_expect_str_eq(got, rows[i].why ?: "", "row %zu: %s", i, got);
                }
        }
        tree_remove(root);
}

#define AT_HOME(more) ON("/home/ann/live", "vda", more)
#define ON_NFS        "its disk vda (/srv/nfs/a) is on nfs4, which other hosts may reach"

Test(storage, a_running_domain_is_local_only_if_both_its_definitions_are) {
        static const FilesRow rows[] = {
                { DOMAIN(AT_HOME("")), DOMAIN(AT_HOME("")), NULL },
                { DOMAIN(AT_HOME("")), DOMAIN(ON("/srv/nfs/a", "vda", "")), ON_NFS },
                { DOMAIN(ON("/srv/nfs/a", "vda", "")), DOMAIN(AT_HOME("")), ON_NFS },
                { DOMAIN(AT_HOME("")), DOMAIN(AT_HOME("") WITH("")), ELSEWHERE },
                { DOMAIN(AT_HOME("")), DOMAIN(AT_HOME("") WITH("<shareable/>")), NULL },
                { DOMAIN(AT_HOME("")), DOMAIN(AT_HOME("<mirror job='active-commit'/>")), NULL },
                { NULL,
                        DOMAIN(AT_HOME("<privateData>secret</privateData>") "<graphics passwd='secret'/>" CDROM(
                                "<cookies>secret</cookies>")),
                        NULL },
        };

        check_files("locations", rows, ELEMENTSOF(rows));
}

Test(storage, a_missing_disk_of_the_definition_that_is_not_started_decides_nothing) {
        static const char live[] = DOMAIN(AT_HOME("")), stored[] = DOMAIN(ON("/home/ann/gone", "vda", ""));
        _cleanup_(locations_done) Locations locations = {};
        char *root = tree_make("locations"), why[STORAGE_WHY_SIZE];
        const StorageHost host = { .root = root, .locations = &locations };

        put_definition(root, "/etc/libvirt/qemu", stored, false);
        put_definition(root, "/run/libvirt/qemu", live, true);
        cr_assert_eq(locations_collect(root, "row", &locations), 0);
        cr_expect(storage_is_local(live, &host, why), "%s", why);
        cr_expect_eq(storage_judge(stored, &host, why), STORAGE_UNDECIDED);
        tree_remove(root);
}

#define BASE(file, more) "<backingStore type='file'><source file='" file "'/>" more "</backingStore>"

Test(storage, a_backing_file_counts_if_the_stored_definition_names_it) {
        static const FilesRow rows[] = {
                /* linked clones: as defined, transient, and after a snapshot */
                { DOMAIN(AT_HOME("")), DOMAIN(AT_HOME(BASE("/srv/nfs/a", "<backingStore/>"))), NULL },
                { NULL, DOMAIN(AT_HOME(BASE("/srv/nfs/a", ""))), NULL },
                { DOMAIN(AT_HOME(BASE("/home/ann/data", ""))),
                        DOMAIN(AT_HOME(BASE("/home/ann/data", BASE("/srv/nfs/a", "")))), NULL },
                { DOMAIN(AT_HOME("<backingStore/>")), NULL, NULL },
                /* snapshots of a shared disk */
                { DOMAIN(AT_HOME(BASE("/srv/nfs/a", ""))), DOMAIN(AT_HOME(BASE("/srv/nfs/a", ""))), ON_NFS },
                { DOMAIN(AT_HOME(BASE("/home/ann/data", BASE("/srv/nfs/a", "")))), NULL, ON_NFS },
                { DOMAIN(AT_HOME("<backingStore type='network'><source protocol='rbd'/></backingStore>")),
                        NULL, "its disk vda is on rbd, which other hosts may reach" },
        };

        check_files("locations", rows, ELEMENTSOF(rows));
}

#define FURTHER(file) DOMAIN(AT_HOME("") ON(file, "vdb", ""))
#define ABSENT        "does not exist, or is hidden from fence-virt"

Test(storage, a_further_disk_that_is_absent_is_judged_by_its_path) {
        static const FilesRow rows[] = {
                { FURTHER("/home/ann/gone"), NULL, NULL },
                { FURTHER("/media/usb/backup.img"), NULL, NULL },
                { FURTHER("/dev/disk/by-id/usb-Portable_SSD-0:0"), NULL, NULL },
                { FURTHER("/dev/san/web"), NULL, "its disk vdb (/dev/san/web) " ABSENT },
                { FURTHER("/mnt/nas/a"), NULL,
                        "its disk vdb (/mnt/nas/a) is below a missing mount from /etc/fstab" },
                { FURTHER("/home/ann/to-nas"), NULL,
                        "its disk vdb (/home/ann/to-nas) is below a missing mount from /etc/fstab" },
                { FURTHER("/gone/../srv/nfs/a"), NULL, "its disk vdb (/gone/../srv/nfs/a) " ABSENT },
                { DOMAIN(ON("/gone", "vda", "") ON("/home/ann/live", "vdb", "")), NULL,
                        "its disk vda (/gone) " ABSENT },
                { BOOTS("<boot dev='network'/>", ON("/gone", "vda", "")), NULL,
                        "its disk vda (/gone) " ABSENT },
                { DOMAIN(AT_HOME("<readonly/>") ON("/gone", "vdb", "")), NULL, "it has no writable disk" },
        };

        check_files("locations", rows, ELEMENTSOF(rows));
}

Test(storage, nothing_is_local_when_the_mounts_cannot_be_read) {
        const StorageHost host = { .root = "/nonexistent" };
        char why[STORAGE_WHY_SIZE] = "";

        cr_expect_not(storage_is_local(DOMAIN(HERE), &host, why));
        cr_expect_str_eq(why, "this host's mount table cannot be read: No such file or directory");
}

/* A FUSE mount without a daemon stands in for a dead NFS server: any access blocks forever. */
Test(storage, a_dead_file_server_does_not_block, .timeout = 60) {
        static const char domain[] = DOMAIN(DISK("file", "file='%s/web1.qcow2'"));
        const StorageHost host = { .root = "" };
        char xml[256], options[96], why[STORAGE_WHY_SIZE] = "";
        int fuse, file;

        cr_assert_eq(geteuid(), 0, "this test mounts: run it as root");
        cr_assert_eq(unshare(CLONE_NEWNS), 0, "%s", strerror(errno));
        cr_assert_eq(mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL), 0, "%s", strerror(errno));
        /* the code reads the mounts of process 1: here these are ours */
        cr_assert_eq(mount("/proc/self/mountinfo", "/proc/1/mountinfo", NULL, MS_BIND, NULL), 0, "%s",
                strerror(errno));
        cr_assert_eq(mount("tmpfs", "/mnt", "tmpfs", 0, NULL), 0, "%s", strerror(errno));
        cr_assert_eq(mkdir("/mnt/here", 0700), 0);
        cr_assert_eq(mkdir("/mnt/nfs", 0700), 0);
        file = open("/mnt/here/web1.qcow2", O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
        cr_assert_geq(file, 0);
        (void) snprintf(xml, sizeof(xml), domain, "/mnt/here");
        cr_expect(storage_is_local(xml, &host, why), "%s", why);

        fuse = open("/dev/fuse", O_RDWR | O_CLOEXEC);
        cr_assert_geq(fuse, 0, "/dev/fuse: %s", strerror(errno));
        (void) snprintf(options, sizeof(options), "fd=%d,rootmode=40000,user_id=0,group_id=0", fuse);
        cr_assert_eq(mount("nas:/vm", "/mnt/nfs", "fuse.nfs", 0, options), 0, "%s", strerror(errno));
        (void) snprintf(xml, sizeof(xml), domain, "/mnt/nfs");
        cr_expect_not(storage_is_local(xml, &host, why));
        cr_expect_str_eq(
                why, "its disk vda (/mnt/nfs/web1.qcow2) is on fuse.nfs, which other hosts may reach");
        (void) close(fuse);
        (void) close(file);
}
