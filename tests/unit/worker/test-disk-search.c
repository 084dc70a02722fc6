/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Each test runs with the tree of storage/writes as its root directory. The test's own process stands in for QEMU. */

#include "qemu/domain-files.h"
#include "qemu/halted.h"
#include "qemu/relabel.h"
#include "state/files.h"
#include "tree.h"
#include "writes/disk-record.h"
#include "writes/disk-search.h"

#include "state-tree.h"

#include <criterion/criterion.h>
#include <fcntl.h>
#include <sys/sysmacros.h>

#define UUID "00000000-0000-4000-8000-0000000000a1"

#define DISK_OF(type, driver, source, target, more)                                                 \
        "<disk type='" type "' device='disk'><driver name='qemu' type='raw' " driver "/>" source    \
        "<target dev='" target "' bus='virtio'/>" more "<alias name='ua-" target "'/><privateData>" \
        "<qom name='/machine/peripheral/ua-" target "/virtio-backend'/></privateData></disk>"
#define SOURCE(attributes, children)                                                                     \
        "<source " attributes " index='1'>" children "<privateData><nodenames><nodename type='storage' " \
        "name='libvirt-1-storage'/></nodenames></privateData></source>"
#define IMAGE(target, path, driver, more) \
        DISK_OF("file", driver, SOURCE("file='" path "'", ""), target, more)
#define DEVICE(path, driver, more) DISK_OF("block", driver, SOURCE("dev='" path "'", ""), "vdb", more)
#define NETWORK(protocol, hosts) \
        DISK_OF("network", "", SOURCE("protocol='" protocol "' name='vm/a'", hosts), "vdb", "")
#define VOLUME(attributes) DISK_OF("volume", "", SOURCE(attributes, ""), "vdb", "")
#define SCSI_HOSTDEV(adapter, more)                                                                         \
        "<hostdev mode='subsystem' type='scsi' managed='no'><source><adapter name='scsi_host" adapter "'/>" \
        "<address bus='0' target='0' unit='1'/></source>" more "</hostdev>"
#define BOOT          IMAGE("vda", "/srv/a", "", "")
#define NFS_BOOT      IMAGE("vda", "/mnt/nfs4/a", "", "")
#define DATA(path)    BOOT IMAGE("vdb", path, "", "")
#define DEVICES(list) "<devices><emulator>/usr/bin/kvm</emulator>" list "</devices>"

enum { NO_SUCH_PID = 4194305, ENTRIES_MAX = 8, ENTRY_SIZE = 128 };

static const QemuDomain domain = { PROC_DIR, LIBVIRT_STATUS_DIR, "web1", UUID, DIR_HELPERS };
static char *tree;
static int real_root;

static void put_bytes(const char *path, const char *bytes, size_t size) {
        char directory[PATH_MAX];

        for (const char *slash = path; (slash = strchr(slash + 1, '/'));) {
                copy_string_sized(directory, (size_t) (slash - path) + 1, path);
                (void) mkdir(directory, 0755);
        }
        _cleanup_close_ int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
        cr_assert_eq(write(fd, bytes, size), (ssize_t) size, "%s", path);
}

_printf_(2, 3) static void put(const char *path, const char *format, ...) {
        char text[8192];
        va_list ap;

        va_start(ap, format);
        int n = vsnprintf(text, sizeof(text), format, ap);
        va_end(ap);
        cr_assert_lt(n, (int) sizeof(text));
        put_bytes(path, text, (size_t) n);
}

static const char *own_file(const char *name) {
        static char path[64];

        (void) snprintf(path, sizeof(path), "/proc/%d/%s", (int) getpid(), name);
        return path;
}

static void set_process(const char *comm, bool is_doomed) {
        static const char *const files[] = { "stat", "task/1/stat" };

        for (size_t i = 0; i < ELEMENTSOF(files); i++)
                put(own_file(files[i]), "1 (%s) D 1 6 6 0 -1 %d 1 0 0 0 1 1 0 0 20 0 1 0 9 0 0\n", comm,
                        is_doomed ? 4194564 : 4194560);
}

static void set_up(void) {
        static const char command[] = "kvm\0-uuid\0" UUID;
        static const struct {
                const char *path;
                unsigned minor;
        } nodes[] = { { "/dev/sdb", 16 }, { "/dev/sde", 64 }, { "/dev/sdf", 80 } };

        cr_assert_eq(geteuid(), 0, "this test changes its root directory: run it as root");
        tree = tree_make("writes");
        real_root = open("/", O_PATH | O_CLOEXEC);
        cr_assert(chdir(tree) == 0 && chroot(".") == 0, "%s", strerror(errno));
        for (size_t i = 0; i < ELEMENTSOF(nodes); i++)
                cr_assert_eq(
                        mknod(nodes[i].path, S_IFBLK, makedev(8, nodes[i].minor)), 0, "%s", strerror(errno));
        state_tree_relocate_all("");
        set_process("kvm", false);
        put_bytes(own_file("cmdline"), command, sizeof(command));
        put(LIBVIRT_STATUS_DIR "/web1.pid", "%d", (int) getpid());
}

