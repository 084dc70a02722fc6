/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "address.h"
#include "io.h"

#include <fcntl.h>
#include <netdb.h>
#include <nss.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

socklen_t address_size(const Address *a) {
        switch (a->any.sa_family) {
        case AF_INET:
                return sizeof(a->v4);
        case AF_INET6:
                return sizeof(a->v6);
        case AF_VSOCK:
                return sizeof(a->vsock);
        default:
                return 0;
        }
}

Address address_vsock(unsigned cid, unsigned port) {
        return (Address){ .vsock = { .svm_family = AF_VSOCK, .svm_cid = cid, .svm_port = port } };
}

static int lookup(const char *host, uint16_t port, int flags, Address ret[static ADDRESSES_MAX]) {
        struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = flags | AI_NUMERICSERV }, *list;
        char service[8];
        int n = 0, r;

        (void) snprintf(service, sizeof(service), "%u", port);
        r = getaddrinfo(host, service, &hints, &list);
        if (r != 0)
                return r == EAI_MEMORY ? -ENOMEM : r == EAI_AGAIN ? -EAGAIN : -ENOENT;
        for (struct addrinfo *i = list; i && n < ADDRESSES_MAX; i = i->ai_next)
                if ((i->ai_family == AF_INET || i->ai_family == AF_INET6) && i->ai_addrlen <= sizeof(*ret)) {
                        ret[n] = (Address){};
                        memcpy(&ret[n++], i->ai_addr, i->ai_addrlen);
                }
        freeaddrinfo(list);
        return n > 0 ? n : -ENOENT;
}

int address_resolve(const char *host, uint16_t port, uint64_t deadline, Address ret[static ADDRESSES_MAX]) {
        struct {
                int n; /* or negative errno */
                Address addresses[ADDRESSES_MAX];
        } found = {};
        int pipes[2], r = lookup(host, port, AI_NUMERICHOST, ret);
        pid_t child;

        if (r > 0)
                return r;
        if (pipe2(pipes, O_CLOEXEC | O_NONBLOCK) < 0)
                return -errno;
        child = fork();
        if (child == 0) {
                /* A static binary must not load the NSS modules of the guest's libc. */
                (void) __nss_configure_lookup("hosts", "files dns");
                found.n = lookup(host, port, 0, found.addresses);
                _exit(write(pipes[1], &found, sizeof(found)) < 0); /* fits in the pipe buffer */
        }
        r = child < 0 ? -errno : 0;
        (void) close(pipes[1]);
        if (child > 0) {
                r = io_read(pipes[0], &found, sizeof(found), deadline);
                (void) kill(child, SIGKILL);
                (void) waitpid(child, NULL, 0);
        }
        (void) close(pipes[0]);
        if (r < 0)
                return r;
        if (found.n > 0)
                memcpy(ret, found.addresses, sizeof(found.addresses));
        return found.n;
}

int address_connect(const Address *a, uint64_t deadline) {
        _cleanup_close_ int fd = socket(a->any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        struct pollfd p = { .fd = fd, .events = POLLOUT };
        socklen_t size = sizeof(int);
        int error = 0, r;

        if (fd < 0)
                return -errno;
        if (a->any.sa_family != AF_VSOCK)
                io_keep_alive(fd);
        if (connect(fd, &a->any, address_size(a)) < 0) {
                if (errno != EINPROGRESS && errno != EINTR)
                        return -errno;
                r = io_poll(&p, 1, deadline);
                if (r <= 0)
                        return r < 0 ? r : -ETIMEDOUT;
                if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size) < 0)
                        return -errno;
        }
        return error != 0 ? -error : TAKE(fd, -1);
}
