/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "util/domain-channel.h"
#include "basic/file-io.h"
#include "basic/names.h"
#include "basic/pidfd.h"
#include "qemu/domain-files.h"
#include "qemu/procfs.h"
#include "state/directories.h"
#include "util/libvirt-file.h"

#include <dirent.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/xattr.h>

static int read_channels(virDomainPtr domain, unsigned flags, char *const *bind_directories, Channels *ret) {
        _cleanup_free_ char *xml = virDomainGetXMLDesc(domain, flags);
        const char *reason;

        return xml ? channels_parse(xml, strlen(xml), bind_directories, ret, &reason) : -EIO;
}

int domain_channel_inspect(virDomainPtr domain, char *const *bind_directories, DomainChannel *ret) {
        DomainChannel c = {};
        int running = virDomainIsActive(domain),
            persistent = running < 0 ? -1 : virDomainIsPersistent(domain), r = persistent < 0 ? -EIO : 0;

        c.running = running > 0;
        c.persistent = persistent > 0;
        if (r >= 0 && c.persistent)
                r = read_channels(domain, VIR_DOMAIN_XML_INACTIVE, bind_directories, &c.definition);
        if (r >= 0 && c.running)
                r = read_channels(domain, 0, bind_directories, &c.instance);
        if (r < 0)
                return r;
        c.defined = channels_any(&c.definition);
        c.live = channels_any(&c.instance);
        *ret = c;
        return 0;
}

bool domain_channel_read_live(const char *name, char *const *bind_directories, DomainChannel *ret) {
        _cleanup_(xmlFreeDocp) xmlDocPtr status = libvirt_file_parse(LIBVIRT_STATUS_DIR, name);
        Channels instance;

        if (!status || channels_read(status, bind_directories, &instance))
                return false;
        *ret = (DomainChannel){ .live = channels_any(&instance), .instance = instance };
        return true;
}

static bool is_channel_address(const Channels *c, const struct sockaddr_un *address) {
        char path[sizeof(address->sun_path) + 1] = "";

        memcpy(path, address->sun_path, sizeof(address->sun_path));
        return channels_have(c, path);
}

static bool is_connected_channel(int fd, const Channels *c) {
        struct sockaddr_un own = {}, peer = {};
        socklen_t n_own = sizeof(own), n_peer = sizeof(peer);
        struct pollfd hang_up = { .fd = fd };

        if (getpeername(fd, (void *) &peer, &n_peer) < 0 || getsockname(fd, (void *) &own, &n_own) < 0 ||
                poll(&hang_up, 1, 0) != 0)
                return false;
        return is_channel_address(c, &peer) || is_channel_address(c, &own);
}

/* Duplicating a network socket would move it to this process's net_cls class. */
static bool is_unix_socket(const char *directory, const char *fd) {
        char path[PATH_MAX], protocol[32] = "";

        return snprintf(path, sizeof(path), "%s/%s", directory, fd) < (int) sizeof(path) &&
               getxattr(path, "system.sockprotoname", protocol, sizeof(protocol) - 1) > 0 &&
               starts_with(protocol, "UNIX");
}

/* Uses pidfd_getfd(), because sock_diag does not show a connection that was made from another network namespace. */
ChannelLink domain_channel_link(const char *name, const DomainChannel *c) {
        char path[PATH_MAX];
        pid_t pid = 0;

        (void) snprintf(path, sizeof(path), LIBVIRT_STATUS_DIR "/%s.pid", name);
        _cleanup_close_ int pid_file = c->live && geteuid() == 0 ? open_readonly(AT_FDCWD, path, 0) : -1;
        if (pid_file < 0 || process_read_pid(pid_file, &pid) < 0)
                return LINK_UNKNOWN;
        _cleanup_close_ int process = pidfd_open(pid, 0);
        (void) snprintf(path, sizeof(path), "/proc/%d/fd", (int) pid);
        _cleanup_(closedirp) DIR *fds = process < 0 ? NULL : opendir(path);
        if (!fds)
                return LINK_UNKNOWN;
        /* QEMU always has one UNIX socket, its monitor. */
        ChannelLink link = LINK_UNKNOWN;
        for (const struct dirent *entry; (entry = readdir(fds));) {
                if (!is_unix_socket(path, entry->d_name))
                        continue;
                _cleanup_close_ int fd = pidfd_getfd(process, (int) strtol(entry->d_name, NULL, 10), 0);
                if (fd >= 0 && is_connected_channel(fd, &c->instance))
                        return LINK_CONNECTED;
                if (fd >= 0)
                        link = LINK_DISCONNECTED;
        }
        return link;
}

bool domain_channel_can_reattach(const DomainChannel *c) {
        struct stat st, directory;

        if (!c->instance.has_name || c->instance.flaw || !channels_have(&c->instance, CHANNEL_SHARED) ||
                stat(CHANNEL_SHARED, &st) < 0)
                return false;
        if (stat(state_dir_path(DIR_SOCKETS), &directory) < 0 || !(directory.st_mode & S_IXOTH))
                return false;
        /* The group does not matter: a QEMU of another one is admitted by an ACL. */
        return S_ISSOCK(st.st_mode) && st.st_mode & (S_IWGRP | S_IWOTH);
}
