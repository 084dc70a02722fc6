/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "writes/instance-ids.h"

#include "basic/file-io.h"

#include <limits.h>
#include <stdio.h>

/* Adds the cgroup and those below it. False if any is missing. */
static bool add_cgroups(InstanceIds *ids, int parent, const char *path) {
        _cleanup_close_ int fd = open_readonly(parent, path, O_DIRECTORY);
        struct stat st;

        if (fd < 0 || fstat(fd, &st) < 0 || ids->n_cgroups == INSTANCE_CGROUPS_MAX)
                return false;
        ids->cgroups[ids->n_cgroups++] = (uint32_t) st.st_ino;
        _cleanup_(closedirp) DIR *dir = fdopendir(fd);
        if (!dir)
                return false;
        fd = -1;
        for (const struct dirent *entry; (entry = readdir(dir));)
                if (entry->d_type == DT_DIR && entry->d_name[0] != '.' &&
                        !add_cgroups(ids, dirfd(dir), entry->d_name))
                        return false;
        return true;
}

/* Cuts the path after the cgroup that systemd-machined or libvirt has made for the domain. Without one, QEMU shares that of libvirt. */
static bool cut_after_domain(char *cgroup) {
        char *name = strstr(cgroup, "/machine-qemu\\x2d") ?: strstr(cgroup, ".libvirt-qemu");

        if (name)
                *strchrnul(name + 1, '/') = '\0';
        return name;
}

static bool find_cgroups(InstanceIds *ids, const char *root, const Mounts *mounts, pid_t qemu_pid) {
        char path[PATH_MAX], text[PATH_MAX];

        (void) snprintf(path, sizeof(path), "%s/proc/%d/cgroup", root, (int) qemu_pid);
        (void) read_file_string(AT_FDCWD, path, 0, text, sizeof(text));
        char *line = starts_with(text, "0::") ? text : strstr(text, "\n0::");
        if (!line)
                return false;
        char *cgroup = strstr(line, "::") + 2;
        *strchrnul(cgroup, '\n') = '\0';
        for (const Mount *m = mounts->list; m < mounts->list + mounts->n; m++)
                if (streq(m->type, "cgroup2") && streq(m->root, "/"))
                        return cut_after_domain(cgroup) &&
                               snprintf(path, sizeof(path), "%s%s%s", root, m->point, cgroup) <
                                       (int) sizeof(path) &&
                               add_cgroups(ids, AT_FDCWD, path);
        return false;
}

static dev_t device_of_dev(const Mounts *mounts) {
        const Mount *mount = mounts_find(mounts, "/dev");

        return mount ? mount_device(mount) : 0;
}

InstanceIds instance_ids_find(const char *root, const Mounts *host_mounts, pid_t qemu_pid) {
        _cleanup_(mounts_done) Mounts mounts = {};
        InstanceIds ids = {};

        if (!find_cgroups(&ids, root, host_mounts, qemu_pid))
                ids.n_cgroups = 0;
        if (mounts_read_of(root, qemu_pid, &mounts) >= 0 &&
                device_of_dev(&mounts) != device_of_dev(host_mounts))
                ids.private_dev = device_of_dev(&mounts);
        return ids;
}

bool instance_has_cgroup(const InstanceIds *ids, uint64_t cgroup) {
        for (size_t i = 0; i < ids->n_cgroups; i++)
                if (ids->cgroups[i] == (uint32_t) cgroup)
                        return true;
        return false;
}
