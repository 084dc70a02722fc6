/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/helper-record.h"
#include "writes/disk-record.h"

#include "scratch.h"

#include <sys/sysmacros.h>

#define UUID  "00000000-0000-4000-8000-0000000000a1"
#define OTHER "00000000-0000-4000-8000-0000000000a2"

static const QemuDomain domain = { PROC_DIR, scratch, "web1", UUID, DIR_HELPERS };

static void set_up(void) {
        scratch_set_up();
        scratch_relocate(DIR_HELPERS, ".");
}

TestSuite(disk_record, .init = set_up, .fini = scratch_tear_down);

static void add(DiskKey key, const char *target, const char *place) {
        RecordedDisk disk = { key };

        COPY_STRING(disk.target, target);
        COPY_STRING(disk.place, place);
        cr_assert_eq(disk_record_add(&domain, &disk), 0);
}

typedef struct Found {
        unsigned n;
        RecordedDisk last;
} Found;

static int collect(const QemuDomain *qemu, const RecordedDisk *disk, void *userdata) {
        Found *found = userdata;

        found->n++;
        found->last = *disk;
        return 0;
}

static Found find(void) {
        Found found = {};

        cr_assert_eq(disk_record_each(&domain, collect, &found), 0);
        return found;
}

static const char *describe(size_t size) {
        static char text[PATH_MAX];

        disk_record_describe(&domain, 0, text, size);
        return text;
}

Test(disk_record, a_domain_without_a_record_has_no_disks) {
        cr_expect(disk_record_is_empty(&domain, 0));
        cr_expect_eq(find().n, 0);
        cr_expect_str_eq(describe(100), "");
}

Test(disk_record, a_disk_is_read_as_it_was_recorded) {
        const RecordedDisk disk = { { 4194304, UINT32_MAX, 7 }, { MEDIUM_CONNECTION, .is_direct = true },
                .uid = 4294967294U, .gid = 64055, .device = makedev(4095, 1048575), .first_port = 6800,
                .last_port = UINT16_MAX, .target = "sdaa", .place = "/srv/a b\n%s \xc3\xa4 " };

        cr_assert_eq(disk_record_add(&domain, &disk), 0);
        const Found found = find();
        const RecordedDisk *got = &found.last;
        cr_assert_eq(found.n, 1);
        cr_expect(got->key.qemu_pid == 4194304 && got->key.source == UINT32_MAX && got->key.part == 7);
        cr_expect(
                got->traits.medium == MEDIUM_CONNECTION && got->traits.is_direct && !got->traits.is_awaited);
        cr_expect(got->uid == disk.uid && got->gid == disk.gid && got->device == disk.device);
        cr_expect(got->first_port == 6800 && got->last_port == UINT16_MAX);
        cr_expect_str_eq(got->target, disk.target);
        cr_expect_str_eq(got->place, disk.place);
        cr_expect_not(disk_record_is_empty(&domain, 0));
}

Test(disk_record, the_first_entry_with_a_key_is_kept) {
        add((DiskKey){ 7, 1 }, "vda", "/mnt/first");
        add((DiskKey){ 7, 1 }, "vda", "/mnt/second");
        cr_expect_str_eq(describe(100), "vda (/mnt/first)");
}

Test(disk_record, a_removal_leaves_other_instances_sources_and_parts) {
        static const DiskKey keys[] = { { 7, 1, 0 }, { 8, 1, 0 }, { 7, 2, 0 }, { 7, 1, 1 } };

        for (size_t i = 0; i < ELEMENTSOF(keys); i++)
                add(keys[i], "vda", "/mnt/a");
        for (size_t i = 0; i < ELEMENTSOF(keys); i++) {
                cr_expect_eq(find().n, ELEMENTSOF(keys) - i);
                disk_record_remove(&domain, keys[i]);
        }
        cr_expect(disk_record_is_empty(&domain, 0));
}

Test(disk_record, a_record_belongs_to_a_uuid_in_either_case) {
        add((DiskKey){ 7, 1 }, "vda", "/mnt/a");
        cr_expect_not(disk_record_is_empty(
                &(QemuDomain){ .uuid = "00000000-0000-4000-8000-0000000000A1", .helpers = DIR_HELPERS }, 0));
        cr_expect(disk_record_is_empty(
                &(QemuDomain){ .name = "web1", .uuid = OTHER, .helpers = DIR_HELPERS }, 0));
}

