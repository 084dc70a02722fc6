/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "address.h"

Address address_from_sockaddr(const SocketAddress *sa) {
        Address a = { .family = AF_UNSPEC };

        if (sa->any.sa_family == AF_INET) {
                a.family = AF_INET;
                memcpy(a.bytes, &sa->ipv4.sin_addr, 4);
        } else if (sa->any.sa_family == AF_INET6 && IN6_IS_ADDR_V4MAPPED(&sa->ipv6.sin6_addr)) {
                a.family = AF_INET;
                memcpy(a.bytes, sa->ipv6.sin6_addr.s6_addr + 12, 4);
        } else if (sa->any.sa_family == AF_INET6) {
                a.family = AF_INET6;
                memcpy(a.bytes, &sa->ipv6.sin6_addr, 16);
                if (address_is_link_local(&a))
                        a.scope = sa->ipv6.sin6_scope_id;
        } else if (sa->any.sa_family == AF_VSOCK) {
                a.family = AF_VSOCK;
                memcpy(a.bytes, &sa->vsock.svm_cid, sizeof(sa->vsock.svm_cid));
        }
        return a;
}

int address_of_socket(int fd, Address *ret) {
        SocketAddress sa = {};
        socklen_t length = sizeof(sa);

        if (getsockname(fd, &sa.any, &length) < 0)
                return -errno;
        *ret = address_from_sockaddr(&sa);
        return 0;
}

Address address_of_peer_process(int fd) {
        Address a = { .family = AF_UNSPEC };
        struct ucred cred;
        socklen_t length = sizeof(cred);

        if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &cred, &length) >= 0) {
                a.family = AF_UNIX;
                memcpy(a.bytes, &cred.pid, sizeof(cred.pid));
        }
        return a;
}

size_t address_size(const Address *a) {
        return a->family == AF_INET ? 4 : a->family == AF_INET6 ? 16 : 0;
}

bool address_equal(const Address *a, const Address *b) {
        return a->family != AF_UNSPEC && a->family == b->family && a->scope == b->scope &&
               memcmp(a->bytes, b->bytes, sizeof(a->bytes)) == 0;
}

bool address_is_vsock_host(const Address *a) {
        uint32_t cid;

        memcpy(&cid, a->bytes, sizeof(cid));
        return a->family == AF_VSOCK && cid <= VMADDR_CID_HOST;
}

bool address_is_link_local(const Address *a) {
        return a->family == AF_INET6 && a->bytes[0] == 0xfe && (a->bytes[1] & 0xc0) == 0x80;
}

bool address_is_multicast(const Address *a) {
        return (a->family == AF_INET && (a->bytes[0] & 0xf0) == 0xe0) ||
               (a->family == AF_INET6 && a->bytes[0] == 0xff);
}
