/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Identifies the requesting domain by its QEMU process or vsock CID. */

#include "channel.h"
#include "channels-conf.h"
#include "domain-xml.h"
#include "file-io.h"
#include "libvirt-backend.h"
#include "names.h"
#include "procfs.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

int libvirt_refuse(Job *j, const char *why) {
        job_reset(j);
        j->result.result = WORKER_NOT_FOUND;
        job_set_message(j, "%s", why);
        return 0;
}

/* Finds the domain whose PID file names this process. QEMU can write to its own PID file, so several files may contain
 * the same PID; the right one is locked by the process. An unlocked file is only a candidate, which qemu_pidfd_open()
 * confirms by the UUID on the command line. */
static bool find_pid_file(pid_t pid, char *ret_name, size_t size) {
        _cleanup_(closedirp) DIR *directory = opendir(QEMU_PIDS_DIR);
        const struct dirent *e;
        bool found = false;

        while (directory && (e = readdir(directory))) {
                char name[sizeof(e->d_name)];
                pid_t named;

                (void) snprintf(name, sizeof(name), "%s", e->d_name);
                if (!qemu_domain_name(name) || strlen(name) >= size)
                        continue;
                _cleanup_close_ int fd =
                        openat(dirfd(directory), e->d_name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
                if (fd < 0 || process_read_pid(fd, &named) < 0 || named != pid)
                        continue;
                bool locked = qemu_holds_lock(fd, pid);
                if (found && !locked)
                        continue;
                memcpy(ret_name, name, strlen(name) + 1);
                found = true;
                if (locked)
                        break;
        }
        return found;
}

int libvirt_check_running(Libvirt *l, Job *j, virDomainPtr d) {
        int r = libvirt_describe(l, j, d, NULL);

        if (r < 0 || j->result.state == VIR_DOMAIN_RUNNING)
                return r < 0 ? r : 1;
        return libvirt_refuse(j, "the requesting domain is not running (paused, or still migrating)");
}

static char *live_xml(virDomainPtr d) {
        return virDomainGetXMLDesc(d, 0);
}

/* QEMU has other sockets, too. The peer of a console or of the guest agent is not the guest. */
static void check_channel(Job *j, const char *xml) {
        _cleanup_(channels_conf_done) ChannelsConf conf = {};
        const char *reason;
        ConfError error;
        Channels c;
        int r = channels_conf_load(CHANNELS_PATH, &conf, &error);

        if (channels_parse(xml, strlen(xml), conf.bind_directories, &c, &reason) >= 0 &&
                channels_have(&c, j->request.target)) {
                j->result.result = WORKER_FOUND;
                return;
        }
        (void) libvirt_refuse(j, "the socket is not a fence channel of the domain");
        if (r == -EBADMSG)
                job_set_message(j, "the socket is not a fence channel of the domain; cannot read %s: %s",
                        error.path, error.message);
}

int libvirt_identify_process(Libvirt *l, Job *j) {
        pid_t pid = (pid_t) j->request.subject, holder = 0;
        _cleanup_domain_ virDomainPtr d = NULL;
        char name[WORKER_NAME_SIZE];
        int r;

        if (l->proof_method != PROOF_BY_PIDFD)
                return libvirt_refuse(j, "only a domain of qemu:///system can be identified by its process");
        if (!find_pid_file(pid, name, sizeof(name)))
                return libvirt_refuse(j, "the peer process is not a domain of qemu:///system");
        r = libvirt_lookup(l, j, virDomainLookupByName, name, &d);
        if (r == 0)
                return libvirt_refuse(j, "libvirt does not know the domain of the process");
        if (r > 0)
                r = libvirt_check_running(l, j, d);
        if (r <= 0)
                return r;

        QemuDomain p = libvirt_qemu_domain(j);
        _cleanup_close_ int pidfd = qemu_pidfd_open(&p, &holder);
        if (pidfd < 0 || holder != pid)
                return libvirt_refuse(j, "the peer process is not the domain's QEMU");
        _cleanup_free_ char *xml = live_xml(d);
        if (!xml)
                return libvirt_fail(l, j, "Cannot get the domain XML");
        check_channel(j, xml);
        return 0;
}

typedef bool (*DefinitionMatch)(const char *xml, const WorkerJob *what);

/* Without ret_stuck, waits as long as libvirt does. */
static bool matches(Libvirt *l, const Job *j, virDomainPtr d, DefinitionMatch is_it, bool *ret_stuck) {
        _cleanup_free_ char *xml = ret_stuck ? libvirt_xml_unless_stuck(l, d, 0, ret_stuck) : live_xml(d);

        return xml && is_it(xml, &j->request);
}

static virDomainPtr take_match(Libvirt *l, const Job *j, DefinitionMatch is_it, bool *ret_stuck) {
        for (int i = 0; i < l->n_listed; i++)
                if (matches(l, j, l->listed[i], is_it, ret_stuck)) {
                        virDomainPtr d = l->listed[i];

                        l->listed[i] = l->listed[--l->n_listed];
                        return d;
                }
        return NULL;
}

int libvirt_find(Libvirt *l, Job *j, DefinitionMatch is_it, virDomainPtr *ret) {
        _cleanup_domain_ virDomainPtr before = NULL;
        bool stuck = false;

        if (j->request.domain[0])
                before = virDomainLookupByUUIDString(l->connection, j->request.domain);
        if (before && virDomainIsActive(before) == 1 && matches(l, j, before, is_it, &stuck)) {
                *ret = TAKE(before, NULL);
                return 1;
        }
        l->n_listed = virConnectListAllDomains(l->connection, &l->listed, VIR_CONNECT_LIST_DOMAINS_ACTIVE);
        if (l->n_listed < 0)
                return libvirt_fail(l, j, "Cannot list the domains");
        virDomainPtr d = take_match(l, j, is_it, &stuck);
        if (!d && stuck)
                d = take_match(l, j, is_it, NULL);
        if (d)
                *ret = d;
        return d != NULL;
}

static bool has_cid(const char *xml, const WorkerJob *what) {
        return domain_xml_cid(xml) == what->subject;
}

int libvirt_identify_cid(Libvirt *l, Job *j) {
        _cleanup_domain_ virDomainPtr d = NULL;

        if (l->proof_method != PROOF_BY_PIDFD)
                return libvirt_refuse(j, "only a domain of qemu:///system can be identified by its CID");
        int r = libvirt_find(l, j, has_cid, &d);
        if (r == 0)
                return libvirt_refuse(j, "no domain has this CID");
        if (r > 0)
                r = libvirt_check_running(l, j, d);
        if (r > 0)
                j->result.result = WORKER_FOUND;
        return r;
}