static void tear_down(void) {
        cr_assert(fchdir(real_root) == 0 && chroot(".") == 0);
        tree_remove(tree);
}

TestSuite(disk_search, .init = set_up, .fini = tear_down);

static void write_status(pid_t pid, const char *uuid, const char *elements) {
        put(LIBVIRT_STATUS_DIR "/web1.xml",
                "<!--\nWARNING: THIS IS AN AUTO-GENERATED FILE.\n-->\n\n<domstatus state='running' reason='booted' pid='%d'>"
                "<qemuCaps><flag name='run-with.async-teardown'/></qemuCaps><devices><device alias='ua-vda'/></devices><blockjobs active='no'/>"
                "<domain type='kvm' id='1'><name>web1</name><uuid>%s</uuid><os><type>hvm</type><boot dev='hd'/></os>%s</domain></domstatus>",
                (int) pid, uuid, elements);
}

static void search(const char *elements) {
        write_status(getpid(), UUID, elements);
        cr_assert_eq(disk_search("", &domain, SEARCH_INSTANCE), 0, "%s", elements);
}

typedef struct Entries {
        char list[ENTRIES_MAX][ENTRY_SIZE];
        size_t n;
        RecordedDisk last;
} Entries;

/* TARGET MEDIUM PLACE [PORTS] [direct] [unawaited]; the last two only for what the kernel writes */
static int add_entry(const QemuDomain *qemu, const RecordedDisk *disk, void *userdata) {
        static const char *const media[N_MEDIA] = { "network-fs", "device-fs", "fuse", "device",
                "connection", "stalled", "other" };
        Entries *entries = userdata;
        char detail[32] = "";

        if (disk->traits.medium == MEDIUM_CONNECTION)
                (void) snprintf(detail, sizeof(detail), " %u-%u", disk->first_port, disk->last_port);
        else if (disk->traits.medium != MEDIUM_OTHER)
                (void) snprintf(detail, sizeof(detail), "%s%s", disk->traits.is_direct ? " direct" : "",
                        disk->traits.is_awaited ? "" : " unawaited");
        cr_assert_lt(entries->n, ENTRIES_MAX);
        (void) snprintf(entries->list[entries->n++], ENTRY_SIZE, "%.12s %.12s %.64s%s", disk->target,
                media[disk->traits.medium], disk->place, detail);
        entries->last = *disk;
        return 0;
}

static int compare_entries(const void *a, const void *b) {
        return strcmp(a, b);
}

static Entries read_record(void) {
        Entries entries = {};

        cr_assert_eq(disk_record_each(&domain, add_entry, &entries), 0);
        qsort(entries.list, entries.n, ENTRY_SIZE, compare_entries);
        return entries;
}

static void expect_record(const char *wanted) {
        const Entries entries = read_record();
        char got[ENTRIES_MAX * (ENTRY_SIZE + 2)] = "";

        for (size_t i = 0, n = 0; i < entries.n; i++)
                n += (size_t) snprintf(got + n, sizeof(got) - n, "%s%s", i > 0 ? "; " : "", entries.list[i]);
        cr_expect_str_eq(got, wanted, "\nwanted %s\n   got %s", wanted, got);
}

static int remove_entry(const QemuDomain *qemu, const RecordedDisk *disk, void *userdata) {
        disk_record_remove(qemu, disk->key);
        return 0;
}

/* Begins with an empty record. */
static void expect_of_domain(const char *elements, const char *wanted) {
        cr_assert_eq(disk_record_each(&domain, remove_entry, NULL), 0);
        search(elements);
        expect_record(wanted);
}

#define EXPECT(devices, wanted) expect_of_domain(DEVICES(devices), wanted)

static bool may_halt(void) {
        set_process("kvm", true);
        bool is_halted = qemu_is_halted(PROC_DIR, getpid());
        set_process("kvm", false);
        return is_halted;
}

/* Files and devices */

Test(disk_search, a_guest_with_local_disks_has_no_record_and_must_exit) {
        EXPECT(DATA("/srv/b"), "");
        EXPECT(BOOT DEVICE("/dev/sdb", "cache='none' io='io_uring'", ""), "");
        EXPECT("", "");
        cr_expect_not(may_halt());
}

