/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "qemu/helper-search.h"

#include "basic/file-io.h"
#include "basic/xml.h"
#include "qemu/domain-files.h"
#include "qemu/helper-record.h"
#include "qemu/procfs.h"

#include <limits.h>
#include <stdio.h>

#define TEARDOWN_WITH_DEVICE                                                                            \
        "domain[" ASYNC_TEARDOWN "][devices/hostdev[@type != 'scsi'] | devices/disk[@type = 'nvme'] | " \
        "devices/interface[(. | actual)/@type = 'hostdev' or @type = 'vdpa']]"

enum { HELPERS_MAX = 1024 };

typedef struct Search {
        const QemuDomain *qemu;
        bool may_block;
        pid_t qemu_pid;
        const char *lib_dir; /* such as /var/lib/libvirt/qemu/domain-7-web1 */
        const char *short_name; /* 7-web1. The name is truncated, but the ID is unique */
        pid_t found[HELPERS_MAX];
        size_t n_found;
} Search;

static bool was_found(const Search *search, pid_t pid) {
        for (size_t i = 0; i < search->n_found; i++)
                if (search->found[i] == pid)
                        return true;
        return false;
}

static int add_process(Search *search, pid_t pid, const ProcessStat *stat) {
        if (search->n_found >= HELPERS_MAX)
                return -E2BIG;
        search->found[search->n_found++] = pid;
        return helper_record_add(search->qemu, &(Helper){ pid, stat->started_usec, search->qemu_pid });
}

/* libvirt creates a session for each helper, in a process that exits at once. It has the descendants whose parents have exited, too. Returns
 * -1 if the session is that of another process. */
static pid_t own_session(int proc, pid_t pid, const ProcessStat *stat) {
        bool is_own = stat->session == pid ||
                      (stat->session > 0 && process_stat(proc, stat->session, &(ProcessStat){}) == -ENOENT);

        return is_own ? stat->session : -1;
}

static int add_descendants(Search *search, DIR *proc, pid_t session) {
        size_t n_before;

        /* A child may have a lower PID than its parent. */
        do {
                pid_t pid = 0;
                int r;

                n_before = search->n_found;
                rewinddir(proc);
                while ((r = process_next(proc, &pid)) > 0) {
                        ProcessStat stat;

                        if (was_found(search, pid) || process_stat(dirfd(proc), pid, &stat) < 0 ||
                                (stat.session != session && !was_found(search, stat.parent)))
                                continue;
                        r = add_process(search, pid, &stat);
                        if (r < 0)
                                return r;
                }
                if (r < 0)
                        return r;
        } while (search->n_found > n_before);
        return 0;
}

/* For DIRECTORY/NAME.pid. Returns 1 if a process holds its lock, 0 if not, or a negative errno. */
static int add_lock_holder(Search *search, const char *directory, const char *name) {
        ProcessStat stat = {};
        pid_t pid = 0;
        _cleanup_close_ int fd = qemu_pid_file_open(&(QemuDomain){ .pids = directory, .name = name }, &pid);

        if (fd < 0)
                return fd == -ENOENT || fd == -EBADMSG || fd == -ELOOP ? 0 : fd;
        _cleanup_(closedirp) DIR *proc = opendir(search->qemu->proc);
        if (!proc)
                return -errno;
        int r = process_stat(dirfd(proc), pid, &stat);
        /* Afterwards, so that the PID was not reused. QEMU can write to most of these directories. */
        if (!qemu_holds_lock(fd, pid))
                return 0;
        if (r >= 0 && !was_found(search, pid))
                r = add_process(search, pid, &stat)
                            ?: add_descendants(search, proc, own_session(dirfd(proc), pid, &stat));
        return r < 0 ? r : 1;
}

static int add_from_lib_dir(Search *search, const char *name) {
        return search->may_block ? add_lock_holder(search, search->lib_dir, name) : -EWOULDBLOCK;
}

static int add_virtiofsd(Search *search, const xmlNode *alias) {
        char name[PATH_MAX];

        (void) snprintf(name, sizeof(name), "%s-%s-fs", search->short_name, xml_get(alias, "name"));
        /* Earlier versions of libvirt have the file in the second place. */
        return add_lock_holder(search, search->qemu->pids, name)
                       ?: add_from_lib_dir(search, name + strlen(search->short_name) + 1);
}

static int add_swtpm(Search *search, const xmlNode *backend) {
        char directory[PATH_MAX], name[PATH_MAX];

        (void) snprintf(directory, sizeof(directory), "%s/swtpm", search->qemu->pids);
        (void) snprintf(name, sizeof(name), "%s-swtpm", search->short_name);
        return add_lock_holder(search, directory, name);
}

