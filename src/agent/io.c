/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "io.h"
#include "basic/child.h"

#include <netdb.h>
#include <netinet/tcp.h>
#include <nss.h>
#include <stdio.h>

static int wait_for_events(int fd, short events, uint64_t deadline) {
        struct pollfd p = { .fd = fd, .events = events };
        int r = poll_until(&p, 1, deadline);

        if (r <= 0)
                return r < 0 ? r : -ETIMEDOUT;
        /* A virtio port reports POLLHUP continuously while its host side is disconnected. */
        return p.revents & events ? 0 : -ECONNRESET;
}

int io_write(int fd, const void *data, size_t size, uint64_t deadline) {
        const uint8_t *p = data;

        while (size > 0) {
                ssize_t n = write(fd, p, size);

                if (n < 0 && errno == EAGAIN) {
                        int r = wait_for_events(fd, POLLOUT, deadline);

                        if (r < 0)
                                return r;
                } else if (n < 0 && errno != EINTR)
                        return -errno;
                else if (n > 0) {
                        p += n;
                        size -= (size_t) n;
                }
        }
        return 0;
}

ssize_t io_read_some(int fd, void *buffer, size_t size, uint64_t deadline) {
        /* Check the deadline even while data arrives: a serial line may never go quiet. */
        while (now_monotonic() < deadline) {
                ssize_t n = read(fd, buffer, size);
                int r;

                if (n > 0)
                        return n;
                if (n == 0)
                        return -ECONNRESET;
                if (errno == EINTR)
                        continue;
                if (errno != EAGAIN)
                        return -errno;
                r = wait_for_events(fd, POLLIN, deadline);
                if (r < 0)
                        return r;
        }
        return -ETIMEDOUT;
}

int io_read(int fd, void *buffer, size_t size, uint64_t deadline) {
        for (size_t have = 0; have < size;) {
                ssize_t n = io_read_some(fd, (uint8_t *) buffer + have, size - have, deadline);

                if (n < 0)
                        return (int) n;
                have += (size_t) n;
        }
        return 0;
}

void io_keep_alive(int fd) {
        static const struct {
                int level, name, value;
        } options[] = {
                { SOL_SOCKET, SO_KEEPALIVE, 1 }, { IPPROTO_TCP, TCP_KEEPIDLE, 1 },
                { IPPROTO_TCP, TCP_KEEPINTVL, 1 },
                { IPPROTO_TCP, TCP_KEEPCNT, 127 }, /* the maximum, to outlast a host reboot */
        };

        for (size_t i = 0; i < ELEMENTSOF(options); i++)
                (void) setsockopt(
                        fd, options[i].level, options[i].name, &options[i].value, sizeof(options[i].value));
}

/* --- addresses --- */

SocketAddress endpoint_vsock(unsigned cid, unsigned port) {
        return (SocketAddress){ .vsock = { .svm_family = AF_VSOCK, .svm_cid = cid, .svm_port = port } };
}

static int lookup_addresses(
        const char *host, uint16_t port, int flags, SocketAddress ret[static ENDPOINTS_MAX]) {
        struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = flags | AI_NUMERICSERV }, *list;
        char service[8];
        int n = 0, r;

        (void) snprintf(service, sizeof(service), "%u", port);
        r = getaddrinfo(host, service, &hints, &list);
        if (r != 0)
                return r == EAI_MEMORY ? -ENOMEM : r == EAI_AGAIN ? -EAGAIN : -ENOENT;
        for (struct addrinfo *i = list; i && n < ENDPOINTS_MAX; i = i->ai_next)
                if ((i->ai_family == AF_INET || i->ai_family == AF_INET6) && i->ai_addrlen <= sizeof(*ret)) {
                        ret[n] = (SocketAddress){};
                        memcpy(&ret[n++], i->ai_addr, i->ai_addrlen);
                }
        freeaddrinfo(list);
        return n > 0 ? n : -ENOENT;
}

typedef struct Lookup {
        const char *host;
        uint16_t port;
} Lookup;

typedef struct Found {
        int n; /* or negative errno */
        SocketAddress addresses[ENDPOINTS_MAX];
} Found;

static void lookup_in_child(const void *userdata, size_t index, void *result) {
        const Lookup *lookup = userdata;
        Found *found = result;

        /* A static binary must not load the NSS modules of the guest's libc. */
        (void) __nss_configure_lookup("hosts", "files dns");
        found->n = lookup_addresses(lookup->host, lookup->port, 0, found->addresses);
}

int endpoint_resolve(
        const char *host, uint16_t port, uint64_t deadline, SocketAddress ret[static ENDPOINTS_MAX]) {
        const Lookup lookup = { host, port };
        Found found;
        int r = lookup_addresses(host, port, AI_NUMERICHOST, ret);

        if (r > 0)
                return r;
        if (usec_until(deadline) == 0)
                return -ETIMEDOUT;
        r = child_call(&(ChildCall){ lookup_in_child, &lookup, sizeof(found), deadline }, &found);
        if (r < 0)
                return r;
        if (found.n > 0)
                memcpy(ret, found.addresses, sizeof(found.addresses));
        return found.n;
}

int endpoint_connect(const SocketAddress *a, uint64_t deadline) {
        _cleanup_close_ int fd = socket(a->any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        struct pollfd p = { .fd = fd, .events = POLLOUT };
        socklen_t size = sizeof(int);
        int error = 0, r;

        if (fd < 0)
                return -errno;
        if (a->any.sa_family != AF_VSOCK)
                io_keep_alive(fd);
        if (connect(fd, &a->any, socket_address_size(a)) < 0) {
                if (errno != EINPROGRESS && errno != EINTR)
                        return -errno;
                r = poll_until(&p, 1, deadline);
                if (r <= 0)
                        return r < 0 ? r : -ETIMEDOUT;
                if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size) < 0)
                        return -errno;
        }
        return error != 0 ? -error : TAKE(fd, -1);
}