Test(disk_search, a_file_is_recorded_with_the_medium_of_its_mount) {
        EXPECT(DATA("/mnt/gluster/b"), "vdb fuse /mnt/gluster/b");
        EXPECT(DATA("/mnt/gfs2/b"), "vdb device-fs /mnt/gfs2/b");
        cr_expect_eq(read_record().last.device, makedev(8, 80));
        cr_expect_not(may_halt());
        EXPECT(DATA("/mnt/nfs4/b"), "vdb network-fs /mnt/nfs4/b");
        EXPECT(DATA("/srv/to-nfs/b"), "vdb network-fs /mnt/nfs3/b");
        cr_expect_eq(read_record().last.device, makedev(0, 31));
        cr_expect(may_halt());
}

Test(disk_search, an_unknown_file_system_counts_as_a_file_server) {
        put("/mnt/new/.below-the-mount", "-");
        EXPECT(DATA("/mnt/new/b"), "vdb network-fs /mnt/new/b");
}

Test(disk_search, a_path_may_have_any_character) {
        EXPECT(DATA("/mnt/G &amp; &apos;\xc3\xa4&apos;/%s &lt;*&gt;&#10;b "),
                "vdb network-fs /mnt/G & '\xc3\xa4'/%s <*>\nb ");
}

Test(disk_search, a_shared_device_is_recorded_with_its_number) {
        EXPECT(BOOT DEVICE("/dev/sde", "", ""), "vdb device /dev/sde");
        EXPECT(DATA("/srv/lun"), "vdb device /dev/san/web");
        cr_expect_eq(read_record().last.device, makedev(8, 64));
        cr_expect_not(may_halt());
}

Test(disk_search, a_local_disk_counts_if_other_guests_share_it) {
        EXPECT(BOOT IMAGE("vdb", "/srv/b", "", "<shareable/>"), "vdb device-fs /srv/b");
        EXPECT(BOOT DEVICE("/dev/sdb", "", "<shareable/>"), "vdb device /dev/sdb");
}

Test(disk_search, a_local_device_counts_if_the_next_instance_can_start_beside_a_halted_one) {
        EXPECT(NFS_BOOT DEVICE("/dev/sdb", "", "") IMAGE("vdc", "/srv/b", "", ""), "vdb device /dev/sdb");
}

Test(disk_search, an_image_that_is_only_read_is_left_out_but_can_halt_qemu) {
        EXPECT(BOOT IMAGE("vdb", "/mnt/nfs3/b", "", "<readonly/>"), "");
        cr_expect(may_halt());
        EXPECT(BOOT IMAGE("vdb", "/mnt/nfs3/b", "", "<transient/>"), "");
        EXPECT(BOOT
                "<disk type='file' device='cdrom'><driver name='qemu'/><target dev='sda' bus='sata'/><readonly/></disk>",
                "");
}

Test(disk_search, a_backing_file_is_left_out_but_can_halt_qemu) {
        EXPECT(IMAGE("vda", "/srv/a", "",
                       "<backingStore type='file' index='2'><format type='qcow2'/>" SOURCE(
                               "file='/mnt/nfs3/base'", "") "<backingStore/></backingStore>"),
                "");
        cr_expect(may_halt());
}

Test(disk_search, the_target_of_a_block_copy_is_written_too) {
        EXPECT(IMAGE("vda", "/mnt/gfs2/a", "",
                       "<mirror type='file' file='/mnt/nfs4/copy' format='raw' job='copy' ready='yes'><format type='raw'/>" SOURCE(
                               "file='/mnt/nfs4/copy'", "") "<backingStore/></mirror>"),
                "vda device-fs /mnt/gfs2/a; vda network-fs /mnt/nfs4/copy");
}

Test(disk_search, a_data_file_is_written_too) {
        EXPECT(DISK_OF("file", "",
                       SOURCE("file='/srv/a'", "<dataStore type='block'><format type='raw'/>" SOURCE(
                                                       "dev='/dev/sde'", "") "</dataStore>"),
                       "vda", ""),
                "vda device /dev/sde");
}

Test(disk_search, the_socket_for_reservations_is_no_disk) {
        EXPECT(BOOT DISK_OF("block", "",
                       SOURCE("dev='/dev/sde'",
                               "<reservations managed='yes'><source type='unix' path='/mnt/nfs3/pr-helper0.sock' mode='client'/></reservations>"),
                       "vdb", ""),
                "vdb device /dev/sde");
}

Test(disk_search, the_driver_says_how_qemu_writes) {
        EXPECT(DEVICE("/dev/sde", "cache='writeback' io='threads'", ""), "vdb device /dev/sde");
        EXPECT(DEVICE("/dev/sde", "cache='writethrough'", ""), "vdb device /dev/sde");
        EXPECT(DEVICE("/dev/sde", "cache='none'", ""), "vdb device /dev/sde direct");
        EXPECT(DEVICE("/dev/sde", "cache='directsync' io='native'", ""), "vdb device /dev/sde direct");
        EXPECT(DEVICE("/dev/sde", "io='io_uring'", ""), "vdb device /dev/sde unawaited");
}

