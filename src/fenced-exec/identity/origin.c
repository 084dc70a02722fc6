/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "identity/origin.h"
#include "basic/names.h"
#include "basic/pidfd.h"
#include "protocol/wire.h"

#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>

#ifndef SO_PEERPIDFD
#define SO_PEERPIDFD 77
#endif

static int peer_pidfd(int fd, pid_t pid) {
        int pidfd = -1;
        socklen_t size = sizeof(pidfd);

        if (getsockopt(fd, SOL_SOCKET, SO_PEERPIDFD, &pidfd, &size) >= 0)
                return pidfd;
        if (errno != ENOPROTOOPT)
                return errno == ENODATA || errno == EINVAL ? -ESRCH : -errno;
        pidfd = pidfd_open(pid, 0);
        return pidfd < 0 ? -errno : pidfd;
}

/* Returns 1 and the path if this end of the socket is bound, otherwise 0. */
static int path_of(int fd, bool peer, char ret[static PEER_PATH_SIZE]) {
        struct sockaddr_un a = {};
        socklen_t n = sizeof(a);

        if ((peer ? getpeername(fd, (void *) &a, &n) : getsockname(fd, (void *) &a, &n)) < 0)
                return -errno;
        if (a.sun_family != AF_UNIX)
                return -EAFNOSUPPORT;
        if (n <= offsetof(struct sockaddr_un, sun_path))
                return 0;
        if (!a.sun_path[0])
                return -ENOENT; /* abstract */
        (void) snprintf(
                ret, PEER_PATH_SIZE, "%.*s", (int) (n - offsetof(struct sockaddr_un, sun_path)), a.sun_path);
        return 1;
}

/* Only the listening end has a path: neither QEMU nor our listeners bind the connecting end. Two bound ends indicate an
 * attempt to pass the connecting end off as the listening one. */
static int path_of_listener(int fd, char ret[static PEER_PATH_SIZE]) {
        int ours = path_of(fd, false, ret), theirs = ours < 0 ? ours : path_of(fd, true, ret);

        if (theirs < 0)
                return theirs;
        return ours + theirs == 1 ? 0 : -ENOENT;
}

int peer_process_from_socket(int fd, PeerProcess *ret) {
        struct pollfd hang_up = { .fd = fd, .events = POLLRDHUP };
        socklen_t size = sizeof(int), size_peer = sizeof(struct ucred);
        struct ucred peer;
        PeerProcess p = {};
        int type = 0;

        if (getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &size) < 0)
                return -errno;
        if (type != SOCK_STREAM)
                return -EAFNOSUPPORT;
        int r = path_of_listener(fd, p.path);
        if (r < 0)
                return r;
        if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size_peer) < 0)
                return -errno;
        if (peer.pid <= 0)
                return -ESRCH;
        _cleanup_close_ int pidfd = peer_pidfd(fd, peer.pid);
        if (pidfd < 0)
                return pidfd;
        /* If the peer died before pidfd_open(), its PID may have been reused. But then its end of the socket is
         * closed. */
        if (poll(&hang_up, 1, 0) != 0 || peer_process_is_alive(pidfd) != 1)
                return -ESRCH;
        p.pid = peer.pid;
        p.pidfd = TAKE(pidfd, -1);
        *ret = p;
        return 0;
}

int peer_process_is_alive(int pidfd) {
        struct pollfd p = { .fd = pidfd, .events = POLLIN };

        if (pidfd < 0)
                return -EBADF; /* poll(2) would ignore it, as if the process were alive */
        if (poll(&p, 1, 0) < 0)
                return -errno;
        if (p.revents & POLLNVAL)
                return -EBADF;
        return !(p.revents & POLLIN);
}

static const struct {
        const char *name;
        int type, family; /* AF_INET includes AF_INET6 */
        RequestFormat format;
} transports[] = {
        { "multicast", SOCK_DGRAM, AF_INET, FORMAT_MULTICAST },
        { "serial", SOCK_STREAM, AF_UNIX, FORMAT_FRAME },
        { "tcp", SOCK_STREAM, AF_INET, FORMAT_STREAM },
        { "vsock", SOCK_STREAM, AF_VSOCK, FORMAT_VSOCK },
};

