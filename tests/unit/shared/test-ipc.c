/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <sys/socket.h>

#include "ipc/ipc.h"

Test(ipc, a_message_must_have_the_expected_version_type_and_size) {
        static const struct {
                IpcHeader header;
                unsigned n;
                int result;
        } table[] = {
                { { IPC_MAGIC, IPC_VERSION, IPC_LINK, 4 }, 12, 0 },
                { { IPC_MAGIC, IPC_VERSION + 1, IPC_LINK, 4 }, 12, -EPROTONOSUPPORT },
                { { IPC_MAGIC, IPC_VERSION + 1, IPC_LINK, 8 }, 16, -EPROTONOSUPPORT },
                { { IPC_MAGIC, IPC_VERSION, IPC_WORKER_JOB, 4 }, 12, -EBADMSG },
                { { IPC_MAGIC, IPC_VERSION, IPC_LINK, 8 }, 12, -EBADMSG },
                { { IPC_MAGIC, IPC_VERSION, IPC_LINK, 4 }, 11, -EBADMSG },
                { { IPC_MAGIC, IPC_VERSION, IPC_LINK, 4 }, 13, -EBADMSG },
                { { IPC_MAGIC, IPC_VERSION, IPC_LINK, 4 }, 4, -EBADMSG },
        };

        for (size_t i = 0; i < ELEMENTSOF(table); i++) {
                const struct {
                        IpcHeader header;
                        uint32_t body[2];
                } packet = { table[i].header, { 7 } };
                uint32_t body = 0;

                cr_expect_eq(ipc_unpack(&packet, table[i].n, IPC_LINK, &body, sizeof(body)), table[i].result,
                        "row %zu", i);
                cr_expect_eq(body, table[i].result == 0 ? 7 : 0, "row %zu", i);
        }
}

Test(ipc, a_message_without_a_header_is_refused) {
        uint32_t sent = 7, received = 0;
        int fds[2];

        cr_assert_eq(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, fds), 0);
        cr_assert_eq(send(fds[0], &sent, sizeof(sent), 0), sizeof(sent));
        safe_close(fds[0]);
        cr_expect_eq(ipc_recv(fds[1], IPC_LINK, &received, sizeof(received), 0), -EPROTONOSUPPORT);
        cr_expect_eq(received, 0);
        cr_expect_eq(ipc_recv(fds[1], IPC_LINK, &received, sizeof(received), 0), -ECONNRESET);
}

typedef struct Variant {
        int kind;
        union {
                char small;
                char large[64];
        };
} Variant;

[[gnu::noinline]] static void fill_stack(void) {
        char bytes[1024];

        memset(bytes, 7, sizeof(bytes));
        __asm__ volatile("" : : "r"(bytes) : "memory");
}

[[gnu::noinline]] static void make_small(int kind, Variant *ret) {
        Variant v = { .kind = kind, .small = 1 };

        memcpy(ret, &v, sizeof(v));
}

/* Depends on an option of the compiler; see meson.build. */
Test(ipc, a_message_with_a_union_has_no_bytes_of_the_stack) {
        Variant v;

        fill_stack();
        make_small(1, &v);
        cr_expect_arr_eq(v.large + 1, (char[sizeof(v.large)]){}, sizeof(v.large) - 1);
}