#define NATIVE   DEVICES(DEVICE("/dev/sde", "cache='none' io='native'", ""))
#define TEARDOWN "<features><async-teardown enabled='yes'/></features>"

Test(disk_search, an_asynchronous_teardown_keeps_the_exit_from_awaiting_linux_aio) {
        expect_of_domain(TEARDOWN NATIVE, "vdb device /dev/sde direct unawaited");
        expect_of_domain(NATIVE
                "<qemu:commandline xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'><qemu:arg value='-async-teardown'/></qemu:commandline>",
                "vdb device /dev/sde direct unawaited");
        expect_of_domain(
                "<features><async-teardown enabled='no'/></features>" NATIVE, "vdb device /dev/sde direct");
        expect_of_domain(
                TEARDOWN DEVICES(DEVICE("/dev/sde", "cache='none'", "")), "vdb device /dev/sde direct");
}

Test(disk_search, a_disk_is_recorded_with_the_user_of_qemu) {
        search(DEVICES(DATA(
                "/mnt/nfs3/b")) "<seclabel type='dynamic' model='apparmor' relabel='yes'><label>libvirt-" UUID
                                "</label></seclabel>"
                                "<seclabel type='dynamic' model='dac' relabel='yes'><label>+64055:+108</label><imagelabel>+64055:+108</imagelabel></seclabel>");
        const Entries entries = read_record();
        cr_expect(entries.n == 1 && entries.last.uid == 64055 && entries.last.gid == 108);
        cr_expect_eq(entries.last.key.qemu_pid, getpid());
}

Test(disk_search, without_a_numeric_label_the_user_is_that_of_the_process) {
        cr_assert_eq(chown(own_file(""), 107, 108), 0);
        search(DEVICES(DATA(
                "/mnt/nfs3/b")) "<seclabel type='static' model='dac' relabel='no'><label>qemu:kvm</label></seclabel>");
        const Entries entries = read_record();
        cr_expect(entries.n == 1 && entries.last.uid == 107 && entries.last.gid == 108);
}

/* The boot image on NFS 4 */

Test(disk_search, a_boot_image_on_nfs_4_is_guarded_by_its_lock) {
        EXPECT(NFS_BOOT, "");
        cr_expect(may_halt());
        EXPECT(IMAGE("vda", "/mnt/nfs4/a", "cache='none' io='native'", ""), "");
        EXPECT(IMAGE("vda", "/mnt/nfs4/a", "cache='none' io='io_uring'", ""), "");
}

Test(disk_search, only_the_image_that_the_guest_boots_is_guarded) {
        EXPECT(NFS_BOOT IMAGE("vdb", "/mnt/nfs4/b", "", ""), "vdb network-fs /mnt/nfs4/b");
        EXPECT(NFS_BOOT IMAGE("vdb", "/mnt/nfs4/b", "", "<boot order='1'/>"), "vda network-fs /mnt/nfs4/a");
}

Test(disk_search, a_boot_image_is_not_guarded_if_it_is_shareable_or_a_thread_writes_directly) {
        EXPECT(IMAGE("vda", "/mnt/nfs4/a", "", "<shareable/>"), "vda network-fs /mnt/nfs4/a");
        EXPECT(IMAGE("vda", "/mnt/nfs4/a", "cache='none'", ""), "vda network-fs /mnt/nfs4/a direct");
}

Test(disk_search, a_boot_image_is_guarded_only_on_a_hard_nfs_4_mount_with_the_locks_of_its_server) {
        EXPECT(IMAGE("vda", "/mnt/nfs3/a", "", ""), "vda network-fs /mnt/nfs3/a");
        EXPECT(IMAGE("vda", "/mnt/soft/a", "", ""), "vda network-fs /mnt/soft/a");
        EXPECT(IMAGE("vda", "/mnt/local-lock/a", "", ""), "vda network-fs /mnt/local-lock/a");
}

Test(disk_search, a_boot_image_is_not_guarded_if_the_client_may_recover_lost_locks) {
        static const char parameter[] = "/sys/module/nfs/parameters/recover_lost_locks";

        put(parameter, "Y\n");
        EXPECT(NFS_BOOT, "vda network-fs /mnt/nfs4/a");
        cr_assert_eq(unlink(parameter), 0);
        EXPECT(NFS_BOOT, "vda network-fs /mnt/nfs4/a");
}

/* Servers, pools and host devices */

