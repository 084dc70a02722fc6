/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The entries are symbolic links beside those of helper-record.c, with the data as their target. A link appears whole, and a short one needs
 * no free space. */

#include "writes/disk-record.h"

#include "basic/ellipsize.h"
#include "basic/file-io.h"
#include "basic/utf8.h"
#include "qemu/helper-record.h"

#include <inttypes.h>
#include <stdio.h>

#define KEY_FORMAT   "disk.%d.%" PRIx32 ".%u"
#define FINAL_PREFIX "final."
#define IDS_FORMAT   "ids.%d"

enum { LINK_NAME_SIZE = 48, ADD_ATTEMPTS_MAX = 3 };

static const char *key_name(DiskKey key, char ret[static LINK_NAME_SIZE]) {
        (void) snprintf(ret, LINK_NAME_SIZE, KEY_FORMAT, (int) key.qemu_pid, key.source, key.part);
        return ret;
}

static const char *final_name(pid_t qemu_pid, char ret[static LINK_NAME_SIZE]) {
        (void) snprintf(ret, LINK_NAME_SIZE, FINAL_PREFIX "%d", (int) qemu_pid);
        return ret;
}

static int add_link(const QemuDomain *qemu, const char *name, const char *text) {
        int r = -ENOENT;

        /* Another process may prune the directory while it is empty. */
        for (unsigned i = 0; r == -ENOENT && i < ADD_ATTEMPTS_MAX; i++) {
                _cleanup_close_ int dir = helper_record_open(qemu, true);

                r = dir < 0 ? dir : symlinkat(text, dir, name) < 0 && errno != EEXIST ? -errno : 0;
        }
        return r;
}

static bool has_link(const QemuDomain *qemu, const char *name) {
        _cleanup_close_ int dir = helper_record_open(qemu, false);

        return dir >= 0 && fstatat(dir, name, &(struct stat){}, AT_SYMLINK_NOFOLLOW) >= 0;
}

int disk_record_add(const QemuDomain *qemu, const RecordedDisk *disk) {
        char name[LINK_NAME_SIZE], text[PATH_MAX];

        if (snprintf(text, sizeof(text), "%u %d %d %u %u %" PRIu64 " %u %u %s %s",
                    (unsigned) disk->traits.medium, disk->traits.is_direct, disk->traits.is_awaited,
                    (unsigned) disk->uid, (unsigned) disk->gid, (uint64_t) disk->device, disk->first_port,
                    disk->last_port, disk->target, disk->place) >= (int) sizeof(text))
                return -ENAMETOOLONG;
        return add_link(qemu, key_name(disk->key, name), text);
}

void disk_record_remove(const QemuDomain *qemu, DiskKey key) {
        _cleanup_close_ int dir = helper_record_open(qemu, false);

        if (dir >= 0)
                (void) unlinkat(dir, key_name(key, (char[LINK_NAME_SIZE]){}), 0);
}

bool disk_record_has(const QemuDomain *qemu, DiskKey key) {
        return has_link(qemu, key_name(key, (char[LINK_NAME_SIZE]){}));
}

static int parse_entry(const char *text, RecordedDisk *disk) {
        unsigned medium, is_direct, is_awaited, uid, gid;
        uint64_t device;
        int n = 0;

        if (sscanf(text, "%u %u %u %u %u %" SCNu64 " %" SCNu16 " %" SCNu16 " %31s %n", &medium, &is_direct,
                    &is_awaited, &uid, &gid, &device, &disk->first_port, &disk->last_port, disk->target,
                    &n) != 9 ||
                medium >= N_MEDIA)
                return -EBADMSG;
        disk->traits = (DiskTraits){ (DiskMedium) medium, .is_direct = is_direct, .is_awaited = is_awaited };
        disk->uid = uid;
        disk->gid = gid;
        disk->device = (dev_t) device;
        COPY_STRING(disk->place, text + n);
        return 0;
}

/* NULL, with errno, after a failure. */
static DIR *open_entries(const QemuDomain *qemu) {
        _cleanup_close_ int fd = helper_record_open(qemu, false);

        if (fd < 0) {
                errno = -fd;
                return NULL;
        }
        DIR *dir = fdopendir(fd);
        if (dir)
                fd = -1;
        return dir;
}

int disk_record_each(const QemuDomain *qemu, DiskVisitor visit, void *userdata) {
        _cleanup_(closedirp) DIR *dir = open_entries(qemu);

        if (!dir)
                return errno == ENOENT ? 0 : -errno;
        for (const struct dirent *entry; (entry = readdir(dir));) {
                RecordedDisk disk = {};
                char text[PATH_MAX] = "";

                if (sscanf(entry->d_name, KEY_FORMAT, &disk.key.qemu_pid, &disk.key.source,
                            &disk.key.part) != 3)
                        continue;
                if (readlinkat(dirfd(dir), entry->d_name, text, sizeof(text) - 1) < 0 && errno == ENOENT)
                        continue;
                int r = parse_entry(text, &disk) ?: visit(qemu, &disk, userdata);
                if (r != 0)
                        return r;
        }
        return 0;
}

typedef struct Selection {
        pid_t ignored_qemu_pid;
        char list[PATH_MAX];
        bool has_stalled_server;
} Selection;

static bool is_selected(const Selection *selection, const RecordedDisk *disk) {
        return selection->ignored_qemu_pid == 0 || disk->key.qemu_pid != selection->ignored_qemu_pid;
}