void origin_clear(Origin *o) {
        o->process.pidfd = safe_close(o->process.pidfd);
}

/* Unverified input from the listener. All but the transport is used only for multicast, where the socket lacks it. */
typedef struct ListenerInput {
        const char *transport;
        const void *source;
        size_t source_size;
        uint32_t interface;
        uint64_t arrival_usec;
} ListenerInput;

static int read_source(sd_bus_message *m, ListenerInput *input) {
        int r = sd_bus_message_enter_container(m, 'v', "ay");

        if (r < 0)
                return r;
        r = sd_bus_message_read_array(m, 'y', &input->source, &input->source_size);
        if (r < 0)
                return r;
        return sd_bus_message_exit_container(m);
}

static int read_entry(sd_bus_message *m, ListenerInput *input) {
        const char *key;
        int r = sd_bus_message_read(m, "s", &key);

        if (r < 0)
                return r;
        if (streq(key, ORIGIN_TRANSPORT))
                return sd_bus_message_read(m, "v", "s", &input->transport);
        if (streq(key, ORIGIN_IFINDEX))
                return sd_bus_message_read(m, "v", "u", &input->interface);
        if (streq(key, ORIGIN_ARRIVAL))
                return sd_bus_message_read(m, "v", "t", &input->arrival_usec);
        if (streq(key, ORIGIN_SOURCE))
                return read_source(m, input);
        return sd_bus_message_skip(m, "v");
}

static int read_listener_input(sd_bus_message *m, ListenerInput *input) {
        int r = sd_bus_message_enter_container(m, 'a', "{sv}");

        if (r < 0)
                return r;
        while ((r = sd_bus_message_enter_container(m, 'e', "sv")) > 0) {
                r = read_entry(m, input);
                if (r < 0)
                        return r;
                r = sd_bus_message_exit_container(m);
                if (r < 0)
                        return r;
        }
        return r < 0 ? r : sd_bus_message_exit_container(m);
}

static int ask_kernel(int fd, const ListenerInput *input, Origin *o) {
        Requester *who = &o->requester;

        if (o->format == FORMAT_MULTICAST) {
                o->arrival_usec = min_usec(input->arrival_usec ?: UINT64_MAX, now_monotonic());
                who->interface = input->interface;
                return requester_from_address(input->source, input->source_size, who);
        }
        if (o->format != FORMAT_FRAME)
                return requester_from_peer(fd, who);
        int r = peer_process_from_socket(fd, &o->process);
        if (r < 0)
                return r;
        who->family = AF_UNIX;
        (void) snprintf(who->source, sizeof(who->source), "pid:%d", (int) o->process.pid);
        return 0;
}

int origin_read(sd_bus_message *m, int fd, Origin *ret) {
        Origin o = { .process.pidfd = -1 };
        socklen_t size = sizeof(int);
        ListenerInput input = {};
        int type, family, r = read_listener_input(m, &input);

        if (r < 0)
                return r;
        if (!input.transport || getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &size) < 0 ||
                getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &family, &size) < 0)
                return -EINVAL;
        if (family == AF_INET6)
                family = AF_INET;
        for (size_t i = 0; i < ELEMENTSOF(transports); i++) {
                if (!streq(transports[i].name, input.transport) || type != transports[i].type ||
                        family != transports[i].family)
                        continue;
                o.format = transports[i].format;
                COPY_STRING(o.requester.transport, input.transport);
                r = ask_kernel(fd, &input, &o);
                if (r < 0)
                        return r;
                *ret = o;
                return 0;
        }
        return -EINVAL;
}

size_t request_format_size(RequestFormat f) {
        return f == FORMAT_FRAME ? WIRE_SERIAL_SIZE : WIRE_PACKET_SIZE;
}