Test(disk_search, a_server_is_recorded_with_its_port_and_a_name_may_stand_for_any_address) {
        EXPECT(NETWORK("nbd", "<host name='nas' port='10810'/>"), "vdb connection nas 10810-10810");
        EXPECT(NETWORK("nbd", "<host name='fd00::9'/>"), "vdb connection fd00::9 10809-10809");
        EXPECT(NETWORK("nfs", "<host name='nas'/><identity user='+107'/>"), "vdb connection nas 2049-2049");
        EXPECT(NETWORK("ssh", "<host name='nas'/>"), "vdb connection nas 22-22");
        cr_expect_not(may_halt());
}

Test(disk_search, an_unknown_protocol_without_a_port_may_use_any) {
        EXPECT(NETWORK("sheepdog", "<host name='a' port='7000'/><host name='b'/>"),
                "vdb connection a 7000-7000; vdb connection b 0-65535");
}

Test(disk_search, a_server_that_refers_qemu_to_others_stands_for_their_ports) {
        EXPECT(NETWORK("iscsi", "<host name='10.0.0.9' port='3261'/>"),
                "vdb connection * 3260-3260; vdb connection 10.0.0.9 3261-3261");
        EXPECT(NETWORK("rbd", "<host name='mon1' port='6789'/><host name='mon2'/>"),
                "vdb connection * 6800-7568");
        EXPECT(NETWORK("rbd", "<config file='/etc/ceph/ceph.conf'/>"), "vdb connection * 6800-7568");
        EXPECT(NETWORK("gluster", "<host name='nas' port='24007'/>"), "vdb connection * 49152-60999");
}

/* libvirt 9.0 stores only the names. */
Test(disk_search, a_volume_is_found_through_its_pool) {
        EXPECT(VOLUME("pool='here' volume='b'"), "");
        EXPECT(VOLUME("pool='san' volume='web'"), "vdb device /dev/san/web");
        EXPECT(VOLUME("pool='parts' volume='sde'"), "vdb device /dev/sde");
        EXPECT(VOLUME("pool='luns' volume='unit:0:0:1' mode='host'"),
                "vdb device /dev/sde; vdb device /dev/sdf");
        EXPECT(VOLUME("pool='luns' volume='unit:0:0:1' mode='direct'"),
                "vdb connection * 3260-3260; vdb connection 10.0.0.8 3260-3260");
        EXPECT(VOLUME("pool='direct' volume='unit:0:0:1'"),
                "vdb connection * 3260-3260; vdb connection 10.0.0.7 3261-3261");
        cr_expect_not(may_halt());
        EXPECT(VOLUME("pool='filer' volume='b'"), "vdb network-fs /mnt/nfs3/b");
        cr_expect(may_halt());
}

Test(disk_search, a_volume_that_libvirt_has_translated_needs_no_pool) {
        EXPECT(VOLUME("pool='gone' volume='b' actualType='file' file='/mnt/nfs3/b'"),
                "vdb network-fs /mnt/nfs3/b");
        EXPECT(DISK_OF("volume", "",
                       SOURCE("pool='gone' volume='unit:0:0:1' mode='direct' actualType='network' protocol='iscsi' name='iqn.2020-01.example:t/1'",
                               "<host name='10.0.0.7' port='3261'/>"),
                       "vdb", ""),
                "vdb connection * 3260-3260; vdb connection 10.0.0.7 3261-3261");
}

Test(disk_search, the_exit_does_not_await_the_commands_of_a_scsi_host_device) {
        EXPECT(SCSI_HOSTDEV("4", "") SCSI_HOSTDEV("15", ""),
                "hostdev device /dev/sde unawaited; hostdev device /dev/sdf unawaited");
        EXPECT(SCSI_HOSTDEV("4", "<readonly/>"), "");
        EXPECT("<hostdev mode='subsystem' type='scsi'><source protocol='iscsi' name='iqn.2020-01.example:t/1'><host name='10.0.0.9' port='3260'/></source></hostdev>",
                "hostdev connection * 3260-3260; hostdev connection 10.0.0.9 3260-3260");
}

#define PCI_ADDRESS "<address domain='0x0000' bus='0x05' slot='0x00' function='0x0'/>"
#define PCI_HOSTDEV \
        "<hostdev mode='subsystem' type='pci' managed='yes'><source>" PCI_ADDRESS "</source></hostdev>"
#define FOLDER(more) "<filesystem type='mount'><source dir='/srv'/><target dir='srv'/>" more "</filesystem>"