Test(disk_record, helpers_and_disks_share_a_directory) {
        cr_assert_eq(helper_record_add(&domain, &(Helper){ .qemu_pid = 7, .pid = 4194305 }), 0);
        cr_expect(disk_record_is_empty(&domain, 0));
        add((DiskKey){ 7, 1 }, "vda", "/mnt/a");
        cr_expect_eq(helper_record_find(&domain, 0, &(pid_t){ 0 }), 0);
        helper_record_prune(&domain);
        cr_expect_eq(find().n, 1);
}

Test(disk_record, an_entry_that_cannot_be_understood_counts_as_a_disk) {
        static const char *const texts[] = { "-", "0 0 0 0 0 0 0 0", "99 0 0 0 0 0 0 0 vda /mnt/a",
                "0 x 0 0 0 0 0 0 vda /mnt/a" };

        scratch_mkdir(UUID);
        for (size_t i = 0; i < ELEMENTSOF(texts); i++) {
                cr_assert_eq(symlink(texts[i], scratch_path(UUID "/disk.7.1.0")), 0);
                cr_expect_eq(disk_record_each(&domain, collect, &(Found){}), -EBADMSG, "%s", texts[i]);
                cr_expect_not(disk_record_is_empty(&domain, 0), "%s", texts[i]);
                disk_record_remove(&domain, (DiskKey){ 7, 1 });
        }
        scratch_write_text(UUID "/disk.7.1.0", "not a link");
        cr_expect_not(disk_record_is_empty(&domain, 0));
}

Test(disk_record, a_record_that_cannot_be_opened_is_not_empty) {
        scratch_write_text(UUID, "not a directory");
        cr_expect_not(disk_record_is_empty(&domain, 0));
        cr_expect_lt(disk_record_add(&domain, &(RecordedDisk){ .target = "vda", .place = "/mnt/a" }), 0);
}

Test(disk_record, a_path_that_does_not_fit_is_refused) {
        RecordedDisk disk = { .target = "vda" };

        memset(disk.place, '/', sizeof(disk.place) - 1);
        cr_expect_eq(disk_record_add(&domain, &disk), -ENAMETOOLONG);
}

Test(disk_record, the_description_names_each_disk_once) {
        add((DiskKey){ 7, 1, 0 }, "vda", ANY_SERVER);
        add((DiskKey){ 8, 1, 0 }, "vda", ANY_SERVER);
        add((DiskKey){ 7, 2, 0 }, "vdb", "/dev/sde");
        const char *text = describe(100);
        cr_expect(
                streq(text, "vda (network), vdb (/dev/sde)") || streq(text, "vdb (/dev/sde), vda (network)"),
                "%s", text);
}

Test(disk_record, the_description_is_printable_and_fits) {
        char target[16], place[PATH_MAX / 2] = "/mnt/\x1b[2J\n";

        memset(place + strlen(place), 'x', 1000);
        for (unsigned i = 1; i < 20; i++) {
                (void) snprintf(target, sizeof(target), "vd%c", 'a' + i);
                add((DiskKey){ 7, i }, target, place);
        }
        const char *text = describe(40);
        cr_expect(starts_with(text, "vd") && strstr(text, " (/mnt/"), "%s", text);
        cr_expect_lt(strlen(text), 40);
        cr_expect_null(strpbrk(describe(PATH_MAX), "\x1b\n"));
}

Test(disk_record, only_the_marked_instance_is_final_until_that_is_forgotten) {
        cr_expect_not(disk_record_is_final(&domain, 7));
        cr_assert_eq(disk_record_set_final(&domain, 7), 0);
        cr_expect(disk_record_is_final(&domain, 7));
        cr_expect_not(disk_record_is_final(&domain, 8));
        cr_expect(disk_record_is_empty(&domain, 0));
        add((DiskKey){ 7, 1 }, "vda", "/mnt/a");
        disk_record_forget_final(&domain);
        cr_expect_not(disk_record_is_final(&domain, 7));
        cr_expect_eq(find().n, 1);
}