static int stop_if_selected(const QemuDomain *qemu, const RecordedDisk *disk, void *userdata) {
        return is_selected(userdata, disk);
}

bool disk_record_is_empty(const QemuDomain *qemu, pid_t ignored_qemu_pid) {
        return disk_record_each(qemu, stop_if_selected, &(Selection){ ignored_qemu_pid }) == 0;
}

static int append_description(const QemuDomain *qemu, const RecordedDisk *disk, void *userdata) {
        Selection *selection = userdata;
        char *list = selection->list, target[sizeof(disk->target) + 2];
        size_t n = strlen(list);

        (void) snprintf(target, sizeof(target), "%s (", disk->target);
        if (is_selected(selection, disk) && disk->traits.medium == MEDIUM_STALLED_SERVER)
                selection->has_stalled_server = true;
        if (is_selected(selection, disk) && !strstr(list, target))
                ellipsize(list + n, PATH_MAX - n, "%s%s%s)", n > 0 ? ", " : "", target,
                        streq(disk->place, ANY_SERVER) ? "network" : disk->place);
        return strlen(list) > PATH_MAX / 2;
}

void disk_record_describe(const QemuDomain *qemu, pid_t ignored_qemu_pid, char *ret, size_t size) {
        Selection selection = { ignored_qemu_pid };

        (void) disk_record_each(qemu, append_description, &selection);
        utf8_make_printable(selection.list, strlen(selection.list));
        ellipsize(ret, size, "%s%s", selection.list,
                selection.has_stalled_server ? ", whose server has stalled and needs a restart" : "");
}

int disk_record_set_final(const QemuDomain *qemu, pid_t qemu_pid) {
        return add_link(qemu, final_name(qemu_pid, (char[LINK_NAME_SIZE]){}), "-");
}

bool disk_record_is_final(const QemuDomain *qemu, pid_t qemu_pid) {
        return has_link(qemu, final_name(qemu_pid, (char[LINK_NAME_SIZE]){}));
}

void disk_record_forget_final(const QemuDomain *qemu) {
        _cleanup_(closedirp) DIR *dir = open_entries(qemu);

        for (const struct dirent *entry; dir && (entry = readdir(dir));)
                if (starts_with(entry->d_name, FINAL_PREFIX))
                        (void) unlinkat(dirfd(dir), entry->d_name, 0);
}

/* The IDs of an instance are the numbers THREADS PRIVATE_DEV CGROUP..., in hexadecimal. */

static_assert(sizeof(" ffffffff") * (INSTANCE_CGROUPS_MAX + 3) <= PATH_MAX);

static const char *ids_name(pid_t qemu_pid, char ret[static LINK_NAME_SIZE]) {
        (void) snprintf(ret, LINK_NAME_SIZE, IDS_FORMAT, (int) qemu_pid);
        return ret;
}

void disk_record_set_ids(const QemuDomain *qemu, pid_t qemu_pid, const InstanceIds *ids) {
        _cleanup_close_ int dir = helper_record_open(qemu, false);
        char name[LINK_NAME_SIZE], text[PATH_MAX];
        size_t n = (size_t) snprintf(
                text, sizeof(text), "%" PRIx32 " %" PRIx64, ids->threads, (uint64_t) ids->private_dev);

        for (size_t i = 0; i < ids->n_cgroups; i++)
                n += (size_t) snprintf(text + n, sizeof(text) - n, " %" PRIx32, ids->cgroups[i]);
        (void) ids_name(qemu_pid, name);
        if (dir >= 0)
                (void) unlinkat(dir, name, 0);
        if (ids->private_dev != 0 || ids->n_cgroups > 0)
                (void) add_link(qemu, name, text);
}

InstanceIds disk_record_get_ids(const QemuDomain *qemu, pid_t qemu_pid) {
        _cleanup_close_ int dir = helper_record_open(qemu, false);
        char name[LINK_NAME_SIZE], text[PATH_MAX] = "", *rest = text;
        InstanceIds ids = {};

        if (dir < 0 || readlinkat(dir, ids_name(qemu_pid, name), text, sizeof(text) - 1) < 0)
                return ids;
        ids.threads = (uint32_t) strtoul(rest, &rest, 16);
        ids.private_dev = (dev_t) strtoull(rest, &rest, 16);
        while (rest[0] == ' ' && ids.n_cgroups < INSTANCE_CGROUPS_MAX)
                ids.cgroups[ids.n_cgroups++] = (uint32_t) strtoul(rest, &rest, 16);
        return ids;
}

static int stop_at_instance(const QemuDomain *qemu, const RecordedDisk *disk, void *qemu_pid) {
        return disk->key.qemu_pid == *(const pid_t *) qemu_pid;
}

void disk_record_prune(const QemuDomain *qemu) {
        _cleanup_(closedirp) DIR *dir = open_entries(qemu);

        for (const struct dirent *entry; dir && (entry = readdir(dir));) {
                pid_t pid;

                if (sscanf(entry->d_name, IDS_FORMAT, &pid) == 1 && qemu_has_uuid(qemu, pid) <= 0 &&
                        disk_record_each(qemu, stop_at_instance, &pid) == 0)
                        (void) unlinkat(dirfd(dir), entry->d_name, 0);
        }
        helper_record_prune(qemu);
}