Test(disk_search, a_device_that_is_passed_through_counts_only_if_qemu_can_halt) {
        EXPECT(BOOT PCI_HOSTDEV FOLDER(""), "");
        EXPECT(NFS_BOOT PCI_HOSTDEV, "hostdev other passed through");
        EXPECT(NFS_BOOT FOLDER(""), "filesystem other passed through");
        EXPECT(NFS_BOOT DISK_OF(
                       "nvme", "", SOURCE("type='pci' managed='yes' namespace='1'", PCI_ADDRESS), "vdb", ""),
                "disk other passed through");
        EXPECT(NFS_BOOT
                "<interface type='network'><source network='vfs'/><actual type='hostdev' managed='yes'><source>" PCI_ADDRESS
                "</source></actual></interface>",
                "interface other passed through");
        EXPECT(NFS_BOOT "<interface type='vdpa'><source dev='/dev/vhost-vdpa-0'/></interface>",
                "interface other passed through");
        EXPECT(NFS_BOOT FOLDER("<readonly/>") "<interface type='bridge'><source bridge='br0'/></interface>",
                "");
}

#define FOLDER_AT(path, more)                                                                              \
        "<filesystem type='mount'><driver type='virtiofs'/><source dir='" path "'/><target dir='a'/>" more \
        "</filesystem>"

Test(disk_search, a_folder_counts_for_each_file_server_that_it_reaches) {
        EXPECT(BOOT FOLDER_AT("/mnt/nfs3/data", ""), "filesystem network-fs /mnt/nfs3/data");
        EXPECT(BOOT FOLDER_AT("/mnt/nfs3/data", "<readonly/>"), "");
        EXPECT(BOOT FOLDER_AT("/mnt/nfs3/a", "") FOLDER_AT("/mnt/nfs4", ""),
                "filesystem network-fs /mnt/nfs3/a; filesystem network-fs /mnt/nfs4");
        put("/proc/1/mountinfo",
                "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n2 1 0:50 / /srv/data rw - nfs nas:/a rw\n3 1 0:51 / /srv2 rw - nfs nas:/b rw\n");
        EXPECT(FOLDER_AT("/srv", ""), "filesystem network-fs /srv/data");
        put("/proc/1/mountinfo",
                "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n2 1 0:50 / /srv/later rw - nfs nas:/c rw\n");
        search(DEVICES(FOLDER_AT("/srv", "")));
        expect_record("filesystem network-fs /srv/data; filesystem network-fs /srv/later");
}

/* What the kernel attributes to an instance */

#define SCOPE "/machine.slice/machine-qemu\\x2d1\\x2dweb1.scope"

static bool has_cgroup(const char *path) {
        const InstanceIds ids = disk_record_get_ids(&domain, getpid());
        char directory[PATH_MAX];
        struct stat st;

        (void) snprintf(directory, sizeof(directory), "/sys/fs/cgroup%s", path);
        cr_assert_eq(stat(directory, &st), 0, "%s", directory);
        return instance_has_cgroup(&ids, st.st_ino);
}

static void search_in_cgroup(const char *path) {
        put("/proc/1/mountinfo", "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n2 1 0:5 / /dev rw - devtmpfs udev rw\n"
                                 "3 1 0:26 / /sys/fs/cgroup rw - cgroup2 cgroup2 rw\n");
        put("/sys/fs/cgroup" SCOPE "/libvirt/emulator/cgroup.threads", "1");
        put("/sys/fs/cgroup" SCOPE "/libvirt/vcpu0/cgroup.threads", "2");
        put("/sys/fs/cgroup/system.slice/libvirtd.service/cgroup.threads", "3");
        put(own_file("cgroup"), "1:name=systemd:/\n0::%s\n", path);
        search(DEVICES(BOOT));
}

Test(disk_search, the_cgroups_of_all_its_threads_are_recorded_and_no_shared_one) {
        search_in_cgroup(SCOPE "/libvirt/emulator");
        cr_expect(has_cgroup(SCOPE) && has_cgroup(SCOPE "/libvirt/emulator") &&
                  has_cgroup(SCOPE "/libvirt/vcpu0"));
        cr_expect_not(has_cgroup("/machine.slice"));
        search_in_cgroup("/system.slice/libvirtd.service");
        cr_expect_eq(disk_record_get_ids(&domain, getpid()).n_cgroups, 0);
}

Test(disk_search, the_cgroups_do_not_tell_the_connections_of_a_guest_with_nbdkit) {
        search_in_cgroup(SCOPE "/libvirt/emulator");
        search(DEVICES(DISK_OF("network", "",
                "<source protocol='ssh' name='a'><privateData><nbdkit><pidfile>/a.pid</pidfile></nbdkit></privateData></source>",
                "vdb", "")));
        cr_expect_not(has_cgroup(SCOPE));
}

Test(disk_search, the_cgroups_outlast_the_exit_unless_a_thread_was_added) {
        search_in_cgroup(SCOPE "/libvirt/emulator");
        put(own_file("cmdline"), "other");
        search(DEVICES(BOOT));
        cr_expect(has_cgroup(SCOPE));
        disk_record_forget_final(&domain);
        search("<iothreads>1</iothreads>" DEVICES(BOOT));
        cr_expect_not(has_cgroup(SCOPE));
}

