/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <string.h>

#include "io.h"

static uint64_t soon(void) {
        return now_monotonic() + 60 * USEC_PER_SEC;
}

Test(address, parses_ipv4_and_ipv6) {
        static const struct {
                const char *text;
                int family;
        } table[] = {
                { "127.0.0.1", AF_INET },
                { "192.0.2.1", AF_INET },
                { "::1", AF_INET6 },
                { "2001:db8::1", AF_INET6 },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                SocketAddress a[ENDPOINTS_MAX];
                char text[INET6_ADDRSTRLEN];

                cr_assert_eq(endpoint_resolve(table[i].text, 1229, soon(), a), 1, "%s", table[i].text);
                cr_expect_eq(a->any.sa_family, table[i].family);
                cr_expect_eq(socket_address_size(a), table[i].family == AF_INET
                                                             ? sizeof(struct sockaddr_in)
                                                             : sizeof(struct sockaddr_in6));
                cr_expect_eq(table[i].family == AF_INET ? a->ipv4.sin_port : a->ipv6.sin6_port, htons(1229));
                cr_assert(inet_ntop(table[i].family,
                        table[i].family == AF_INET ? (void *) &a->ipv4.sin_addr
                                                   : (void *) &a->ipv6.sin6_addr,
                        text, sizeof(text)));
                cr_expect_str_eq(text, table[i].text);
        }
}

Test(address, a_link_local_address_has_an_interface) {
        SocketAddress a[ENDPOINTS_MAX];

        cr_assert_eq(endpoint_resolve("fe80::1%lo", 1229, soon(), a), 1);
        cr_expect_eq(a->ipv6.sin6_scope_id, 1);
}

Test(address, finds_names) {
        SocketAddress a[ENDPOINTS_MAX];
        int n = endpoint_resolve("localhost", 7, soon(), a);

        cr_assert_gt(n, 0);
        for (int i = 0; i < n; i++)
                cr_expect(a[i].any.sa_family == AF_INET || a[i].any.sa_family == AF_INET6);
}

Test(address, unknown_name_is_an_error) {
        uint64_t deadline = now_monotonic() + 3 * USEC_PER_SEC; /* if no name server answers */
        SocketAddress a[ENDPOINTS_MAX];

        cr_expect_lt(endpoint_resolve("no such name", 7, deadline, a), 0);
        cr_expect_lt(endpoint_resolve("", 7, deadline, a), 0);
        cr_expect_lt(endpoint_resolve("1.2.3.4.5", 7, deadline, a), 0);
}

Test(address, gives_up_at_the_deadline) {
        SocketAddress a[ENDPOINTS_MAX];

        cr_expect_eq(endpoint_resolve("localhost", 7, 0, a), -ETIMEDOUT);
}

Test(address, vsock_address_has_cid_and_port) {
        SocketAddress a = endpoint_vsock(4294967294U, 1229);

        cr_expect_eq(a.vsock.svm_family, AF_VSOCK);
        cr_expect_eq(a.vsock.svm_cid, 4294967294U);
        cr_expect_eq(a.vsock.svm_port, 1229);
        cr_expect_eq(a.vsock.svm_flags, 0);
        cr_expect_eq(socket_address_size(&a), sizeof(struct sockaddr_vm));
        a.any.sa_family = AF_UNSPEC;
        cr_expect_eq(socket_address_size(&a), 0);
}

Test(address, connects_or_returns_the_error) {
        socklen_t size = sizeof(struct sockaddr_in);
        SocketAddress a = { .ipv4 = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) } };
        int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), fd;

        cr_assert_eq(bind(listener, &a.any, sizeof(a.ipv4)), 0);
        cr_assert_eq(getsockname(listener, &a.any, &size), 0);
        cr_expect_eq(endpoint_connect(&a, soon()), -ECONNREFUSED);
        cr_assert_eq(listen(listener, 1), 0);
        fd = endpoint_connect(&a, soon());
        cr_expect_geq(fd, 0);
        (void) close(fd);
        (void) close(listener);
}