static int add_nbdkit(Search *search, const xmlNode *pid_file) {
        _cleanup_(xmlFreep) xmlChar *path = xmlNodeGetContent(pid_file);
        char *name = path ? strrchr((char *) path, '/') : NULL;

        if (!name || !qemu_domain_name(name + 1))
                return -EBADMSG;
        *name++ = '\0';
        return search->may_block ? add_lock_holder(search, (const char *) path, name) : -EWOULDBLOCK;
}

static int add_pr_helper(Search *search, const xmlNode *reservations) {
        return add_from_lib_dir(search, "pr-helper0");
}

/* By its name, since it has another parent after a crash. */
static int add_teardown(Search *search, const xmlNode *domain) {
        _cleanup_(closedirp) DIR *proc = opendir(search->qemu->proc);
        char name[32];
        pid_t pid = 0;
        int r;

        if (!proc)
                return -errno;
        (void) snprintf(name, sizeof(name), "cleanup/%d", (int) search->qemu_pid);
        while ((r = process_next(proc, &pid)) > 0) {
                ProcessStat stat;

                if (process_stat(dirfd(proc), pid, &stat) >= 0 && streq(stat.comm, name) &&
                        !was_found(search, pid) && (r = add_process(search, pid, &stat)) < 0)
                        break;
        }
        return r;
}

/* libvirt's other helpers (passt, slirp-helper, vhost-user-gpu, dbus-daemon, qemu-rdp) have no storage open. */
static const struct {
        const char *text; /* is in every status that has a match */
        const char *xpath;
        int (*add)(Search *search, const xmlNode *match);
} kinds[] = {
        { "virtiofs", "domain/devices/filesystem[driver/@type = 'virtiofs' and not(source/@socket)]/alias",
                add_virtiofsd },
        { "<tpm", "domain/devices/tpm/backend[@type = 'emulator']", add_swtpm },
        { "<nbdkit", "//privateData/nbdkit/pidfile", add_nbdkit },
        { "<reservations", "(//source/reservations[@managed = 'yes'])[1]", add_pr_helper },
        { "<async-teardown", TEARDOWN_WITH_DEVICE, add_teardown },
        { ":commandline", TEARDOWN_WITH_DEVICE, add_teardown },
};

/* Saves parsing the status of most domains. */
static bool may_have_helpers(const char *xml, size_t size) {
        for (size_t i = 0; i < ELEMENTSOF(kinds); i++)
                if (memmem(xml, size, kinds[i].text, strlen(kinds[i].text)))
                        return true;
        return false;
}

/* Continues after an error, and returns the first. */
static int add_all_kinds(Search *search, xmlNodePtr status) {
        int r = 0;

        for (size_t i = 0; i < ELEMENTSOF(kinds); i++) {
                _cleanup_nodes_ xmlXPathObjectPtr matches = xml_select(status, kinds[i].xpath, "");
                const xmlNode *match;

                for (int j = 0; (match = xml_item(matches, j)); j++) {
                        int k = kinds[i].add(search, match);

                        r = r < 0 ? r : k;
                }
        }
        return r < 0 ? r : 0;
}

static int search_status(const QemuDomain *qemu, bool may_block, xmlNodePtr status) {
        _cleanup_(xmlFreep) xmlChar *uuid =
                xmlNodeGetContent(xml_child(xml_child(status, "domain"), "uuid"));
        Search search = { qemu, may_block, (pid_t) strtol(xml_get(status, "pid"), NULL, 10),
                xml_get(xml_child(status, "libDir"), "path") };
        const char *last = strrchr(search.lib_dir, '/');

        if (!uuid || !last || !starts_with(last, "/domain-") || strlen(last) > NAME_MAX)
                return -EBADMSG;
        /* Without a PID, the guest has not begun to run. */
        if (!uuid_equal((const char *) uuid, qemu->uuid) || search.qemu_pid <= 0)
                return 0;
        search.short_name = last + strlen("/domain-");
        helper_record_prune(qemu);
        return add_all_kinds(&search, status);
}

int helper_search(const QemuDomain *qemu, bool may_block) {
        _cleanup_close_ int fd = domain_file_open(qemu->pids, qemu->name, ".xml");
        _cleanup_free_ char *xml = NULL;
        size_t size = 0;

        if (fd < 0)
                return fd == -ENOENT ? 0 : fd;
        int r = domain_file_read(fd, &xml, &size);
        if (r < 0 || !may_have_helpers(xml, size))
                return r;
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = xml_parse(xml, size);
        return doc ? search_status(qemu, may_block, xmlDocGetRootElement(doc)) : -EBADMSG;
}