Test(disk_search, the_cgroups_are_forgotten_after_the_process_and_its_last_disk) {
        search_in_cgroup(SCOPE "/libvirt/emulator");
        disk_record_prune(&domain);
        cr_expect(has_cgroup(SCOPE), "it runs");
        search(DEVICES(NETWORK("rbd", "")));
        put(own_file("cmdline"), "other");
        disk_record_prune(&domain);
        cr_expect(has_cgroup(SCOPE), "it has a disk");
        cr_assert_eq(disk_record_each(&domain, remove_entry, NULL), 0);
        disk_record_prune(&domain);
        cr_expect_not(has_cgroup(SCOPE));
}

Test(disk_search, only_a_dev_of_its_own_is_recorded) {
        put(own_file("mountinfo"),
                "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n2 1 0:5 / /dev rw - devtmpfs udev rw\n");
        search_in_cgroup(SCOPE);
        cr_expect_eq(disk_record_get_ids(&domain, getpid()).private_dev, 0);
        put(own_file("mountinfo"),
                "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n2 1 0:77 / /dev rw - tmpfs devfs rw\n");
        search_in_cgroup(SCOPE);
        cr_expect_eq(disk_record_get_ids(&domain, getpid()).private_dev, makedev(0, 77));
}

/* The life of an instance */

Test(disk_search, an_attached_disk_is_added_and_a_detached_one_is_forgotten) {
        EXPECT(NFS_BOOT DEVICE("/dev/sde", "", "") PCI_HOSTDEV,
                "hostdev other passed through; vdb device /dev/sde");
        search(DEVICES(NFS_BOOT DEVICE("/dev/sde", "", "") PCI_HOSTDEV IMAGE("vdc", "/mnt/nfs3/c", "", "")));
        expect_record("hostdev other passed through; vdb device /dev/sde; vdc network-fs /mnt/nfs3/c");
        search(DEVICES(NFS_BOOT DEVICE("/dev/sdf", "", "")));
        expect_record("vdb device /dev/sdf");
}

Test(disk_search, the_disks_of_an_earlier_instance_stay) {
        write_status(NO_SUCH_PID, UUID, DEVICES(DEVICE("/dev/sde", "", "")));
        cr_assert_eq(disk_search("", &domain, SEARCH_INSTANCE), 0);
        search(DEVICES(BOOT));
        expect_record("vdb device /dev/sde");
}

Test(disk_search, a_disk_stays_although_its_mount_or_device_has_gone) {
        static const char devices[] =
                DEVICES(IMAGE("vda", "/mnt/nfs3/a", "", "") DEVICE("/dev/sde", "", "")),
                          both[] = "vda network-fs /mnt/nfs3/a; vdb device /dev/sde";

        expect_of_domain(devices, both);
        put("/proc/1/mountinfo",
                "22 1 8:0 / / rw - ext4 /dev/sda rw\n23 22 0:5 / /dev rw - devtmpfs udev rw\n");
        cr_assert_eq(unlink("/dev/sde"), 0);
        search(devices);
        expect_record(both);
        put("/mnt/nfs3/a", "a local file that the mount had hidden");
        search(devices);
        expect_record(both);
}

Test(disk_search, the_disks_are_final_only_if_they_were_read_after_the_exit) {
        search(DEVICES(BOOT));
        cr_expect_not(disk_record_is_final(&domain, getpid()));
        put(LIBVIRT_STATUS_DIR "/web1.pid", "%d", NO_SUCH_PID);
        write_status(NO_SUCH_PID, UUID, DEVICES(DEVICE("/dev/sde", "", "")));
        cr_assert_eq(disk_search("", &domain, SEARCH_INSTANCE), 0);
        cr_expect(disk_record_is_final(&domain, NO_SUCH_PID));
        expect_record("vdb device /dev/sde");

        /* Its writes have ended, and libvirt has yet to clean up. */
        disk_record_remove(&domain, read_record().last.key);
        cr_assert_eq(disk_search("", &domain, SEARCH_INSTANCE), 0);
        expect_record("");
}

Test(disk_search, the_status_of_a_namesake_or_one_without_a_pid_has_no_disks) {
        write_status(getpid(), "00000000-0000-4000-8000-0000000000a2", DEVICES(DEVICE("/dev/sde", "", "")));
        cr_expect_eq(disk_search("", &domain, SEARCH_INSTANCE), 0);
        write_status(0, UUID, DEVICES(DEVICE("/dev/sde", "", "")));
        cr_expect_eq(disk_search("", &domain, SEARCH_INSTANCE), 0);
        expect_record("");
}

static void write_definition(const char *elements) {
        put(LIBVIRT_DEFINITION_DIR "/web1.xml",
                "<domain type='kvm'><name>web1</name><uuid>" UUID "</uuid>%s</domain>", elements);
}

Test(disk_search, the_definition_counts_only_on_request_and_without_a_status) {
        cr_assert_eq(unlink(LIBVIRT_STATUS_DIR "/web1.pid"), 0);
        cr_expect_eq(disk_search("", &domain, SEARCH_OR_DEFINITION), 0);
        write_definition(DEVICES(DEVICE("/dev/sde", "", "")));
        cr_expect_eq(disk_search("", &domain, SEARCH_INSTANCE), 0);
        write_status(getpid(), UUID, DEVICES(BOOT));
        cr_expect_eq(disk_search("", &domain, SEARCH_OR_DEFINITION), 0);
        expect_record("");
        cr_assert_eq(unlink(LIBVIRT_STATUS_DIR "/web1.xml"), 0);
        cr_expect_eq(disk_search("", &domain, SEARCH_OR_DEFINITION), 0);
        expect_record("vdb device /dev/sde");
        cr_expect_eq(read_record().last.key.qemu_pid, 0);
}

Test(disk_search, a_damaged_status_or_a_missing_mount_table_is_an_error) {
        put(LIBVIRT_STATUS_DIR "/web1.xml", "<domstatus pid='7'><domain><uuid>" UUID "</uuid><devi");
        cr_expect_eq(disk_search("", &domain, SEARCH_INSTANCE), -EBADMSG);
        put(LIBVIRT_STATUS_DIR "/web1.xml", "<domstatus pid='7'/>");
        cr_expect_eq(disk_search("", &domain, SEARCH_INSTANCE), -EBADMSG);
        write_status(getpid(), UUID, DEVICES(BOOT));
        cr_assert_eq(unlink("/proc/1/mountinfo"), 0);
        cr_expect_lt(disk_search("", &domain, SEARCH_INSTANCE), 0);
}

Test(disk_search, qemu_must_exit_if_its_disks_cannot_be_recorded) {
        char path[PATH_MAX];

        (void) snprintf(path, sizeof(path), "%s/" UUID, state_dir_path(DIR_HELPERS));
        put(path, "not a directory");
        write_status(getpid(), UUID, DEVICES(DATA("/mnt/nfs3/b")));
        cr_expect_lt(disk_search("", &domain, SEARCH_INSTANCE), 0);
        cr_expect_not(may_halt());
}

Test(disk_search, an_instance_runs_then_exits_or_halts_and_is_gone) {
        cr_expect_eq(instance_state(&domain, getpid()), INSTANCE_RUNNING);
        put_bytes(own_file("cmdline"), "", 0);
        set_process("kvm", true);
        cr_expect_eq(instance_state(&domain, getpid()), INSTANCE_EXITING);
        cr_assert_eq(qemu_may_halt(PROC_DIR, getpid()), 0);
        cr_expect_eq(instance_state(&domain, getpid()), INSTANCE_HALTED);
        cr_expect_eq(instance_state(&domain, NO_SUCH_PID), INSTANCE_GONE);
        cr_expect_eq(instance_state(&domain, 0), INSTANCE_GONE);
}

Test(disk_search, an_instance_is_gone_if_another_program_or_guest_has_its_pid) {
        static const char command[] = "kvm\0-uuid\0"
                                      "00000000-0000-4000-8000-0000000000a2";

        put_bytes(own_file("cmdline"), command, sizeof(command));
        cr_expect_eq(instance_state(&domain, getpid()), INSTANCE_GONE);
        put_bytes(own_file("cmdline"), "", 0);
        set_process("bash", false);
        cr_expect_eq(instance_state(&domain, getpid()), INSTANCE_GONE);
}

Test(disk_search, a_shared_image_that_libvirt_gives_to_root_is_noted) {
        static const struct {
                const char *elements;
                bool is_noted;
        } rows[] = {
                { DEVICES(NFS_BOOT), true },
                { DEVICES(BOOT), false },
                { DEVICES(BOOT IMAGE("vdb", "/mnt/gfs2/a", "", "")), true },
                { DEVICES(BOOT IMAGE("vdb", "/mnt/nfs3/b", "", "<shareable/>")), false },
                { DEVICES(NFS_BOOT) "<seclabel type='static' model='dac' relabel='no'/>", false },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                search(rows[i].elements);
                cr_expect_eq(state_exists(DIR_RELABELLED, UUID), rows[i].is_noted, "row %zu", i);
        }
        put(LIBVIRT_CONFDIR "/qemu.conf", "dynamic_ownership = 0\n");
        search(DEVICES(NFS_BOOT));
        cr_expect_not(state_exists(DIR_RELABELLED, UUID));
}
